package sim

import (
	"fmt"

	"soak/chaos"
	"soak/history"
)

// transition reports a transition that only a driver sees. Only aimed faults need such events.
func (s *sim) transition(n *node, what history.Transition) {
	seen := &history.TransitionSeen{Of: n.id, What: what}
	if s.loop.Concerns(&history.Event{Body: seen}) {
		s.observation(seen)
	}
}

// strikeClosing ends the target of an aimed fault if it is closing its disk, and reports whether
// that was all to do. A target that is gone already was missed.
func (s *sim) strikeClosing(f *fault) bool {
	if !f.spec.Aimed || len(f.spec.Nodes) != 1 || !chaos.StrikesStopping(f.spec.Kind) {
		return false
	}
	n := s.targets(f)[0]
	switch {
	case n.alive():
		return false
	case !n.stopping:
		s.at(s.now, func() { s.tellInjected(f, fmt.Errorf("n%d: %w", n.id, chaos.ErrMissed)) })
		return true
	}
	s.endStop(n, "killed", -1)
	n.stopped(fmt.Sprintf("n%d: ended otherwise while it closed its disk", n.id))
	if f.spec.Kind == chaos.PowerLoss {
		s.losePower(f)
	} else {
		f.hold(n)
	}
	s.prove(f, fmt.Sprintf("n%d: ended while it closed its disk", n.id), 1)
	return true
}
