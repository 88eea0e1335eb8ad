package hunt

import (
	"testing"

	"soak/checkers"
	"soak/history"
	"soak/results"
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

func TestARunWhoseClusterStopsIsBlockedAlthoughItHasItsFinalRead(t *testing.T) {
	violated := checkers.Verdict{Checker: "progress", Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: "stopped-serving"}}}
	report := &checkers.Report{Outcome: checkers.Violated, Verdicts: []checkers.Verdict{violated}}
	for _, stopped := range []*history.StoppedServing{nil, {}} {
		run := &history.Run{ID: results.NewID(), Phases: []history.Phase{{Name: "drain", End: 1}}, Stopped: stopped}
		folder := must[*results.Folder](t)(results.Create(t.TempDir(), "full", run))
		if o := outcomeOf(folder, report); (o.stopper() != nil) != (stopped != nil) {
			t.Errorf("with the stop %v, the outcome is %+v", stopped, o)
		}
	}
}
