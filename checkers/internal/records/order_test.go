package records

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// If retention deleted all records of a producer, a restarted node does not remember the producer,
// and stores a record again that is sent again.
func TestADuplicateOfWhatRetentionRemoved(t *testing.T) {
	again := func(s *judgetest.LedgerStory) { s.Store(judgetest.Record{Producer: 1, Seq: 3}) } // stored at offset 10
	read := func(s *judgetest.LedgerStory, start int64) {
		s.Begins(1, start)
		s.Begins(2, 0)
		s.Begins(3, 0)
	}
	for _, c := range []struct {
		name    string
		ms      int64
		tell    func(s *judgetest.LedgerStory)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"removed before it was stored again", 500, func(s *judgetest.LedgerStory) { s.Retires(1, 6, 10); again(s); read(s, 6) }, judge.Holds, "excused: 1 × duplicate in orders-0 (retention)", nil},
		{"stored again before it was removed", 500, func(s *judgetest.LedgerStory) { again(s); s.Retires(1, 6, 11); read(s, 6) }, judge.Violated, "sequence 3", []string{judge.KindDuplicate}},
		{"not removed", 500, func(s *judgetest.LedgerStory) { s.Retires(1, 3, 10); again(s); read(s, 3) }, judge.Violated, "sequence 3", []string{judge.KindDuplicate}},
		{"removed before it was allowed to go", 60_000, func(s *judgetest.LedgerStory) { s.Retires(1, 6, 10); again(s); read(s, 6) }, judge.Violated, "sequence 3", []string{judge.KindDuplicate}},
		{"of a topic that keeps everything", 0, func(s *judgetest.LedgerStory) { s.Retires(1, 6, 10); again(s); read(s, 6) }, judge.Violated, "sequence 3", []string{judge.KindDuplicate}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.RetentionStory(c.ms, 0)
			c.tell(s)
			s.Idempotent(1)
			judgetest.Wants(t, s.Verdict(NoDuplicates, AckedRecords), c.outcome, c.reason, c.kinds...)
		})
	}
}

// The same may put a producer's earlier records behind its later ones.
func TestTheOrderOfWhatIsStoredAgainAfterRetention(t *testing.T) {
	for _, c := range []struct {
		name    string
		ms      int64
		start   int64
		outcome judge.Outcome
		kinds   []string
	}{
		{"removed before it was stored again", 500, 6, judge.Holds, nil},
		{"not removed", 500, 3, judge.Violated, []string{judge.KindSendOrder}},
		{"removed before it was allowed to go", 60_000, 6, judge.Violated, []string{judge.KindSendOrder}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.RetentionStory(c.ms, 0)
			s.SendTimes(2, 1, 1, 1, s.Now, 5)
			s.Retires(1, c.start, 10)
			s.SendTimes(2, 0, 1, 1, s.Now, 10)
			s.Idempotent(2)
			judgetest.Wants(t, s.Verdict(RecordOrder), c.outcome, "", c.kinds...)
		})
	}
}

func TestNoDuplicates(t *testing.T) {
	for _, c := range []struct {
		name    string
		more    func(s *judgetest.LedgerStory)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"each once", func(*judgetest.LedgerStory) {}, judge.Holds, "none of 5 records of idempotent producers was read at two offsets", nil},
		{"unknown, and there once", func(s *judgetest.LedgerStory) {
			op := s.Attempt(1, 1, history.Unknown)
			op.Produce.Idempotent = true
			s.Store(judgetest.Record{Producer: 1, Seq: op.Produce.FirstSeq})
		}, judge.Holds, "", nil},
		{"a plain producer's, twice", func(s *judgetest.LedgerStory) { s.Store(judgetest.Record{Producer: 2, Seq: 1}) }, judge.Holds, "", nil},
		{"twice", func(s *judgetest.LedgerStory) { s.Store(judgetest.Record{Producer: 1, Seq: 2}) }, judge.Violated,
			"orders-0 holds sequence 2 of the idempotent producer 1.1 twice: at 2, and again at 8 on n1", []string{judge.KindDuplicate}},
		{"a run of them, twice", func(s *judgetest.LedgerStory) {
			for seq := range uint64(3) {
				s.Store(judgetest.Record{Producer: 1, Seq: seq + 1})
			}
		}, judge.Violated, "orders-0 holds sequences 1 to 3 of the idempotent producer 1.1 twice: at 1 to 3, and again at 8 to 10 on n1", []string{judge.KindDuplicate}},
		{"two, apart", func(s *judgetest.LedgerStory) {
			s.Store(judgetest.Record{Producer: 1, Seq: 3})
			s.Store(judgetest.Record{Producer: 1, Seq: 0})
		}, judge.Violated, "(and 1 more)", []string{judge.KindDuplicate, judge.KindDuplicate}},
		{"unknown, and there twice", func(s *judgetest.LedgerStory) {
			op := s.Attempt(1, 1, history.Unknown)
			op.Produce.Idempotent = true
			s.Store(judgetest.Record{Producer: 1, Seq: op.Produce.FirstSeq})
			s.Store(judgetest.Record{Producer: 1, Seq: op.Produce.FirstSeq})
		}, judge.Violated, "sequence 5 of the idempotent producer 1.1 twice: at 8, and again at 9", []string{judge.KindDuplicate}},
		{"twice, but nobody is idempotent", func(s *judgetest.LedgerStory) {
			s.Store(judgetest.Record{Producer: 1, Seq: 2})
			for _, op := range s.Ops {
				op.Produce.Idempotent = false
			}
		}, judge.NotApplicable, "no producer was idempotent", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.NewLedgerStory()
			s.Send(1, 5)
			s.Send(2, 3)
			s.Idempotent(1)
			c.more(s)
			s.DrainAll()
			judgetest.Wants(t, s.Verdict(NoDuplicates, AckedRecords), c.outcome, c.reason, c.kinds...)
		})
	}
}

// A node that did not recover has extra records at the end of its log, at offsets where other nodes
// have others. A record among these has another offset on the other nodes, and is no duplicate. It
// is one if the high watermark says that the extra records are committed.
func TestATailThatIsYetToBeCutIsNoDuplicate(t *testing.T) {
	for high, want := range map[int64]judge.Outcome{0: judge.Inconclusive, 9: judge.Violated} {
		s := judgetest.NewLedgerStory()
		s.Send(1, 5)
		s.Send(2, 3)
		tail := s.Attempt(2, 1, history.OK)
		again := s.Attempt(1, 1, history.OK)
		tail.Produce.Offsets, again.Produce.Offsets = []int64{8}, []int64{9}
		s.Idempotent(1)
		old, other := judgetest.Record{Producer: 1, Seq: again.Produce.FirstSeq}, judgetest.Record{Producer: 2, Seq: tail.Produce.FirstSeq}
		s.Logs[1] = append(s.Logs[1], old)
		for n := int32(2); n <= 3; n++ {
			s.Logs[n] = append(s.Logs[n], other, old)
		}
		s.Drain(1, 0, 9, high, true)
		s.Drain(2, 0, 10, 10, true)
		s.Drain(3, 0, 10, 10, true)
		judgetest.Wants(t, s.Verdict(NoDuplicates, AckedRecords), want, "", map[judge.Outcome][]string{judge.Violated: {judge.KindDuplicate}}[want]...)
	}
}

func TestNoDuplicatesCountsThoseOfOthers(t *testing.T) {
	s := judgetest.NewLedgerStory()
	s.Send(1, 2)
	s.Send(2, 2)
	s.Idempotent(1)
	s.Store(judgetest.Record{Producer: 2, Seq: 0})
	s.Store(judgetest.Record{Producer: 1, Seq: 0})
	s.DrainAll()
	for _, m := range s.Verdict(NoDuplicates, AckedRecords).Measures {
		if m.Name == "duplicates of other producers" && m.Seen != 1 {
			t.Errorf("%d duplicates of other producers, want 1", m.Seen)
		}
	}
}

func TestNoDuplicatesCannotTell(t *testing.T) {
	s := judgetest.NewLedgerStory()
	s.Send(1, 4)
	s.Idempotent(1)
	s.Drain(1, 0, 4, 4, true)
	s.Drain(2, 0, 4, 4, true)
	judgetest.Wants(t, s.Verdict(NoDuplicates, AckedRecords), judge.Inconclusive, "orders-0 on n3 was never read")
	s.Drain(3, 0, 4, 4, true)
	acked := AckedRecords.Make(judgetest.Alone(&s.Run)).(*ackedRecords)
	judgetest.IntakeOf(acked.Shared).Incomplete(history.Notes{Truncated: []string{history.HistoryFile}})
	judgetest.Wants(t, judgetest.Feed(NoDuplicates.Make(acked.Shared), s.Story, acked), judge.Inconclusive, "the history is cut")
	c := NoDuplicates.Make(judgetest.Alone(&s.Run)) // acked-records did not complete
	judgetest.Wants(t, judgetest.Feed(c, s.Story), judge.Inconclusive, "acked-records, which reads the logs for it, did not complete")
}

func TestRecordOrder(t *testing.T) {
	for _, c := range []struct {
		name    string
		tell    func(s *judgetest.Story)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"one after the other", func(s *judgetest.Story) { s.SendTimes(1, 0, 2, 10, 20, 0); s.SendTimes(1, 2, 2, 30, 40, 2) }, judge.Holds, "all of 4 acknowledged records stand in the order in which they were sent", nil},
		{"a plain producer's, in flight together, the other way round", func(s *judgetest.Story) { s.SendTimes(1, 0, 2, 10, 40, 2); s.SendTimes(1, 2, 2, 11, 41, 0) }, judge.Holds, "", nil},
		{"two producers', in flight together", func(s *judgetest.Story) { s.SendTimes(1, 0, 1, 10, 40, 5); s.SendTimes(2, 0, 1, 40, 50, 3) }, judge.Holds, "", nil},
		{"an idempotent producer's, in flight together", func(s *judgetest.Story) {
			s.SendTimes(1, 0, 2, 10, 40, 0).Produce.Idempotent = true
			s.SendTimes(1, 2, 2, 11, 30, 2).Produce.Idempotent = true
		}, judge.Holds, "", nil},
		{"an idempotent producer's, the earlier one's outcome unknown", func(s *judgetest.Story) {
			op := s.SendTimes(1, 0, 2, 10, 40, 9)
			op.Outcome, op.Produce.Idempotent = history.Unknown, true
			s.SendTimes(1, 2, 2, 11, 41, 0).Produce.Idempotent = true
		}, judge.Holds, "", nil},
		{"the next incarnation's sequences begin anew", func(s *judgetest.Story) {
			s.SendTimes(1, 5, 1, 10, 20, 7).Produce.Idempotent = true
			op := s.SendTimes(1, 0, 1, 12, 22, 6)
			op.Produce.Idempotent, op.Produce.Incarnation = true, 2
		}, judge.Holds, "", nil},
		{"acknowledged at no offset", func(s *judgetest.Story) {
			s.SendTimes(1, 0, 1, 10, 20, 5)
			s.SendTimes(1, 1, 1, 30, 40, 3).Produce.Offsets = []int64{-1}
		}, judge.Holds, "all of 1 acknowledged record", nil},
		{"another partition", func(s *judgetest.Story) {
			s.SendTimes(1, 0, 1, 10, 20, 5)
			s.SendTimes(1, 0, 1, 30, 40, 3).Produce.Partition = 1
		}, judge.Holds, "", nil},
		{"nothing", func(*judgetest.Story) {}, judge.Inconclusive, "no record was acknowledged with its offset", nil},

		{"an idempotent producer's, in flight together, the other way round", func(s *judgetest.Story) {
			s.SendTimes(1, 0, 2, 10, 40, 2).Produce.Idempotent = true
			s.SendTimes(1, 2, 2, 11, 41, 0).Produce.Idempotent = true
		}, judge.Violated, "orders-0: producer 1.1 sequence 2 was acknowledged at offset 0, and sequence 1, which was sent before it, at 3", []string{judge.KindSendOrder}},
		{"an idempotent producer's, the other way round, one after the other", func(s *judgetest.Story) {
			s.SendTimes(1, 0, 1, 10, 20, 5).Produce.Idempotent = true
			s.SendTimes(1, 1, 1, 30, 40, 3).Produce.Idempotent = true
		}, judge.Violated, "", []string{judge.KindSendOrder}},
		{"a plain producer's, one after the other, the other way round", func(s *judgetest.Story) { s.SendTimes(1, 0, 1, 10, 20, 5); s.SendTimes(1, 1, 1, 30, 40, 3) }, judge.Violated,
			"orders-0: producer 1.1 sequence 1 was acknowledged at offset 3, though offset 5 had been acknowledged before it was sent", []string{judge.KindRealTime}},
		{"two producers'", func(s *judgetest.Story) { s.SendTimes(1, 0, 3, 10, 20, 5); s.SendTimes(2, 0, 1, 21, 40, 6) }, judge.Violated,
			"producer 2.1 sequence 0 was acknowledged at offset 6, though offset 7 had been acknowledged", []string{judge.KindRealTime}},
		{"within one batch", func(s *judgetest.Story) { s.SendTimes(1, 0, 3, 10, 20, 5).Produce.Offsets = []int64{5, 7, 6} }, judge.Violated,
			"orders-0: producer 1.1 sequence 2 was acknowledged at offset 6 and the record sent before it at 7", []string{KindWithinBatch}},
		{"an answer behind that to a later request", func(s *judgetest.Story) { s.SendTimes(1, 0, 1, 10, 20, 5).Produce.Disordered = true }, judge.Violated,
			"got the answer to a produce to orders-0 after that to a later request on the same connection", []string{KindAnswerOrder}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.NewStory()
			c.tell(s)
			judgetest.Wants(t, s.Verdict(RecordOrder), c.outcome, c.reason, c.kinds...)
		})
	}
}

func TestRecordOrderKeepsToTheContract(t *testing.T) {
	s := judgetest.NewStory()
	s.SendTimes(1, 0, 1, 10, 20, 5)
	s.SendTimes(1, 1, 1, 30, 40, 3)
	s.Run.Contract.Unclean = true
	judgetest.Wants(t, s.Verdict(RecordOrder), judge.NotApplicable, "unclean elections")
	s.Run.Contract.Unclean, s.Run.Contract.Acks = false, 1
	for _, op := range s.Ops {
		op.Produce.Acks = 1
	}
	judgetest.Wants(t, s.Verdict(RecordOrder), judge.NotApplicable, "acks=1")
}

func TestRecordOrderOfACutHistory(t *testing.T) {
	s := judgetest.NewStory()
	s.SendTimes(1, 0, 1, 10, 20, 5)
	c := RecordOrder.Make(judgetest.Alone(&s.Run)).(*recordOrder)
	judgetest.IntakeOf(c.Shared).Incomplete(history.Notes{Truncated: []string{history.HistoryFile}})
	judgetest.Wants(t, judgetest.Feed(c, s), judge.Inconclusive, "the history is cut")
}

// If the last in-sync replica of a partition may have lost unsynced records, neither order nor
// duplicates are judged there.
func TestOrderOfUnsyncedReplicas(t *testing.T) {
	s := judgetest.NewLedgerStory()
	s.Created()
	s.Send(1, 3)
	s.Idempotent(1)
	s.Store(judgetest.Record{Producer: 1, Seq: 0})
	s.DrainAll()
	judgetest.Wants(t, s.Verdict(NoDuplicates, AckedRecords), judge.Violated, "twice", judge.KindDuplicate)
	s.LastLosesPower(2, "power-loss")
	judgetest.Wants(t, s.Verdict(NoDuplicates, AckedRecords), judge.NotApplicable, "")

	s = judgetest.NewLedgerStory()
	s.Created()
	s.SendTimes(1, 0, 1, 10, 20, 5)
	late := s.SendTimes(1, 1, 1, 30, 40, 3)
	judgetest.Wants(t, s.Verdict(RecordOrder), judge.Violated, "", judge.KindRealTime)
	s.LastLosesPower(2, "power-loss")
	late.Complete = s.Tick() // the replica acknowledges it when it is back
	judgetest.Wants(t, s.Verdict(RecordOrder), judge.Inconclusive, "records of orders-0 are exempt")
	other := s.SendTimes(1, 0, 1, 50, 60, 0)
	other.Produce.Partition = 1
	judgetest.Wants(t, s.Verdict(RecordOrder), judge.Holds, "all of 1 acknowledged record stand in the order in which they were sent; records of orders-0 are exempt")
}

// Checkers are judged one after the other. The memory of one must be free before the next begins.
func TestWhatJudgingTookIsGivenBack(t *testing.T) {
	if c := judgetest.FinishedOnSends(t, RecordOrder).(*recordOrder); c.acked != nil || c.numbers[0] != nil {
		t.Error("record-order keeps what it knew of its last partition")
	}
}
