package sim_test

import (
	"slices"
	"strings"
	"testing"

	"soak/broker/bugs"
	"soak/chaos/scenario"
	"soak/chaos/sim"
	"soak/checkers"
	"soak/history"
)

// cutOff has n1 alone with the clients for 8 s.
func cutOff(t *testing.T, more string) *scenario.Scenario {
	t.Helper()
	s, err := scenario.Parse("cut-off.yaml", []byte(`
name: cut-off
election_interval: 1s
session_timeout: 1s
intervals: 16
steady: 4
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 20, producers: 1, batch: 1}, recreate: {topics: 2, life: 500ms}, sticky: {}}
faults: [{kind: partition, target: n1, at: 4, for: 8s}]
`+more))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestClientsMeetANodeThatIsCutOff(t *testing.T) {
	var ops []history.Operation
	s := cutOff(t, "")
	r, report, faults := judgedWith(t, sim.Options{Scenario: s, Seed: 1, RunHash: 1, Observe: func(record any) {
		if op, ok := record.(*history.Operation); ok {
			ops = append(ops, *op)
		}
	}})
	clean(t, s, 1, r, report)
	if v := verdictOf(report, "recreated-topics"); v.Outcome != checkers.Holds {
		t.Errorf("%s: %s", v.Outcome, v.Reason)
	}
	f := faults[len(faults)-1]
	late := func(op history.Operation) bool {
		return (f.Effective+f.HealAsked)/2 < op.Invoke && op.Invoke < f.HealAsked
	}
	stays := func(op history.Operation) bool { return op.Sticky() && op.Node == 1 }
	for what, is := range map[string]func(history.Operation) bool{
		"a write to n1 late in the fault":        func(op history.Operation) bool { return stays(op) && late(op) && op.Produce != nil },
		"a topic change at n1 late in the fault": func(op history.Operation) bool { return stays(op) && late(op) && op.Meta != nil },
		"a write that waits at n1 through most of the fault, and is answered after it": func(op history.Operation) bool {
			return stays(op) && op.Produce != nil && op.Invoke < f.Effective+1e9 && op.Complete > f.HealAsked && strings.HasPrefix(op.Error, "NOT_LEADER")
		},
		"a topic that is created again in the fault, and reaches n1 after it": func(op history.Operation) bool {
			p, ok := op.Payload().(*history.IncarnationOp)
			return ok && p.Step == history.StepReplicate && op.Outcome == history.OK && op.Invoke > f.Effective && op.Invoke < f.HealAsked && op.Complete > f.HealAsked
		},
	} {
		if !slices.ContainsFunc(ops, is) {
			t.Errorf("the run lacks %s", what)
		}
	}
}

func TestOnlyRecreatedTopicsFindsAnOldLog(t *testing.T) {
	_, report, _ := judged(t, cutOff(t, ""), 1, bugs.Set{}.With(bugs.OldLogReopened))
	for _, v := range report.Verdicts {
		if found := v.Totals.Kinds["record-survived"] > 0; found != (v.Checker == "recreated-topics") || !found && v.Outcome == checkers.Violated {
			t.Errorf("%s: %s: %s", v.Checker, v.Outcome, v.Reason)
		}
	}
}

func TestRecreateIsLeftOutWithoutTopicIDs(t *testing.T) {
	r, report, _ := judged(t, cutOff(t, `client_protocol: "2.8"`), 1)
	noted := slices.ContainsFunc(r.Omissions, func(o history.Omission) bool {
		return strings.Contains(o.Why, "the workload recreate is left out: Fetch v12")
	})
	if v := verdictOf(report, "recreated-topics"); !noted || v.Outcome != checkers.NotApplicable {
		t.Errorf("%s: %s; it left out %q", v.Outcome, v.Reason, r.Omissions)
	}
}
