package hunt

import (
	"testing"

	"soak/checkers"
	"soak/history"
)

func TestOnlyAFailureThatIsWhollyTheFormerReleasesAccusesNoUpgrade(t *testing.T) {
	const fixed, upgrade, wrong = "KAFKA-19246", "3.8.1 to 3.9.2", "wrong-response"
	for _, c := range []struct {
		versions, kind string
		bugs           []string // of each violation
		want           bool
	}{
		{upgrade, wrong, []string{fixed, fixed}, true},
		{upgrade, wrong, []string{fixed, ""}, false},
		{upgrade, wrong, []string{"zombie-commit"}, false},
		{upgrade, "offset-commit-lost", []string{fixed}, false},
		{"3.8.1 to 3.9.1", wrong, []string{fixed}, false},
		{"3.8.1 to 4.5.0-SNAPSHOT", wrong, []string{fixed}, false},
		{"3.8.1", wrong, []string{fixed}, false},
	} {
		verdict := checkers.Verdict{Checker: checkers.Responses, Outcome: checkers.Violated}
		for _, bug := range c.bugs {
			verdict.Violations = append(verdict.Violations, checkers.Violation{Kind: c.kind, Facts: checkers.Facts{KnownFlaw: bug}})
		}
		r := &checkers.Report{Outcome: checkers.Violated, Verdicts: []checkers.Verdict{verdict}}
		if got := isOfFormerRelease(&r.Failures()[0], r, &history.Server{MetadataLog: true, Version: c.versions}); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
