package report

import (
	"testing"
	"time"

	"soak/checkers"
	"soak/results/narrate"
)

func TestTheEarliestViolationLeadsUnlessRecordsWereLost(t *testing.T) {
	verdict := func(checker, kind string, at int64) checkers.Verdict {
		return checkers.Verdict{Checker: checker, Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: kind, Time: at, Sentence: kind}}}
	}
	for kind, want := range map[string]struct {
		leads string
		other narrate.Line
	}{
		"isr-late":  {"invariant", narrate.Line{Label: "later", Text: "symptom: isr-late"}},
		"lost-tail": {"symptom", narrate.Line{Label: "before that", Text: "invariant: retry-storm"}},
	} {
		stored := &checkers.Report{Verdicts: []checkers.Verdict{verdict("symptom", kind, 9), verdict("invariant", "retry-storm", 2)}}
		r, other := upstreamFirst(stored)
		if len(r.Verdicts) != 2 || r.Verdicts[0].Checker != want.leads || len(other) != 1 || other[0] != want.other || stored.Verdicts[0].Checker != "symptom" {
			t.Errorf("%s: %s leads, beside %v", kind, r.Verdicts[0].Checker, other)
		}
	}
}

func TestAResponseLeadsUnlessItIsTheHarmItself(t *testing.T) {
	for later, want := range map[time.Duration]string{100 * time.Microsecond: "symptom", 50 * time.Millisecond: "responses"} {
		r, _ := upstreamFirst(&checkers.Report{Verdicts: []checkers.Verdict{
			{Checker: "symptom", Outcome: checkers.Violated, Violations: []checkers.Violation{{Time: 1 + int64(later)}}},
			{Checker: "responses", Outcome: checkers.Violated, Violations: []checkers.Violation{{Time: 1}}},
		}})
		if got := r.Verdicts[0].Checker; got != want {
			t.Errorf("the harm is %v later: %s leads, want %s", later, got, want)
		}
	}
}
