package soaktest

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"soak/checkers"
	"soak/history"
	"soak/internal/text/hinted"
	"soak/internal/text/shell"
	"soak/results/again"
	"soak/results/narrate"
	"soak/results/report"
	soak "soak/run"
)

// Result is the verdict on a run.
type Result struct {
	// Report is what the checkers say: the same as the folder's verdict.json.
	Report *checkers.Report
	// Folder holds the run's records. It is removed at the end of a test that passes, unless Options.Dir and its like say where to keep it.
	Folder string

	t   testing.TB
	run *history.Run
}

// judge has the folder of a run that has ended judged.
func (r *run) judge() (*Result, error) {
	j, err := r.run.Judge()
	if j == nil || j.Report == nil {
		return nil, fmt.Errorf("judging the run in %s: %w", r.run.Folder.Path(), cmp.Or(r.session.Err(), err))
	}
	if err := errors.Join(err, j.Beside); err != nil {
		r.t.Logf("soaktest: note: %v", err)
	}
	r.result = &Result{Report: j.Report, Folder: r.run.Folder.Path(), t: r.t, run: r.run.Desc}
	return r.result, nil
}

// Check fails the test unless the run holds: nothing was violated, and enough was seen to say so. Where checkers are named (soak checkers lists
// them), only these must hold, and what the others could not decide is let pass; a violation never is.
func (r *Result) Check(names ...string) {
	r.t.Helper()
	for _, n := range names {
		if !slices.ContainsFunc(r.Report.Verdicts, func(v checkers.Verdict) bool { return v.Checker == n }) {
			r.t.Fatalf("soaktest: no checker is called %q; soak checkers lists them", n)
		}
	}
	if r.Report.HarnessError != "" {
		r.t.Errorf("soaktest: the harness failed: %s", r.Report.HarnessError)
	}
	r.tellViolations()
	for _, v := range r.Report.Verdicts {
		named := slices.Contains(names, v.Checker)
		switch {
		case v.Outcome == checkers.Inconclusive && (named || len(names) == 0), v.Outcome == checkers.NotApplicable && named:
			r.t.Errorf("soaktest: %s  %s: %s", v.Outcome, v.Checker, v.Reason)
		}
	}
	if r.t.Failed() {
		r.t.Logf("soaktest: the run's folder is kept: %s", r.Folder)
		r.t.Logf("soaktest: read what happened with: soak explain %s", r.Folder)
		r.t.Logf("soaktest: judge it again with: soak check %s", r.Folder)
		if words := again.Words([]string{"soak"}, r.run, r.Folder, false); words != nil {
			r.t.Logf("soaktest: inject the same faults again with: %s", shell.Command(words...))
		}
		return
	}
	r.t.Logf("soaktest: %s  %s", r.Report.Outcome, r.Report.Sentence)
}

// shownOfChecker bounds what is told of one checker: a bug that violates a hundred times a second says enough with three.
const shownOfChecker = 3

// tellViolations fails the test for each checker that was violated, in words.
func (r *Result) tellViolations() {
	r.t.Helper()
	broken := narrate.With(r.Report, checkers.Violated)
	if len(broken) == 0 {
		return
	}
	n := narrate.Narrator{Run: r.run, Faults: report.ReadFaults(r.Folder)}
	for _, v := range broken {
		var b strings.Builder
		shown := v.Violations[:min(len(v.Violations), shownOfChecker)]
		for i := range shown {
			fmt.Fprintf(&b, "\n    %s", n.Violation(&shown[i]))
		}
		if more := narrate.Count(v) - int64(len(shown)); more > 0 {
			fmt.Fprintf(&b, "\n    and %d more", more)
		}
		r.t.Errorf("soaktest: VIOLATED  %s: %s%s", v.Checker, narrate.Total(v), b.String())
	}
}

// words is an error with its hint.
func words(err error) string {
	if hint := hinted.Hint(err); !strings.Contains(err.Error(), hint) {
		return soak.OneLine(err) + " (" + hint + ")"
	}
	return err.Error()
}
