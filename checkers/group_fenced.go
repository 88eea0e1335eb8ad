package checkers

import (
	"fmt"
	"math"
	"slices"
	"time"

	"soak/history"
)

// Kinds of violation of members-fenced.
const (
	KindStaleCommit   = "stale-commit-accepted"
	KindNoGeneration  = "joined-without-generation" // a commit in generation -1 is never fenced
	KindUnknownMember = "unknown-member-accepted"
)

// recordedWithin is how much later than its answer an attempt may be recorded on a busy machine.
const recordedWithin = int64(30 * time.Second)

// membersFenced checks the commits of classic groups. KIP-848 accepts an old epoch for a partition
// that the member has kept, and has no SyncGroup.
type membersFenced struct {
	violations
	synced  map[string][]*history.Operation // by group: the first SyncGroup of each generation
	waiting []*history.Operation            // commits, until all earlier answers are recorded
	stale   int64
}

func newMembersFenced(s *shared) Checker {
	return &membersFenced{violations: violations{shared: s, id: MembersFenced}, synced: map[string][]*history.Operation{}}
}

func (c *membersFenced) Operation(op *history.Operation) {
	if op.Forgotten() {
		if _, ofProducer := op.Payload().(*history.TxnRequestOp); !ofProducer {
			c.acceptedForgotten(op, KindUnknownMember, "group")
		}
		return
	}
	switch p := op.Payload().(type) {
	case *history.GroupRequestOp:
		if p.Request == history.RequestJoinGroup && op.Outcome == history.OK && p.Generation < 0 {
			c.joinedNone(op, p)
		}
	case *history.AssignmentOp:
		if p.Request == history.RequestSyncGroup && op.Outcome == history.OK {
			c.sync(op, p)
		}
	case *history.OffsetCommitOp:
		if p.Member != "" && p.Generation >= 0 {
			c.waiting = append(c.waiting, op)
			c.judge(op.Complete - recordedWithin)
		}
	}
}

func (c *membersFenced) joinedNone(op *history.Operation, p *history.GroupRequestOp) {
	if c.counted(KindNoGeneration) {
		return
	}
	c.violateBy(Violation{
		Kind: KindNoGeneration, Nodes: knownNodes(op), Facts: Facts{Group: p.Group}.by(knownNodes(op)...),
		Sentence: fmt.Sprintf("%s let %s join group %s without an error, but in generation %d", coordinatorName(op.Node), memberName(op), p.Group, p.Generation),
	}, op)
}

func syncedGeneration(op *history.Operation) int32 {
	return op.Payload().(*history.AssignmentOp).Generation
}

func (c *membersFenced) sync(op *history.Operation, p *history.AssignmentOp) {
	all := c.synced[p.Group]
	if slices.ContainsFunc(all, func(s *history.Operation) bool {
		return syncedGeneration(s) >= p.Generation && s.Complete <= op.Complete
	}) {
		return
	}
	for len(all) > 1 && all[1].Complete < op.Complete-attemptReach {
		all = all[1:]
	}
	c.synced[p.Group] = append(all, op)
}

// judge takes the commits that were answered before a time.
func (c *membersFenced) judge(before int64) {
	for ; len(c.waiting) > 0 && c.waiting[0].Complete < before; c.waiting = c.waiting[1:] {
		op := c.waiting[0]
		p := op.Payload().(*history.OffsetCommitOp)
		sent := max(op.Invoke, p.Delivered)
		newer := slices.IndexFunc(c.synced[p.Group], func(s *history.Operation) bool {
			return s.Complete < sent && syncedGeneration(s) > p.Generation
		})
		if newer < 0 {
			continue
		}
		if taken := slices.IndexFunc(p.Offsets, offsetOK); taken >= 0 {
			c.stale++
			c.accepted(c.synced[p.Group][newer], op, p.Offsets[taken])
		} else if op.Outcome == history.Failed && p.Code != 0 { // any other never met the rule
			c.stale++
		}
	}
}

func (c *membersFenced) accepted(sync, op *history.Operation, o history.GroupOffset) {
	if c.counted(KindStaleCommit) {
		return
	}
	p, at := op.Payload().(*history.OffsetCommitOp), partitionOf(o.TopicPartition)
	v := Violation{
		Kind: KindStaleCommit, Nodes: knownNodes(op, sync), Facts: aboutGroup(p.Group, at).by(knownNodes(op)...).at(o.Offset, o.Offset),
		Sentence: fmt.Sprintf("%s accepted %s of %s from %s in generation %d of group %s, sent at %s, although generation %d had been synced at %s",
			coordinatorName(op.Node), p.Request, o.PartitionOffset, memberName(op), p.Generation, p.Group,
			c.clock(max(op.Invoke, p.Delivered)), syncedGeneration(sync), c.clock(sync.Complete)),
	}
	c.suspect(anomaly{Violation: evidenced(v, sync, onlyPartition(op, at)), written: sync.Invoke})
}

func (c *membersFenced) Finish() Verdict {
	c.judge(math.MaxInt64)
	c.earliestFirst()
	var missing []string
	if c.attemptsMissing() {
		missing = append(missing, endsEarly)
	}
	v := c.verdict(c.stale, "commits of old generations", "every commit of an old generation was refused", missing)
	if v.Outcome == Holds && c.stale == 0 {
		v.Outcome, v.Reason = NotApplicable, "no coordinator answered a commit of an old generation of a classic group"
	}
	return v
}
