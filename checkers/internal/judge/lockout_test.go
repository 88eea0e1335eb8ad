package judge

import (
	"testing"

	"soak/history"
)

func TestALockoutCoversOnlyItsTime(t *testing.T) {
	s := &Shared{Run: &history.Run{Obstacles: []history.Obstacle{{Kind: history.ObstacleLockout, From: 10e9, To: 20e9}}}}
	for w, want := range map[Window]bool{{From: 1e9, To: 9e9}: false, {From: 5e9, To: 11e9}: true, {From: 21e9, To: 40e9}: true, {From: 23e9, To: 40e9}: false} {
		if _, got := s.LockedOut(w); got != want {
			t.Errorf("%v: %t", w, got)
		}
	}
}
