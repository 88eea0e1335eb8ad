package judge

import (
	"testing"

	"soak/history"
)

func TestALockoutCoversOnlyItsTime(t *testing.T) {
	s := &Shared{Run: &history.Run{Obstacles: []history.Obstacle{{Kind: history.ObstacleLockout, From: 10e9, To: 20e9}}}}
	for w, want := range map[Window]bool{{1e9, 9e9}: false, {5e9, 11e9}: true, {21e9, 40e9}: true, {23e9, 40e9}: false} {
		if _, got := s.LockedOut(w); got != want {
			t.Errorf("%v: %t", w, got)
		}
	}
}
