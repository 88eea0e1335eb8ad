package txn

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/history"
)

func TestAFetchFromTieredStorageSkipsNoCommittedRecord(t *testing.T) {
	// out-0 has committed records at 0 and 1, aborted ones at 3 and 4, and committed ones at 6 and 7.
	fetch := func(from, to int64, got int32) func(*txnStory) {
		return func(s *txnStory) {
			x := s.begin().write(0).commit().show(0).read(0)
			r := &history.TxnReadOp{TopicPartition: output(0), Remote: true, From: from, To: to}
			if span := x.spans[0]; got > 0 {
				span.Count = got
				r.Spans = append(r.Spans, span)
			}
			s.add("rereader", r)
		}
	}
	judgeTxnCases(t, ReadCommittedID,
		txnHolds("it gets them", fetch(2, 9, 2)),
		txnHolds("it ends among them", fetch(2, 7, 1)),
		txnHolds("it passes only aborted records and markers", fetch(2, 6, 0)),
		txnBroken("it gets none", judge.KindCommitSkipped, "T1.3 at offsets 6 to 7", fetch(2, 9, 0)),
		txnBroken("it lacks the last", judge.KindCommitSkipped, "T1.3 at offset 7", fetch(2, 8, 1)),
		txnBroken("it lacks the first", judge.KindCommitSkipped, "T1.1 at offset 1", fetch(1, 9, 2)),
	)
}
