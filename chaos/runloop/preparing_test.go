package runloop

import (
	"testing"
	"time"
)

func TestTheScheduleWaitsForALengthyPreparation(t *testing.T) {
	f := newFake(t, short(t, "  - {kind: pause, target: follower, at: 3}\n  - {kind: pause, target: follower, at: 9}\n"), 1)
	ready := f.now + int64(3*time.Minute)
	f.after(1, func() { f.step(ActorsStarted{Preparing: true, Lengthy: true}) })
	f.after(ready-f.now, func() {
		f.step(ActorsReady{})
		f.step(ActorsFinished{})
	})
	f.run(10 * time.Minute)
	faults := f.faults
	if len(faults) != 2 {
		t.Fatalf("faults %+v, notes %q", faults, f.loop.Notes())
	}
	for i, intervalsAfterSteady := range []time.Duration{1, 7} {
		want := intervalsAfterSteady * f.s.ElectionInterval
		if after := time.Duration(faults[i].Asked - ready); after < want || after > want+time.Second {
			t.Errorf("fault %d came %s after the preparation, want %s", i+1, after, want)
		}
	}
}

func TestTheLoadEasesWhileTheClockWaits(t *testing.T) {
	f := newFake(t, short(t, "  - {kind: pause, target: follower, at: 9}\n"), 1)
	ready := f.now + int64(3*time.Minute)
	f.after(1, func() { f.step(ActorsStarted{Preparing: true, Lengthy: true}) })
	f.after(ready-f.now, func() {
		f.step(ActorsReady{})
		f.step(ActorsFinished{})
	})
	f.run(10 * time.Minute)
	var before, after int
	for _, op := range f.invokes {
		if op.Produce != nil {
			switch since := time.Duration(op.Invoke - ready); {
			case since.Abs() > 2*time.Second:
			case since < 0:
				before++
			default:
				after++
			}
		}
	}
	if before == 0 || after < 3*before {
		t.Errorf("%d writes in the last two seconds of the wait, and %d in the next two", before, after)
	}
}
