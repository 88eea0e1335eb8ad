package records

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"soak/checkers/internal/index"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestAckedRecordsAccepts(t *testing.T) {
	for name, more := range map[string]func(s *judgetest.LedgerStory){
		"all read back":         func(*judgetest.LedgerStory) {},
		"unknown and not there": func(s *judgetest.LedgerStory) { s.Attempt(2, 3, history.Unknown) },
		"unknown and there": func(s *judgetest.LedgerStory) {
			s.Attempt(7, 1, history.Unknown)
			s.Store(judgetest.Record{Producer: 7})
		},
		"failed and not there":        func(s *judgetest.LedgerStory) { s.Attempt(2, 3, history.Failed) },
		"acknowledged without offset": func(s *judgetest.LedgerStory) { s.Send(1, 1).Produce.Offsets = []int64{-1} },
		"acknowledged without any offset": func(s *judgetest.LedgerStory) {
			s.Send(1, 2).Produce.Offsets = nil
		},
		"a duplicate": func(s *judgetest.LedgerStory) { s.Store(judgetest.Record{Producer: 1, Seq: 0}) },
		"failed once, acknowledged then": func(s *judgetest.LedgerStory) {
			s.Attempt(1, 1, history.Failed)
			s.Next[1]--
			s.Send(1, 1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := judgetest.NewLedgerStory()
			s.Send(1, 5)
			s.Send(2, 3)
			more(s)
			s.DrainAll()
			judgetest.Wants(t, s.Verdict(AckedRecords), judge.Holds, "were read back at their offsets")
		})
	}
}

func TestAckedRecordsAcceptsAFollowersTailAboveItsHighWatermark(t *testing.T) {
	s := judgetest.NewLedgerStory()
	s.Send(1, 4)
	s.Logs[3][3] = judgetest.Record{Producer: 9, Seq: 9} // it will be truncated
	s.Attempt(9, 10, history.Unknown)
	s.Drain(1, 0, 4, 4, true)
	s.Drain(2, 0, 4, 4, true)
	s.Drain(3, 0, 4, 3, true)
	judgetest.Wants(t, s.Verdict(AckedRecords), judge.Holds, "")
}

func TestAckedRecordsRefuses(t *testing.T) {
	all := func(s *judgetest.LedgerStory, at int, r judgetest.Record) {
		for n := range s.Logs {
			s.Logs[n][at] = r
		}
	}
	for _, c := range []struct {
		name   string
		more   func(s *judgetest.LedgerStory)
		reason string
		kinds  []string
	}{
		{"the tail is gone everywhere", func(s *judgetest.LedgerStory) {
			for n := range s.Logs {
				s.Logs[n] = s.Logs[n][:6]
			}
		}, "a node acknowledged 2 records of orders-0 at 1.004 s (Unix time) (offsets 6 to 7; producer 2.1 sequences 1 to 2). None of n1, n2, n3 holds them in the end: lost from the end of the log", []string{"lost-tail"}},
		{"the tail was truncated", func(s *judgetest.LedgerStory) {
			for n := range s.Logs {
				s.Logs[n] = s.Logs[n][:7]
			}
			s.Event(2, &history.Partition{Topic: "orders", LogEnd: 7, Cause: "truncation"})
		}, "acknowledged 1 record of orders-0 at 1.004 s (Unix time) (offset 7; producer 2.1 sequence 2). None of n1, n2, n3 holds it in the end: lost where a replica cut its log. n2 cut its log back to offset 7 at", []string{"lost-truncated"}},
		{"the tail was truncated, and the nodes tell the story", func(s *judgetest.LedgerStory) {
			for n := range s.Logs {
				s.Logs[n] = s.Logs[n][:7]
			}
			s.Ops[len(s.Ops)-1].Node = 1
			s.Event(3, &history.Partition{Topic: "orders", Role: "leader", LeaderEpoch: 4, LogEnd: 7})
			s.Event(1, &history.Partition{Topic: "orders", Role: "follower", LeaderEpoch: 4, LogEnd: 7, Cause: "truncation"})
		}, "n1 acknowledged 1 record of orders-0 at 1.004 s (Unix time) (offset 7; producer 2.1 sequence 2). None of n1, n2, n3 holds it in the end: lost where a replica cut its log. " +
			"n3 took over as the partition's leader at 1.005 s (Unix time) (leader epoch 4) with a log that ended at offset 7. n1 cut its log back to offset 7 at 1.006 s", []string{"lost-truncated"}},
		{"a hole", func(s *judgetest.LedgerStory) { all(s, 2, judgetest.Record{Bad: "hole"}) }, "(offset 2; producer 1.1 sequence 2). None of n1, n2, n3 holds it in the end: lost from among later ones that are there", []string{"lost-middle", KindHole, KindHole, KindHole}},
		{"the begin is gone", func(s *judgetest.LedgerStory) { all(s, 0, judgetest.Record{Bad: "hole"}) }, "lost from before the first record that was read", []string{"lost-prefix", KindHole, KindHole, KindHole}},
		{"overwritten by another's record", func(s *judgetest.LedgerStory) {
			s.Attempt(9, 1, history.Unknown)
			all(s, 2, judgetest.Record{Producer: 9})
		}, "lost, with another record at its offset",
			[]string{"lost-overwritten", KindInconsistent, KindInconsistent, KindInconsistent}},
		{"one replica differs", func(s *judgetest.LedgerStory) {
			s.Attempt(9, 2, history.Unknown)
			s.Logs[3][2] = judgetest.Record{Producer: 9, Seq: 0}
			s.Logs[3][3] = judgetest.Record{Producer: 9, Seq: 1}
		}, "acknowledged records at each of the offsets 2 to 3 of orders-0 at 1.002 s (Unix time), beginning with producer 1.1 sequence 2. But n3 holds other records there, beginning with producer 9.1 sequence 0", []string{KindInconsistent}},
		{"two acknowledgements of one offset", func(s *judgetest.LedgerStory) {
			s.Send(3, 1).Produce.Offsets[0] = 0
			s.Ops[0].Node, s.Ops[2].Node = 2, 3
		}, "different records were acknowledged at the same offset of orders-0: " +
			"n2 acknowledged a record at offset 0 of orders-0 at 1.002 s (Unix time) (producer 1.1 sequence 0). Then n3 acknowledged another record there at 1.006 s (Unix time) (producer 3.1 sequence 0). " +
			"One offset has one record: one of the two acknowledgements is broken", []string{KindInconsistent}},
		{"nobody sent it", func(s *judgetest.LedgerStory) {
			s.Store(judgetest.Record{Producer: 8, Seq: 3})
			s.Store(judgetest.Record{Producer: 8, Seq: 4})
		},
			"orders-0 at each of the offsets 8 to 9 on n1 holds a record that nobody sent: producer 8.1 sequence 3", []string{judge.KindPhantom}},
		{"a sequence that was not sent yet", func(s *judgetest.LedgerStory) { s.Store(judgetest.Record{Producer: 1, Seq: 5}) }, "nobody sent", []string{judge.KindPhantom}},
		{"failed but visible", func(s *judgetest.LedgerStory) {
			s.Attempt(6, 1, history.Failed)
			s.Store(judgetest.Record{Producer: 6})
		},
			"orders-0 at offset 8 on n1 holds a record whose send certainly failed: producer 6.1 sequence 0", []string{KindFailedVisible}},
		{"corrupt on one replica", func(s *judgetest.LedgerStory) { s.Logs[2][3].Bad = "corrupt" }, "orders-0 at offset 3 on n2 holds what this run did not write there: corrupt", []string{KindCorrupt}},
		{"misrouted", func(s *judgetest.LedgerStory) { s.Store(judgetest.Record{Bad: "misrouted"}) }, "misrouted", []string{KindMisrouted}},
		{"of another run", func(s *judgetest.LedgerStory) { s.Store(judgetest.Record{Bad: "other run"}) }, "other run", []string{KindForeign}},
		{"acknowledged without offset, and gone", func(s *judgetest.LedgerStory) {
			s.Attempt(2, 1, history.OK)
		}, "at an unknown offset", []string{"lost-tail"}},
		{"acknowledged without offset, and gone from among others", func(s *judgetest.LedgerStory) {
			s.Attempt(2, 1, history.OK)
			s.Send(2, 1)
		}, "(at an unknown offset; producer 2.1 sequence 3). None of n1, n2, n3 holds it in the end: lost from among", []string{"lost-middle"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.NewLedgerStory()
			s.Send(1, 5)
			s.Send(2, 3)
			c.more(s)
			s.DrainAll()
			judgetest.Wants(t, s.Verdict(AckedRecords), judge.Violated, c.reason, c.kinds...)
		})
	}
}

// A takeover or truncation before a record was appended did not lose it: only one in a later leader
// epoch can. A send that lasted through the change of leaders names no node, and began before the
// takeover.
func TestTheTakeoverBeforeARecordIsNotItsEnd(t *testing.T) {
	for _, c := range []struct {
		name      string
		node      int32 // the node that the send names
		more      func(s *judgetest.LedgerStory)
		kind      string
		says      []string
		saysNever string
	}{
		{"nobody after it", 0, func(*judgetest.LedgerStory) {}, "lost-tail", []string{"the leader of orders-0 (n2, by its own events) acknowledged 1 record"}, "offset 7 at"},
		{"nobody after it, by the record of the send", 2, func(*judgetest.LedgerStory) {}, "lost-tail", []string{"n2 acknowledged 1 record"}, "took over"},
		{"another, and a cut", 0, func(s *judgetest.LedgerStory) {
			s.Event(3, &history.Partition{Topic: "orders", Role: "leader", LeaderEpoch: 5, LogEnd: 7})
			s.Event(2, &history.Partition{Topic: "orders", Role: "follower", LeaderEpoch: 5, LogEnd: 7, Cause: "truncation"})
		}, "lost-truncated", []string{"n3 took over as the partition's leader", "(leader epoch 5)", "n2 cut its log back to offset 7"}, "n2 took over"},
		{"the same node, once more", 2, func(s *judgetest.LedgerStory) {
			s.Event(2, &history.Partition{Topic: "orders", Role: "leader", LeaderEpoch: 6, LogEnd: 7})
		}, "lost-tail", []string{"n2 took over as the partition's leader", "(leader epoch 6)"}, "(leader epoch 4)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.NewLedgerStory()
			s.Event(1, &history.Partition{Topic: "orders", Role: "leader", LeaderEpoch: 3})
			s.Send(1, 7)
			invoke := s.Tick()
			s.Event(2, &history.Partition{Topic: "orders", Role: "leader", LeaderEpoch: 4, LogEnd: 7})
			s.Event(3, &history.Partition{Topic: "orders", Role: "follower", LeaderEpoch: 4, LogEnd: 7, Cause: "truncation"})
			op := s.Send(2, 1)
			op.Invoke, op.Node = invoke, c.node
			c.more(s)
			for n := range s.Logs {
				s.Logs[n] = s.Logs[n][:7]
			}
			s.DrainAll()
			v := s.Verdict(AckedRecords)
			judgetest.Wants(t, v, judge.Violated, "lost", c.kind)
			for _, w := range c.says {
				if !strings.Contains(v.Reason, w) {
					t.Errorf("%q is not said: %s", w, v.Reason)
				}
			}
			if strings.Contains(v.Reason, c.saysNever) {
				t.Errorf("%q is said: %s", c.saysNever, v.Reason)
			}
		})
	}
}

// Lost records that two nodes acknowledged are two violations, one for each node.
func TestEachNodeAnswersForItsOwnAcknowledgements(t *testing.T) {
	story := func(second int32) *judgetest.LedgerStory {
		s := judgetest.NewLedgerStory()
		s.Send(1, 2)
		s.Send(1, 2).Node = 1
		s.Send(1, 2).Node = second
		return s
	}
	for second, want := range map[int32][]string{
		1: {"n1 acknowledged 4 records"},
		2: {"n1 acknowledged 2 records", "n2 acknowledged 2 records"},
	} {
		s := story(second)
		for n := range s.Logs {
			s.Logs[n] = s.Logs[n][:2]
		}
		s.DrainAll()
		begins(t, s.Verdict(AckedRecords), want)
	}
	for second, want := range map[int32][]string{
		1: {"n1 acknowledged records at each of the offsets 2 to 5"},
		2: {"n1 acknowledged records at each of the offsets 2 to 3", "n2 acknowledged records at each of the offsets 4 to 5"},
	} {
		s := story(second)
		s.Attempt(9, 4, history.Unknown)
		for i := range 4 {
			s.Logs[3][2+i] = judgetest.Record{Producer: 9, Seq: uint64(i)}
		}
		s.DrainAll()
		begins(t, s.Verdict(AckedRecords), want)
	}
}

func begins(t *testing.T, v judge.Verdict, want []string) {
	t.Helper()
	if len(v.Violations) != len(want) {
		t.Errorf("%d violations, want %d: %s", len(v.Violations), len(want), v.Reason)
		return
	}
	for i, w := range want {
		if x := v.Violations[i]; !strings.HasPrefix(x.Sentence, w) {
			t.Errorf("%s; want %s", x.Sentence, w)
		}
	}
}

// Thousands of separate visible records of failed sends are found within the checker's time, and
// each violation that is kept names the send.
func TestManyFailedSendsThatAreVisibleAreFoundInTime(t *testing.T) {
	for _, visible := range []bool{true, false} {
		s := judgetest.NewLedgerStory()
		s.Run.Phases = []history.Phase{{Name: "steady", Start: 1, End: 2}}
		for range 3000 {
			s.Send(1, 1)
			if op := s.Attempt(2, 1, history.Failed); visible {
				s.Store(judgetest.Record{Producer: 2, Seq: op.Produce.FirstSeq})
			}
		}
		s.DrainAll()
		dir := t.TempDir()
		of := judgetest.NewShared(&s.Run, &index.Storage{Dirs: []string{dir}})
		f := judge.NewPanel(judgetest.IntakeOf(of), []judge.Checker{AckedRecords.Make(of)})
		for _, op := range s.Ops {
			f.Operation(op)
		}
		v := f.Verdicts(history.Notes{})[0]
		judgetest.IntakeOf(of).Builder.Close()
		if !visible {
			judgetest.Wants(t, v, judge.Holds, "")
			continue
		}
		if v.Outcome != judge.Violated || len(v.Violations) != judge.MaxViolations || !strings.Contains(v.Reason, "(and 2999 more)") {
			t.Fatalf("%s, %d violations: %s", v.Outcome, len(v.Violations), v.Reason)
		}
		for i, x := range v.Violations {
			if x.Kind != KindFailedVisible || len(x.Operations) != 2 || x.Operations[1] != s.Ops[2*i+1].ID {
				t.Fatalf("%s: %v", x.Sentence, x.Operations)
			}
		}
	}
}

func TestAckedRecordsCannotTell(t *testing.T) {
	for _, c := range []struct {
		name, reason string
		make         func(s *judgetest.LedgerStory)
	}{
		{"nothing acknowledged", "no acknowledged record was seen", func(s *judgetest.LedgerStory) { s.DrainAll() }},
		{"never read", "orders-0 on n2 was never read", func(s *judgetest.LedgerStory) {
			s.Send(1, 4)
			s.Drain(1, 0, 4, 4, true)
			s.Drain(3, 0, 4, 4, true)
		}},
		{"stopped early", "the final read of orders-0 on n2 stopped at 2 of 4", func(s *judgetest.LedgerStory) {
			s.Send(1, 4)
			s.Drain(1, 0, 4, 4, true)
			s.Drain(2, 0, 2, 4, false)
			s.Drain(3, 0, 4, 4, true)
		}},
		{"an end below another's high watermark", "the final read of orders-0 on n2 stopped at 2 of 4", func(s *judgetest.LedgerStory) {
			s.Send(1, 4)
			s.Drain(1, 0, 4, 4, true)
			s.Drain(2, 0, 2, 2, true)
			s.Drain(3, 0, 4, 4, true)
		}},
		{"a piece is missing", "the final read of orders-0 on n2 stopped at 1 of 4", func(s *judgetest.LedgerStory) {
			s.Send(1, 4)
			s.Drain(1, 0, 4, 4, true)
			s.Drain(2, 0, 1, 4, false)
			s.Drain(2, 2, 4, 4, true)
			s.Drain(3, 0, 4, 4, true)
		}},
		{"more came after an end", "the final read of orders-0 on n1 stopped at 4 of", func(s *judgetest.LedgerStory) {
			s.Send(1, 4)
			s.Drain(1, 0, 2, 2, true)
			s.Drain(1, 2, 4, 2, false)
		}},
		{"absent, but not everything was read", "4 acknowledged records not read back", func(s *judgetest.LedgerStory) {
			s.Send(1, 4)
			s.Drain(2, 0, 0, 0, true)
			s.Drain(3, 0, 0, 0, true)
		}},
		{"a failed read", "orders-0 on n2 was never read", func(s *judgetest.LedgerStory) {
			s.Send(1, 4)
			s.Drain(1, 0, 4, 4, true)
			s.Drain(2, 0, 4, 4, true).Outcome = history.Failed
			s.Drain(3, 0, 4, 4, true)
		}},
		{"there, but above every high watermark", "2 acknowledged records not read back below a high watermark", func(s *judgetest.LedgerStory) {
			s.Send(1, 4)
			for n := int32(1); n <= 3; n++ {
				s.Drain(n, 0, 4, 2, true)
			}
		}},
		{"no topic named", "names no topic to read back", func(s *judgetest.LedgerStory) {
			s.Run.RecordTopics = nil
			s.Send(1, 4)
			s.DrainAll()
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.NewLedgerStory()
			c.make(s)
			judgetest.Wants(t, s.Verdict(AckedRecords), judge.Inconclusive, c.reason)
		})
	}
}

// One replica that was read to its end is enough to prove a loss: an acknowledged offset below its
// high watermark has no record.
func TestALossIsProvenByOneReplica(t *testing.T) {
	s := judgetest.NewLedgerStory()
	s.Send(1, 4)
	s.Logs[2][1] = judgetest.Record{Bad: "hole"}
	s.Drain(2, 0, 4, 4, true)
	judgetest.Wants(t, s.Verdict(AckedRecords), judge.Violated, "(offset 1; producer 1.1 sequence 1). None", "lost-middle", KindHole)
}

// A record that was acknowledged after the replicas' ends had been read may be in the log or not.
// It must count neither as lost nor as read back.
func TestARecordAcknowledgedAfterTheReadIsNeitherLostNorReadBack(t *testing.T) {
	s := judgetest.NewLedgerStory()
	s.Send(1, 4)
	s.DrainAll()
	s.Attempt(1, 1, history.OK).Produce.Offsets = []int64{4}
	judgetest.Wants(t, s.Verdict(AckedRecords), judge.Inconclusive, "1 acknowledged record not read back")
}

func TestAckedRecordsKeepsToTheContract(t *testing.T) {
	lossy := func(change func(*history.Run)) *judgetest.LedgerStory {
		s := judgetest.NewLedgerStory()
		s.Send(1, 4)
		for n := range s.Logs {
			s.Logs[n] = s.Logs[n][:2]
		}
		s.DrainAll()
		change(&s.Run)
		return s
	}
	judgetest.Wants(t, lossy(func(*history.Run) {}).Verdict(AckedRecords), judge.Violated, "lost", "lost-tail")
	judgetest.Wants(t, lossy(func(r *history.Run) { r.Contract.Acks = 1 }).Verdict(AckedRecords), judge.NotApplicable, "acks=1")
	judgetest.Wants(t, lossy(func(r *history.Run) { r.Contract.Unclean = true }).Verdict(AckedRecords), judge.NotApplicable, "unclean")
	s := lossy(func(r *history.Run) { r.Contract.Acks = 1 })
	s.Logs[1] = append(s.Logs[1], judgetest.Record{Producer: 77})
	s.Drain(1, 2, 3, 3, true)
	judgetest.Wants(t, s.Verdict(AckedRecords), judge.Violated, "nobody sent", judge.KindPhantom)
}

func TestACutHistoryAccusesNobodyOfAPhantom(t *testing.T) {
	s := judgetest.NewLedgerStory()
	s.Send(1, 4)
	s.Store(judgetest.Record{Producer: 8, Seq: 3})
	s.DrainAll()
	c := AckedRecords.Make(judgetest.Alone(&s.Run)).(*ackedRecords)
	judgetest.IntakeOf(c.Shared).Incomplete(history.Notes{Truncated: []string{history.HistoryFile}})
	judgetest.Wants(t, judgetest.Feed(c, s.Story), judge.Inconclusive, "holds a record that nobody sent")

	s = judgetest.NewLedgerStory() // the same send failed: the record may be one of a retry
	s.Send(1, 4)
	s.Attempt(8, 1, history.Failed)
	s.Store(judgetest.Record{Producer: 8})
	s.DrainAll()
	c = AckedRecords.Make(judgetest.Alone(&s.Run)).(*ackedRecords)
	judgetest.IntakeOf(c.Shared).Incomplete(history.Notes{Truncated: []string{history.HistoryFile}})
	judgetest.Wants(t, judgetest.Feed(c, s.Story), judge.Inconclusive, "holds a record that nobody sent")
}

// soundLedger draws sends and their outcomes for a correct cluster. Acknowledged records are
// stored, those of unknown outcome may be.
func soundLedger(t *rapid.T) *judgetest.LedgerStory {
	s := judgetest.NewLedgerStory()
	s.Send(1, 3)
	for range rapid.IntRange(0, 20).Draw(t, "sends") {
		p, n := rapid.Uint32Range(1, 3).Draw(t, "producer"), rapid.Int32Range(1, 4).Draw(t, "count")
		switch rapid.IntRange(0, 4).Draw(t, "outcome") {
		case 0:
			s.Attempt(p, n, history.Failed)
		case 1:
			s.Attempt(p, n, history.Unknown)
		case 2:
			first := s.Next[p]
			s.Attempt(p, n, history.Unknown)
			for i := range n {
				s.Store(judgetest.Record{Producer: p, Seq: first + uint64(i)})
			}
		default:
			op := s.Send(p, n)
			if rapid.IntRange(0, 4).Draw(t, "offsets") == 0 {
				op.Produce.Offsets = nil
			}
		}
	}
	return s
}

func TestAckedRecordsAcceptsEverySoundLedger(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := soundLedger(t)
		s.DrainAll()
		// The order in which records are fed must not change the verdict.
		slices.Reverse(s.Ops)
		if v := s.Verdict(AckedRecords); v.Outcome != judge.Holds {
			t.Fatalf("%s: %s", v.Outcome, v.Reason)
		}
	})
}

func TestAckedRecordsRefusesEveryMutation(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := soundLedger(t)
		at := rapid.IntRange(0, 2).Draw(t, "offset") // the first send is acknowledged with its offsets
		node := rapid.Int32Range(1, 3).Draw(t, "node")
		var kind string
		switch rapid.IntRange(0, 4).Draw(t, "mutation") {
		case 0:
			kind = "lost-"
			for n := range s.Logs {
				s.Logs[n][at] = judgetest.Record{Bad: "hole"}
			}
		case 1:
			kind = judge.KindPhantom
			s.Logs[node][at] = judgetest.Record{Producer: 99, Seq: 1}
		case 2:
			kind = KindInconsistent
			s.Logs[node][at].Seq = uint64(at+1) % 3
		case 3:
			kind = KindCorrupt
			s.Logs[node][at].Bad = "corrupt"
		case 4:
			kind = KindFailedVisible
			s.Attempt(50, 1, history.Failed)
			s.Store(judgetest.Record{Producer: 50})
		}
		s.DrainAll()
		v := s.Verdict(AckedRecords)
		if v.Outcome != judge.Violated || !slices.ContainsFunc(v.Violations, func(x judge.Violation) bool { return strings.HasPrefix(x.Kind, kind) }) {
			t.Fatalf("want %s, got %s: %s", kind, v.Outcome, v.Reason)
		}
	})
}

func BenchmarkAckedRecords(b *testing.B) {
	s := judgetest.NewLedgerStory()
	for i := range uint32(20_000) {
		s.Send(i%8, 5)
	}
	s.DrainAll()
	for b.Loop() {
		if v := s.Verdict(AckedRecords); v.Outcome != judge.Holds {
			b.Fatal(v.Reason)
		}
	}
	b.ReportMetric(float64(len(s.Logs[1])), "records")
}

// TestACrashedProducer: records in flight when a producer crashed may be in the log or not, and its
// next incarnation starts at sequence 0. Acknowledged records must be there, from before the crash
// and after it.
func TestACrashedProducer(t *testing.T) {
	reborn := func(s *judgetest.LedgerStory, stored bool) {
		op := s.Op(history.Operation{Outcome: history.OK, Produce: &history.ProduceOp{
			Topic: "orders", Producer: 1, Incarnation: 2, FirstSeq: 0, Count: 1, Acked: -1, Acks: -1, Offsets: []int64{int64(len(s.Logs[1]))},
		}})
		if stored {
			s.Store(judgetest.Record{Producer: 1, Seq: op.Produce.FirstSeq, Reborn: true})
		}
	}
	for name, c := range map[string]struct {
		story   func(s *judgetest.LedgerStory)
		outcome judge.Outcome
		kinds   []string
	}{
		"cut off and gone": {func(s *judgetest.LedgerStory) { s.Send(1, 2); s.Attempt(1, 2, history.Unknown); reborn(s, true) }, judge.Holds, nil},
		"cut off and there": {func(s *judgetest.LedgerStory) {
			s.Send(1, 2)
			op := s.Attempt(1, 1, history.Unknown)
			s.Store(judgetest.Record{Producer: 1, Seq: op.Produce.FirstSeq})
			reborn(s, true)
		}, judge.Holds, nil},
		"acknowledged before the crash, and lost": {func(s *judgetest.LedgerStory) {
			s.Send(2, 1)
			s.Attempt(1, 1, history.OK).Produce.Offsets = []int64{1}
			s.Attempt(1, 1, history.Unknown)
		}, judge.Violated, []string{"lost-tail"}},
		"of the new incarnation, and lost": {func(s *judgetest.LedgerStory) { s.Send(1, 1); s.Attempt(1, 1, history.Unknown); reborn(s, false) }, judge.Violated, []string{"lost-tail"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := judgetest.NewLedgerStory()
			s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: "client-crash", Target: "produce-1", Asked: 1, Effective: 1, HealAsked: 2, Healed: 2})
			c.story(s)
			s.DrainAll()
			v := s.Verdict(AckedRecords)
			var kinds []string
			for _, x := range v.Violations {
				kinds = append(kinds, x.Kind)
			}
			if v.Outcome != c.outcome || !slices.Equal(kinds, c.kinds) {
				t.Errorf("%s, %v: %s", v.Outcome, kinds, v.Reason)
			}
		})
	}
}

func TestANodeGivesAnOffsetTwiceUnlessAFaultLiesBetweenItsResponses(t *testing.T) {
	for _, between := range []bool{false, true} {
		s := judgetest.NewLedgerStory()
		before := s.Tick()
		first := *s.Send(1, 1)
		fault := &history.Fault{ID: 1, Kind: "pause", Nodes: []int32{first.Node}, Asked: before, Effective: before, Healed: first.Invoke}
		if between {
			fault.Healed = s.Tick()
		}
		s.Faults = append(s.Faults, fault)
		s.Send(2, 1).Produce.Offsets[0] = 0
		s.DrainAll()
		twice := slices.ContainsFunc(s.Verdict(AckedRecords).Violations, func(v judge.Violation) bool { return v.Facts.Symptom == judge.GivenTwice })
		if twice == between {
			t.Errorf("with a fault between the responses: %t; given twice: %t", between, twice)
		}
	}
}

func TestAnOverwrittenRecordNeedsNoFinalRead(t *testing.T) {
	for _, read := range []bool{false, true} {
		s := judgetest.NewLedgerStory()
		s.Send(1, 1)
		s.Send(2, 1).Produce.Offsets[0] = 0
		if read { // both records are there, and only the offset of the second was false
			s.DrainAll()
		}
		overwritten := slices.ContainsFunc(s.Verdict(AckedRecords).Violations, func(v judge.Violation) bool { return v.Facts.Overwritten })
		if overwritten == read {
			t.Errorf("with a final read: %t; overwritten: %t", read, overwritten)
		}
	}
}
