package sim

import (
	"cmp"
	"fmt"

	"soak/broker/core"
	"soak/broker/disk"
	"soak/chaos/scenario"
	"soak/chaos/sim/internal/simclient"
	"soak/chaos/sim/internal/witness"
	"soak/history"
	"soak/internal/node/vfs"
)

// node is one broker: its core while it is up, its disk always.
type node struct {
	s  *sim
	id int32

	life   int // counts starts and ends: events that were set before the last of them are void
	boot   uint64
	core   *core.Node // nil while it is down
	random stream
	clock  clock

	fs   *vfs.Sim
	dir  *disk.Dir
	raft diskQueue
	logs diskQueue

	paused  int // faults that hold it
	inbox   []core.Input
	due     bool  // a turn is set for what is in the inbox
	busy    int64 // until then it works on its last turn
	wake    int64 // the core wants to be turned then
	wakeSet int64 // the earliest turn that is set for wakes, 0 none

	starting bool   // its disk is open, its core is not there yet
	started  func() // ends the start that is under way

	stopped func(how string) // confirms the stop that is under way

	leaving  bool      // it was asked to end, and hands over what it leads
	left     bool      // it has done that
	held     int       // faults that keep it down, and its own end if it is being stopped
	stopping bool      // it was asked to stop, and has not finished yet
	broken   int       // disk faults on it: it may stop, or refuse to start
	doomed   bool      // it has met such a fault since its start, and is about to stop
	site     crashSite // of crashIn
	crashIn  *fault    // kills it in its next disk operation
	slowBy   int64     // its processor takes so many times as long
	slowDisk int64     // and its syncs
	ppm      int64     // its clock's own rate
	witness  *witness.Node
	onTurn   func(took int64)
	traffic  nodeTraffic

	syncsHangUntil int64
}

// alive reports whether there is a process: it runs, or is starting.
func (n *node) alive() bool { return n.core != nil || n.starting }

// start opens the disk and brings the node up. An error means that the node cannot start: what its disk holds is refused.
func (n *node) start() error {
	s := n.s
	if n.stopping {
		s.endStop(n, "killed", -1)
	}
	n.life++
	begin := s.now
	n.fs.Begin(begin)
	sc := s.o.Scenario
	options := disk.Options{
		Node: n.id, SegmentBytes: cmp.Or(sc.Thresholds.SegmentBytes, s.mix.SegmentBytes), RaftSegmentBytes: sc.Thresholds.RaftSegmentBytes,
		Unsynced: sc.Flush == scenario.FlushNone, Bugs: s.o.Bugs,
	}
	if s.outside != nil {
		options.RaftSegmentBytes = bytesInProfile
	}
	dir, boot, number, err := disk.Open(n.fs, "/data", options)
	ready := n.fs.End()
	s.noteDisk(n)
	if err != nil {
		if bug, ok := disk.Planted(err); ok { // there is no core to report it
			s.insight(&history.Bug{Name: bug.Name(), Decisions: 1})
		}
		return fmt.Errorf("n%d cannot open its disk: %w", n.id, err)
	}
	n.dir, n.boot = dir, number
	n.witness.Booted(boot, n.fs)
	s.exposeAgain()
	n.raft, n.logs = diskQueue{n: n}, diskQueue{n: n}
	n.random = stream{seed: s.seed, node: uint64(n.id), boot: number}
	life := n.life
	n.starting = true
	n.started = func() {
		if n.life != life || !n.starting {
			return // killed while it was starting, or up already
		}
		n.starting = false
		if s.now < ready {
			n.fs.Hurry(s.now)
		}
		n.up(boot)
	}
	s.transition(n, history.NodeStarting)
	s.at(max(ready, begin+int64(s.mix.StartTime)), n.started)
	return nil
}

func (n *node) up(boot core.Boot) {
	s := n.s
	n.witness.Up()
	if s.outside != nil {
		s.outside.collectors[n.id].Begin()
	}
	cfg := s.config(n)
	s.rng.current = &n.random
	c, err := core.New(cfg, boot, n.clock.at(s.now))
	s.rng.current = nil
	if err != nil {
		s.crashed(n, fmt.Errorf("n%d cannot start: %w", n.id, err))
		return
	}
	n.core, n.inbox, n.due, n.busy, n.wake, n.wakeSet = c, nil, false, s.now, 0, 0
	n.turnAt(s.now)
}

// down ends the node at once, as SIGKILL does.
func (n *node) down() {
	n.life++
	n.starting, n.leaving, n.left, n.doomed = false, false, false, false
	n.core, n.dir, n.inbox, n.due, n.wake, n.wakeSet = nil, nil, nil, false, 0, 0
	n.endTraffic()
	n.s.clientsLose(n)
}

// receive puts an input before the node. Whatever waits is worked on in one turn, time first.
func (n *node) receive(in core.Input) {
	if n.core == nil {
		if req, is := in.(*core.ClientRequest); is {
			n.s.outside.lost(req.Conn, req.Corr)
		}
		return
	}
	n.inbox = append(n.inbox, in)
	if !n.due && n.paused == 0 {
		n.turnAt(max(n.s.now, n.busy))
	}
}

func (n *node) turnAt(when int64) {
	n.due = true
	n.s.turn(when, n)
}

// turnDue is a turn, or the wake-up that the core asked for.
func (n *node) turnDue() {
	s := n.s
	if n.core == nil || n.paused > 0 {
		n.due, n.wakeSet = false, 0 // a resume sets a turn
		return
	}
	if s.now >= n.wakeSet {
		n.wakeSet = 0
	}
	if s.now < n.busy {
		n.turnAt(n.busy)
		return
	}
	n.due = false
	if len(n.inbox) == 0 && n.wake > s.now {
		n.setWake() // what set this turn was worked on in an earlier one
		return
	}
	s.rng.current = &n.random
	local := n.clock.at(s.now)
	n.core.Step(local, core.Tick{})
	inbox := n.inbox
	n.inbox, s.spareInbox = s.spareInbox, nil
	n.recordInputs(local, inbox)
	n.witness.Turning(local, inbox)
	for i, in := range inbox {
		n.core.Step(local, in)
		n.witness.Took(n.core, in)
		inbox[i] = nil
	}
	s.spareInbox = inbox[:0] // two slices take turns, so that a turn needs no new one
	out := n.core.Ready()
	s.rng.current = nil
	n.recordOutput(&out)
	n.carryOut(&out)
}

// setWake has the node turned when its core wants to be, unless a turn is set for before that.
func (n *node) setWake() {
	if n.wakeSet == 0 || n.wake < n.wakeSet {
		n.wakeSet = n.wake
		n.s.turn(n.wake, n)
	}
}

// carryOut does what a Ready says: events first, then the disk, then messages and answers.
func (n *node) carryOut(out *core.Output) {
	s := n.s
	took := s.turnTime(n)
	n.busy = s.now + took
	if n.onTurn != nil {
		n.onTurn(took)
		n.onTurn = nil
	}
	for i := range out.Events {
		if s.outside != nil {
			s.outside.log(&out.Events[i])
		} else {
			s.event(&out.Events[i])
		}
	}
	n.witness.Turned(n.core, out)
	if out.Fatal != nil {
		s.crashed(n, out.Fatal)
		return
	}
	for i := range out.Disk {
		n.submit(&out.Disk[i])
	}
	for _, m := range out.Messages {
		s.sendPeer(m)
	}
	for i := range out.Responses {
		s.answer(n, &out.Responses[i])
	}
	for _, id := range out.Close {
		s.resetConn(simclient.Conn(id))
	}
	n.left = n.left || out.Stopped
	n.wake = s.now + max(n.clock.span(int64(out.Wake)), 1000)
	n.setWake()
}

// pause holds the node as SIGSTOP does: nothing of it runs, and what reaches it waits.
func (n *node) pause() { n.paused++ }

// resume lets it go on: it finds everything that came meanwhile at once.
func (n *node) resume() {
	n.paused--
	if n.paused > 0 || n.core == nil {
		return
	}
	n.raft.kick()
	n.logs.kick()
	n.turnAt(n.s.now)
}

// exit reports the end of the node's process, as the runner of a real cluster does.
func (s *sim) exit(n *node, signal string, code int, asked bool) {
	s.observation(&history.Exit{Of: n.id, Code: code, Signal: signal, Asked: asked})
}

// crashed ends a node that stopped by itself: because of a failed disk, a broken invariant, or data
// that it refuses.
func (s *sim) crashed(n *node, why error) {
	asked := n.broken > 0 || n.doomed
	n.down()
	n.fs.Crash(s.now)
	s.exit(n, "", 1, asked)
	switch {
	case !asked:
		s.observation(&history.LogLine{Of: n.id, What: "fatal", Line: why.Error()})
	case n.broken == 0: // its disk was healed before it knew
		s.at(s.now+healPoll, func() { s.revive(n) })
	}
}

// wakeUp has the node look at its clock anew.
func (n *node) wakeUp() {
	if n.core != nil && n.paused == 0 {
		n.turnAt(n.s.now)
	}
}
