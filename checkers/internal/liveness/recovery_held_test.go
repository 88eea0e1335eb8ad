package liveness

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
)

// From 10 s on, a move is in a state. n2 is paused, and the move may end later.
func TestAMoveThatCanEndDoes(t *testing.T) {
	type placement = judgetest.Placement
	place := func(replicas, isr, adding, removing string) placement {
		return placement{Leader: int32(isr[0] - '0'), Replicas: replicas, ISR: isr, Adding: adding, Removing: removing}
	}
	for name, c := range map[string]struct {
		state    placement
		until    int64 // 0: the end of the run
		oldRules bool
		held     bool
	}{
		"it grows":                       {state: place("1234", "134", "4", ""), until: 20, held: true},
		"it replaces a replica":          {state: place("4231", "134", "4", "1"), until: 20, held: true},
		"it never ends":                  {state: place("4231", "134", "4", "1"), held: true},
		"it ends soon":                   {state: place("4231", "134", "4", "1"), until: 12},
		"the new replica is behind":      {state: place("4231", "13", "4", "1"), until: 20},
		"it shrinks":                     {state: place("4213", "134", "4", "13"), until: 20},
		"it only removes":                {state: place("231", "13", "", "1"), until: 20},
		"it is overridden":               {state: place("1234", "134", "4", "4"), until: 20},
		"an election outside of the ISR": {state: place("4231", "4", "4", "1"), until: 20},
		"a run of an older release":      {state: place("1234", "134", "4", ""), until: 20, oldRules: true},
	} {
		t.Run(name, func(t *testing.T) {
			s, at := movingRun()
			s.Run.Server.HeldMoves = !c.oldRules
			s.Pause(2, at(6), at(59))
			s.Place(at(10), c.state)
			if c.until > 0 {
				s.Place(at(c.until), place("423", "43", "", ""))
			}
			v := s.Verdict(Recovery)
			if held := v.Totals.Kinds[judge.KindMoveHeld] == 1; held != c.held {
				t.Errorf("%s: %s", v.Outcome, v.Reason)
			}
		})
	}
}
