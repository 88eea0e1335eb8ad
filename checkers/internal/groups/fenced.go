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
		What:  "a classic group refuses a commit that is sent with an old generation after a newer one was synced",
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
}

func newMembersFenced(b judge.Base) judge.Checker {
	return &membersFenced{Base: b, synced: map[string][]*history.Operation{}}
}

func (c *membersFenced) Operation(op *history.Operation) {
	if op.Forgotten() {
		if _, ofProducer := op.Payload().(*history.TxnRequestOp); !ofProducer {
			c.AcceptedForgotten(op, KindUnknownMember, "group")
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
	if c.Counted(judge.KindStaleCommit) {
		return
	}
	p, at := op.Payload().(*history.OffsetCommitOp), judge.PartitionOf(o.TopicPartition)
	v := judge.Violation{
		Kind: judge.KindStaleCommit, Nodes: judge.KnownNodes(op, sync), Facts: judge.AboutGroup(p.Group, at).By(judge.KnownNodes(op)...).At(o.Offset, o.Offset),
		Sentence: fmt.Sprintf("%s accepted %s of %s from %s in generation %d of group %s, sent at %s, although generation %d had been synced at %s",
			judge.CoordinatorName(op.Node), p.Request, o.PartitionOffset, memberName(op), p.Generation, p.Group,
			c.Clock(max(op.Invoke, p.Delivered)), syncedGeneration(sync), c.Clock(sync.Complete)),
	}
	c.Suspect(judge.Anomaly{Violation: judge.Evidenced(v, sync, onlyPartition(op, at)), Written: sync.Invoke})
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
