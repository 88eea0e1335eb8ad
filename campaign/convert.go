package campaign

import (
	"cmp"
	"maps"
	"slices"

	"soak/checkers"
	"soak/history/failure"
	"soak/results/listing"
	"soak/results/observe"
)

// Converted completes a journal's line. Older releases have stored violations instead of findings,
// and a failure of the simulator has no report to observe. An outcome that the line does not
// explain gets a finding or a gap, so that it never reads as a run that holds.
func (o Observed) Converted(outcome listing.Verdict, violations []Failure) Observed {
	o.Findings = slices.Clip(o.Findings)
	byPosition := map[uint][]Failure{}
	for _, v := range violations {
		at := uint(v.Position - 1) // those without one come last
		byPosition[at] = append(byPosition[at], v)
	}
	for _, at := range slices.Sorted(maps.Keys(byPosition)) {
		o.Findings = append(o.Findings, findingsOfViolations(byPosition[at])...)
	}
	isExplained := o.Gap != (Gap{}) || len(o.NamedGaps) > 0
	switch {
	case len(o.Findings) > 0 || outcome == listing.Holds:
	case outcome == listing.Violated:
		o.Findings = []Finding{{Finding: failure.Finding{Name: failure.Name{ID: "violation"}}, Partial: true}}
	case !isExplained:
		o.Gap = Gap{checkers.Coverage, "the journal does not say what is missing"}
	}
	return o
}

// observed is the converted answer. The oldest journals name at most a checker as the gap.
func (a *Answer) observed() *Observed {
	o := a.Converted(listing.Verdict(a.Outcome), a.Failures)
	if o.Gap != a.Gap {
		lackers := append(slices.Clip(a.Inconclusive), o.Gap.Checker)
		o.Gap = Gap{lackers[0], cmp.Or(a.Error, o.Gap.What)}
	}
	return &o
}

// findingsOfViolations groups and names violations as a report would.
func findingsOfViolations(violations []Failure) []Finding {
	report := &checkers.Report{}
	var rank failure.Rank
	for _, f := range violations {
		v := checkers.Violation{Kind: f.Kind, Place: f.Place, Time: f.At, Sentence: f.Sentence, Facts: checkers.Facts{Symptom: f.Symptom}}
		report.Verdicts = append(report.Verdicts, checkers.Verdict{Checker: f.Checker, Outcome: checkers.Violated, Violations: []checkers.Violation{v}})
		rank = max(rank, f.Rank)
	}
	findings := findingsOf(observe.Run("", nil, report).Findings, report, 0)
	for i := range findings {
		f := &findings[i]
		f.Rank, f.Cause, f.Partial = max(f.Rank, rank), "", true
		root := slices.IndexFunc(violations, func(v Failure) bool { return v.Class == Class{f.Checker, f.Kind} })
		f.Sequel = violations[root].Sequel
	}
	return findings
}
