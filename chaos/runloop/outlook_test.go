package runloop

import (
	"testing"
	"time"

	"soak/chaos/scenario"
	"soak/history"
)

// The driver is so slow that the schedule outlasts the intervals by far.
func TestTheTimeLeftNeverStandsStill(t *testing.T) {
	f := newFake(t, resolved(t, "quick", scenario.Flags{Intervals: 10}), 1)
	f.engine = 14 * second
	var left time.Duration
	var since int64
	named := map[string]bool{}
	f.at = func(now int64, f *fake) {
		s := f.loop.Status()
		if named[s.Overdue] = true; s.Left != left || s.Left == 0 && s.Overdue != "" {
			left, since = s.Left, now
		}
		if now-since > 2*worthTelling {
			t.Fatalf("%v left for %v: %+v", left, time.Duration(now-since), s)
		}
	}
	f.run(10 * time.Minute)
	if !named["the effect of fault 3"] || !named["n1 to start"] {
		t.Errorf("it waited for %v", named)
	}
}

// Nothing reaches the loop while a workload waits for a transaction that hangs.
func TestAWaitWithoutInputsIsNamed(t *testing.T) {
	f := newFake(t, resolved(t, "healthy", scenario.Flags{Intervals: 10}), 1)
	f.after(second, func() { f.step(ActorsStarted{}) })
	var waited string
	f.at = func(now int64, f *fake) {
		s := f.loop.Status()
		if now-s.Now > second {
			t.Fatalf("%v left for %v", s.Left, time.Duration(now-s.Now))
		}
		if s.Phase == PhaseDrain && waited == "" {
			waited = "nothing"
			f.queue = nil
			f.after(2*worthTelling, func() {
				waited = f.loop.Status().Overdue
				f.step(ActorsFinished{})
			})
		}
	}
	f.run(10 * time.Minute)
	if waited != "the workloads' final reads" {
		t.Errorf("it waited for %q", waited)
	}
}

// After the restart of all nodes, nobody has said yet that the leaders of before are gone.
func TestABrokerThatDoesNotRespondIsWaitedFor(t *testing.T) {
	l, _ := starting(t, 0, 3)
	for _, answers := range []bool{false, true} {
		l.Step(l.now, EventSeen{history.Event{Body: &history.BrokerSeen{Of: 2, Answers: answers}}})
		if l.view.whole() != answers || !answers && l.awaitedHealth() != "a response of n2" {
			t.Errorf("it answers: %v; the run waits for %s", answers, l.awaitedHealth())
		}
	}
}
