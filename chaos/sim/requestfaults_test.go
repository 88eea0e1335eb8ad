package sim_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"soak/chaos/scenario"
	"soak/chaos/sim"
	"soak/history"
)

// commitsUnder returns the attempts to commit that one fault has hit, and that fault.
func commitsUnder(t *testing.T, fault string) (hit []history.Operation, f history.Fault) {
	t.Helper()
	s, err := scenario.Parse("commits.yaml", fmt.Appendf(nil, `
election_interval: 1s
duration: 9s
steady: 0
topics: [{name: orders, partitions: 2}]
workloads: {produce: {rate: 20, producers: 1, batch: 1}, groups: {flavours: [eager], members: 2, change_every: 0s}}
faults: [{request: OffsetCommit, every: 1s, at: 5s, for: 2500ms, brief: true, %s}]
`, fault))
	if err != nil {
		t.Fatal(err)
	}
	r, report, faults := judgedWith(t, sim.Options{Scenario: s, Seed: 1, RunHash: 1, Observe: func(record any) {
		if op, is := record.(*history.Operation); is && op.Attempt() != nil && op.Attempt().Fate != "" {
			hit = append(hit, *op)
		}
	}})
	clean(t, s, 1, r, report)
	if len(hit) < 4 || !faults[0].Proven() {
		t.Fatalf("%d requests were hit by %+v", len(hit), faults[0])
	}
	return hit, faults[0]
}

func TestTheRecordHasWhatCameOfARequestThatWasHit(t *testing.T) {
	for fault, want := range map[string]struct {
		fate    history.Fate
		outcome history.Outcome
	}{
		"kind: request-drop, target: group-coordinator": {history.FateDropped, history.Failed},
		"kind: answer-drop":                             {history.FateAnswerDropped, history.OK},
		"kind: request-late, by: 200ms":                 {history.FateLate, history.OK},
	} {
		hit, f := commitsUnder(t, fault)
		last := map[string]int64{}
		for _, op := range hit {
			if a := op.Attempt(); a.Request != history.RequestOffsetCommit || a.Fate != want.fate || op.Outcome != want.outcome {
				t.Errorf("%s: %+v, %s", fault, a, op.Outcome)
			}
			if since := time.Duration(op.Invoke - last[op.Client]); since < time.Second {
				t.Errorf("%s: %s was hit again after %s", fault, op.Client, since)
			}
			last[op.Client] = op.Invoke
		}
		if end := f.Evidence[len(f.Evidence)-1]; end.Phase != "after" || end.Count != int64(len(hit)) || len(last) != 2 {
			t.Errorf("%s: %d hits of %d clients, and the evidence %+v", fault, len(hit), len(last), end)
		}
	}
}

func TestALateRequestWaitsForItsTimeOrForTheFaultsEnd(t *testing.T) {
	hit, f := commitsUnder(t, "kind: request-late, by: 2s")
	for _, op := range hit {
		if a := op.Attempt(); a.Delivered != min(op.Invoke+int64(2*time.Second), f.HealAsked) || op.Complete <= a.Delivered || op.Complete > f.Healed {
			t.Errorf("written at %d, delivered at %d, answered at %d; the fault: %+v", op.Invoke, a.Delivered, op.Complete, f)
		}
	}
	early := func(op history.Operation) bool { return op.Attempt().Delivered == f.HealAsked }
	if !slices.ContainsFunc(hit, early) || early(hit[0]) {
		t.Error("not both cases came about")
	}
}
