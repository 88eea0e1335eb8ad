package attached

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/chaos/runloop"
	"soak/history"
)

// breaker is a run whose loop breaks brokers of a cluster that bears it.
type breaker struct {
	*run
	healErr error
	heals   int
	injects []chaos.Spec
	hurt    string // a topic that takes no writes while a broker is away
}

func newBreaker(t *testing.T, d time.Duration, can map[int32][]string) *breaker {
	b := &breaker{run: newRun(t, d)}
	b.l.breaking = newBreaking(Breaks{Can: can, AtOnce: 1, Session: 10 * time.Second, Seed: 3}, b.now)
	b.run.inject = func(s chaos.Spec) {
		b.injects = append(b.injects, s)
		b.see(&history.TopicsSeen{Lagging: 2, First: "orders-0", Endangered: b.hurt})
		b.l.Step(b.now, runloop.FaultInjected{ID: s.ID, Evidence: []history.Evidence{{Phase: "during"}}})
	}
	b.run.heal = func(id int) {
		b.heals++
		b.l.Step(b.now, runloop.FaultHealed{ID: id, Err: b.healErr})
		if b.healErr == nil {
			b.see(&history.TopicsSeen{})
		}
	}
	return b
}

var everything = map[int32][]string{0: {chaos.Kill, chaos.Pause}, 5: {chaos.Pause}, 1001: nil}

func TestEachBrokerGetsEachKind(t *testing.T) {
	kinds := []string{chaos.Kill, chaos.Stop, chaos.Pause, chaos.Partition}
	for brokers := range int32(6) {
		for n := 1; n <= len(kinds); n++ {
			can, want := map[int32][]string{}, map[string]bool{}
			for id := range brokers + 1 {
				can[id] = kinds[:n]
				for _, kind := range kinds[:n] {
					want[fmt.Sprint(kind, id)] = true
				}
			}
			b := newBreaking(Breaks{Can: can, AtOnce: 1, Seed: 3}, 0)
			for range len(want) {
				kind, nodes := b.next()
				delete(want, fmt.Sprint(kind, nodes[0]))
			}
			if len(want) > 0 {
				t.Errorf("%d brokers with %d kinds: none of %v", brokers+1, n, slices.Sorted(maps.Keys(want)))
			}
		}
	}
}

func TestBrokersAreBrokenOneAtATimeWhileAllIsWell(t *testing.T) {
	b := newBreaker(t, 5*time.Minute, everything)
	b.pass(20 * time.Second)
	if len(b.injects) != 0 {
		t.Fatalf("broken before anybody has listed the topics: %+v", b.injects)
	}
	b.see(&history.TopicsSeen{Unknown: true})
	b.pass(20 * time.Second)
	if len(b.injects) != 0 {
		t.Fatalf("broken while nobody lists the topics: %+v", b.injects)
	}
	b.see(&history.TopicsSeen{Lagging: 1, First: "other-0"})
	b.pass(20 * time.Second)
	if len(b.injects) != 0 {
		t.Fatalf("broken while a partition of somebody lacks a replica: %+v", b.injects)
	}
	b.see(&history.TopicsSeen{})
	b.pass(6 * time.Minute)
	if !b.done || len(b.faults) < 5 || len(b.faults) != len(b.injects) {
		t.Fatalf("ended %t, with %d faults injected and %d recorded", b.done, len(b.injects), len(b.faults))
	}
	kinds := map[string]bool{}
	for i, f := range b.faults {
		kinds[f.Kind] = true
		if len(f.Nodes) != 1 || !slices.Contains(everything[f.Nodes[0]], f.Kind) {
			t.Errorf("fault %d: %s of %v, which cannot have it", f.ID, f.Kind, f.Nodes)
		}
		least, most := 15*time.Second, 31*time.Second // one and a half to three sessions
		if i%5 == 0 {
			least, most = 45*time.Second, 46*time.Second
		}
		if lasted := time.Duration(f.Lasted()); i < len(b.faults)-1 && (lasted < least || lasted > most) {
			t.Errorf("fault %d lasted %s, want %s to %s", f.ID, lasted, least, most)
		}
		if i > 0 && f.Asked < b.faults[i-1].Healed+quietBefore {
			t.Errorf("fault %d came %s after the end of the one before", f.ID, time.Duration(f.Asked-b.faults[i-1].Healed))
		}
	}
	if !kinds[chaos.Kill] || !kinds[chaos.Pause] {
		t.Errorf("only %v came", kinds)
	}
}

// The checker progress cannot judge a long fault during which another broker was silent.
func TestALongFaultIsRepeatedAfterADisturbance(t *testing.T) {
	b := newBreaker(t, 5*time.Minute, everything)
	b.see(&history.TopicsSeen{})
	b.pass(20 * time.Second)
	b.see(&history.BrokerSeen{Of: 1001, Error: "no answer within 2s"})
	b.see(&history.BrokerSeen{Of: 1001, Answers: true})
	b.pass(6 * time.Minute)
	var long []bool
	for _, f := range b.faults {
		if !f.Observed {
			long = append(long, f.Lasted() >= 45*second)
		}
	}
	if len(long) < 3 || !slices.Equal(long[:3], []bool{true, true, false}) {
		t.Errorf("these faults were long: %v, want only the first two", long)
	}
}

// A topic of which nobody was told that it might suffer ends the fault, and its brokers are spared
// from then on.
func TestAFaultThatHarmsAnUnnamedTopicIsHealedAtOnce(t *testing.T) {
	b := newBreaker(t, 5*time.Minute, everything)
	b.see(&history.TopicsSeen{})
	b.hurt = "audit-0"
	b.pass(2 * time.Minute)
	if len(b.faults) != 2 || b.faults[0].Nodes[0] == b.faults[1].Nodes[0] {
		t.Fatalf("each of two brokers was to be broken once: %+v", b.faults)
	}
	for _, f := range b.faults {
		if f.Lasted() > int64(time.Second) || !f.Proven() {
			t.Errorf("fault %d lasted %s", f.ID, time.Duration(f.Lasted()))
		}
	}
	if notes := strings.Join(b.l.Notes(), "\n"); !strings.Contains(notes, "audit-0") {
		t.Errorf("notes: %s", notes)
	}
	if gaps := b.l.Gaps(); len(gaps) != 1 || !strings.Contains(gaps[0].What, "nothing else was broken") {
		t.Errorf("gaps: %+v", gaps)
	}
}

func TestAShutdownThatHarmsATopicEndsBeforeItIsHealed(t *testing.T) {
	b := newBreaker(t, 5*time.Minute, map[int32][]string{0: {chaos.Stop}})
	b.run.inject = func(chaos.Spec) { b.see(&history.TopicsSeen{Lagging: 1, Endangered: "audit-0"}) }
	b.see(&history.TopicsSeen{})
	b.pass(15 * time.Second)
	if b.heals != 0 {
		t.Fatal("healed while the broker shuts down")
	}
	b.l.Step(b.now, runloop.FaultInjected{ID: 1, Evidence: []history.Evidence{{Phase: "during"}}})
	b.pass(time.Second)
	if len(b.faults) != 1 || !b.faults[0].Proven() || b.faults[0].Healed == 0 {
		t.Errorf("a second after its end: %+v", b.faults)
	}
}

func TestAFaultThatCannotBeHealedIsTheLast(t *testing.T) {
	b := newBreaker(t, 5*time.Minute, everything)
	b.see(&history.TopicsSeen{})
	b.healErr = errors.New("no engine")
	b.pass(3 * time.Minute)
	if len(b.injects) != 1 || b.heals < 10 || b.done {
		t.Errorf("%d faults, and %d tries to heal the first", len(b.injects), b.heals)
	}
	b.pass(15 * time.Minute)
	if !b.done || len(b.faults) != 1 || b.faults[0].Healed != 0 || !strings.Contains(b.faults[0].Error, "no engine") {
		t.Errorf("ended %t, recorded %+v", b.done, b.faults)
	}
}

// A pod that was deleted is replaced at once. Then there is nothing more to see.
func TestAFaultEndsWhenItsBrokerReturns(t *testing.T) {
	b := newBreaker(t, 5*time.Minute, map[int32][]string{0: {chaos.Kill}, 5: nil, 1001: nil})
	b.see(&history.TopicsSeen{})
	b.pass(8 * time.Second)
	if len(b.injects) != 1 || b.heals != 0 {
		t.Fatalf("%d faults, %d healed", len(b.injects), b.heals)
	}
	b.see(&history.BrokerSeen{Of: 5, Answers: true})
	if b.heals != 0 {
		t.Error("another broker answers, and the fault was healed")
	}
	b.see(&history.BrokerSeen{Of: 0, Answers: true})
	b.pass(time.Second)
	if b.heals != 1 || len(b.faults) != 1 || b.faults[0].Lasted() > int64(5*time.Second) {
		t.Errorf("%d healed: %+v", b.heals, b.faults)
	}
}

func TestAFaultThatHitSomebodyElseIsTheLast(t *testing.T) {
	b := newBreaker(t, 5*time.Minute, everything)
	b.see(&history.TopicsSeen{})
	b.run.inject = func(s chaos.Spec) {
		b.injects = append(b.injects, s)
		b.l.Step(b.now, runloop.FaultInjected{ID: s.ID, Err: fmt.Errorf("%w: broker 0 still answers", chaos.ErrElsewhere)})
	}
	b.pass(2 * time.Minute)
	if len(b.injects) != 1 || b.heals != 1 || !strings.Contains(fmt.Sprint(b.l.Gaps()), "somebody else") {
		t.Errorf("%d faults, %d healed, gaps %+v", len(b.injects), b.heals, b.l.Gaps())
	}
}

// Ctrl-C ends the load once the cluster is well again.
func TestTheEndWaitsForItsOwnFault(t *testing.T) {
	b := newBreaker(t, 0, everything)
	b.see(&history.TopicsSeen{})
	b.pass(8 * time.Second)
	if len(b.injects) != 1 || len(b.l.Status().Active) != 1 {
		t.Fatalf("no fault is under way: %+v", b.injects)
	}
	b.l.Step(b.now, runloop.Conclude{})
	b.act()
	b.pass(20 * time.Second)
	if !b.done || len(b.faults) != 1 || b.faults[0].Healed == 0 {
		t.Errorf("ended %t, recorded %+v", b.done, b.faults)
	}
}
