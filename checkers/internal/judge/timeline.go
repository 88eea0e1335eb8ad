package judge

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"sort"
	"sync"
	"time"

	"soak/history"
	"soak/internal/kafka/state"
)

// Source says how surely leaders and ISRs are known. A higher one is surer.
type Source int

// The sources.
const (
	Unseen  Source = iota // nothing shows them, or the evidence has gaps
	Polled                // the brokers' Metadata responses; a short state may be missed
	Logged                // the metadata log has every state, but not when a node applied it
	Audited               // each node has reported what it applied
)

// Timeline says who was up, reachable, leading and in sync. Its methods go by the runner's
// clock. It is built at the first call of Shared.Timeline, which must follow the last record.
//
//   - This file has the partitions' states, and their Source.
//   - timeline_nodes.go has what each node reported of itself.
//   - timeline_faults.go has what Soak's own faults prove, on any server.
//   - calm.go has the time without faults.
type Timeline struct {
	// Source is that of the record partitions. SourceOf has that of any other.
	Source Source
	// Slack is how far an event's time may be off, or a foreign node's metadata behind.
	Slack     int64
	LastEntry int64    // the time of the last committed entry
	Elections []Window // around changes of raft's roles

	s      *Shared
	traits Traits
	clocks state.Clocks
	settle int64

	states        map[Partition]state.History // by Source
	logged        map[Partition]state.History // the same, unless those are polled
	lives         []*history.Event            // starts and exits, by time
	sizes         map[string]int32            // the most partitions that each topic had
	deleted       map[string]bool
	registrations []registration
	carried       bool     // this is a night's later round, so all nodes have registered before
	changes       []Window // around changes of leaders and ISRs, and while an ISR was short

	nodes   func() map[int32]*nodeStory
	outages func() []outage
}

// simulatedSlack: the lead of a simulated clock is recorded to a millisecond.
const simulatedSlack = int64(2 * time.Millisecond)

// registration is a committed entry by which a reference broker joined the cluster.
type registration struct {
	node       int32
	index      uint64
	at, before int64 // as ISRAt.Time; before is that of the node's last one, 0 if it has none
	joined     int64 // at, on the runner's clock
}

// seeForTimeline keeps the events that the index does not.
func (s *Shared) seeForTimeline(e *history.Event) {
	switch e.Body.(type) {
	case *history.Started, *history.Exit, *history.RoleChange, *history.PartitionSeen, *history.BrokerSeen:
		s.milestones = append(s.milestones, e)
	}
}

func (s *Shared) newTimeline() *Timeline {
	t := &Timeline{
		s: s, traits: s.Traits(), clocks: s.readClocks(), settle: int64(s.Calm(ForResponses).After), Slack: int64(500 * time.Millisecond),
		states: map[Partition]state.History{}, sizes: map[string]int32{}, deleted: map[string]bool{},
	}
	t.nodes, t.outages = sync.OnceValue(t.readNodes), sync.OnceValue(t.readOutages)
	switch {
	case t.traits.VirtualTime:
		t.Slack = simulatedSlack
	case !t.traits.NodeEvents:
		t.Slack = 5 * NanosOfSecond
	}
	whole := t.readEntries() && len(s.Events().Gaps()) == 0 && len(t.states) > 0
	switch {
	case whole && t.traits.NodeEvents && t.hasAllStarts():
		t.Source = Audited
	case whole && t.traits.MetadataLog:
		t.Source = Logged
	case !t.traits.NodeEvents && !t.traits.MetadataLog:
		t.readPolls()
	}
	for _, all := range t.states {
		if last := all.Last(); last.Short() {
			t.changes = append(t.changes, Window{From: last.At - NanosOfSecond - t.Slack})
		}
	}
	for _, e := range s.milestones {
		switch e.Body.(type) {
		case *history.Started, *history.Exit:
			t.lives = append(t.lives, e)
		case *history.RoleChange:
			at := t.clocks.TimeOf(e)
			t.Elections = append(t.Elections, Window{From: at - NanosOfSecond - t.Slack, To: at + 4*NanosOfSecond})
		}
	}
	slices.SortStableFunc(t.lives, func(a, b *history.Event) int { return cmp.Compare(t.clocks.TimeOf(a), t.clocks.TimeOf(b)) })
	return t
}

// readEntries reports whether the nodes have left no entry out.
func (t *Timeline) readEntries() (whole bool) {
	corrected, registered := map[uint64]int64{}, map[int32]int64{}
	if len(t.clocks) > 0 {
		corrected = t.firstApplied()
	}
	whole, t.logged = true, t.states
	t.s.Entries().InOrder(func(_ *history.Event, a *history.Apply) {
		whole = whole && a.Repeats == 0
		at := t.s.Entries().Time(a.Index)
		t.LastEntry = max(t.LastEntry, cmp.Or(corrected[a.Index], at))
		if a.Command == history.CarriedOver {
			t.carried = true
			for id := range int32(t.s.Run.Nodes) {
				registered[id+1] = at
			}
		}
		if id, is := registeredBy(a); is {
			t.registrations, registered[id] = append(t.registrations, registration{id, a.Index, at, registered[id], t.LastEntry}), at
		}
		for _, next := range state.Logged(a, at, t.LastEntry) {
			t.add(next)
		}
	})
	return whole
}

// readPolls takes what the brokers said of the record partitions. While one is silent, it may lead
// or follow unseen.
func (t *Timeline) readPolls() {
	// A reference broker under a profile logs its entries, but is judged like any other server.
	t.states, t.changes = map[Partition]state.History{}, nil
	clear(t.sizes)
	clear(t.deleted)
	silent := map[int32]int{}
	for _, e := range t.s.milestones {
		switch b := e.Body.(type) {
		case *history.PartitionSeen:
			t.Source = Polled
			t.add(state.Polled(b, e.Time))
		case *history.BrokerSeen:
			if i, was := silent[b.Of]; was && b.Answers {
				t.changes[i].To = e.Time + t.Slack
				delete(silent, b.Of)
			} else if !was && !b.Answers {
				silent[b.Of], t.changes = len(t.changes), append(t.changes, Window{From: e.Time - t.Slack})
			}
		}
	}
}

func (t *Timeline) add(now ISRAt) {
	p := Partition{Topic: now.Topic, Partition: now.Partition}
	old := t.states[p].Last()
	t.states[p] = t.states[p].With(now)
	now = t.states[p].Last()
	w := Window{From: now.At - NanosOfSecond - t.Slack, To: now.At + 2*NanosOfSecond + t.Slack}
	if old.Short() {
		w.From = min(w.From, old.At)
	}
	if old.Short() || old.Exists() && now.Exists() || IsCoordinatorLog(p.Topic) {
		t.changes = append(t.changes, w)
	}
	t.sizes[p.Topic] = max(t.sizes[p.Topic], p.Partition+1)
	if now.Gone {
		t.deleted[p.Topic] = true
	}
}

// SourceOf is Source for any partition: only the record topics are polled, and a gateway hides
// their leaders.
func (t *Timeline) SourceOf(p Partition) Source {
	if t.Source == Polled && (t.states[p] == nil || t.traits.OneAddress) {
		return Unseen
	}
	return t.Source
}

// Log lists the states of a partition that are entries of the metadata log, in its order.
func (t *Timeline) Log(p Partition) []ISRAt { return t.logged[p] }

// Logs visits the Log of each partition, by topic and number.
func (t *Timeline) Logs() iter.Seq2[Partition, []ISRAt] {
	return func(yield func(Partition, []ISRAt) bool) {
		for _, p := range slices.SortedFunc(maps.Keys(t.logged), state.ComparePartitions) {
			if !yield(p, t.logged[p]) {
				return
			}
		}
	}
}

// PartitionCount is the most partitions that a topic had, 0 if that is not known.
func (t *Timeline) PartitionCount(topic string) int32 { return t.sizes[topic] }

// Deleted reports whether a topic was seen to be deleted at some time.
func (t *Timeline) Deleted(topic string) bool { return t.deleted[topic] }

// between lists the states of a partition from the last before a beginning to the last before an
// end.
func (t *Timeline) between(p Partition, afterBegin, afterEnd func(ISRAt) bool) []ISRAt {
	all := t.states[p]
	from := sort.Search(len(all), func(i int) bool { return afterBegin(all[i]) })
	to := max(from, sort.Search(len(all), func(i int) bool { return afterEnd(all[i]) }))
	if from == 0 {
		return append([]ISRAt{{}}, all[:to]...)
	}
	return all[from-1 : to : to]
}

// Committed lists the states that may have been the newest at some instant of a time. It is never
// empty: before its first state, a partition has one in which it does not exist.
func (t *Timeline) Committed(p Partition, w Window) []ISRAt {
	return t.between(p, func(s ISRAt) bool { return s.At >= w.From-t.Slack }, func(s ISRAt) bool { return s.At > w.To+t.Slack })
}

// LastSeen is the newest state that was known at an instant. The cluster may have had a newer one.
func (t *Timeline) LastSeen(p Partition, at int64) ISRAt { return t.states[p].At(at) }

// LedByNewcomer reports whether a partition had a leader during a time that had never registered.
func (t *Timeline) LedByNewcomer(p Partition, w Window) bool {
	return !t.carried && len(t.registrations) > 0 && slices.ContainsFunc(t.Committed(p, w), func(s ISRAt) bool {
		return s.Exists() && s.Leader > 0 && !slices.ContainsFunc(t.registrations, func(r registration) bool { return r.node == s.Leader && r.joined < w.From-t.Slack })
	})
}

// aloneInSync lists the partitions whose ISR was one node alone, after the entry at an index.
func (t *Timeline) aloneInSync(node int32, index uint64) (out []Partition) {
	for p, all := range t.logged {
		if i := sort.Search(len(all), func(i int) bool { return all[i].Index > index }); i > 0 && slices.Equal(all[i-1].ISR, []int32{node}) {
			out = append(out, p)
		}
	}
	return out
}
