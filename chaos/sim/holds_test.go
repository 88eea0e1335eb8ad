package sim_test

import (
	"reflect"
	"slices"
	"testing"

	"soak/chaos/scenario"
	"soak/chaos/sim"
	"soak/checkers"
	"soak/history"
)

func TestAMessageWaitsAcrossTheFaultThatFollows(t *testing.T) {
	s := aimedScenario(t, "20s", `
  {kind: kill, target: n2, at: 3s, for: 2s},
  {kind: request-delay, request: AlterPartition, from: nodes, at: 3s, until: started, overlap: true},
  {kind: kill, target: n2, for: 300ms, brief: true, follows: true, after: 50ms, overlap: true},
  {kind: request-delay, request: Vote, from: nodes, at: 12s, optional: true},
  {kind: kill, target: n1, at: 12s, follows: true, optional: true, overlap: true}`)
	r, report, faults := judged(t, s, 2)
	clean(t, s, 2, r, report)
	if faults = byID(faults); len(faults) != 3 {
		t.Fatalf("a hold without a message, or its follower, has a record: %+v", faults)
	}
	first, hold, again := faults[0], faults[1], faults[2]
	m := hold.LateMessages()[0]
	if m.Request != "AlterPartition" || m.Sent < first.HealAsked || again.Asked < m.Sent+50e6 || m.Released < again.HealAsked {
		t.Errorf("%+v is not held from the first restart across the second:\n%+v\n%+v", m, first, again)
	}
	if got := hold.LatePairs(); !slices.Equal(got, []history.LatePair{{Message: "AlterPartition", Transition: history.NodeStarted}}) {
		t.Errorf("its pairs are %v", got)
	}
}

func TestAHoldThatMeetsNoMessageLeavesTheRunUnconfirmed(t *testing.T) {
	s := aimedScenario(t, "20s", `{kind: request-delay, request: Vote, from: nodes, at: 3s, by: 1s}`)
	_, report, faults := judged(t, s, 2)
	if faults[0].Proven() || faults[0].Error != "no such message came" || report.Outcome != checkers.Inconclusive {
		t.Errorf("%s, with %+v", report.Outcome, faults[0])
	}
}

func TestLateMessagesAreReplayedFromTheExecutedSchedule(t *testing.T) {
	s := aimedScenario(t, "14s", `
  {kind: message-delay, at: 3s, until: became_leader, jitter: 100ms, by: 5s},
  {kind: kill, target: partition-leader, at: 3s, follows: true, overlap: true}`)
	r, _, first := judged(t, s, 5)
	executed, err := scenario.Parse("schedule.yaml", r.Executed.YAML())
	if err != nil {
		t.Fatal(err)
	}
	_, _, again := judgedWith(t, sim.Options{Scenario: executed, Seed: 5, RunHash: 5, Exact: true})
	for i := range first {
		if !reflect.DeepEqual(first[i].Evidence, again[i].Evidence) {
			t.Errorf("the replay has %+v instead of %+v", again[i], first[i])
		}
	}
}
