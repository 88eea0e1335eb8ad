package groups

import (
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// beginnings knows when a group may have begun anew, so that its generations start again. Kafka's
// periodic cleanup removes a group without members and offsets. Other servers remove a group
// without members, and keep its offsets.
type beginnings struct {
	withOffsets map[string]int64              // since when a group is known to have a committed offset
	highest     map[string]*history.Operation // the first join in its highest generation
	restarts    map[string][]int64            // when a join has shown that its generations began again
}

func newBeginnings() beginnings {
	return beginnings{map[string]int64{}, map[string]*history.Operation{}, map[string][]int64{}}
}

func (b beginnings) note(s *judge.Shared, op *history.Operation) {
	b.noteOffsets(op)
	join, is := op.Payload().(*history.GroupRequestOp)
	if !is || join.Request != history.RequestJoinGroup || op.Outcome != history.OK {
		return
	}
	if t := s.Traits(); !t.Exact && !t.MetadataLog {
		b.noteJoin(op, join)
	}
}

// noteJoin takes only a step back to the first generation for a restart. So a server that never
// raises the generation, or repeats a later one, is not excused.
func (b beginnings) noteJoin(op *history.Operation, join *history.GroupRequestOp) {
	const firstGeneration = 1
	highest := b.highest[join.Group]
	switch {
	case highest == nil || join.Generation > joinedGeneration(highest):
		b.highest[join.Group] = op
	case join.Generation == firstGeneration && joinedGeneration(highest) > firstGeneration && highest.Complete < op.Invoke:
		b.highest[join.Group] = op
		b.restarts[join.Group] = append(b.restarts[join.Group], op.Complete)
	}
}

func joinedGeneration(op *history.Operation) int32 {
	return op.Payload().(*history.GroupRequestOp).Generation
}

func (b beginnings) noteOffsets(op *history.Operation) {
	if !slices.ContainsFunc(offsetsOf(op), func(o history.GroupOffset) bool { return offsetOK(o) && o.Offset >= 0 }) {
		return
	}
	var group string
	switch p := op.Payload().(type) {
	case *history.OffsetFetchOp:
		group = p.Group
	case *history.OffsetCommitOp:
		if p.Request == history.RequestTxnOffsetCommit { // its transaction may still abort
			return
		}
		group = p.Group
	}
	if since, known := b.withOffsets[group]; !known || op.Complete < since {
		b.withOffsets[group] = op.Complete
	}
}

// isSettled reports whether a group has offsets, and has never restarted its generations.
func (b beginnings) isSettled(group string) bool {
	_, hasOffsets := b.withOffsets[group]
	return hasOffsets && b.restarts[group] == nil
}

// mayBeNew reports whether a group may have begun anew between two of its members' requests.
func (b beginnings) mayBeNew(t judge.Traits, group string, first, second *history.Operation) bool {
	const shortestSession = int64(time.Second)
	if slices.ContainsFunc(b.restarts[group], func(at int64) bool { return first.Complete < at && at <= second.Complete }) {
		return true
	}
	if since, known := b.withOffsets[group]; known && since <= second.Complete {
		return false
	}
	return (t.MetadataLog || !t.Exact) && second.Invoke-first.Complete >= shortestSession
}

func pleadNewGroup(a judge.Anomaly, first, second *history.Operation) judge.Anomaly {
	a.During = judge.Window{From: first.Invoke, To: second.Complete}
	return a.Plead(judge.Grounds{
		Excuse: judge.ExcuseServersDiffer, Place: judge.CoordinatorName(second.Node), Window: a.During,
		Why: "the group may have been removed while it was empty, so its generations began again",
	})
}
