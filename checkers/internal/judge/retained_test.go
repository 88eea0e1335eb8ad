package judge_test

import (
	"slices"
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/records"
	"soak/history"
)

func TestRetentionAccepts(t *testing.T) {
	for _, c := range []struct {
		name      string
		ms, bytes int64
		tell      func(s *judgetest.LedgerStory)
		reason    string
	}{
		{"by age, followed by all", 500, 0, func(s *judgetest.LedgerStory) {
			s.Retires(1, 6, 10)
			for n := int32(2); n <= 3; n++ {
				s.Starts(n, "follower", 6, 10, 10, history.CauseFollowed)
			}
			for n := int32(1); n <= 3; n++ {
				s.Begins(n, 6)
			}
		}, "all of 4 acknowledged records were read back at their offsets; excused: 6 × lost-prefix in orders-0 (retention)"},
		{"the newest was old enough by a millisecond", 1049, 0, func(s *judgetest.LedgerStory) {
			s.Retires(1, 6, 10)
			s.Begins(1, 6)
			s.Begins(2, 0)
			s.Begins(3, 0)
		}, ""},
		{"all of it", 500, 0, func(s *judgetest.LedgerStory) {
			s.Retires(1, 10, 10)
			for n := int32(1); n <= 3; n++ {
				s.Starts(n, "follower", 10, 10, 10, history.CauseFollowed)
				s.Begins(n, 10)
			}
		}, "all of 0 acknowledged records"},
		{"logs that begin at different offsets", 500, 0, func(s *judgetest.LedgerStory) {
			s.Retires(1, 6, 10)
			s.Starts(2, "follower", 4, 10, 10, history.CauseFollowed)
			s.Begins(1, 6)
			s.Begins(2, 4)
			s.Begins(3, 0)
		}, "all of 10 acknowledged records"},
		{"a follower that began anew at its leader's start", 500, 0, func(s *judgetest.LedgerStory) {
			s.Retires(1, 6, 10)
			s.Starts(3, "follower", 6, 6, 6, history.CauseRestart)
			for n := int32(1); n <= 3; n++ {
				s.Begins(n, map[int32]int64{1: 6, 3: 6}[n])
			}
		}, ""},
		{"read before it went", 500, 0, func(s *judgetest.LedgerStory) {
			for n := int32(1); n <= 3; n++ {
				s.Begins(n, 0)
			}
			s.Retires(1, 6, 10)
		}, "all of 10 acknowledged records"},
		{"by size", 0, 400, func(s *judgetest.LedgerStory) {
			s.Retires(1, 8, 10) // 400 bytes fit into two records of at most 209 bytes
			for n := int32(1); n <= 3; n++ {
				s.Starts(n, "follower", 8, 10, 10, history.CauseFollowed)
				s.Begins(n, 8)
			}
		}, "2 acknowledged records were read back at their offsets; excused: 8 × lost-prefix"},
		{"by size first, and then by age", 1000, 400, func(s *judgetest.LedgerStory) {
			s.Retires(1, 10, 10)
			for n := int32(1); n <= 3; n++ {
				s.Starts(n, "follower", 10, 10, 10, history.CauseFollowed)
				s.Begins(n, 10)
			}
		}, ""},
		{"by the leader's clock, which runs ahead", 500, 0, func(s *judgetest.LedgerStory) {
			s.Now -= judgetest.Second
			s.Retires(1, 6, 10)
			for _, e := range s.Events[len(s.Events)-2:] {
				e.Time += judgetest.Second
			}
			for n := int32(1); n <= 3; n++ {
				s.Starts(n, "follower", 6, 10, 10, history.CauseFollowed)
				s.Begins(n, 6)
			}
		}, ""},
		{"found at the next start, for its leader was killed before it could tell", 500, 0, func(s *judgetest.LedgerStory) {
			s.Now += judgetest.Second
			s.Starts(1, "leader", 0, 10, 10, history.CauseRetention)
			s.Restart(1)
			s.Starts(1, "follower", 6, 6, 10, "boot")
			s.Begins(1, 6)
			s.Begins(2, 0)
			s.Begins(3, 0)
		}, ""},
		{"by brokers that tell no events, and are old enough by the reader's clock", 500, 0, func(s *judgetest.LedgerStory) {
			s.Now += 3 * judgetest.Second
			for n := int32(1); n <= 3; n++ {
				s.Begins(n, 6)
			}
		}, ""},
		{"a record whose offset nobody was told may be among what went", 500, 0, func(s *judgetest.LedgerStory) {
			s.Attempt(2, 1, history.OK)
			s.Retires(1, 6, 10)
			for n := int32(1); n <= 3; n++ {
				s.Starts(n, "follower", 6, 10, 10, history.CauseFollowed)
				s.Begins(n, 6)
			}
		}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.RetentionStory(c.ms, c.bytes)
			c.tell(s)
			judgetest.Wants(t, s.Verdict(records.AckedRecords), judge.Holds, c.reason)
		})
	}
}

func TestRetentionRefuses(t *testing.T) {
	follow := func(s *judgetest.LedgerStory, start int64) {
		for n := int32(2); n <= 3; n++ {
			s.Starts(n, "follower", start, 10, 10, history.CauseFollowed)
		}
		for n := int32(1); n <= 3; n++ {
			s.Begins(n, start)
		}
	}
	// Records that were deleted too early are reported as lost as well.
	lost := func(early ...string) []string {
		return append(early, records.KindHole, records.KindHole, records.KindHole)
	}
	for _, c := range []struct {
		name      string
		ms, bytes int64
		tell      func(s *judgetest.LedgerStory)
		reason    string
		kinds     []string
	}{
		{"a topic that keeps its records", 0, 0, func(s *judgetest.LedgerStory) {
			s.Retires(1, 6, 10)
			follow(s, 6)
		}, "acknowledged 6 records", lost("lost-prefix", judge.KindRetainedTooShort, judge.KindRetainedTooShort, judge.KindRetainedTooShort)},
		{"one replica of a topic that keeps its records", 0, 0, func(s *judgetest.LedgerStory) {
			s.Starts(2, "follower", 3, 10, 10, history.CauseFollowed)
			s.Begins(1, 0)
			s.Begins(2, 3)
			s.Begins(3, 0)
		}, "n2 deleted the offsets 0 to 2 of orders-0 by 1.102 s (Unix time), though topic orders has no retention: producer 1.1 sequence 0 was acknowledged at offset 0", []string{judge.KindRetainedTooShort, records.KindHole}},
		{"a restart of the log of a topic that keeps its records", 0, 0, func(s *judgetest.LedgerStory) {
			s.Starts(2, "follower", 10, 10, 10, history.CauseRestart)
			s.Begins(1, 0)
			s.Begins(2, 10)
			s.Begins(3, 0)
		}, "though topic orders has no retention: producer 1.1 sequence 0 was acknowledged at offset 0", []string{judge.KindRetainedTooShort, records.KindHole}},
		{"a log start that only the final read tells, of a topic that keeps its records", 0, 0, func(s *judgetest.LedgerStory) {
			s.Begins(1, 0)
			s.Begins(2, 3)
			s.Begins(3, 0)
		}, "though topic orders has no retention", []string{judge.KindRetainedTooShort, records.KindHole}},
		{"the newest was too young", 1050, 0, func(s *judgetest.LedgerStory) {
			s.Retires(1, 6, 10)
			follow(s, 6)
		}, "acknowledged 1 record of orders-0", lost("lost-prefix", judge.KindRetainedTooShort, judge.KindRetainedTooShort, judge.KindRetainedTooShort)},
		{"too many went for their size", 0, 600, func(s *judgetest.LedgerStory) {
			s.Retires(1, 8, 10) // 600 bytes need three records of at most 209 bytes
			follow(s, 8)
		}, "acknowledged 1 record of orders-0", lost("lost-prefix", judge.KindRetainedTooShort, judge.KindRetainedTooShort, judge.KindRetainedTooShort)},
		{"too young for age, and too many for size", 1200, 600, func(s *judgetest.LedgerStory) {
			s.Retires(1, 8, 10)
			follow(s, 8)
		}, "acknowledged 1 record of orders-0", lost("lost-prefix", judge.KindRetainedTooShort, judge.KindRetainedTooShort, judge.KindRetainedTooShort)},
		{"a leader goes too far, and the others do not follow", 1050, 0, func(s *judgetest.LedgerStory) {
			s.Retires(1, 6, 10)
			s.Begins(1, 6)
			s.Begins(2, 0)
			s.Begins(3, 0)
		}, "n1 deleted the offsets 0 to 5 of orders-0 by 2.103 s (Unix time) (as leader in epoch 0, decided at 2.102 s (Unix time) with a log that ended at 10), " +
			"and those from 5 on were not older than 1050 ms: producer 1.1 sequence 5 was acknowledged at offset 5, and sent 1050 ms before", []string{judge.KindRetainedTooShort, records.KindHole}},
		{"a follower goes further than its leader", 500, 0, func(s *judgetest.LedgerStory) {
			s.Retires(1, 4, 10)
			s.Starts(2, "follower", 8, 10, 10, history.CauseFollowed)
			s.Begins(1, 4)
			s.Begins(2, 8)
			s.Begins(3, 0)
		}, "n2 deleted the offsets 0 to 7 of orders-0 by 2.104 s (Unix time), and no leader had been allowed to delete those from 4 on by then", []string{judge.KindRetainedTooShort, records.KindHole}},
		{"a follower goes long before any leader", 30_000, 0, func(s *judgetest.LedgerStory) {
			s.Starts(2, "follower", 6, 10, 10, history.CauseFollowed)
			s.Now += 60 * judgetest.Second
			s.Retires(1, 6, 10)
			s.Begins(1, 6)
			s.Begins(2, 6)
			s.Begins(3, 0)
		}, "n2 deleted the offsets 0 to 5 of orders-0", []string{judge.KindRetainedTooShort}},
		{"a follower decides by itself", 500, 0, func(s *judgetest.LedgerStory) {
			s.Retires(1, 3, 10)
			s.Now += 2 * judgetest.Second
			s.Starts(2, "follower", 0, 10, 10, history.CauseRetention)
			s.Starts(2, "follower", 6, 10, 10, history.CauseRetained)
			s.Begins(1, 3)
			s.Begins(2, 6)
			s.Begins(3, 0)
		}, "n2 deleted the offsets 0 to 5 of orders-0 by 4.105 s (Unix time), and no leader had been allowed to delete those from 3 on by then", []string{judge.KindRetainedTooShort, records.KindHole}},
		{"more than the log start tells is missing", 500, 0, func(s *judgetest.LedgerStory) {
			s.Retires(1, 6, 10)
			for n := int32(1); n <= 3; n++ {
				s.Starts(n, "follower", 6, 10, 10, history.CauseFollowed)
				s.Begins(n, 7)
				s.Ops[len(s.Ops)-1].Drain.LogStart = 6
			}
		}, "acknowledged 1 record of orders-0", lost("lost-prefix")},
		{"a replica whose log begins earlier lacks what others were allowed to remove", 500, 0, func(s *judgetest.LedgerStory) {
			s.Retires(1, 6, 10)
			s.Begins(1, 6)
			s.Begins(2, 5)
			s.Ops[len(s.Ops)-1].Drain.LogStart = 0
			s.Begins(3, 0)
		}, "orders-0 on n2 holds no record at the offsets 0 to 4", []string{records.KindHole}},
		{"by brokers that tell no events, and too young by the reader's clock", 5000, 0, func(s *judgetest.LedgerStory) {
			for n := int32(1); n <= 3; n++ {
				s.Begins(n, 6)
			}
		}, "", []string{"lost-prefix", judge.KindRetainedTooShort, records.KindHole, judge.KindRetainedTooShort, records.KindHole, judge.KindRetainedTooShort, records.KindHole}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.RetentionStory(c.ms, c.bytes)
			c.tell(s)
			judgetest.Wants(t, s.Verdict(records.AckedRecords), judge.Violated, c.reason, c.kinds...)
		})
	}
}

// A deletion whose decision is missing is not judged by an earlier decision.
func TestRetentionWithMissingDecisions(t *testing.T) {
	lose := func(s *judgetest.LedgerStory, cause string) { // the last event with this cause
		for i := len(s.Events) - 1; i >= 0; i-- {
			if p, ok := s.Events[i].Body.(*history.Partition); ok && p.Cause == cause {
				s.Events = slices.Delete(s.Events, i, i+1)
				return
			}
		}
	}
	for _, c := range []struct {
		name    string
		clocks  bool // clocks were changed
		ms      int64
		tell    func(s *judgetest.LedgerStory)
		outcome judge.Outcome
	}{
		{"the second of two", false, 1500, func(s *judgetest.LedgerStory) {
			s.Retires(1, 0, 10)
			s.Now += 2 * judgetest.Second
			s.Retires(1, 6, 10)
			lose(s, history.CauseRetention)
		}, judge.Holds},
		{"the second of two, when it went too early by the clock of its leader", false, 15_000, func(s *judgetest.LedgerStory) {
			s.Retires(1, 0, 10)
			s.Now += 2 * judgetest.Second
			s.Retires(1, 6, 10)
			lose(s, history.CauseRetention)
		}, judge.Violated},
		{"the second of two, in the next life", false, 1500, func(s *judgetest.LedgerStory) {
			s.Retires(1, 0, 10)
			s.Restart(1)
			s.Starts(1, "leader", 0, 10, 10, "boot")
			s.Now += 2 * judgetest.Second
			s.Retires(1, 6, 10)
			lose(s, history.CauseRetention)
		}, judge.Holds},
		{"the only one, where clocks were made wrong", true, 500, func(s *judgetest.LedgerStory) {
			s.Retires(1, 6, 10)
			s.Starts(2, "follower", 6, 10, 10, history.CauseFollowed)
			lose(s, history.CauseRetention)
		}, judge.Inconclusive},
		{"the only one, of a topic that keeps its records, where clocks were made wrong", true, 0, func(s *judgetest.LedgerStory) {
			s.Retires(1, 6, 10)
			lose(s, history.CauseRetention)
		}, judge.Violated},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.RetentionStory(c.ms, 0)
			if c.clocks {
				s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: "clock-jump", Asked: 1})
			}
			c.tell(s)
			s.Begins(1, 6)
			s.Begins(2, 0)
			s.Begins(3, 0)
			if v := s.Verdict(records.AckedRecords); v.Outcome != c.outcome {
				t.Errorf("got %s: %s", v.Outcome, v.Reason)
			}
		})
	}
}

// If one checker crashes while retention is judged, no other checker uses the partial result.
func TestRetentionIsJudgedWhollyOrNotAtAll(t *testing.T) {
	s := judgetest.RetentionStory(500, 0)
	s.Retires(1, 6, 10)
	shared := judgetest.Alone(&s.Run)
	for _, e := range s.Events {
		judgetest.IntakeOf(shared).Event(e)
	}
	indexed := shared.Index
	shared.Index = nil // this makes it crash
	for range 2 {
		func() {
			defer func() {
				if recover() == nil {
					t.Error("it did not crash")
				}
			}()
			shared.Retention.Judge()
		}()
		shared.Index = indexed
	}
}

// Even if clocks were changed, a leader's deletions are judged by its own decisions.
func TestRetentionUnderWrongClocks(t *testing.T) {
	for _, c := range []struct {
		name    string
		ms      int64
		tell    func(s *judgetest.LedgerStory)
		outcome judge.Outcome
	}{
		{"a leader's decision by its own clock", 500, func(s *judgetest.LedgerStory) { s.Retires(1, 6, 10) }, judge.Holds},
		{"a leader's decision that was too early by its own clock", 1050, func(s *judgetest.LedgerStory) { s.Retires(1, 6, 10) }, judge.Violated},
		{"a follower whose clock is behind its leader's", 500, func(s *judgetest.LedgerStory) {
			s.Retires(1, 6, 10)
			s.Starts(2, "follower", 6, 10, 10, history.CauseFollowed)
			s.Events[len(s.Events)-1].Time -= 30 * judgetest.Second
		}, judge.Holds},
		{"a follower, and no leader", 500, func(s *judgetest.LedgerStory) {
			s.Now += 30 * judgetest.Second
			s.Starts(2, "follower", 6, 10, 10, history.CauseFollowed)
		}, judge.Violated},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.RetentionStory(c.ms, 0)
			s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: "clock-jump", Asked: 1})
			c.tell(s)
			for n := int32(1); n <= 3; n++ {
				s.Begins(n, 0)
			}
			if v := s.Verdict(records.AckedRecords); v.Outcome != c.outcome {
				t.Errorf("got %s: %s", v.Outcome, v.Reason)
			}
		})
	}
}

// In an exempt partition, an offset may stand for another record than the deleted one. A topic
// without retention has no excuse for a log start, exempt or not.
func TestRetentionOfAnExemptPartition(t *testing.T) {
	for ms, kinds := range map[int64][]string{30_000: nil, 0: {judge.KindRetainedTooShort, records.KindHole}} {
		s := judgetest.RetentionStory(ms, 0)
		s.Created()
		s.LastLosesPower(2, "power-loss")
		before := len(s.Events)
		s.Retires(1, 6, 10)
		for _, e := range s.Events[before:] { // it leads the log after the loss
			e.Body.(*history.Partition).LeaderEpoch = 2
		}
		s.Begins(1, 6)
		s.Begins(2, 0)
		s.Begins(3, 0)
		var got []string
		for _, v := range s.Verdict(records.AckedRecords).Violations {
			got = append(got, v.Kind)
		}
		if !slices.Equal(got, kinds) {
			t.Errorf("with a retention of %d ms: %v, want %v", ms, got, kinds)
		}
	}
}

// The topic must keep four of its ten records, and the first piece of the final read has only one.
func TestRetentionBySizeOfALogThatIsReadInPieces(t *testing.T) {
	for start, want := range map[int64]judge.Outcome{6: judge.Holds, 7: judge.Violated} {
		s := judgetest.RetentionStory(0, 800)
		for n := int32(1); n <= 3; n++ {
			first := s.Drain(n, start, start+1, 10, false).Drain
			first.From, first.LogStart = 0, start
			s.Drain(n, start+1, 10, 10, true).Drain.LogStart = start
		}
		if v := s.Verdict(records.AckedRecords); v.Outcome != want {
			t.Errorf("a log that starts at %d is %s: %s", start, v.Outcome, v.Reason)
		}
	}
}
