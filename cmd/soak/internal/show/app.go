package show

import (
	"math"
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/results/narrate"
	"soak/results/report"
)

// appLines are the verdict on an application, what the faults did to it, and what it showed.
func appLines(s Style, n narrate.Narrator, r *checkers.Report, most int) []string {
	lines, a := verdictLines(s, n, r, most), n.Run.App
	for _, v := range narrate.With(r, checkers.NotApplicable) {
		if r.Outcome != checkers.Inconclusive {
			lines = append(lines, s.labelled("not judged", v.Reason)...)
		}
	}
	for _, l := range narrate.AppFaults(a, r) {
		lines = append(lines, s.labelled(l.Label, l.Text)...)
	}
	lines = append(lines, s.labelled("traffic", strings.Join(a.Traffic, ", "))...)
	for _, w := range a.Warnings {
		lines = append(lines, s.labelled("warning", w)...)
	}
	if n.Run.Server != nil {
		lines = append(lines, s.labelled("server", n.Run.Server.Words())...)
	}
	return slices.Concat(lines, excusedLines(s, r), noteLines(s, r))
}

// appExplanation tells every violation, as each has its own fault or cause.
func appExplanation(s Style, run *history.Run, r *checkers.Report, x *report.Explanation) []string {
	n := narrate.Narrator{Run: run, Faults: x.Faults}
	lines, broken := appLines(s, n, r, math.MaxInt), narrate.Broken(r)
	var others []string
	for _, v := range broken {
		for i := range v.Violations {
			if other := &v.Violations[i]; other != narrate.Earliest(broken[0]) {
				others = append(others, s.hanging("  ", n.Violation(other))...)
			}
		}
	}
	return slices.Concat(lines, section(s, "Other violations", others), section(s, "Faults", faultTable(s, run, x.Faults)),
		section(s, "What the application logged", momentLines(s, x.Log)))
}
