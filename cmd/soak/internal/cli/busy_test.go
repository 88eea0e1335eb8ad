package cli

import (
	"context"
	"strings"
	"testing"

	"soak/campaign/child"
)

func TestAnOverloadedMachineEndsWorkWithoutAVerdict(t *testing.T) {
	s := &stopper{}
	s.ctx, s.cancel = context.WithCancelCause(t.Context())
	s.cancel(overloadError{9})
	if !s.asked() || s.signal() != 0 {
		t.Errorf("asked: %t, with the signal %d", s.asked(), s.signal())
	}
	for own, want := range map[int]int{exitHolds: exitInconclusive, exitHarness: exitInconclusive, exitViolated: exitViolated} {
		if got := s.or(own); got != want {
			t.Errorf("work with the exit code %d ends with %d, want %d", own, got, want)
		}
	}
}

// The machine spoils every run.
func TestASpoiltRunGetsOneRepeat(t *testing.T) {
	for name, c := range map[string]struct {
		childEnv   string
		isWatching bool
		wantRuns   int
	}{
		"a real run":      {isWatching: true, wantRuns: 2},
		"a simulated one": {wantRuns: 1},
		"a gate's run":    {childEnv: "1", isWatching: true, wantRuns: 1},
	} {
		getenv := func(key string) string { return map[string]string{child.Env: c.childEnv}[key] }
		e := &env{getenv: getenv, stop: &stopper{ctx: t.Context()}, isWatchingMachine: c.isWatching}
		run := &task{env: e, flags: &runFlags{}}
		var notes []string
		runs := 0
		ended, err := run.repeatIfSpoilt(func(ofRun []string) (outcome, error) {
			runs++
			notes = ofRun
			if run.mayRepeat() {
				return outcome{spoiltRun: "first-folder"}, nil
			}
			return outcome{exit: exitInconclusive}, nil
		})
		if err != nil || runs != c.wantRuns || ended.exit != exitInconclusive {
			t.Errorf("%s: %d runs, and the exit code %d: %v", name, runs, ended.exit, err)
		}
		if namesFirst := strings.Contains(strings.Join(notes, ""), "first-folder"); namesFirst != (runs == 2) {
			t.Errorf("%s: the last run has the notes %q", name, notes)
		}
	}
}
