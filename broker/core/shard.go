package core

import (
	"fmt"
	"time"

	"soak/broker/bugs"
	"soak/broker/internal/group"
	"soak/broker/internal/journal"
	"soak/broker/internal/txn"
)

// shard is a coordinator on the partition that this node leads, for one leader epoch. It is that
// coordinator's journal.Host. Of groups and transactions, one is set.
type shard struct {
	n *Node
	r *replica

	machine      journal.Machine
	groups       *group.Coordinator
	transactions *txn.Coordinator

	epoch           int32 // leader epoch
	opened          int64 // when this node took the partition
	started, closed bool
	timers          map[uint64]*timer // by their order
	growth          growth
}

// openShard begins to coordinate, if the partition is a journal.
func (n *Node) openShard(r *replica) {
	if !journalTopic(r.topic.Name) {
		return
	}
	s := &shard{n: n, r: r, epoch: r.state.LeaderEpoch, opened: n.now, timers: map[uint64]*timer{}}
	if r.topic.Name == GroupsTopic {
		s.groups = group.New(s, n.topicID)
		s.machine = s.groups
		if n.cfg.TellCommits {
			s.groups.TellCommits()
		}
	} else {
		s.transactions = txn.New(s, txnCluster{n})
		s.machine = s.transactions
	}
	r.shard = s
	n.soon(s.load)
}

// closeShard ends a coordinator with its leader epoch.
func (n *Node) closeShard(r *replica) {
	s := r.shard
	if s == nil {
		return
	}
	r.shard, s.closed = nil, true
	cancelAll(s.timers)
	s.machine.Close()
	if s.started {
		s.Tell(s.change(false))
	}
}

// Now implements journal.Host.
func (s *shard) Now() int64 { return s.n.now }

// After implements journal.Host.
func (s *shard) After(d time.Duration, f func()) (cancel func()) {
	if s.closed {
		return func() {}
	}
	var t *timer
	t = s.n.after(d, func() {
		delete(s.timers, t.order)
		f()
	})
	s.timers[t.order] = t
	return func() {
		delete(s.timers, t.order)
		t.cancel()
	}
}

// Unique implements journal.Host.
func (s *shard) Unique() string {
	s.n.coord.names++
	return fmt.Sprintf("%d-%d-%d", s.n.cfg.ID, s.n.cfg.Boot, s.n.coord.names)
}

// Writable implements journal.Host.
func (s *shard) Writable() bool {
	return !s.closed && !s.r.underMinISR() && s.n.repl.queued < s.n.cfg.MaxQueuedDiskBytes
}

// Append implements journal.Host.
func (s *shard) Append(entries ...journal.Entry) {
	if s.closed || len(entries) == 0 {
		return
	}
	data := journal.Batch(entries, s.n.nowMillis())
	s.n.appendOwn(s.r, data)
	s.grown(len(entries), len(data))
}

// Replicated implements journal.Host.
func (s *shard) Replicated(done func(ok bool)) {
	if s.closed {
		done(false)
		return
	}
	s.n.whenReplicated(s.r, done)
}

// Injected implements journal.Host.
func (s *shard) Injected(b bugs.Bug) bool { return s.n.cfg.Bugs.Has(b) }

// Hit implements journal.Host.
func (s *shard) Hit(b bugs.Bug) { s.n.bugHit(b) }
