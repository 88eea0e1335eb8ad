package records

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// Records of unknown outcome that are in the log must stand in the right order, as far as an order
// is guaranteed.
func TestRecordOrderOfUnknownOutcomes(t *testing.T) {
	// timed is a send of producer 1 with the given times. Its records are stored separately.
	timed := func(s *judgetest.LedgerStory, o history.Outcome, first uint64, begin, end int64, offsets ...int64) {
		count := int32(2)
		op := s.Op(history.Operation{Invoke: begin, Complete: end, Outcome: o, Produce: &history.ProduceOp{
			Topic: "orders", Producer: 1, Incarnation: 1, FirstSeq: first, Count: count, Acked: -1, Acks: -1, Idempotent: true, Offsets: offsets,
		}})
		op.Outcome = o
	}
	stored := func(s *judgetest.LedgerStory, seqs ...uint64) {
		for _, seq := range seqs {
			s.Store(judgetest.Record{Producer: 1, Seq: seq})
		}
	}
	for _, c := range []struct {
		name    string
		tell    func(s *judgetest.LedgerStory)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"in their order", func(s *judgetest.LedgerStory) {
			timed(s, history.Unknown, 0, 10, 40)
			timed(s, history.OK, 2, 11, 41, 2, 3)
			stored(s, 0, 1, 2, 3)
		}, judge.Holds, "", nil},
		{"not there", func(s *judgetest.LedgerStory) {
			timed(s, history.Unknown, 0, 10, 40)
			timed(s, history.OK, 2, 11, 41, 0, 1)
			stored(s, 2, 3)
		}, judge.Holds, "", nil},
		{"given up, and behind what was sent after that under another id", func(s *judgetest.LedgerStory) {
			timed(s, history.Unknown, 0, 10, 40)
			timed(s, history.OK, 2, 50, 60, 0, 1)
			stored(s, 2, 3, 0, 1)
		}, judge.Holds, "", nil},
		{"a copy behind what came later", func(s *judgetest.LedgerStory) { // no-duplicates judges it
			timed(s, history.Unknown, 0, 10, 40)
			timed(s, history.OK, 2, 11, 41, 2, 3)
			stored(s, 0, 1, 2, 3, 0, 1)
		}, judge.Holds, "", nil},
		{"behind what was handed over with it and acknowledged", func(s *judgetest.LedgerStory) {
			timed(s, history.Unknown, 0, 10, 40)
			timed(s, history.OK, 2, 11, 41, 0, 1)
			stored(s, 2, 3, 0, 1)
		}, judge.Violated, "orders-0: producer 1.1 sequence 2 was acknowledged at offset 0, and sequence 1, which was sent before it, at 3", []string{judge.KindSendOrder}},
		{"behind what was handed over with it, both unknown", func(s *judgetest.LedgerStory) {
			timed(s, history.Unknown, 0, 10, 40)
			timed(s, history.Unknown, 2, 11, 41)
			timed(s, history.OK, 4, 50, 60, 4, 5)
			stored(s, 2, 3, 0, 1, 4, 5)
		}, judge.Violated, "orders-0: producer 1.1 sequence 2 stands at offset 0, and sequence 1, which was sent before it, at 3", []string{judge.KindSendOrder}},
		{"before what had been acknowledged when it was sent", func(s *judgetest.LedgerStory) {
			timed(s, history.OK, 0, 10, 20, 2, 3)
			timed(s, history.Unknown, 2, 30, 40)
			stored(s, 2, 3, 0, 1)
		}, judge.Violated, "orders-0: producer 1.1 sequence 2 stands at offset 0, though offset 3 had been acknowledged before it was sent", []string{judge.KindRealTime}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.NewLedgerStory()
			c.tell(s)
			s.DrainAll()
			judgetest.Wants(t, s.Verdict(RecordOrder), c.outcome, c.reason, c.kinds...)
		})
	}
}
