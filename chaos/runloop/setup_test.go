package runloop

import (
	"testing"

	"soak/chaos/scenario"
	"soak/history"
)

// Some servers keep a topic to the node that was asked to create it. Each node is asked then, and the run says so.
func TestSetupOfNodesThatShareNoTopics(t *testing.T) {
	for _, shared := range []bool{false, true} {
		u := newSetup(&scenario.Scenario{Nodes: 3, Topics: []scenario.Topic{{Name: "a"}, {Name: "b"}}}, true)
		known := map[string]bool{}
		at := func(op *history.Operation) string {
			if shared {
				return op.Meta.Name
			}
			return op.Meta.Name + string('0'+op.Node)
		}
		now := int64(1)
		for ; !u.finished() && now < 60*second; now += second / 10 {
			op := u.ask(now)
			if op == nil {
				continue
			}
			op.Outcome = history.OK
			if op.Meta.Kind == history.MetaCreate {
				known[at(op)] = true
			}
			op.Meta.Exists = known[at(op)]
			u.done(now, op)
		}
		want := 4
		if shared {
			want = 0
		}
		if !u.finished() || len(u.notes) != want {
			t.Errorf("topics are shared: %v; finished after %d s: %v; notes %q", shared, now/second, u.finished(), u.notes)
		}
	}
}

func TestOnlyASingleReplicaDoesWithoutItsMinimum(t *testing.T) {
	for replicas, want := range map[int16]int{1: 0, 2: 1} {
		u := newSetup(&scenario.Scenario{Nodes: 2, Topics: []scenario.Topic{{Name: "a", Replication: replicas}}}, true)
		op := u.ask(1)
		op.Outcome, op.Meta.Code = history.Failed, codeInvalidConfig
		u.done(1, op)
		if got := u.ask(second).Meta.Configs; len(got) != want {
			t.Errorf("%d replicas: %v", replicas, got)
		}
	}
}
