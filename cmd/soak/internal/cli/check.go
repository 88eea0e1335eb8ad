package cli

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/campaign/child"
	"soak/campaign/gate"
	"soak/checkers"
	"soak/cmd/soak/internal/show"
	"soak/history"
	"soak/internal/text/exitcode"
	"soak/internal/version"
	"soak/results"
	"soak/results/again"
	"soak/results/narrate"
	"soak/results/report"
)

func checkCommand(e *env) *cobra.Command {
	const about = "Judge stored runs again, and compare with the verdicts that they hold. The exit code is the strongest finding."
	c := e.command("check RUN... [FLAGS]", "judge stored runs again and compare with their verdicts", about, 1, -1, func(fs *pflag.FlagSet) (int, error) {
		folders, err := e.open(fs.Args())
		if err != nil {
			return 0, err
		}
		code := exitHolds
		for i, f := range folders {
			if i > 0 && !e.json && !e.quiet {
				e.print("\n")
			}
			c, err := e.checkOne(f)
			if err != nil {
				// One folder that cannot be read must not hide what is found in the others.
				c = e.fail(err)
			}
			code = stronger(code, c)
		}
		return code, nil
	})
	e.ofRuns(c)
	e.jsonFlag(c, "one JSON object a line, a verdict for each run")
	e.quietFlag(c, "the verdicts only")
	e.verboseFlag(c)
	return c
}

func (e *env) checkOne(f *results.Folder) (int, error) {
	run, err := ended(f)
	if err != nil {
		return 0, err
	}
	defer within(e.getenv, judgingMemory)()
	facts := e.factsMeanwhile(f, run)
	c, err := results.Check(f)
	read := <-facts
	if c == nil {
		return 0, err
	}
	if err != nil {
		e.note("%v", err)
	}
	code := exitOf(run, c.Report)
	e.ending(f, run, &results.Judged{Report: c.Report, Facts: read}, nil, code)
	switch {
	case !c.Stored && f.HasReport():
		e.note("%s held no verdict; this one has been written there", f.Path())
	case len(c.Changes) > 0:
		e.note("%s was judged by %s; this is %s, which judges differently: %s", f.Path(), build(run.Version, run.Commit),
			build(version.Version, version.Get().Commit), strings.Join(c.Changes, "; "))
	case !c.Same:
		return stronger(code, e.fail(exitcode.Wrap(exitHarness, f.Path()+": the stored "+results.VerdictFile+" is not what its evidence gives", nil,
			"a file of the folder was changed after the run; the verdict above is what the evidence gives now, the stored one was left as it is"))), nil
	}
	return code, nil
}

// factsMeanwhile reads the facts that ending prints while the checkers work. It gives nil if none
// are printed, or if reading fails: ending then says why.
func (e *env) factsMeanwhile(f *results.Folder, run *history.Run) <-chan *report.Facts {
	done := make(chan *report.Facts, 1)
	go func() {
		defer close(done)
		defer func() { _ = recover() }() // the checkers have not yet refused a damaged folder
		if e.json || e.quiet {
			return
		}
		if facts, err := report.ReadFacts(f.Path(), run); err == nil {
			done <- facts
		}
	}()
	return done
}

// build names a build of soak, with its commit where that is known.
func build(v, commit string) string {
	if commit == "" || commit == version.Unknown {
		return "soak " + v
	}
	return fmt.Sprintf("soak %s (%.12s)", v, commit)
}

// exitOf is the exit code of a judged run: a violation comes before a harness that failed, that before missing evidence.
func exitOf(run *history.Run, r *checkers.Report) int {
	code := r.ExitCode()
	if run.HarnessError != "" {
		code = stronger(code, exitHarness)
	}
	return code
}

// stronger is the stronger of two findings: violated, the harness failed, a bad configuration, inconclusive, holds.
func stronger(a, b int) int {
	strength := map[int]int{exitViolated: 5, exitHarness: 4, exitUsage: 3, exitInconclusive: 2, exitHolds: 0}
	if strength[b] > strength[a] {
		return b
	}
	return a
}

// ending prints a judged run as the flags ask for it. known may be nil.
func (e *env) ending(f *results.Folder, run *history.Run, j *results.Judged, known *gate.SingleRun, code int) {
	var accepted narrate.Acceptance
	if known != nil {
		accepted = known.Acceptance
	}
	if known != nil && known.Entries != "" && !e.json && !e.quiet {
		e.print("to accept what is left, add to the file of --known:\n%s", known.Entries)
	}
	r, facts := j.Report, j.Facts
	st, verbose := e.style(), e.isVerbose()
	verbose = verbose && len(accepted.Used) == 0 // that form has only the run's own verdict
	switch {
	case e.json:
		e.printJSON(child.Verdict{Type: "verdict", Exit: code, Folder: f.Path(), Report: r, Known: accepted})
		return
	case e.quiet && verbose:
		e.print("%s\n", show.Headline(st, r))
		return
	case e.quiet:
		n := narrate.Narrator{Run: run, Faults: report.ReadFaults(f.Path())}
		e.print("%s\n", show.OneLine(st, n.Summary(r, 0).With(accepted), f.Path()))
		return
	}
	if facts == nil {
		var err error
		if facts, err = report.ReadFacts(f.Path(), run); err != nil {
			e.note("%v", err)
		}
	}
	again := again.Reproduce(e.program(), run, f.Path(), r.WithoutSettings().Outcome == checkers.Violated)
	explain := append(e.program(), "explain", f.Path())
	end := show.Ending{Run: run, Report: r, Facts: facts, Folder: f.Path(), Reproduce: again, Explain: explain}
	if run.OnlySearches() {
		for _, line := range show.Findings(st, run, r, verbose) {
			e.print("%s\n", line)
		}
	} else if verbose {
		e.wrote(show.End(e.stdout, st, end))
		return
	}
	summary := narrate.Narrator{Run: run, Faults: facts.Faults}.Summary(r, time.Duration(facts.Outage.Length()))
	e.print("%s\n", strings.Join(show.Summary(st, summary.With(accepted), end), "\n"))
}
