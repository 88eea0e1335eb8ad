package lent

import (
	"maps"
	"slices"
	"sync"
	"time"

	"soak/history"
	"soak/internal/kafka/state"
	"soak/servers"
)

// mostHeld bounds the exits and alarming lines that wait for the next run.
const mostHeld = 1000

// relay is the driver's sink. It passes events on to the run of the time, and remembers what the
// next one must be told first.
//
// Checkers expect each boot from its start, and the metadata log from its first entry. So a run
// begins with a short account of each boot, in which one history.CarriedOver stands for all earlier
// entries. A node that restarts applies those again: that is left out, as earlier runs have judged
// them. The events that follow are numbered anew, so that only real gaps show.
type relay struct {
	mu   sync.Mutex
	sink servers.Sink // nil between runs
	held []history.Event

	boots      map[int32]*boot
	partitions map[history.TopicPartition]history.PartitionChange
	newest     history.Apply  // the entry with the highest index
	logRead    bool           // Soak reads the entries itself, and no node reports them
	carried    *history.Apply // of the present run; nil if there were no entries before it
}

// boot is what a node has said of itself since its last start.
type boot struct {
	number, lastSeq uint64
	shift           int64 // from the node's numbers of events to the run's
	down            bool
	hasCarried      bool // the run knows that it has applied the earlier entries

	started  *history.Started
	role     *history.RoleChange
	sessions map[int32]*history.Session
	bugs     map[string]*history.Bug
	replicas map[history.TopicPartition]*history.Partition
}

func newRelay() *relay {
	return &relay{boots: map[int32]*boot{}, partitions: map[history.TopicPartition]history.PartitionChange{}}
}

// Stats implements servers.Sink.
func (r *relay) Stats(m history.NodeMetric) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sink != nil {
		r.sink.Stats(m)
	}
}

// Event implements servers.Sink.
func (r *relay) Event(e history.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if seen, is := e.Body.(*history.DiskFaultSeen); is {
		own := *seen
		own.Fault %= idsOfRun
		e.Body = &own
	}
	b := r.remember(e)
	switch {
	case r.sink == nil:
		r.hold(e)
	case b == nil:
		r.sink.Event(e)
	default:
		r.pass(b, e)
	}
}

// hold keeps for the next run what may be a crash.
func (r *relay) hold(e history.Event) {
	switch e.Body.(type) {
	case *history.Exit, *history.LogLine:
		if len(r.held) < mostHeld {
			r.held = append(r.held, e)
		}
	}
}

// remember returns the boot that has emitted the event; nil if it is the runner's own.
func (r *relay) remember(e history.Event) *boot {
	switch body := e.Body.(type) {
	case *history.Apply:
		r.apply(e.Node, body)
	case *history.Exit:
		if b := r.boots[body.Of]; b != nil {
			b.down = true
		}
	}
	if e.Node == 0 || e.Seq == 0 {
		return nil
	}
	b := r.boots[e.Node]
	if b == nil || b.number != e.Boot {
		b = &boot{number: e.Boot, sessions: map[int32]*history.Session{}, bugs: map[string]*history.Bug{}, replicas: map[history.TopicPartition]*history.Partition{}}
		r.boots[e.Node] = b
	}
	b.lastSeq = e.Seq
	switch body := e.Body.(type) {
	case *history.Started:
		b.started = body
	case *history.RoleChange:
		b.role = body
	case *history.Apply:
		b.forgetDeleted(body)
	case *history.Session:
		b.sessions[body.Broker] = body
	case *history.Bug:
		b.bugs[body.Name] = body
	case *history.Partition:
		b.replicas[history.TopicPartition{Topic: body.Topic, Partition: body.Partition}] = body
	}
	return b
}

// forgetDeleted keeps a view from passing for one of a later topic with the same name.
func (b *boot) forgetDeleted(a *history.Apply) {
	for _, c := range a.Changes {
		if c.Gone && a.Outcome == history.Applied {
			delete(b.replicas, history.TopicPartition{Topic: c.Topic, Partition: c.Partition})
		}
	}
}

func (r *relay) apply(node int32, a *history.Apply) {
	if a.Index <= r.newest.Index && node != 0 { // Soak's own reader tells each change once
		return
	}
	if r.newest, r.logRead = *a, node == 0; a.Outcome != history.Applied {
		return
	}
	for _, c := range a.Changes {
		p := history.TopicPartition{Topic: c.Topic, Partition: c.Partition}
		if c.Fenced = nil; c.Gone { // who was fenced is said of the change, not of the state
			delete(r.partitions, p)
		} else {
			r.partitions[p] = c
		}
	}
}

// pass gives the run a node's event, unless it is about an entry from before the run.
func (r *relay) pass(b *boot, e history.Event) {
	index, applies := entryOf(e.Body)
	if r.carried != nil && applies && !b.hasCarried && index >= r.carried.Index {
		_, entry := e.Body.(*history.Apply)
		if b.hasCarried = true; entry || index == r.carried.Index { // a later snapshot covers it
			r.send(b, history.Event{Node: e.Node, Boot: e.Boot, Seq: e.Seq, Time: e.Time, Body: r.carried})
			b.shift++
		}
	}
	if r.carried != nil && index != 0 && index <= r.carried.Index {
		b.shift--
		return
	}
	r.send(b, e)
}

func (r *relay) send(b *boot, e history.Event) {
	e.Seq = uint64(int64(e.Seq) + b.shift)
	r.sink.Event(e)
}

// entryOf is the raft index that an event is about, 0 if none. It also reports whether the event
// brings the node's state to that index.
func entryOf(body history.Body) (index uint64, applies bool) {
	switch b := body.(type) {
	case *history.Apply:
		return b.Index, true
	case *history.Snapshot:
		return b.Index, b.What != history.SnapshotTaken
	case *history.StateHash:
		return b.Index, false
	case *history.Claim:
		return b.Index, false
	}
	return 0, false
}

// attach begins a run.
func (r *relay) attach(sink servers.Sink) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now().UnixNano()
	if r.sink = sink; r.newest.Index > 0 {
		r.carried = &history.Apply{
			Index: r.newest.Index, Term: r.newest.Term, Hash: r.newest.Hash, Command: history.CarriedOver, ExpectedEpoch: -1, Outcome: history.Applied,
		}
		for _, p := range slices.SortedFunc(maps.Keys(r.partitions), state.ComparePartitions) {
			r.carried.Changes = append(r.carried.Changes, r.partitions[p])
		}
	}
	for _, node := range slices.Sorted(maps.Keys(r.boots)) {
		b := r.boots[node]
		account := r.accountOf(b)
		for i, body := range account {
			sink.Event(history.Event{Node: node, Boot: b.number, Seq: uint64(i + 1), Time: now, Body: body})
		}
		b.shift, b.hasCarried = int64(len(account))-int64(b.lastSeq), true
	}
	if r.logRead {
		sink.Event(history.Event{Time: now, Body: r.carried})
	}
	for _, e := range r.held {
		e.Time = now // or an exit would come before the start
		sink.Event(e)
	}
	r.held = nil
}

// accountOf is a boot so far, in few events. It forgets the replicas of deleted topics.
func (r *relay) accountOf(b *boot) (account []history.Body) {
	if b.started != nil {
		account = append(account, b.started)
	}
	if b.role != nil {
		account = append(account, b.role)
	}
	if r.carried != nil && !r.logRead {
		account = append(account, r.carried)
	}
	for _, broker := range slices.Sorted(maps.Keys(b.sessions)) {
		account = append(account, b.sessions[broker])
	}
	for _, name := range slices.Sorted(maps.Keys(b.bugs)) {
		account = append(account, b.bugs[name])
	}
	for _, p := range slices.SortedFunc(maps.Keys(b.replicas), state.ComparePartitions) {
		if _, exists := r.partitions[p]; !exists {
			delete(b.replicas, p)
			continue
		}
		view := *b.replicas[p]
		view.Cause = "periodic" // what has caused it belongs to an earlier run
		account = append(account, &view)
	}
	return account
}

func (r *relay) detach() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sink = nil
}

// down is a node that has ended and has not started again, unless the next run is still to learn
// of that; 0 if there is none.
func (r *relay) down() int32 {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, node := range slices.Sorted(maps.Keys(r.boots)) {
		untold := func(e history.Event) bool { exit, is := e.Body.(*history.Exit); return is && exit.Of == node }
		if r.boots[node].down && !slices.ContainsFunc(r.held, untold) {
			return node
		}
	}
	return 0
}
