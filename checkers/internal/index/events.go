package index

import (
	"cmp"
	"maps"
	"slices"

	"soak/history"
)

// Events holds what nodes report: the states of their replicas, applied entries, claims, sessions
// and leader checks. These are nearly all events of a long run. They are kept boot by boot, in the
// order in which the node emitted them. Only this order is certain. A checker that replays a boot
// sees what that node knew.
type Events struct {
	sequences
	spill  *spill // nil: events stay in memory
	of     map[Boot]*eventTape
	topics topicLives
	last   EventRef // where the last event is kept
}

// eventTape holds the events of one boot of a node.
type eventTape struct {
	Tape[history.Event]
	latest   uint64 // highest number of an event
	unsorted bool   // a lower number came after a higher one
}

// EventRef is the place of a kept event.
type EventRef struct {
	on *eventTape
	i  int
}

func (r EventRef) Event() *history.Event { return r.on.At(r.i) }

func newEvents(s *spill) Events {
	return Events{sequences: newSequences(), spill: s, of: map[Boot]*eventTape{}, topics: topicLives{}}
}

// add takes every event to find gaps, and keeps it if it is one of these.
func (x *Events) add(e *history.Event) {
	x.see(e)
	x.last = EventRef{}
	switch b := e.Body.(type) {
	case *history.Apply:
		x.topics.learn(b)
	case *history.Partition, *history.StateHash, *history.Claim, *history.Session, *history.LeaderCheck, *history.Snapshot:
	default:
		return
	}
	if e.Node == 0 {
		return
	}
	b := Boot{e.Node, e.Boot}
	t := x.of[b]
	if t == nil {
		t = &eventTape{Tape: Tape[history.Event]{spill: x.spill, code: b.event}}
		x.of[b] = t
	}
	t.unsorted = t.unsorted || e.Seq < t.latest
	t.latest = max(t.latest, e.Seq)
	t.add(e)
	x.last = EventRef{t, t.count - 1}
}

// Find finds a kept event, for evidence. It is slow.
func (x *Events) Find(b Boot, seq uint64) *history.Event {
	for _, e := range x.of[b].All() {
		if e.Seq == seq {
			return e
		}
	}
	return nil
}

// Boots lists the boots that emitted events, by node and boot.
func (x *Events) Boots() []Boot { return slices.SortedFunc(maps.Keys(x.of), Boot.Compare) }

// Walk replays a boot, in the order of the events' numbers. The visitor may keep them. applied is
// the raft index that the node had applied when it emitted the event, by its earlier events. It is
// 0 if unknown: before the first entry, and after a gap until the next entry. gap says that events
// are missing directly before this one.
func (x *Events) Walk(b Boot, visit func(e *history.Event, applied uint64, gap bool)) {
	holes := slices.Sorted(maps.Keys(x.missing[b])) // the first missing number of each gap
	var applied uint64
	next := func(e *history.Event) {
		gap := false
		for len(holes) > 0 && e.Seq > holes[0] {
			holes, gap, applied = holes[1:], true, 0
		}
		switch body := e.Body.(type) {
		case *history.Apply:
			applied = body.Index
		case *history.StateHash: // also after a restored snapshot
			applied = max(applied, body.Index)
		}
		visit(e, applied, gap)
	}
	t := x.of[b]
	if !t.unsorted {
		for _, e := range t.All() {
			next(e)
		}
		return
	}
	all := make([]*history.Event, 0, t.count)
	for _, e := range t.All() {
		all = append(all, e)
	}
	slices.SortStableFunc(all, func(x, y *history.Event) int { return cmp.Compare(x.Seq, y.Seq) })
	for _, e := range all {
		next(e)
	}
}

// topicLives knows at which raft indexes the topics of one name were created and deleted. A topic
// that is deleted and created again begins its epochs and offsets anew.
type topicLives map[string][]uint64

func (t topicLives) learn(a *history.Apply) {
	if a.Outcome != history.Applied || a.Command != "create_topic" && a.Command != "delete_topic" {
		return
	}
	bounds := t[a.Key]
	if at, known := slices.BinarySearch(bounds, a.Index); !known {
		t[a.Key] = slices.Insert(bounds, at, a.Index)
	}
}

// life identifies the topic that had a name at a raft index, by the index of the last creation or
// deletion. It is 0 if none is known.
func (t topicLives) life(topic string, index uint64) uint64 {
	bounds := t[topic]
	at, known := slices.BinarySearch(bounds, index)
	if known {
		return index
	}
	if at == 0 {
		return 0
	}
	return bounds[at-1]
}

// TopicLife tells topics of one name apart: it is the raft index of the last creation or deletion
// up to an index, 0 if none is known.
func (x *Events) TopicLife(topic string, index uint64) uint64 { return x.topics.life(topic, index) }

// Last is where the event that was added last is kept.
func (x *Events) Last() EventRef { return x.last }

// Unsorted reports whether events of a boot were recorded out of order.
func (x *Events) Unsorted(b Boot) bool { return x.of[b].unsorted }
