package topics

import (
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// causeSnapshot marks the entries that Soak made of a snapshot of Kafka's metadata log. A creation
// and a deletion before it may have left no trace.
const causeSnapshot = "snapshot"

// forwarding is what a run shows of the way between brokers and their controller.
type forwarding struct {
	timeline           *judge.Timeline
	logged             bool           // Soak has read the metadata log
	facesUnknownFaults bool           // Soak may have missed a disturbance
	steady             []judge.Window // far from faults, elections and stalls
	snapshots          []int64        // when the reader of the log skipped entries
}

func newForwarding(s *judge.Shared) *forwarding {
	f := &forwarding{timeline: s.Timeline(), logged: s.Timeline().Source == judge.Logged, facesUnknownFaults: !s.Traits().OwnCluster}
	calm := s.Calm(judge.ForRoles)
	disturbances := calm.Disturbances()
	for i := range disturbances {
		if w := &disturbances[i]; w.To != 0 {
			w.To += int64(calm.After)
		}
	}
	f.steady = judge.Without([]judge.Window{{To: judge.Never}}, disturbances)
	s.Entries().InOrder(func(_ *history.Event, a *history.Apply) {
		if a.Cause == causeSnapshot {
			f.snapshots = append(f.snapshots, s.Entries().Time(a.Index))
		}
	})
	return f
}

func (f *forwarding) disturbed(w judge.Window) bool { return !judge.Inside(f.steady, w) }

// seenIn is when Soak may have read an entry that was committed in a time. In a disturbance, its
// reader may lag until the cluster is steady again.
func (f *forwarding) seenIn(w judge.Window) judge.Window {
	w.To += f.timeline.Slack
	i := slices.IndexFunc(f.steady, func(s judge.Window) bool { return s.To >= w.To })
	if i < 0 {
		return judge.Window{From: w.From, To: judge.Never}
	}
	return judge.Window{From: w.From, To: max(w.To, f.steady[i].From)}
}

// logShows reports whether Soak has every entry that it was to read in a time. After the last one,
// its reader may have given up.
func (f *forwarding) logShows(w judge.Window) bool {
	return f.logged && w.From <= f.timeline.LastEntry && !slices.ContainsFunc(f.snapshots, func(at int64) bool { return w.From <= at && at <= w.To })
}

// nameEvidence is what the run shows of one topic name.
type nameEvidence struct {
	*forwarding
	first judge.Partition
	// spare are the times of the log's creations and deletions that no client was told of, by the
	// kind of operation.
	spare map[string][]int64
	pairs int // handed out so far (metaCall.pair)
}

func (f *forwarding) about(name string, ops []metaCall) *nameEvidence {
	e := &nameEvidence{forwarding: f, first: judge.Partition{Topic: name}, spare: map[string][]int64{}}
	existed := false
	for _, state := range f.timeline.Log(e.first) {
		switch {
		case state.Gone:
			e.spare[history.MetaDelete] = append(e.spare[history.MetaDelete], state.Time)
		case !existed:
			e.spare[history.MetaCreate] = append(e.spare[history.MetaCreate], state.Time)
		}
		existed = !state.Gone
	}
	for _, c := range answered(ops) { // a success accounts for the first change since its call
		times := e.spare[c.op.Meta.Kind]
		if i, _ := slices.BinarySearch(times, c.call); c.op.Meta.Code == codeNone && i < len(times) && times[i] <= f.seenIn(judge.Window{To: c.ret}).To {
			e.spare[c.op.Meta.Kind] = slices.Delete(times, i, i+1)
		}
	}
	return e
}

// spareChanges counts those of an operation's kind that Soak read in a time, if the log can tell.
// Soak reads no configs from it.
func (e *nameEvidence) spareChanges(c metaCall, w judge.Window) (count int, logged bool) {
	for _, at := range e.spare[c.op.Meta.Kind] {
		count += judge.Btoi(w.From <= at && at <= w.To)
	}
	return count, c.op.Meta.Kind != history.MetaWrite && e.logShows(w)
}

// mayExist is false if the log shows that there was no such topic throughout a time.
func (e *nameEvidence) mayExist(w judge.Window) bool {
	w, before := e.seenIn(w), false
	for _, state := range e.timeline.Log(e.first) {
		if state.Time < w.From {
			before = !state.Gone
		} else if state.Time <= w.To {
			return true
		}
	}
	return before || !e.logShows(w)
}
