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
