package judge

import (
	"cmp"
	"sort"

	"soak/history"
	"soak/history/traffic"
)

// Clocks are the leads of the simulated clocks, by node and in their order.
type Clocks map[int32][]*traffic.Clock

// Add takes the next lead of a node.
func (c Clocks) Add(lead *traffic.Clock) { c[lead.Node] = append(c[lead.Node], lead) }

// TimeOf takes its node's lead off an event's time.
func (c Clocks) TimeOf(e *history.Event) int64 {
	all := c[e.Node]
	i := sort.Search(len(all), func(i int) bool { return cmp.Or(cmp.Compare(all[i].Boot, e.Boot), cmp.Compare(all[i].Seq, e.Seq)) > 0 })
	if i == 0 {
		return e.Time
	}
	return e.Time - all[i-1].Ahead
}

// ReadClocks is empty unless a fault has changed a clock.
func (s *Shared) ReadClocks() Clocks {
	if s.MayTrustClocks() {
		return Clocks{}
	}
	return s.Timeline().clocks
}

// readClocks also has the milliseconds by which simulated clocks drift without a fault.
func (s *Shared) readClocks() Clocks {
	clocks := Clocks{}
	if s.Traits().VirtualTime || !s.MayTrustClocks() {
		_, _ = s.WalkTraffic(func(r *traffic.Record) { // responses reports damaged traffic
			if r.Clock != nil {
				clocks.Add(r.Clock)
			}
		})
	}
	return clocks
}
