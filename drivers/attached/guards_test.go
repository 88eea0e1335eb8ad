package attached

import (
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/chaos/runloop"
	"soak/history"
)

func TestAnElectionIsNoHarmUnlessItLasts(t *testing.T) {
	// What a new ZooKeeper controller announces first: the old ISR, and no leader.
	electing := func(minISR int, live ...int32) *State {
		s := &State{Topics: []TopicState{topicOf("orders", minISR, 0, 1, 2)}, live: live}
		s.Topics[0].Partitions[0].Leader = -1
		return s
	}
	w, now := harmWatch{}, time.Unix(1, 0)
	for _, step := range []struct {
		name  string
		after time.Duration
		state *State
		want  string
	}{
		{"an election begins", 0, electing(2, 1, 2), ""},
		{"and goes on", 2 * time.Second, electing(2, 1, 2), ""},
		{"and is stuck", electionGrace, electing(2, 1, 2), "orders-0"},
		{"it is over", 0, &State{Topics: []TopicState{topicOf("orders", 2, 1, 2)}}, ""},
		{"the next one has its own time", 0, electing(2, 1, 2), ""},
		{"too few replicas are up", 0, electing(2, 1), "orders-0"},
		{"the broken broker is needed", 0, electing(3, 0, 1, 2), "orders-0"},
	} {
		now = now.Add(step.after)
		if got := w.endangered(step.state, []int32{0}, now); got != step.want {
			t.Errorf("%s: %q", step.name, got)
		}
	}
}

func TestNoFaultBeginsAgainstAGuard(t *testing.T) {
	for _, seen := range []history.TopicsSeen{{Blind: "denied"}, {Quorum: "denied"}} {
		b := newBreaker(t, 5*time.Minute, everything)
		b.see(&seen)
		if b.pass(time.Minute); len(b.injects) != 0 {
			t.Errorf("broken despite %+v", seen)
		}
		b.see(&history.TopicsSeen{})
		b.pass(10 * time.Second)
		if notes := strings.Join(b.l.Notes(), "\n"); len(b.injects) != 1 || notes != "nothing was broken for 58s: denied" {
			t.Errorf("after %+v: %d faults, notes %q", seen, len(b.injects), notes)
		}
	}
}

func TestAFaultThatCannotBeWatchedIsHealed(t *testing.T) {
	for seen, heals := range map[history.TopicsSeen]int{{Blind: "denied"}: 1, {Unknown: true}: 1, {Lagging: 1}: 0} {
		b := newBreaker(t, 5*time.Minute, everything)
		b.see(&history.TopicsSeen{})
		b.pass(8 * time.Second)
		b.see(&seen)
		b.pass(9 * time.Second)
		early := b.heals
		if b.pass(2 * time.Second); early != 0 || b.heals != heals {
			t.Errorf("%+v: healed %d times after 9 s, %d after 11 s", seen, early, b.heals)
		}
	}
}

func TestUnseenReplicasGetTimeToCatchUp(t *testing.T) {
	b := newBreaker(t, 5*time.Minute, everything)
	b.l.breaking.c.unseenCatchUp = true
	b.see(&history.TopicsSeen{})
	b.pass(3 * time.Minute)
	if len(b.faults) < 2 || b.faults[1].Asked < b.faults[0].Healed+blindCatchUp {
		t.Errorf("%+v", b.faults)
	}
}

func TestAStopHasItsGracePeriodAndCountsAsAKillAfterIt(t *testing.T) {
	for forced, kind := range map[bool]string{false: chaos.Stop, true: chaos.Kill} {
		b := newBreaker(t, time.Minute, map[int32][]string{0: {chaos.Stop}})
		b.run.inject = func(chaos.Spec) {}
		b.see(&history.TopicsSeen{})
		if b.pass(5 * time.Minute); b.heals != 0 {
			t.Fatal("healed within the grace period")
		}
		b.l.Step(b.now, runloop.FaultInjected{ID: 1, Evidence: []history.Evidence{{Phase: "during"}}, Forced: forced})
		if b.pass(time.Minute); len(b.faults) != 1 || b.faults[0].Kind != kind || (len(b.l.Notes()) > 0) != forced {
			t.Errorf("forced %t: %+v, notes %q", forced, b.faults, b.l.Notes())
		}
	}
}
