package records

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// In each of these cases every acknowledged record is on some replica, and the reads of the final
// read follow each other without a gap. Only the hole is wrong.
func TestAReplicaThatPassesOverOffsetsIsRefused(t *testing.T) {
	hole := judgetest.Record{Bad: "hole"}
	for _, c := range []struct {
		name   string
		logs   func(s *judgetest.LedgerStory)
		reason string
		kinds  []string
	}{
		{"one replica lacks all", func(s *judgetest.LedgerStory) { s.Logs[2] = []judgetest.Record{hole, hole, hole} },
			"orders-0 on n2 holds no record at the offsets 0 to 2, below its own high watermark", []string{KindHole}},
		{"one replica lacks one", func(s *judgetest.LedgerStory) { s.Logs[3][1] = hole },
			"orders-0 on n3 holds no record at offset 1, below its own high watermark", []string{KindHole}},
		{"one replica lacks the last", func(s *judgetest.LedgerStory) { s.Logs[1][2] = hole },
			"orders-0 on n1 holds no record at offset 2", []string{KindHole}},
		{"found at other offsets than were acknowledged", func(s *judgetest.LedgerStory) {
			for n, log := range s.Logs {
				s.Logs[n] = append([]judgetest.Record{hole, hole, hole, hole, hole}, log...)
			}
		}, "holds no record at the offsets 0 to 4", []string{KindHole, KindHole, KindHole}},
		{"found twice, with a hole between", func(s *judgetest.LedgerStory) {
			for n, log := range s.Logs {
				s.Logs[n] = append(append(append([]judgetest.Record{}, log...), hole), log...)
			}
		}, "holds no record at offset 3", []string{KindHole, KindHole, KindHole}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.NewLedgerStory()
			s.Send(1, 3)
			c.logs(s)
			for n := int32(1); n <= 3; n++ {
				s.Drain(n, 0, int64(len(s.Logs[n])), int64(len(s.Logs[n])), true)
			}
			judgetest.Wants(t, s.Verdict(AckedRecords), judge.Violated, c.reason, c.kinds...)
		})
	}
}

// The transactions of a test's own clients leave markers in the record topics.
func TestAMarkerExcusesOnlyItsOwnOffset(t *testing.T) {
	for _, c := range []struct {
		name    string
		steered bool
		empty   []int // the offsets 3 and 4 are behind the acknowledged records
		markers []int64
		reason  string
		kinds   []string
	}{
		{"markers", true, nil, []int64{3, 4}, "", nil},
		{"a hole beside one", true, nil, []int64{3}, "no record at offset 4", []string{KindHole, KindHole, KindHole}},
		{"nobody uses transactions", false, nil, []int64{3, 4}, "no record at the offsets 3 to 4", []string{KindHole, KindHole, KindHole}},
		{"one in the place of an acknowledged record", true, []int{1}, []int64{1, 3, 4}, "offset 1", []string{"lost-middle"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.NewLedgerStory()
			s.Run.Steered = c.steered
			s.Send(1, 3)
			for n := int32(1); n <= 3; n++ {
				s.Logs[n] = append(s.Logs[n], judgetest.Record{Bad: "hole"}, judgetest.Record{Bad: "hole"})
				for _, offset := range c.empty {
					s.Logs[n][offset] = judgetest.Record{Bad: "hole"}
				}
				s.Drain(n, 0, 5, 5, true)
				s.Ops[len(s.Ops)-1].Drain.Markers = c.markers
			}
			want := judge.Violated
			if c.kinds == nil {
				want = judge.Holds
			}
			judgetest.Wants(t, s.Verdict(AckedRecords), want, c.reason, c.kinds...)
		})
	}
}

func TestNoHoleIsSeenWhereNothingIsPromised(t *testing.T) {
	t.Run("above the replica's own high watermark", func(t *testing.T) {
		s := judgetest.NewLedgerStory()
		s.Send(1, 4)
		s.Logs[2][3] = judgetest.Record{Bad: "hole"}
		s.Drain(1, 0, 4, 4, true)
		s.Drain(2, 0, 4, 3, true)
		s.Drain(3, 0, 4, 4, true)
		judgetest.Wants(t, s.Verdict(AckedRecords), judge.Holds, "")
	})
	t.Run("markers of transactions", func(t *testing.T) {
		s := judgetest.NewLedgerStory()
		s.Run.Contract.Transactions = true
		s.Send(1, 4)
		s.Store(judgetest.Record{Bad: "hole"})
		s.DrainAll()
		judgetest.Wants(t, s.Verdict(AckedRecords), judge.Holds, "")
	})
	t.Run("behind a piece that is missing", func(t *testing.T) {
		s := judgetest.NewLedgerStory()
		s.Send(1, 6)
		s.DrainAll()
		s.Ops = append(s.Ops[:1], s.Ops[2:]...) // the first half of n1's log
		judgetest.Wants(t, s.Verdict(AckedRecords), judge.Inconclusive, "orders-0 on n1 stopped at 0 of 6")
	})
}

// A deposed leader has records above its high watermark when it is read, truncates them, and is
// read on after it has caught up. These records prove nothing against it.
func TestATailThatWasReadAndThenCutAccusesNobody(t *testing.T) {
	s := judgetest.NewLedgerStory()
	s.Run.RecordTopics[0].Replicas = []int32{1, 2}
	s.Send(1, 2)
	stale := s.Attempt(2, 2, history.Unknown)
	first := stale.Produce.FirstSeq
	s.Send(1, 4)
	whole := s.Logs[2]
	s.Logs[2] = append(append([]judgetest.Record{}, whole[:2]...), judgetest.Record{Producer: 2, Seq: first}, judgetest.Record{Producer: 2, Seq: first + 1})
	s.Drain(1, 0, 6, 6, true)
	s.Drain(2, 0, 4, 2, true)
	s.Logs[2] = whole
	s.Drain(2, 2, 6, 6, true)
	judgetest.Wants(t, s.Verdict(AckedRecords), judge.Holds, "")
}
