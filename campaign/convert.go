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

// Converted returns o with stored violations added as findings. A journal has plain violations if
// an older release wrote it, or if the simulator crashed. If the run did not hold and nothing says
// why, Converted adds a placeholder finding or gap, so that the run never reads as one that holds.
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

// findingsByPosition converts stored violations to findings. A violation's Position is the number
// of its failure in the run's report, so those with the same Position are converted together.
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
	hasPlaceholderGap := o.Gap != a.Gap // Converted changes the gap for no other reason
	if hasPlaceholderGap {
		o.Gap.What = cmp.Or(a.Error, o.Gap.What)
		if len(a.Inconclusive) > 0 {
			o.Gap.Checker = a.Inconclusive[0]
		}
	}
	return &o
}

// findingsOfViolations groups and names stored violations as those of a new run would be. The
// findings are partial and have no cause, as the journal has kept too little of the run.
func findingsOfViolations(violations []Failure) []Finding {
	report := reportOfViolations(violations)
	worst := slices.MaxFunc(violations, func(a, b Failure) int { return cmp.Compare(a.Rank, b.Rank) })
	const began = 0 // stored times already count from the run's start
	findings := findingsOf(observe.Run("", nil, report).Findings, report, began)
	for i := range findings {
		f := &findings[i]
		f.Cause, f.Partial = "", true
		// The rebuilt report lacks the stored rank, and what became of lost records (the sequel).
		f.Rank = max(f.Rank, worst.Rank)
		isRoot := func(v Failure) bool { return v.Checker == f.Checker && v.Kind == f.Kind }
		f.Sequel = violations[slices.IndexFunc(violations, isRoot)].Sequel
	}
	return findings
}

// reportOfViolations builds a report with one violated verdict for each stored violation.
func reportOfViolations(violations []Failure) *checkers.Report {
	report := &checkers.Report{}
	for _, stored := range violations {
		v := checkers.Violation{
			Kind: stored.Kind, Place: stored.Place, Time: stored.At, Sentence: stored.Sentence,
			Facts: checkers.Facts{Symptom: stored.Symptom},
		}
		verdict := checkers.Verdict{Checker: stored.Checker, Outcome: checkers.Violated, Violations: []checkers.Violation{v}}
		report.Verdicts = append(report.Verdicts, verdict)
	}
	return report
}
