package sim

import "time"

// lastWrites is how long syncs hang before the power fails, as on the real nodes of a profile. A
// server that syncs each write at once would otherwise almost never be met in the middle of one.
const lastWrites = 300 * time.Millisecond

// losePowerMidWrite lets a black box's syncs hang first. A fault that is aimed at a moment strikes
// at once.
func (s *sim) losePowerMidWrite(f *fault) {
	if s.outside == nil || f.spec.Aimed {
		s.losePower(f)
		return
	}
	cut := s.now + int64(lastWrites)
	for _, n := range s.targets(f) {
		n.syncsHangUntil = cut
	}
	s.at(cut, func() {
		if !f.healed {
			s.losePower(f)
		}
	})
}
