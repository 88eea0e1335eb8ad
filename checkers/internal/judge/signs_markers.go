package judge

import (
	"maps"
	"slices"

	"soak/chaos"
	"soak/history"
)

func (x exhibit) endedByCopy() bool {
	broken := x.is(KindTorn, KindCommitLost, KindAbortedVisible, KindAbortedRead, KindTxnOffsetLost, KindTxnOffsetAborted)
	return broken && x.after(func(f *history.Fault) bool {
		return slices.ContainsFunc(f.LateMessages(), func(m *history.LateMessage) bool {
			return m.Request == chaos.Markers && m.Fate == history.FateLate
		})
	})
}

// markerDropped needs the very partition that lacks a transaction's end. It must have been without
// a leader at some time after the transaction began.
func (x exhibit) markerDropped() bool {
	topic, partition := x.Facts.Topic, x.Facts.Partition
	switch {
	case x.is(KindNotCopied, KindCopiedTwice): // these name the pipeline's input
		return x.beside(func(y exhibit) bool { return !y.is(KindNotCopied, KindCopiedTwice) && y.markerDropped() })
	case x.is(KindTxnOffsetLost, KindTxnOffsetAborted):
		topic, partition = OffsetsLog, nil
	case x.is(KindTorn): // it names the partition that lacks records, and another may have too many
		partition = nil
	case !x.is(
		KindHanging, KindTxnOverdue, KindKeyHanging, KindCommitLost, KindCommitSkipped, KindAbortedVisible, KindAbortedRead,
		KindEarlyRead, KindKeyAborted, KindShareAborted,
	):
		return false
	}
	began := x.Time
	x.operation(func(op *history.Operation) bool {
		began = min(began, op.Invoke)
		return false
	})
	isLeaderless := map[int32]bool{}
	for _, c := range x.in.changes()[topic] {
		if partition != nil && c.Partition != *partition {
			continue
		}
		if isLeaderless[c.Partition] && c.Time >= began {
			return true
		}
		isLeaderless[c.Partition] = c.Leader < 0 && !c.Gone
	}
	return slices.Contains(slices.Collect(maps.Values(isLeaderless)), true)
}
