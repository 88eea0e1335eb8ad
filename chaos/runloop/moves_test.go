package runloop

import (
	"slices"
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
)

func movesOffNode(target string) Break {
	return Break{Now: true, Fault: scenario.Fault{Kind: chaos.Reassign, Target: target, For: scenario.Fixed(time.Hour), Brief: true}}
}

func TestMovesGoWithOtherFaultsButNotWithEachOther(t *testing.T) {
	f := steered(t)
	kill := pauseOf("n3")
	kill.Fault.Kind = chaos.Kill
	f.when(3*time.Second, func() { f.step(kill) })
	f.when(5*time.Second, func() { f.step(movesOffNode("n3")) })
	f.when(6*time.Second, func() { f.step(movesOffNode("n2")) })
	f.when(8*time.Second, func() { f.step(Conclude{}) })
	f.run(5 * time.Minute)
	slices.SortFunc(f.faults, func(a, b history.Fault) int { return a.ID - b.ID })
	if off := f.faults[1]; !off.Proven() || !slices.Equal(off.Nodes, []int32{3}) {
		t.Errorf("off a node that is down: %+v", off)
	}
	if second := f.faults[2]; second.Asked != 0 || !strings.Contains(second.Error, "another reassign is under way") {
		t.Errorf("a second one: %+v", second)
	}
}

func TestAFaultThatTheServerDoesNotOfferIsLeftOut(t *testing.T) {
	f := steered(t)
	f.injectErr = func(chaos.Spec) error { return chaos.ErrNotOffered }
	f.healErr = func(int) error { t.Error("it was healed"); return nil }
	f.when(3*time.Second, func() { f.step(movesOffNode("n1")) })
	f.when(5*time.Second, func() { f.step(Conclude{}) })
	f.run(5 * time.Minute)
	if f.faults[0].Asked != 0 || !slices.Contains(f.loop.Notes(), "left out, as this server cannot have it: reassign") {
		t.Errorf("%+v, notes %q", f.faults[0], f.loop.Notes())
	}
}

func TestTheEndFollowsReplicasThatMoved(t *testing.T) {
	for _, c := range []struct {
		last        history.PartitionChange
		unrecovered string
	}{
		{history.PartitionChange{Replicas: []int32{2, 3}, ISR: []int32{2, 3}}, ""},
		{history.PartitionChange{Replicas: []int32{2, 3, 1}, ISR: []int32{1, 2, 3}, Removing: []int32{1}}, "has not completed"},
	} {
		f := steered(t)
		topic := f.s.Topics[0].Name
		f.when(3*time.Second, func() {
			c.last.Topic, c.last.Leader, c.last.PartitionEpoch = topic, 2, 1000
			f.event(0, &history.Apply{Outcome: history.Applied, Changes: []history.PartitionChange{c.last}})
			f.step(Conclude{})
		})
		f.run(5 * time.Minute)
		if got := f.loop.Unrecovered(); (got == "") != (c.unrecovered == "") || !strings.Contains(got, c.unrecovered) {
			t.Errorf("%+v: %q", c.last, got)
		}
		var read []int32
		for _, op := range f.invokes {
			if d := op.Drain; d != nil && d.Topic == topic && d.Partition == 0 && !slices.Contains(read, d.Replica) {
				read = append(read, d.Replica)
			}
		}
		if wanted := f.loop.Topics()[0].ReplicasOf(0); !slices.Equal(wanted, slices.Sorted(slices.Values(c.last.Replicas))) || len(read) != len(wanted) {
			t.Errorf("%+v: %v were to be read, and %v were", c.last, wanted, read)
		}
	}
}

// Replicas cannot return to a paused node, so each fault would wait for the other.
func TestAKeptFaultEndsWhenMovedReplicasMustReturn(t *testing.T) {
	f := newFake(t, short(t, `
  - {kind: reassign, target: n1, at: 4s, for: 6s}
  - {kind: pause, target: n3, at: 5s, for: 2s, until: leader_returned, brief: true, overlap: true}
`), 1)
	f.healErr = func(id int) error {
		if id == 1 && f.hit[3] {
			return errInjected
		}
		return nil
	}
	f.run(30 * time.Minute)
	move, pause := byKind(t, f.faults, chaos.Reassign), byKind(t, f.faults, chaos.Pause)
	if late := time.Duration(pause.HealAsked - move.HealAsked); move.Healed == 0 || late < 0 || late > time.Second {
		t.Errorf("the pause ends %v after the move is to end: %+v", late, move)
	}
}
