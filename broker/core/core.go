package core

import (
	"fmt"
	"slices"
	"time"

	"soak/broker/bugs"
	"soak/broker/meta"
	"soak/history"
)

// Node is one broker as a state machine. Its methods must be called by one caller at a time.
type Node struct {
	cfg   Config
	now   int64 // Unix ns of the last Step
	out   Output
	given Output // by the last Ready: the next one uses its slices again
	seq   uint64 // of the last event

	timers timers

	// raft and the replicated metadata
	rn          raftNode
	ticks       timer
	store       *window
	state       *meta.State
	applied     uint64 // index of the last applied entry
	appliedTerm uint64 // its term: equal to raft's term once the own-term entry of a leader is applied
	role        history.RoleChange
	wasLeader   bool // when raft's output was last handled; read by a planted bug alone
	attempt     uint64
	proposals   []*proposal   // waiting to be applied, ascending by attempt
	atIndex     []indexWaiter // waiting for applied to reach an index
	snaps       snapshots
	repeats     repeats

	disk     map[uint64]diskWait // completions due, by operation
	nextDisk uint64

	conns    map[ConnID]*conn
	sessions sessions
	elector  elector
	ctl      controller
	fwd      forwarder
	reads    reads
	startup  startup
	leave    handOver
	repl     replication
	coord    coordination
	work     work

	bugHits map[bugs.Bug]uint64
}

// New returns a node that has recovered boot at time now (Unix ns). Nothing is sent before the first Ready.
func New(cfg Config, boot Boot, now int64) (*Node, error) {
	cfg, err := cfg.Complete()
	if err != nil {
		return nil, err
	}
	n := &Node{
		cfg: cfg, now: now,
		state:   meta.NewState(),
		disk:    map[uint64]diskWait{},
		conns:   map[ConnID]*conn{},
		bugHits: map[bugs.Bug]uint64{},
		coord:   coordination{calls: map[uint64]*pendingCall{}},
	}
	n.state.Bugs, n.state.Self = cfg.Bugs, cfg.ID
	n.emit(&history.Started{Version: cfg.Version, Nodes: slices.Clone(cfg.Peers), Bugs: cfg.Bugs.Names()})
	if err := n.initRaft(boot); err != nil {
		return nil, err
	}
	n.initSessions()
	n.initElector()
	n.initForwarder()
	n.initRepeats()
	n.initStartup(boot)
	n.initReplication(boot)
	if boot.Snapshot != nil {
		n.restore(boot.Snapshot, history.SnapshotRestored)
		if err := n.out.Fatal; err != nil {
			return nil, err
		}
	}
	n.noteRole()
	return n, nil
}

// Step takes one input at time now (Unix ns, never before the last one's). Timers that are due fire first. What
// follows from the input is collected by Ready.
func (n *Node) Step(now int64, in Input) {
	n.took(now, in)
	n.advance(now)
	switch in := in.(type) {
	case Tick:
	case *ClientRequest:
		n.onRequest(in)
	case ConnClosed:
		n.onConnClosed(in.Conn)
	case PeerInput:
		n.onPeer(in.Msg)
		n.cfg.Spares.keepMessage(in.Msg)
	case Shutdown:
		n.onShutdown()
	case BugHit:
		n.bugHit(in.Bug)
	case *DiskDone:
		n.onDiskDone(in)
	default:
		n.fatal(fmt.Errorf("unknown input %T", in))
	}
	n.noteRole()
}

// Ready returns what must happen now and begins the next collection.
func (n *Node) Ready() Output {
	n.raftReady()
	n.flushReads()
	n.coordinationReady()
	n.replicationReady()
	n.raftReady() // reads and ISR requests may have stepped raft
	n.worked()
	out := n.out
	old := &n.given
	n.out = Output{
		Events: emptied(old.Events), Disk: emptied(old.Disk), Responses: emptied(old.Responses), Close: old.Close[:0],
		Messages: emptied(old.Messages),
	}
	n.given = out
	out.Stopped, out.Kept = n.leave.over, n.leave.kept
	out.Wake = n.timers.wake(n.now)
	if n.replicationDue() || len(n.coord.due) > 0 {
		out.Wake = 0 // raft's last round applied something that replication has to act on
	}
	return out
}

// advance moves the clock, notes a stall of the node itself, and fires due timers in order of time.
func (n *Node) advance(now int64) {
	now = max(now, n.now) // a wall clock that was set back does not move the node back
	if stalled := now - n.now; stalled > int64(n.cfg.SessionTimeout)/2 {
		n.sessions.graceUntil = now + int64(n.cfg.SessionTimeout)
	}
	n.now = now
	n.timers.fire(now)
}

func (n *Node) nowMillis() int64 { return n.now / int64(time.Millisecond) }

// after runs f once d from now, unless cancelled.
func (n *Node) after(d time.Duration, f func()) *timer { return n.timers.at(n.now+int64(d), f) }

// again sets a timer that its owner keeps for d from now.
func (n *Node) again(t *timer, d time.Duration) { n.timers.set(t, n.now+int64(d)) }

// either calls late at a time, unless the function that it returns was called before: that runs
// what it is given, once.
func (n *Node) either(at int64, late func()) (first func(func())) {
	over := false
	t := n.timers.at(at, func() {
		over = true
		late()
	})
	return func(f func()) {
		if !over {
			over = true
			t.cancel()
			f()
		}
	}
}

// takeOut removes from a list what is asked for, and returns it.
func takeOut[T any](list *[]T, which func(T) bool) (taken []T) {
	if len(*list) == 0 {
		return nil // as in most turns
	}
	*list = slices.DeleteFunc(*list, func(x T) bool {
		if which(x) {
			taken = append(taken, x)
			return true
		}
		return false
	})
	return taken
}

func (n *Node) emit(b history.Body) {
	n.seq++
	n.out.Events = append(n.out.Events, history.Event{Node: n.cfg.ID, Boot: n.cfg.Boot, Seq: n.seq, Time: n.now, Body: b})
}

// retract takes back the last event, which must be of this turn.
func (n *Node) retract() {
	n.seq--
	n.out.Events = n.out.Events[:len(n.out.Events)-1]
}

// fatal asks the caller to stop the node: the first cause is kept.
func (n *Node) fatal(err error) {
	if n.out.Fatal == nil {
		n.out.Fatal = err
	}
}

// submit starts a disk operation; done is called with its completion. A failed write or sync is fatal before done sees it.
func (n *Node) submit(op DiskOp, done func(*DiskDone)) {
	n.nextDisk++
	op.ID = n.nextDisk
	n.disk[op.ID] = diskWait{done: done, write: op.Kind != OpLogRead}
	n.out.Disk = append(n.out.Disk, op)
}

// diskWait is a disk operation under way.
type diskWait struct {
	done  func(*DiskDone)
	write bool
}

func (n *Node) onDiskDone(d *DiskDone) {
	w, known := n.disk[d.ID]
	if !known {
		n.fatal(fmt.Errorf("completion of disk operation %d, which is not under way", d.ID))
		return
	}
	delete(n.disk, d.ID)
	for _, b := range []bugs.Bug{bugs.AckBeforeFsync, bugs.RetentionByFirstRecord} {
		if d.Bugs.Has(b) {
			n.bugHit(b)
		}
	}
	if d.Err != nil && w.write {
		n.fatal(fmt.Errorf("disk: %w", d.Err))
		return
	}
	w.done(d)
}

// send hands a copy of a message to another node.
func (n *Node) send(to int32, m *PeerMessage) {
	sent := n.cfg.Spares.message()
	*sent = *m
	sent.From, sent.To, sent.FromBoot = n.cfg.ID, to, n.cfg.Boot
	n.out.Messages = append(n.out.Messages, sent)
}

func (n *Node) onPeer(m *PeerMessage) {
	if m.To != n.cfg.ID || !slices.Contains(n.cfg.Peers, m.From) || m.From == n.cfg.ID {
		return
	}
	switch {
	case m.Raft != nil:
		n.onRaft(m.From, m.Raft)
	case m.Heartbeat != nil:
		n.onHeartbeat(m.From, m.FromBoot, m.Heartbeat)
	case m.Forward != nil:
		n.onForward(m.From, m.FromBoot, m.Forward)
	case m.Answer != nil:
		n.onForwardAnswer(m.From, m.Answer)
	case m.Fetch != nil:
		n.onPeerFetch(m.From, m.FromBoot, m.Fetch)
	case m.FetchResp != nil:
		n.onPeerFetchResp(m.From, m.FetchResp)
	case m.Move != nil:
		n.onLeaderMove(m.From, m.Move)
	case m.TxnCall != nil:
		n.onTxnCall(m.From, m.TxnCall)
	case m.TxnAnswer != nil:
		n.onTxnAnswer(m.TxnAnswer)
	}
}

// bugHit counts a decision that a planted bug changed, and tells of it at the first and at powers of two.
func (n *Node) bugHit(b bugs.Bug) {
	n.bugHits[b]++
	if c := n.bugHits[b]; c&(c-1) == 0 {
		n.emit(&history.Bug{Name: b.Name(), Decisions: c})
	}
}

// Stats are the core's gauges.
type Stats struct {
	Node       int32  `json:"node"`
	Boot       uint64 `json:"boot"`
	Role       string `json:"role"`
	Term       uint64 `json:"term"`
	Leader     int32  `json:"leader"` // 0: none known
	Applied    uint64 `json:"applied"`
	Snapshot   uint64 `json:"snapshot"` // raft index of the last snapshot, 0 if there is none
	RaftLog    int    `json:"raft_log"` // entries in memory and on disk
	Ready      bool   `json:"ready"`    // registered in this boot and a leader is known
	Topics     int    `json:"topics"`
	Partitions int    `json:"partitions"`

	Proposals int `json:"proposals"` // waiting to be applied
	// RefusedProposals counts raft proposals that came from the network: only the controller proposes.
	RefusedProposals uint64 `json:"refused_proposals"`
	Forwards         int    `json:"forwards"`     // waiting for the controller's answer
	Reads            int    `json:"reads"`        // waiting for ReadIndex
	Waiters          int    `json:"waiters"`      // produce requests waiting for the high watermark
	Parked           int    `json:"parked"`       // fetches waiting for data
	Sessions         int    `json:"sessions"`     // live
	Connections      int    `json:"connections"`  // with requests under way
	DiskOps          int    `json:"disk_ops"`     // under way
	QueuedBytes      int64  `json:"queued_bytes"` // appended and not yet on disk

	// Of all coordinators on this node.
	Groups           int    `json:"groups"`
	Members          int    `json:"members"`
	TransactionalIDs int    `json:"transactional_ids"`
	OpenTransactions int    `json:"open_transactions"`
	RefusedAtLimits  uint64 `json:"refused_at_limits"` // requests, since the start
}

// Waiting is how many requests, of clients and of the node itself, wait for something. Each has a time-out: what stays for longer has been forgotten.
func (s *Stats) Waiting() int {
	return s.Proposals + s.Forwards + s.Reads + s.Waiters + s.Parked + s.DiskOps
}

// Stats returns the gauges.
func (n *Node) Stats() Stats {
	st := n.rn.raw.BasicStatus()
	offset, last := n.store.bounds()
	s := Stats{
		Node: n.cfg.ID, Boot: n.cfg.Boot, Role: string(roleOf(st.RaftState)), Term: st.GetTerm(), Leader: int32(st.Lead),
		RefusedProposals: n.ctl.refusedProps,
		Applied:          n.applied, Snapshot: n.store.snapshotIndex(), RaftLog: int(last - offset), Ready: n.startup.registered && st.Lead != 0, Topics: len(n.state.Topics),
		Proposals: len(n.proposals), Forwards: len(n.fwd.pending), Reads: n.reads.waiting(), Sessions: n.liveCount(),
		Connections: len(n.conns), DiskOps: len(n.disk),
	}
	n.replicationStats(&s)
	n.coordinatorStats(&s)
	return s
}
