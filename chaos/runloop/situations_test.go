package runloop

import (
	"slices"
	"strings"
	"testing"
	"time"

	"soak/chaos/scenario"
	"soak/history"
)

// lastReplica has the nodes beside n1 die until a situation, and n1 when it is the last replica.
// n1 leads raft in the fake cluster, which needs no majority.
func lastReplica(t *testing.T, session time.Duration) *fake {
	t.Helper()
	s, err := scenario.Parse("last.yaml", []byte(`
election_interval: 2s
intervals: 10
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 50}}
faults:
  - {kind: kill, target: n2+n3, at: 4, for: 1s, brief: true, until: last_replica_down}
  - {kind: pause, target: n1, at: 4, for: 1s, brief: true, when: last_replica, overlap: true}
`))
	if err != nil {
		t.Fatal(err)
	}
	s.SessionTimeout = session
	f := newFake(t, s, 1)
	f.deaf = func(_ int64, op *history.Operation) bool { // acks=all waits for the dead until they leave the ISR
		return op.Produce != nil && slices.ContainsFunc(f.epochs[history.TopicPartition{Topic: "orders", Partition: op.Produce.Partition}].ISR, func(id int32) bool { return f.hit[id] })
	}
	return f
}

func TestFaultsWaitForTheirSituationWhateverTheSession(t *testing.T) {
	for _, session := range []time.Duration{3 * time.Second, 18 * time.Second, 2 * time.Minute} {
		f := lastReplica(t, session)
		f.run(time.Hour)
		others, last := f.loop.step(1).fault, f.loop.step(2).fault
		if waited := time.Duration(last.Asked - others.Effective); waited < session || waited > session+time.Second {
			t.Errorf("session %s: the last replica was hit after %s: %+v", session, waited, last)
		}
		if after := time.Duration(others.HealAsked - last.Effective); after < 0 || after > 3*time.Second {
			t.Errorf("session %s: the others were healed %s after it was down", session, after)
		}
	}
}

func TestASituationThatNeverComesIsGivenUp(t *testing.T) {
	f := lastReplica(t, 3*time.Second)
	f.loop.situations.Bounds.Silence = 0
	f.deaf = func(_ int64, op *history.Operation) bool { return op.Produce != nil }
	f.run(2 * time.Minute)
	others, last := f.loop.step(1).fault, f.loop.step(2).fault
	if others.Healed == 0 || last.Asked != 0 || !strings.Contains(last.Error, "no last_replica came") {
		t.Errorf("%+v\n%+v", others, last)
	}
	if notes := strings.Join(f.loop.Notes(), "\n"); !strings.Contains(notes, "healed without its situation last_replica_down") {
		t.Errorf("notes: %s", notes)
	}
}

func TestTheDurationEndsAFaultThatWaits(t *testing.T) {
	f := lastReplica(t, time.Minute)
	f.s.Duration = 20 * time.Second
	f.run(time.Minute)
	if others := f.loop.step(1).fault; others.HealAsked != f.loop.loadFrom+20*second || others.Healed == 0 {
		t.Errorf("%+v", others)
	}
}

// Clients that are still looking for their leaders would never write to the last replica.
func TestTheOtherReplicasLeaveOnlyWhenClientsHaveSettled(t *testing.T) {
	f := lastReplica(t, 3*time.Second)
	if rest := f.loop.rest(f.loop.step(1)); rest < 3*time.Second {
		t.Errorf("the fault needs only %s without faults before it", rest)
	}
}
