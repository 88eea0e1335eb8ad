package runloop

import (
	"slices"
	"strings"
	"testing"
	"time"

	"soak/chaos/scenario"
	"soak/history"
)

func withFaults(t *testing.T, faults string) *fake {
	t.Helper()
	s, err := scenario.Parse("s.yaml", []byte("election_interval: 1s\nintervals: 20\ntopics: [{name: orders, partitions: 3}]\n"+
		"workloads: {produce: {rate: 20}, groups: {}, transactions: {}}\nfaults:\n"+faults))
	if err != nil {
		t.Fatal(err)
	}
	return newFake(t, s, 1)
}

// answered has an actor report an attempt that began so long ago.
func (f *fake) answered(node int32, ago time.Duration, outcome history.Outcome, p history.Payload) {
	f.step(Acted{Op: &history.Operation{Node: node, Invoke: f.now - int64(ago), Complete: f.now, Outcome: outcome, Tagged: &history.Tagged{Payload: p}}})
}

func TestTheCoordinatorIsWhoProvedItLast(t *testing.T) {
	f := withFaults(t, "  - {kind: pause, target: group-coordinator, at: 5}\n  - {kind: pause, target: transaction-coordinator, at: 12}\n")
	commit := &history.OffsetCommitOp{}
	f.when(time.Second, func() { f.answered(1, 0, history.OK, commit) })
	f.when(3*time.Second, func() {
		f.answered(3, 0, history.OK, commit)
		f.answered(1, time.Second, history.OK, commit) // a deposed one answers late
		f.answered(1, 0, history.Failed, commit)
	})
	f.when(14*time.Second, func() { // the fault has to wait for it
		f.answered(2, 0, history.OK, &history.TxnRequestOp{Attempt: history.Attempt{Request: history.RequestEndTxn}})
	})
	f.run(2 * time.Minute)
	var got []string
	for i, fault := range f.faults {
		got = append(got, fault.Plain())
		if done := f.loop.Executed().Faults[i]; !fault.Proven() || done.Role != fault.Target || !slices.Equal(done.Nodes, fault.Nodes) {
			t.Errorf("%+v was executed as %+v", fault, done)
		}
	}
	if want := []string{"pause of n3 (the group coordinator)", "pause of n2 (the transaction coordinator)"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestAFaultOfACoordinatorThatNeverShowsIsGivenUp(t *testing.T) {
	f := withFaults(t, "  - {kind: kill, target: group-coordinator, at: 5}\n")
	f.run(2 * time.Minute)
	if len(f.faults) != 1 || f.faults[0].Proven() || !strings.Contains(f.faults[0].Error, "no node was group-coordinator") {
		t.Errorf("%+v", f.faults)
	}
}

func TestFaultsOfRequestsOverlapAnyOther(t *testing.T) {
	f := withFaults(t, `  - {kind: kill, target: follower, at: 5, for: 8s}
  - {kind: request-drop, request: Produce, at: 6, for: 5s, overlap: true}
  - {kind: request-drop, request: EndTxn, at: 7, for: 5s, overlap: true}
`)
	f.run(2 * time.Minute)
	if len(f.faults) != 3 {
		t.Fatalf("%+v", f.faults)
	}
	firstEnd := min(f.faults[0].HealAsked, f.faults[1].HealAsked, f.faults[2].HealAsked)
	for _, fault := range f.faults {
		if !fault.Proven() || fault.Effective > firstEnd || fault.OnRaftLeader || (fault.Request == "") != (fault.ID == 1) {
			t.Errorf("%+v", fault)
		}
	}
}

func TestAFaultOfRequestsThatTheDurationCutsToAMomentHasLapsed(t *testing.T) {
	for duration, lapsed := range map[string]bool{"20s": true, "35s": false, "60s": false} {
		f := withFaults(t, "  - {kind: request-late, request: EndTxn, by: 1s, at: 16, for: 26s}\nduration: "+duration+"\n")
		if f.run(3 * time.Minute); len(f.faults) != 1 || !f.faults[0].Proven() || (f.faults[0].Lapsed != 0) != lapsed {
			t.Errorf("in %s: %+v", duration, f.faults)
		}
	}
}
