package groups

import (
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// withOffsets says since when each group is known to have a committed offset. Until then it may
// begin anew: Kafka's periodic cleanup removes a group without members and offsets, and its
// generations then start again.
type withOffsets map[string]int64

func (w withOffsets) note(op *history.Operation) {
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
	if since, known := w[group]; !known || op.Complete < since {
		w[group] = op.Complete
	}
}

// mayBeNew reports whether a group may have begun anew between two of its members' requests.
func (w withOffsets) mayBeNew(t judge.Traits, group string, first, second *history.Operation) bool {
	const shortestSession = int64(time.Second)
	if since, known := w[group]; known && since <= second.Complete {
		return false
	}
	return (t.MetadataLog || !t.Exact) && second.Invoke-first.Complete >= shortestSession
}

func pleadNewGroup(a judge.Anomaly, first, second *history.Operation) judge.Anomaly {
	a.During = judge.Window{From: first.Invoke, To: second.Complete}
	return a.Plead(judge.Grounds{
		Excuse: judge.ExcuseServersDiffer, Place: judge.CoordinatorName(second.Node), Window: a.During,
		Why: "the group had no offset yet, so it may have been removed while it was empty",
	})
}
