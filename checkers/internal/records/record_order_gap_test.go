package records

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// A batch of an idempotent producer may be in the log only if the one before it is there too.
func TestRecordOrderOfBatchesBehindAGap(t *testing.T) {
	// sent is a send of two records of producer 1.
	sent := func(s *judgetest.LedgerStory, o history.Outcome, first uint64, begin, end int64, offsets ...int64) *history.Operation {
		return s.Op(history.Operation{Node: 2, Invoke: begin * 1e6, Complete: end * 1e6, Outcome: o, Produce: &history.ProduceOp{
			Topic: "orders", Producer: 1, Incarnation: 1, FirstSeq: first, Count: 2, Acked: -1, Acks: -1, Idempotent: true, Offsets: offsets,
		}})
	}
	stored := func(s *judgetest.LedgerStory, seqs ...uint64) {
		for _, seq := range seqs {
			s.Store(judgetest.Record{Producer: 1, Seq: seq})
		}
	}
	// read is the final read, which finds so many records missing before an offset.
	read := func(s *judgetest.LedgerStory, offset int64, missing int32) {
		s.DrainAll()
		for _, op := range s.Ops {
			if d := op.Drain; d != nil && offset >= d.From && offset < d.To {
				d.Gaps = append(d.Gaps, history.SequenceGap{Offset: offset, Missing: missing})
			}
		}
	}
	for _, c := range []struct {
		name    string
		tell    func(s *judgetest.LedgerStory)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"given up, and the next under another id", func(s *judgetest.LedgerStory) {
			sent(s, history.Unknown, 0, 10, 40)
			sent(s, history.OK, 2, 41, 50, 0, 1)
			stored(s, 2, 3)
			s.DrainAll()
		}, judge.Holds, "", nil},
		{"of a topic with retention", func(s *judgetest.LedgerStory) {
			s.Run.RecordTopics[0].RetentionMillis = 1000
			sent(s, history.Unknown, 0, 10, 40)
			sent(s, history.OK, 2, 11, 41, 0, 1)
			stored(s, 2, 3)
			read(s, 0, 2)
		}, judge.Holds, "", nil},
		{"the one before was acknowledged", func(s *judgetest.LedgerStory) { // acked-records judges it
			sent(s, history.OK, 0, 10, 40, 0, 1)
			sent(s, history.OK, 2, 11, 41, 2, 3)
			stored(s, 2, 3)
			read(s, 0, 2)
		}, judge.Holds, "", nil},
		{"the one before was never sent", func(s *judgetest.LedgerStory) {
			sent(s, history.Failed, 0, 10, 40).Node = 0
			sent(s, history.OK, 2, 11, 41, 0, 1)
			stored(s, 2, 3)
			read(s, 0, 2)
		}, judge.Holds, "", nil},
		{"nothing was acknowledged", func(s *judgetest.LedgerStory) {
			sent(s, history.Unknown, 0, 10, 40)
			s.DrainAll()
		}, judge.Inconclusive, "no record was acknowledged", nil},

		{"acknowledged without the first", func(s *judgetest.LedgerStory) {
			sent(s, history.Unknown, 0, 10, 3010)
			sent(s, history.OK, 2, 260, 262, 0, 1)
			stored(s, 2, 3)
			read(s, 0, 2)
		}, judge.Violated, "orders-0: producer 1.1 sequence 2 was acknowledged at offset 0, but the log lacks sequences 0 to 1, which the producer had sent 0.250 s earlier", []string{judge.KindSequenceGap}},
		{"two of them refused, and one that was never sent between them", func(s *judgetest.LedgerStory) {
			sent(s, history.OK, 0, 10, 20, 0, 1)
			sent(s, history.Failed, 2, 30, 60)
			sent(s, history.Failed, 4, 31, 60).Node = 0
			sent(s, history.Failed, 6, 32, 60)
			sent(s, history.OK, 8, 33, 60, 2, 3)
			stored(s, 0, 1, 8, 9)
			read(s, 2, 4)
		}, judge.Violated, "sequence 8 was acknowledged at offset 2, but the log lacks sequences 2 to 7, which", []string{judge.KindSequenceGap}},
		{"in the log, and never acknowledged", func(s *judgetest.LedgerStory) {
			sent(s, history.OK, 0, 10, 20, 0, 1)
			sent(s, history.Unknown, 2, 30, 60)
			sent(s, history.Unknown, 4, 31, 60)
			stored(s, 0, 1, 4, 5)
			read(s, 2, 2)
		}, judge.Violated, "sequence 4 stands at offset 2, but the log lacks sequences 2 to 3, which", []string{judge.KindSequenceGap}},
		{"the first half of an operation", func(s *judgetest.LedgerStory) {
			sent(s, history.OK, 0, 10, 20, 0, 1)
			sent(s, history.Unknown, 2, 30, 60)
			stored(s, 0, 1, 3)
			read(s, 2, 1)
		}, judge.Violated, "sequence 3 stands at offset 2, but the log lacks sequence 2, which the producer had sent just before", []string{judge.KindSequenceGap}},
		{"the second half of one, and the next", func(s *judgetest.LedgerStory) {
			sent(s, history.Unknown, 0, 10, 60)
			sent(s, history.Unknown, 2, 30, 60)
			sent(s, history.OK, 4, 31, 40, 1, 2)
			stored(s, 0, 4, 5)
			read(s, 1, 3)
		}, judge.Violated, "but the log lacks sequences 1 to 3, which", []string{judge.KindSequenceGap}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.NewLedgerStory()
			c.tell(s)
			judgetest.Wants(t, s.Verdict(RecordOrder), c.outcome, c.reason, c.kinds...)
		})
	}
}
