package report

import (
	"cmp"
	"maps"
	"slices"
	"sort"

	"soak/history"
)

// A track follows the acknowledged requests to one partition through the file: how long none came.
// Operations stand in the file in the order in which they ended, but for some that ended together:
// a short queue brings those in order.
type track struct {
	queue []int64
	last  int64       // of the acknowledgements so far
	gaps  map[int]Gap // the longest, by fault; 0 is none
}

// Gap is a time without an acknowledged request to a partition.
type Gap struct {
	Partition string
	From, To  int64
	Fault     int // id, 0 if none was active in it
}

// Length is in nanoseconds.
func (g Gap) Length() int64 { return g.To - g.From }

// inOrder is how many acknowledgements wait, at least, for one that ended sooner and stands later.
const inOrder = 512

// outages follows all partitions.
type outages struct {
	faults []history.Fault // proven, in the order of their asking
	of     map[string][]*track
	late   int // acknowledgements that stood too far from their place

	// The load, if writes are followed. Its start and its end bound a gap, as acknowledgements do.
	// That is how package measure finds the longest outage, and both must agree.
	from, to int64
	lastSeen int64 // stands in for the end of a load that was cut short
	sent     bool  // a write ended during the load
	topics   []history.TopicInfo
}

func newOutages(faults []history.Fault) *outages {
	o := &outages{of: map[string][]*track{}}
	for _, f := range faults {
		if f.Proven() {
			o.faults = append(o.faults, f)
		}
	}
	slices.SortStableFunc(o.faults, func(a, b history.Fault) int { return cmp.Compare(a.Asked, b.Asked) })
	return o
}

// during limits the gaps to a run's load, and to the topics that it writes to all the time.
func (o *outages) during(run *history.Run) {
	o.from, o.to, o.topics = run.Phase("steady").Start, run.Phase("drain").Start, run.RecordTopics
	for _, t := range o.topics {
		for id := int32(0); id < t.Partitions && t.Idle == 0; id++ {
			o.track(t.Name, id)
		}
	}
}

func (o *outages) inLoad(at int64) bool { return at >= o.from && (o.to == 0 || at < o.to) }

// maxTracked bounds the topics, and the partitions of each, that are followed.
const maxTracked = 1 << 12

func (o *outages) track(topic string, id int32) *track {
	list := o.of[topic]
	if id < 0 || id >= maxTracked || len(o.of) >= maxTracked && list == nil {
		return nil
	}
	if int(id) >= len(list) {
		list = append(list, make([]*track, int(id)+1-len(list))...)
		o.of[topic] = list
	}
	if list[id] == nil {
		list[id] = &track{last: o.from, gaps: map[int]Gap{}}
	}
	return list[id]
}

// acked takes a request that was acknowledged.
func (o *outages) acked(topic string, id int32, complete int64) {
	if len(o.topics) > 0 && o.of[topic] == nil {
		return
	}
	t := o.track(topic, id)
	if t == nil {
		return
	}
	if !o.inLoad(complete) {
		return
	}
	if t.queue = append(t.queue, complete); len(t.queue) == 2*inOrder {
		o.take(t, inOrder)
	}
}

// take takes the earliest so many acknowledgements from a queue.
func (o *outages) take(t *track, n int) {
	slices.Sort(t.queue)
	for _, at := range t.queue[:n] {
		o.next(t, at)
	}
	t.queue = slices.Delete(t.queue, 0, n)
}

// leastGap is the shortest time without a write that anybody looks at.
const leastGap = 20_000_000

// next takes an acknowledgement. The time before it belongs to the last fault that began before its
// end, of those that were active in it. The longest is kept for each fault.
func (o *outages) next(t *track, at int64) {
	g := Gap{From: t.last, To: at}
	if g.To < t.last {
		o.late++
		return
	}
	t.last = g.To
	if g.From == 0 || g.Length() < leastGap {
		return
	}
	for i := sort.Search(len(o.faults), func(i int) bool { return o.faults[i].Asked >= g.To }) - 1; i >= 0; i-- {
		f := &o.faults[i]
		if f.Healed == 0 || f.Healed > g.From {
			g.Fault = f.ID
			break
		}
		if g.From-f.Healed > int64(3600e9) {
			break // none of those before can reach so far, or it was seen healed
		}
	}
	if g.Length() > t.gaps[g.Fault].Length() {
		t.gaps[g.Fault] = g
	}
}

func (o *outages) each(do func(history.TopicPartition, *track)) {
	for _, topic := range slices.Sorted(maps.Keys(o.of)) {
		for id, t := range o.of[topic] {
			if t != nil {
				do(history.TopicPartition{Topic: topic, Partition: int32(id)}, t)
			}
		}
	}
}

// worst are the longest gaps of all partitions, by fault; 0 is that without one.
func (o *outages) worst() map[int]Gap {
	out := map[int]Gap{}
	o.each(func(p history.TopicPartition, t *track) {
		o.take(t, len(t.queue)) // what waits still
		if o.sent && o.from != 0 {
			o.next(t, max(t.last, cmp.Or(o.to, o.lastSeen)))
		}
		for f, g := range t.gaps {
			if g.Length() > out[f].Length() {
				out[f] = Gap{p.String(), g.From, g.To, f}
			}
		}
	})
	return out
}

// longest is the longest gap of all, with or without a fault.
func (o *outages) longest() Gap {
	worst := o.worst()
	out := worst[0]
	for i := range o.faults {
		if g := worst[o.faults[i].ID]; g.Length() > out.Length() {
			out = g
		}
	}
	return out
}
