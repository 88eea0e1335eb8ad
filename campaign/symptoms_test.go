package campaign

import (
	"slices"
	"testing"

	"soak/checkers"
	"soak/history"
)

func TestAnEarlierInconsistentOffsetDoesNotHideOneThatWasGivenTwice(t *testing.T) {
	violations := []checkers.Violation{
		{Kind: checkers.KindInconsistent, Time: 1},
		{Kind: checkers.KindInconsistent, Time: 2, Facts: checkers.Facts{Symptom: "given twice"}},
	}
	report := &checkers.Report{Outcome: checkers.Violated, Verdicts: []checkers.Verdict{
		{Checker: "acked-records", Outcome: checkers.Violated, Violations: violations},
	}}
	roots := Judged(&history.Run{}, report).observed().Findings
	if !slices.ContainsFunc(roots, func(f Finding) bool { return f.ID == "offset-given-twice" }) {
		t.Errorf("the failures are %+v", roots)
	}
}
