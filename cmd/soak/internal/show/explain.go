package show

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/results"
	"soak/results/narrate"
	"soak/results/report"
	"soak/results/words"
)

// Explanation is what `soak explain` prints: the verdict, then its first violation step by step.
// Of a run without one, it lists the faults and what each checker saw.
func Explanation(s Style, run *history.Run, r *checkers.Report, x *report.Explanation) []string {
	if run.App != nil {
		return appExplanation(s, run, r, x)
	}
	worst := narrate.ByHarm(r)
	r = cmp.Or(x.Report, r)
	n := narrate.Narrator{Run: run, Faults: x.Faults}
	failures := r.Failures()
	if len(failures) == 0 {
		return slices.Concat(verdictLines(s, n, r, math.MaxInt), coverageLines(s, n, r), s.labelled("note:", r.Notes...),
			excusedSection(s, n, r), section(s, "Faults", faultTable(s, run, x.Faults)), section(s, "Checkers", checkerTable(s, r)))
	}
	log := momentLines(s, x.Log)
	if run.Attached != nil {
		log = s.hanging("  ", "Soak has no logs of an attached cluster.")
	} else if len(log) == 0 {
		log = s.hanging("  ", "Soak found no line about it. The whole logs are in the run's folder, under logs.")
	}
	f := failures[0]
	if f.IsSetting() { // no step of the run has led to it
		return slices.Concat(s.hanging(s.outcome(r.Outcome), narrate.Headline(worst)), s.labelled("failure", f.ID), s.account(x.Observed))
	}
	if f.Worst.Facts.Sequence != nil && run.Search != nil {
		lines := append(s.hanging(s.outcome(r.Outcome), findingHeadline(run.Search, worst)), s.labelled("failure", f.ID)...)
		for _, l := range x.Observed { // whole, unlike in a summary
			lines = append(lines, s.labelled(l.Label, l.Text)...)
		}
		if run.Search.Extremes == nil {
			lines = append(lines, s.labelled("compared to", run.Search.Against)...)
		}
		return append(lines, s.labelled("note:", r.Notes...)...)
	}
	return slices.Concat(s.hanging(s.outcome(r.Outcome), narrate.Headline(worst)), // whichever violation is told
		s.labelled("failure", f.ID+": "+narrate.Damage(f.Lost, f.Violations)), s.account(x.Observed), s.account(x.Expected),
		besideLines(s, run, r, math.MaxInt), earlyEndLines(s, run), excusedLines(s, r),
		section(s, "What Soak infers", s.account(x.Inferred)),
		section(s, stepsTitle(x.Steps), momentLines(s, x.Steps)),
		section(s, "What the nodes logged", log),
		section(s, "Notes", s.labelled("note:", r.Notes...))) // there may be many, and they are of the whole run
}

// findingHeadline counts all findings, although the report may be cut down to one.
func findingHeadline(search *history.Search, r *checkers.Report) string {
	var count int64
	for i := range search.Findings {
		if search.Findings[i].Violates() {
			count++
		}
	}
	if count < 2 {
		return narrate.Headline(r)
	}
	return fmt.Sprintf("%s: one of %s of the search", checkers.Sequences, words.Plural(count, "finding"))
}

// OtherFailure is an entry of the list at the end of an explanation.
func OtherFailure(s Style, number int, f *checkers.Failure, command string) []string {
	lines := s.hanging(fmt.Sprintf("%3d  ", number), words.Shorten(narrate.Sentence(f), sentenceLength))
	return append(lines, s.Text("     "+narrate.Damage(f.Lost, f.Violations)+": "+command))
}

func stepsTitle(steps []report.Moment) string {
	if slices.ContainsFunc(steps, func(m report.Moment) bool { return m.Doubted }) {
		return "Step by step (* marks the evidence, ! a step that went wrong)"
	}
	return "Step by step (* marks the evidence)"
}

func section(s Style, title string, lines []string) []string {
	if len(lines) == 0 {
		return nil
	}
	return append([]string{"", s.Bold(title)}, lines...)
}

func momentLines(s Style, moments []report.Moment) (lines []string) {
	for _, m := range moments {
		mark := " "
		if m.Evidence {
			mark = s.Bad("*")
		} else if m.Doubted {
			mark = s.Bad("!")
		}
		lines = append(lines, s.hanging(fmt.Sprintf("%10s %s ", s.Text(m.At), mark), m.Text)...)
	}
	return lines
}

// faultsListed bounds the list: a night has thousands.
const faultsListed = 30

func faultTable(s Style, run *history.Run, faults []history.Fault) []string {
	var moments []report.Moment
	for i := range faults[:min(len(faults), faultsListed)] {
		moments = append(moments, faultMoment(run, &faults[i]))
	}
	if more := len(faults) - faultsListed; more > 0 {
		moments = append(moments, report.Moment{Text: fmt.Sprintf("and %d more, in %s", more, results.SummaryFile)})
	}
	return momentLines(s, moments)
}

func faultMoment(run *history.Run, f *history.Fault) report.Moment {
	m := report.Moment{At: "never", Text: fmt.Sprintf("fault %d: %s", f.ID, words.Fault(f))}
	if at, ok := results.SinceStart(run, f.Asked); ok {
		m.At = fmt.Sprintf("%.1f s", at.Seconds())
	}
	if aim := f.AimWords(); aim != "" {
		m.Text += ", " + aim
	}
	if !f.Proven() {
		m.Text += ", not confirmed"
	} else if f.Length() > 0 {
		m.Text += ", for " + words.Duration(f.Length())
	}
	return m
}

func checkerTable(s Style, r *checkers.Report) []string {
	var rows [][]string
	for _, o := range outcomes {
		for _, v := range narrate.With(r, o) {
			what := Count(v.Checked) + " " + v.CheckedWhat
			if o == checkers.NotApplicable {
				what = v.Reason
			}
			rows = append(rows, []string{"  " + v.Checker, strings.ToLower(o.String()), what})
		}
	}
	return Table(s, rows)
}
