package judge

import (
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

// markerDropped needs the very partition that lacks a transaction's end. The violation's time is
// that of the transaction, which began before the partition lost its leader.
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
	return slices.ContainsFunc(x.in.changes()[topic], func(c ISRAt) bool {
		return c.Leader < 0 && !c.Gone && (partition == nil || c.Partition == *partition)
	})
}
