package campaign

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"soak/checkers"
	"soak/history/failure"
	"soak/results/listing"
	"soak/results/observe"
)

// Converted returns o with the violations of a journal's line added as findings. Older releases
// stored only violations, and so does a crash of the simulator. If the run did not hold and nothing
// says why, it adds a placeholder finding or gap, so that the run never reads as one that holds.
func (o Observed) Converted(outcome listing.Verdict, violations []Failure) Observed {
	o.Findings = slices.Concat(o.Findings, findingsByPosition(violations))
	if len(o.Findings) > 0 || outcome == listing.Holds {
		return o
	}
	hasGap := o.Gap != (Gap{}) || len(o.NamedGaps) > 0
	if outcome == listing.Violated {
		o.Findings = []Finding{{Finding: failure.Finding{Name: failure.Name{ID: "violation"}}, Partial: true}}
	} else if !hasGap {
		o.Gap = Gap{checkers.Coverage, "the journal does not say what is missing"}
	}
	return o
}

// findingsByPosition converts stored violations in the order of their run's report. Those with the
// same Position were one failure there, so they are converted together.
func findingsByPosition(violations []Failure) (findings []Finding) {
	groups := map[int][]Failure{}
	for _, v := range violations {
		position := cmp.Or(v.Position, math.MaxInt) // those without one come last
		groups[position] = append(groups[position], v)
	}
	for _, position := range slices.Sorted(maps.Keys(groups)) {
		findings = append(findings, findingsOfViolations(groups[position])...)
	}
	return findings
}

// observed returns the findings and gaps of an answer, whichever release has stored it. Where
// Converted had to add a placeholder gap, the answer's own checker and error make it more precise.
func (a *Answer) observed() *Observed {
	o := a.Converted(listing.Verdict(a.Outcome), a.Failures)
	hasPlaceholderGap := o.Gap != a.Gap
	if hasPlaceholderGap {
		o.Gap.What = cmp.Or(a.Error, o.Gap.What)
		if len(a.Inconclusive) > 0 {
			o.Gap.Checker = a.Inconclusive[0]
		}
	}
	return &o
}

// findingsOfViolations rebuilds a report from stored violations, so that they are grouped and
// named as those of a new run are. The findings are partial and have no cause, as the journal has
// kept too little of the run.
func findingsOfViolations(violations []Failure) []Finding {
	report := &checkers.Report{}
	var worstRank failure.Rank
	for _, f := range violations {
		v := checkers.Violation{Kind: f.Kind, Place: f.Place, Time: f.At, Sentence: f.Sentence, Facts: checkers.Facts{Symptom: f.Symptom}}
		report.Verdicts = append(report.Verdicts, checkers.Verdict{Checker: f.Checker, Outcome: checkers.Violated, Violations: []checkers.Violation{v}})
		worstRank = max(worstRank, f.Rank)
	}
	findings := findingsOf(observe.Run("", nil, report).Findings, report, 0)
	for i := range findings {
		f := &findings[i]
		f.Rank = max(f.Rank, worstRank)
		f.Cause, f.Partial = "", true
		root := slices.IndexFunc(violations, func(v Failure) bool { return v.Class == Class{f.Checker, f.Kind} })
		f.Sequel = violations[root].Sequel
	}
	return findings
}
