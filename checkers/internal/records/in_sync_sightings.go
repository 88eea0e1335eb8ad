package records

import (
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// This file finds the anomalies of in-sync while operations arrive, and keeps nothing else. The
// faults that may explain them are known only at the end (in_sync.go).

const (
	// viewLag is how long a leader's Metadata may still list a replica that it has dropped.
	viewLag = 5 * judge.NanosOfSecond
	// newcomer is for how long a replica counts as having just joined the ISR.
	newcomer = 2 * judge.NanosOfSecond
)

// isrSightings is what the workload replicas has shown.
type isrSightings struct {
	views   map[judge.Partition]isrView
	copies  map[copyOf]*copyState
	unledAt map[int32][]*unled // by each node's last Metadata

	lacks []*shortLog
	cuts  []cut
	drops []drop
	unled []*unled

	described, compared int64 // ISRs; log ends of followers in them
}

// isrView is a leader's last description. Its High is the highest of its epoch.
type isrView struct {
	history.LedPartition
	op *history.Operation
}

type copyOf struct {
	partition judge.Partition
	node      int32
}

// reach says that a replica had the committed records below an offset.
type reach struct{ offset, at int64 }

type copyState struct {
	outAt   int64              // when its leader last left it out of the ISR
	lastEnd *history.Operation // that told its log end
	// What it seems to have is sure once it has stayed in the ISR for viewLag. Outside the ISR, its
	// log may have diverged, or may not be written yet.
	seeming, sure reach
	lack          *shortLog // the last one of this epoch
}

// shortLog is a member of the ISR whose log ends below the high watermark.
type shortLog struct {
	copyOf
	view        isrView
	shown       *history.Operation
	end         int64
	outAt, last int64
	// What the leader said afterwards: still in the ISR a second later; out within viewLag.
	stayed, left bool
}

// cut is a log that has lost committed records between two operations.
type cut struct {
	copyOf
	had           reach
	end           int64
	before, after *history.Operation
}

// drop is a replica that has left the ISR between two descriptions of one leader epoch.
type drop struct {
	copyOf
	before, after *history.Operation
}

// unled is a time in which a partition's only replica said that nobody leads it.
type unled struct {
	copyOf
	first, last *history.Operation
}

func (s *isrSightings) see(op *history.Operation, r *history.ReplicasOp, nodes []int32) {
	for _, e := range r.Ends {
		s.seeEnd(op, copyOf{e.TopicPartition, op.Node}, e.End)
	}
	for _, led := range r.Led {
		s.seeView(isrView{led, op}, nodes)
	}
	if len(r.Ends) == 0 {
		s.seeUnled(op, r.Unled)
	}
}

func (s *isrSightings) stateOf(of copyOf) *copyState {
	if s.copies[of] == nil {
		s.copies[of] = new(copyState)
	}
	return s.copies[of]
}

func (s *isrSightings) seeView(now isrView, nodes []int32) {
	p := now.TopicPartition
	was, known := s.views[p]
	if known && now.LeaderEpoch < was.LeaderEpoch { // of a deposed leader
		return
	}
	sameTerm := known && now.LeaderEpoch == was.LeaderEpoch && now.op.Node == was.op.Node
	if sameTerm {
		now.High = max(now.High, was.High)
	}
	s.views[p] = now
	s.described++
	for _, node := range nodes {
		state, member := s.stateOf(copyOf{p, node}), slices.Contains(now.ISR, node)
		state.listed(now.op, member, sameTerm)
		if sameTerm && !member && slices.Contains(was.ISR, node) {
			s.drops = append(s.drops, drop{copyOf{p, node}, was.op, now.op})
		}
	}
}

// listed takes a leader's word on whether the replica is in sync.
func (c *copyState) listed(by *history.Operation, member, sameTerm bool) {
	if l := c.lack; l != nil {
		l.stayed = l.stayed || member && sameTerm && by.Invoke > l.shown.Complete+judge.NanosOfSecond
		l.left = l.left || !member && by.Invoke < l.last+viewLag
	}
	if !member {
		c.outAt = by.Invoke
	}
	switch {
	case !member || !sameTerm:
		c.seeming, c.lack = reach{}, nil
	case c.seeming.at != 0 && by.Invoke > c.seeming.at+viewLag:
		c.sure, c.seeming = c.seeming, reach{}
	}
}

func (s *isrSightings) seeEnd(op *history.Operation, of copyOf, end int64) {
	state, view := s.stateOf(of), s.views[of.partition]
	if end < state.sure.offset {
		s.cuts = append(s.cuts, cut{of, state.sure, end, state.lastEnd, op})
		state.sure = reach{}
	}
	if end < state.seeming.offset {
		state.seeming = reach{}
	}
	state.lastEnd = op
	if !slices.Contains(view.ISR, of.node) || view.op.Complete > op.Invoke || view.High == 0 {
		return
	}
	if view.op.Node != of.node {
		s.compared++
	}
	switch {
	case end >= view.High:
		if state.seeming.at == 0 {
			state.seeming = reach{view.High, op.Complete}
		}
	case state.lack != nil && op.Invoke < state.lack.shown.Invoke+viewLag:
		state.seeming, state.lack.last = reach{}, op.Complete
	default:
		state.seeming = reach{}
		state.lack = &shortLog{copyOf: of, view: view, shown: op, end: end, outAt: state.outAt, last: op.Complete}
		s.lacks = append(s.lacks, state.lack)
	}
}

func (s *isrSightings) seeUnled(op *history.Operation, partitions []history.TopicPartition) {
	before := s.unledAt[op.Node]
	s.unledAt[op.Node] = nil
	for _, p := range partitions {
		u := &unled{copyOf: copyOf{p, op.Node}, first: op}
		// After a silence, the partition may have had a leader in between.
		goesOn := func(old *unled) bool { return old.copyOf == u.copyOf && op.Complete < old.last.Complete+viewLag }
		if i := slices.IndexFunc(before, goesOn); i >= 0 {
			u = before[i]
		} else {
			s.unled = append(s.unled, u)
		}
		u.last = op
		s.unledAt[op.Node] = append(s.unledAt[op.Node], u)
	}
}
