package gate

import (
	"strings"
	"testing"

	"soak/checkers"
	"soak/history/failure"
)

func TestTheGateSaysWhichEntryAcceptsAFailure(t *testing.T) {
	violated := func(checker, kind string, facts checkers.Facts) checkers.Verdict {
		return checkers.Verdict{Checker: checker, Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: kind, Facts: facts}}}
	}
	rep := &checkers.Report{Outcome: checkers.Violated, Verdicts: []checkers.Verdict{
		violated(checkers.LinearizableMetadata, "not-linearizable", checkers.Facts{Topic: "a"}),
		violated(checkers.AdminState, "state-invented", checkers.Facts{Topic: "b", Symptom: "DescribeConfigs"}),
		violated(checkers.NoCrash, "panic", checkers.Facts{Symptom: "x in a.B", FormerSymptom: "x"}),
	}}
	const entries = `known_failures: [{failure: not-linearizable, owner: a, expires: 2030-01-01,
  kinds: [linearizable-metadata/not-linearizable, admin-state/state-invented]},
  {failure: "panic:x", owner: a, expires: 2030-01-01}]`
	r := gateOf(t, entries, rep)
	owners := map[string]string{}
	for _, f := range r.Failures() {
		owners[f.ID] = f.Known
	}
	for id, entry := range map[string]string{"state-invented:DescribeConfigs": "not-linearizable", "panic:x-in-a.B": "panic:x"} {
		if !strings.HasSuffix(owners[id], id+" has no entry, and is accepted by that of "+entry) {
			t.Errorf("%s is accepted by %q", id, owners[id])
		}
	}
	if got := owners["not-linearizable"]; got != r.Known[0].Words() {
		t.Errorf("the entry's own failure is accepted by %q", got)
	}
}

func TestFailuresAreListedByRank(t *testing.T) {
	failures := []FailureUse{
		{ID: "wrong-response", Harm: checkers.HarmProtocol, Rank: failure.FailingRequest},
		{ID: "stopped-serving", Harm: checkers.HarmOutage, Rank: failure.Stop},
	}
	r := Result{Repetitions: []Repetition{{Attempts: []Attempt{{Failures: failures}}}}}
	if first := r.Failures()[0].ID; first != "stopped-serving" {
		t.Errorf("%s is first", first)
	}
}
