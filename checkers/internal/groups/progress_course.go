package groups

import (
	"maps"
	"math"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

const (
	// notableStall is the shortest time without progress that is kept.
	notableStall = int64(30 * time.Second)
	// rebalanceSlack is the time for a rebalance, once a silent member's session has ended.
	rebalanceSlack = int64(2 * time.Second)
)

// groupCourse is what happened to a group, with only the long stalls.
type groupCourse struct {
	name     string
	started  *history.Operation // its first member
	protocol history.GroupProtocol
	pipeline bool // it reads only what is committed
	session  int64
	topics   []string

	members   map[string]*courseMember // alive, by client
	libraries map[history.Library]bool
	troubled  []judge.Window // the workload's own doing kept partitions from being read
	empty     []judge.Window // those of them in which it had no member
	emptied   int64          // since when it has no member; 0: it has one

	partitions map[judge.Partition]*partitionCourse
	failures   requestRuns                    // of its members
	refusals   requestRuns                    // those of them that the cluster caused
	pace       judge.Pace                     // of those
	limits     map[history.Request]*limitRuns // those that a setting may have caused
	answered   *history.Operation             // the latest fetch of offsets that succeeded
	committed  int64                          // when a member's commit was last acknowledged

	first, second *history.Operation // the waits at the end
	slow          bool               // at the end of the first, each partition that was behind still got new records
}

type courseMember struct {
	stalled    int64 // since when; 0: it is not
	generation int32
	admitted   bool // it has joined, and no limit has refused it since
}

// partitionCourse is a group's way through a partition.
type partitionCourse struct {
	stall groupStall // since the last progress
	past  []groupStall

	owner *history.Operation // its assignment; nil: nobody has the partition
}

// groupStall is a time in which no new record of a partition was delivered.
type groupStall struct {
	judge.Window
	next    int64              // the offset that was due
	last    *history.Operation // the delivery before it, or the start of the group
	owner   *history.Operation // the assignment of the last member that held it for long
	owned   judge.Window       // for how long
	unowned judge.Window       // the longest time without an owner, while members committed
	changed int64              // when the owner last changed
}

func newGroupCourse(op *history.Operation, m *history.MemberOp) *groupCourse {
	return &groupCourse{
		name: m.Group, started: op, protocol: m.Protocol, pipeline: m.Pipeline, members: map[string]*courseMember{},
		libraries: map[history.Library]bool{}, partitions: map[judge.Partition]*partitionCourse{},
		failures: newRequestRuns(), refusals: newRequestRuns(), limits: map[history.Request]*limitRuns{},
	}
}

func (g *groupCourse) partition(p judge.Partition) *partitionCourse {
	if g.partitions[p] == nil {
		at := g.started.Complete
		g.partitions[p] = &partitionCourse{stall: groupStall{Window: judge.Window{From: at}, last: g.started, changed: at}}
	}
	return g.partitions[p]
}

func (g *groupCourse) member(op *history.Operation, m *history.MemberOp) {
	at, who := op.Complete, g.members[op.Client]
	g.session = max(g.session, m.Session)
	for _, topic := range m.Topics {
		if !slices.Contains(g.topics, topic) {
			g.topics = append(g.topics, topic)
		}
	}
	if who != nil && who.stalled != 0 {
		g.troubled, who.stalled = append(g.troubled, judge.Window{From: who.stalled, To: at + rebalanceSlack}), 0
	}
	switch m.Change {
	case history.MemberStarted:
		g.members[op.Client] = &courseMember{}
		if g.emptied != 0 {
			g.wasEmpty(at)
		}
	case history.MemberStalled:
		if who != nil {
			who.stalled = at
		}
	case history.MemberCrashed, history.MemberLeft:
		// Even a member that leaves may not get its word through, and a static one says none.
		g.troubled = append(g.troubled, judge.Window{From: at, To: at + m.Session + rebalanceSlack})
		g.gone(op.Client, at)
	}
}

func (g *groupCourse) gone(client string, at int64) {
	if delete(g.members, client); len(g.members) == 0 && g.emptied == 0 {
		g.emptied = at
	}
	for _, p := range g.partitions {
		if p.owner != nil && p.owner.Client == client {
			g.handOver(p, nil, at)
		}
	}
}

func (g *groupCourse) assigned(op *history.Operation, a *history.AssignmentOp) {
	who := g.members[op.Client]
	if who == nil {
		return
	}
	// KIP-848 hands a revoked partition on only once its owner has let go, and got a new epoch.
	moved := a.Generation != who.generation
	who.generation = a.Generation
	for at, p := range g.partitions {
		if p.owner != nil && p.owner.Client == op.Client && moved &&
			!slices.Contains(a.Partitions, at) {
			g.handOver(p, nil, op.Complete)
		}
	}
	for _, at := range a.Partitions {
		if p := g.partition(at); p.owner == nil || p.owner.Client != op.Client {
			g.handOver(p, op, op.Complete)
		}
	}
}

// handOver ends the time of a partition's owner, or its time without one.
func (g *groupCourse) handOver(p *partitionCourse, to *history.Operation, at int64) {
	s := &p.stall
	if unowned := (judge.Window{From: s.changed, To: min(at, g.committed)}); p.owner == nil && unowned.Length() > s.unowned.Length() {
		s.unowned = unowned
	}
	if p.owner != nil && at-s.changed >= notableStall/2 {
		s.owner, s.owned = p.owner, judge.Window{From: s.changed, To: at}
	}
	p.owner, s.changed = to, at
}

func (g *groupCourse) delivered(op *history.Operation, d *history.DeliveryOp) {
	if p := g.partition(d.TopicPartition); d.To > p.stall.next {
		g.endStall(p, op.Complete)
		p.stall = groupStall{Window: judge.Window{From: op.Complete}, next: d.To, last: op, changed: op.Complete}
	}
}

func (g *groupCourse) endStall(p *partitionCourse, at int64) {
	if at-p.stall.From >= notableStall {
		g.handOver(p, p.owner, at)
		p.stall.To = at
		p.past = append(p.past, p.stall)
	}
}

// close ends what still goes on at the end of the history.
func (g *groupCourse) close(at int64) {
	for _, p := range g.partitions {
		g.endStall(p, at)
	}
	for m := range maps.Values(g.members) {
		if m.stalled != 0 {
			g.troubled = append(g.troubled, judge.Window{From: m.stalled, To: math.MaxInt64})
		}
	}
	if g.emptied != 0 {
		g.wasEmpty(math.MaxInt64)
	}
}

func (g *groupCourse) wasEmpty(until int64) {
	w := judge.Window{From: g.emptied, To: until}
	g.troubled, g.empty, g.emptied = append(g.troubled, w), append(g.empty, w), 0
}
