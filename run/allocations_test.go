//go:build !race

package run

import (
	"runtime"
	"testing"

	"soak/chaos/scenario"
	"soak/checkers"
	"soak/internal/testkit/longtest"
)

// cost is what a piece of work allocates. Unlike its time, that is the same on every machine.
type cost struct{ thousands, megabytes uint64 }

func costOf(work func()) cost {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	work()
	runtime.ReadMemStats(&after)
	return cost{(after.Mallocs - before.Mallocs) / 1000, (after.TotalAlloc - before.TotalAlloc) >> 20}
}

// check wants a cost within a fifth of the recorded one. A gain must be recorded too, or it could
// be lost again unnoticed.
func (c cost) check(t *testing.T, what string, recorded cost) {
	t.Helper()
	near := func(got, want uint64) bool { return 5*got <= 6*want && 6*got >= 5*want }
	t.Logf("%s allocates %+v", what, c)
	if !near(c.thousands, recorded.thousands) || !near(c.megabytes, recorded.megabytes) {
		t.Errorf("%s allocates %+v, and %+v is recorded: look at a profile (-memprofile) before you raise it", what, c, recorded)
	}
}

// It counts the allocations of the whole process, so it must not be parallel.
func TestAllocationsOfASimulatedRunAndItsJudging(t *testing.T) {
	longtest.Medium(t)
	quick, err := scenario.Load("quick")
	if err != nil {
		t.Fatal(err)
	}
	plan, err := quick.Resolve(scenario.Flags{})
	if err != nil {
		t.Fatal(err)
	}
	r, err := New(Options{Plan: plan, Driver: Simulated, Seed: 1, Lean: true})
	if err == nil {
		err = r.Create(t.TempDir())
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := r.Release(); err != nil {
			t.Error(err)
		}
	})
	costOf(func() {
		if err := r.Do(t.Context(), Hooks{}); err != nil {
			t.Fatal(err)
		}
	}).check(t, "the run", cost{3300, 480})
	costOf(func() {
		judged, err := r.Judge()
		if err != nil {
			t.Fatal(err)
		}
		if judged.Report.Outcome != checkers.Holds {
			t.Fatal(judged.Report.Sentence)
		}
	}).check(t, "judging it, with the report,", cost{2000, 190})
}
