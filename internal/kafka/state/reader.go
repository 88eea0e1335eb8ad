package state

import (
	"cmp"
	"sort"

	"soak/history"
	"soak/history/traffic"
)

// Reader finds the states of partitions in one pass over the events. Every node reports each entry
// of the metadata log, and may repeat it after a restart, so only the first report counts.
type Reader struct {
	Clocks Clocks
	Newest uint64 // the highest index of the metadata log so far
}

// Read returns the new states in an event. fresh is true for a poll, and for the first report of
// an applied entry, even if that changes no partition.
func (r *Reader) Read(e *history.Event) (states []Partition, fresh bool) {
	switch body := e.Body.(type) {
	case *history.PartitionSeen:
		return []Partition{Polled(body, e.Time)}, true
	case *history.Apply:
		firstReport := body.Index > r.Newest
		r.Newest = max(r.Newest, body.Index)
		if firstReport && body.Outcome == history.Applied {
			return Logged(body, e.Time, r.Clocks.TimeOf(e)), true
		}
	}
	return nil, false
}

// Clocks holds how far each simulated node's clock was ahead of the runner's, in the order of the
// node's events.
type Clocks map[int32][]*traffic.Clock

// Add takes the next skew of a node's clock.
func (c Clocks) Add(skew *traffic.Clock) { c[skew.Node] = append(c[skew.Node], skew) }

// TimeOf converts an event's time from its node's clock to the runner's.
func (c Clocks) TimeOf(e *history.Event) int64 {
	skews := c[e.Node]
	firstLater := sort.Search(len(skews), func(i int) bool {
		return cmp.Or(cmp.Compare(skews[i].Boot, e.Boot), cmp.Compare(skews[i].Seq, e.Seq)) > 0
	})
	if firstLater == 0 {
		return e.Time
	}
	return e.Time - skews[firstLater-1].Ahead
}
