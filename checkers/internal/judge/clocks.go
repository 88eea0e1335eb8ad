package judge

import (
	"soak/history/traffic"
	"soak/internal/kafka/state"
)

// ReadClocks is empty unless a fault has changed a clock.
func (s *Shared) ReadClocks() state.Clocks {
	if s.MayTrustClocks() {
		return state.Clocks{}
	}
	return s.Timeline().clocks
}

// readClocks also has the milliseconds by which simulated clocks drift without a fault.
func (s *Shared) readClocks() state.Clocks {
	clocks := state.Clocks{}
	if s.Traits().VirtualTime || !s.MayTrustClocks() {
		_, _ = s.WalkTraffic(func(r *traffic.Record) { // responses reports damaged traffic
			if r.Clock != nil {
				clocks.Add(r.Clock)
			}
		})
	}
	return clocks
}
