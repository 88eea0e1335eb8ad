package groups

import (
	"fmt"
	"math"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Kinds of violation of members-fenced that nothing excuses.
const (
	KindNoGeneration  = "joined-without-generation" // JoinGroup succeeded with a negative generation, in which no commit is fenced
	KindUnknownMember = "unknown-member-accepted"   // a member's request succeeded in a group that does not exist
)

// recordedWithin is how much later than its answer an attempt may be recorded on a busy machine.
const recordedWithin = int64(30 * time.Second)

// MembersFencedID is the id in verdicts.
const MembersFencedID = "members-fenced"

// MembersFenced is a line of the table of checkers.
var MembersFenced = &judge.Entry{
	Info: judge.Info{
		ID: MembersFencedID, Family: MembersFencedID,
		Short: "commits of old generations are refused",
		What:  "after a SyncGroup request has succeeded in a classic group, the coordinator refuses offset commits from older generations",
	},
	Needs: judge.RecordsOf(history.KindAssignment),
	Kinds: judge.Kinds{
		judge.KindStaleCommit: "group partition offsets",
		KindNoGeneration:      "group",
		KindUnknownMember:     "",
	},
	Logs:    []string{judge.OffsetsLog},
	Instant: true,
	New:     newMembersFenced,
}

// membersFenced checks the commits of classic groups. KIP-848 accepts an old epoch for a partition
// that the member has kept, and has no SyncGroup.
type membersFenced struct {
	judge.Base
	synced  map[string][]*history.Operation // by group: the first SyncGroup of each generation
	waiting []*history.Operation            // commits, until all earlier answers are recorded
	stale   int64

	beginnings beginnings
	firstJoins map[groupMember]*history.Operation // only while the group may begin anew
}

type groupMember struct{ group, member string }

func newMembersFenced(b judge.Base) judge.Checker {
	return &membersFenced{Base: b, synced: map[string][]*history.Operation{}, beginnings: newBeginnings(), firstJoins: map[groupMember]*history.Operation{}}
}

func (c *membersFenced) Operation(op *history.Operation) {
	if op.Forgotten() {
		if _, ofProducer := op.Payload().(*history.TxnRequestOp); !ofProducer {
			c.AcceptedForgotten(op, KindUnknownMember, "group")
		}
		return
	}
	c.beginnings.note(c.Shared, op)
	switch p := op.Payload().(type) {
	case *history.GroupRequestOp:
		if p.Request == history.RequestJoinGroup && op.Outcome == history.OK {
			c.joined(op, p)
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

func (c *membersFenced) joined(op *history.Operation, p *history.GroupRequestOp) {
	if p.Generation < 0 {
		c.joinedNone(op, p)
		return
	}
	who := groupMember{p.Group, p.Member}
	if !c.beginnings.isSettled(p.Group) && c.firstJoins[who] == nil {
		c.firstJoins[who] = op
	}
}

// beganAnew reports whether a member may be of a new group, and the sync of the former one.
func (c *membersFenced) beganAnew(m history.Membership, sync *history.Operation) bool {
	join := c.firstJoins[groupMember{m.Group, m.Member}]
	return join != nil && joinedGeneration(join) <= m.Generation && c.beginnings.mayBeNew(c.Traits(), m.Group, sync, join)
}

// fencing returns the sync of a newer generation that came before a commit, or nil. It prefers one
// that is surely of the member's own group.
func (c *membersFenced) fencing(m history.Membership, sent int64) (sync *history.Operation) {
	for _, s := range c.synced[m.Group] {
		if s.Complete >= sent || syncedGeneration(s) <= m.Generation {
			continue
		}
		if sync = s; !c.beganAnew(m, s) {
			break
		}
	}
	return sync
}

func (c *membersFenced) joinedNone(op *history.Operation, p *history.GroupRequestOp) {
	if c.Counted(KindNoGeneration) {
		return
	}
	c.ViolateBy(judge.Violation{
		Kind: KindNoGeneration, Nodes: judge.KnownNodes(op), Facts: judge.Facts{Group: p.Group}.By(judge.KnownNodes(op)...),
		Sentence: fmt.Sprintf("%s let %s join group %s without an error, but in generation %d", judge.CoordinatorName(op.Node), memberName(op), p.Group, p.Generation),
	}, op)
}

func syncedGeneration(op *history.Operation) int32 {
	return op.Payload().(*history.AssignmentOp).Generation
}

func (c *membersFenced) sync(op *history.Operation, p *history.AssignmentOp) {
	all := c.synced[p.Group]
	if slices.ContainsFunc(all, func(s *history.Operation) bool {
		return syncedGeneration(s) >= p.Generation && s.Complete <= op.Complete && !c.beganAnew(p.Membership, s)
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
		newer := c.fencing(p.Membership, max(op.Invoke, p.Delivered))
		if newer == nil {
			continue
		}
		if taken := slices.IndexFunc(p.Offsets, offsetOK); taken >= 0 {
			c.stale++
			c.accepted(newer, op, p.Offsets[taken])
		} else if op.Outcome == history.Failed && p.Code != 0 { // any other never met the rule
			c.stale++
		}
	}
}

func (c *membersFenced) accepted(sync, op *history.Operation, o history.GroupOffset) {
	p, at := op.Payload().(*history.OffsetCommitOp), o.TopicPartition
	anew := c.beganAnew(p.Membership, sync)
	if !anew && c.Counted(judge.KindStaleCommit) {
		return
	}
	v := judge.Violation{
		Kind: judge.KindStaleCommit, Nodes: judge.KnownNodes(op, sync), Facts: judge.AboutGroup(p.Group, at).By(judge.KnownNodes(op)...).At(o.Offset, o.Offset),
		Sentence: fmt.Sprintf("%s accepted %s of %s from %s in generation %d of group %s, sent at %s, although generation %d had been synced at %s",
			judge.CoordinatorName(op.Node), p.Request, o.PartitionOffset, memberName(op), p.Generation, p.Group,
			c.Clock(max(op.Invoke, p.Delivered)), syncedGeneration(sync), c.Clock(sync.Complete)),
	}
	anomaly := judge.Anomaly{Violation: judge.Evidenced(v, sync, onlyPartition(op, at)), Written: sync.Invoke}
	if anew {
		anomaly = pleadNewGroup(anomaly, sync, op)
	}
	c.Suspect(anomaly)
}

func (c *membersFenced) Finish() judge.Verdict {
	c.judge(math.MaxInt64)
	c.EarliestFirst()
	var missing []string
	if attemptsMissing(c.Shared) {
		missing = append(missing, endsEarly)
	}
	v := c.Verdict(c.stale, "commits of old generations", "every commit of an old generation was refused", missing)
	if v.Outcome == judge.Holds && c.stale == 0 {
		v.Outcome, v.Reason = judge.NotApplicable, "no coordinator answered a commit of an old generation of a classic group"
	}
	return v
}
