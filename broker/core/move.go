package core

import (
	"slices"
	"time"

	"soak/broker/meta"
)

// A planned change of leader loses and repeats nothing:
//
//  1. The controller tells the old leader, which keeps new writes waiting from then on.
//  2. Once every member of the ISR has its whole log, and that is answered for, it says so.
//  3. The controller proposes the new leader.
//  4. The writes that waited are refused with the new leader's address.
//
// If the second step takes too long, a replica hangs or is behind. The leader stays, and the next
// attempt is made at once, as in Kafka.
//
// Writes with acks=0 do not wait: their clients could not be told to send them again.

const (
	// moveLimit is how long a planned change waits for the old leader.
	moveLimit = 500 * time.Millisecond
	// holdLimit is how long a leader keeps writes waiting if it hears nothing more of the change.
	// It begins anew once the leader has settled.
	holdLimit = 2 * moveLimit
	// maxMoves is how many changes of leader are prepared at a time. Any more are made at once, as in Kafka.
	maxMoves = 1000
)

// LeaderMove is what the controller and a partition's leader tell each other of a planned change.
type LeaderMove struct {
	Num   uint64 // the controller's, of this change
	Part  PartitionID
	Epoch int32 // partition epoch that it is meant for
	Phase MovePhase
}

// MovePhase is how far a planned change of leader is.
type MovePhase uint8

// The phases in their order.
const (
	MovePrepare MovePhase = iota // to the leader: another is to lead
	MoveSettled                  // to the controller: the others have everything
	MoveOff                      // to the leader: it stays
)

// leaderMove is a planned change of leader, at the controller.
type leaderMove struct {
	LeaderMove
	from, to int32
	info     ctlInfo
	timer    *timer
	done     func(proposalResult)
}

func (n *Node) moving(id PartitionID) bool {
	return slices.ContainsFunc(n.elector.moves, func(m *leaderMove) bool { return m.Part == id })
}

// moveLeader gives a partition to another member of its ISR. done is called once. Where a change is
// under way, this one is lost.
func (n *Node) moveLeader(at meta.Place, to int32, info ctlInfo, done func(proposalResult)) {
	id, p := at.ID(), at.Topic.Partitions[at.Partition]
	if n.elector.under[id] || n.moving(id) {
		done(proposalResult{lost: true})
		return
	}
	epoch, stuck := n.elector.stuck[id]
	delete(n.elector.stuck, id)
	if p.Leader == meta.NoLeader || !n.replicaLive(p.Leader) || len(n.elector.moves) >= maxMoves || stuck && epoch == p.PartitionEpoch {
		n.setLeader(at, to, p.ISR, info, done)
		return
	}
	n.elector.lastMove++
	m := &leaderMove{LeaderMove: LeaderMove{Num: n.cfg.Boot<<32 + n.elector.lastMove, Part: id, Epoch: p.PartitionEpoch}, from: p.Leader, to: to, info: info, done: done}
	m.timer = n.after(moveLimit, func() {
		n.elector.stuck[id] = m.Epoch
		n.dropMove(m)
		n.endMove(m, proposalResult{res: meta.Result{Refused: meta.StaleEpoch}, index: n.applied})
	})
	n.elector.moves = append(n.elector.moves, m)
	n.sendMove(m.from, m.LeaderMove, MovePrepare)
}

func (n *Node) sendMove(to int32, m LeaderMove, phase MovePhase) {
	if m.Phase = phase; to == n.cfg.ID {
		n.onLeaderMove(to, &m)
	} else {
		n.send(to, &PeerMessage{Move: &m})
	}
}

func (n *Node) onLeaderMove(from int32, m *LeaderMove) {
	if m.Phase == MoveSettled {
		if i := slices.IndexFunc(n.elector.moves, func(x *leaderMove) bool { return x.Num == m.Num }); i >= 0 {
			n.finishMove(n.elector.moves[i])
		}
		return
	}
	r := n.repl.parts.get(m.Part)
	switch {
	case r == nil || r.role != replicaLeader || r.state.PartitionEpoch != m.Epoch || n.leave.asked:
	case m.Phase == MovePrepare:
		h := n.hold(r)
		h.controller, h.move = from, *m
	case r.held != nil && r.held.move.Num == m.Num:
		n.resume(r)
	}
}

// finishMove proposes the new leader, unless the partition has changed since.
func (n *Node) finishMove(m *leaderMove) {
	n.dropMove(m)
	if p := n.state.Partition(m.Part); p == nil || p.PartitionEpoch != m.Epoch {
		n.endMove(m, proposalResult{res: meta.Result{Refused: meta.StaleEpoch}, index: n.applied})
	} else {
		at := meta.Place{Topic: n.state.TopicByID(m.Part.Topic), Partition: m.Part.Partition}
		n.setLeader(at, m.to, p.ISR, m.info, func(a proposalResult) { n.endMove(m, a) })
	}
}

// endMove gives the outcome. A leader that surely stays is told to go on.
func (n *Node) endMove(m *leaderMove, a proposalResult) {
	if a.lost || a.res.Refused != "" {
		n.sendMove(m.from, m.LeaderMove, MoveOff)
	}
	m.done(a)
}

func (n *Node) dropMove(m *leaderMove) {
	m.timer.cancel()
	n.elector.moves = slices.DeleteFunc(n.elector.moves, func(x *leaderMove) bool { return x == m })
}

// forgetMoves ends the planned changes of a node that is no longer the controller.
func (n *Node) forgetMoves() {
	for _, m := range slices.Clone(n.elector.moves) {
		n.dropMove(m)
		n.endMove(m, proposalResult{lost: true})
	}
}

// held is a leader's part of a planned change: its writes wait.
type held struct {
	controller int32 // who is told once the leader has settled; 0: nobody, or it was
	move       LeaderMove
	end        int64 // log end at the beginning; what follows are writes with acks=0
	timer      *timer
	writes     []*producePart
}

// hold keeps a partition's writes waiting from now on.
func (n *Node) hold(r *replica) *held {
	if r.held == nil {
		r.held = &held{end: r.end}
		n.repl.held = append(n.repl.held, r)
	}
	r.held.timer.cancel()
	r.held.timer = n.after(holdLimit, func() {
		if !n.leave.asked { // a node that ends takes nothing more
			n.resume(r)
		}
	})
	return r.held
}

// unhold takes the writes that wait.
func (n *Node) unhold(r *replica) []*producePart {
	if r.held == nil {
		return nil
	}
	r.held.timer.cancel()
	writes := r.held.writes
	r.held = nil
	n.repl.held = slices.DeleteFunc(n.repl.held, func(x *replica) bool { return x == r })
	return writes
}

// resume takes the writes of a partition that keeps its leader.
func (n *Node) resume(r *replica) {
	for _, p := range n.unhold(r) {
		n.producePartition(p)
	}
}

// settled reports whether every member of the ISR has what a leader had when its writes began to wait, and all of that is answered for.
func (r *replica) settled() bool {
	return r.committedEnd() >= r.held.end && len(r.waitHW) == 0 && len(r.waitDurable) == 0 && len(r.waitOwn) == 0
}

// settleHeld tells the controller of the leaders that have settled, and goes on with the end of a node whose leaders all have.
func (n *Node) settleHeld() {
	all := true
	for _, r := range slices.Clone(n.repl.held) {
		if r.held == nil {
			continue
		}
		if !r.settled() {
			all = false
			continue
		}
		if to := r.held.controller; to != 0 {
			n.hold(r).controller = 0 // the time begins anew: the change must still be committed
			n.sendMove(to, r.held.move, MoveSettled)
		}
	}
	if all {
		n.leaveSettled()
	}
}
