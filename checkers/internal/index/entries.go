package index

import (
	"maps"
	"slices"
	"sync"

	"soak/history"
)

// Entries are the committed entries of the raft log, each as the first node reported it.
type Entries struct {
	tape   Tape[history.Event]
	at     map[uint64]entryAt // by raft index
	sorted bool               // they are in the order of the indexes
	newest uint64             // raft index of the last on the tape

	mu   sync.Mutex       // guards the fields below: a checker that ran out of time may still use them
	near []*history.Event // the part of the tape that was read last
	from int              // number of its first entry
}

// entryAt is where an entry is on the tape, and the earliest time at which a node reported it.
// Paused or restarted nodes report it late.
type entryAt struct {
	i    int
	time int64
}

func newEntries(s *spill) *Entries {
	return &Entries{tape: Tape[history.Event]{spill: s, code: Boot{}.event}, at: map[uint64]entryAt{}, sorted: true}
}

func (x *Entries) add(e *history.Event, a *history.Apply) {
	if first, known := x.at[a.Index]; known {
		if e.Time < first.time {
			x.at[a.Index] = entryAt{first.i, e.Time}
		}
		return
	}
	x.at[a.Index] = entryAt{x.tape.count, e.Time}
	x.sorted = x.sorted && a.Index > x.newest
	x.newest = a.Index
	x.tape.add(e)
}

// First is the event that first reported the entry at an index, nil if there is none.
func (x *Entries) First(index uint64) *history.Event {
	entry, known := x.at[index]
	i := entry.i
	switch {
	case !known:
		return nil
	case x.tape.spill == nil:
		return x.tape.At(i)
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if i < x.from || i >= x.from+len(x.near) {
		x.from, x.near = x.tape.around(i)
	}
	return x.near[i-x.from]
}

// InOrder visits the entries by raft index.
func (x *Entries) InOrder(visit func(e *history.Event, a *history.Apply)) {
	if x.sorted {
		for _, e := range x.tape.All() {
			visit(e, e.Body.(*history.Apply))
		}
		return
	}
	for _, index := range slices.Sorted(maps.Keys(x.at)) { // nearly in order, so mostly in the part read last
		e := x.First(index)
		visit(e, e.Body.(*history.Apply))
	}
}

// PartitionsAt replays the entries and returns the state of all partitions at each of the given
// indexes.
func (x *Entries) PartitionsAt(indexes []uint64) map[uint64]map[Partition]history.PartitionChange {
	if len(indexes) == 0 {
		return nil
	}
	slices.Sort(indexes)
	indexes = slices.Compact(indexes)
	out := make(map[uint64]map[Partition]history.PartitionChange, len(indexes))
	now := map[Partition]history.PartitionChange{}
	upTo := func(index uint64) { // all entries below index have been applied
		for len(indexes) > 0 && indexes[0] < index {
			out[indexes[0]] = maps.Clone(now)
			indexes = indexes[1:]
		}
	}
	x.InOrder(func(_ *history.Event, a *history.Apply) {
		upTo(a.Index)
		if a.Outcome != history.Applied || len(indexes) == 0 {
			return
		}
		for _, ch := range a.Changes {
			if p := (Partition{Topic: ch.Topic, Partition: ch.Partition}); ch.Gone {
				delete(now, p)
			} else {
				now[p] = ch
			}
		}
	})
	for _, index := range indexes {
		out[index] = maps.Clone(now)
	}
	return out
}

// Time is the earliest time at which a node reported the entry at an index.
func (x *Entries) Time(index uint64) int64 { return x.at[index].time }
