package judge_test

import (
	"slices"
	"strings"
	"testing"

	"soak/chaos"
	"soak/checkers/internal/groups"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/records"
	"soak/history"
)

// losingTwo judges a history in which two of eight acknowledged records are gone in the end.
func losingTwo(server *history.Server, faults func(*judgetest.LedgerStory)) judge.Verdict {
	s := judgetest.NewLedgerStory()
	s.Run.Server = server
	s.Created()
	s.Send(1, 5)
	s.Send(2, 3)
	faults(s)
	for n := range s.Logs {
		s.Logs[n] = s.Logs[n][:6]
	}
	s.DrainAll()
	return s.Verdict(records.AckedRecords)
}

func TestALostDiskExcusesOnlyWhatNoOtherReplicaInSyncHad(t *testing.T) {
	n2, kafka := []int32{2}, &history.Server{MetadataLog: true}
	loses := func(s *judgetest.LedgerStory, nodes ...int32) {
		s.Strikes(chaos.DiskLoss, nodes, judgetest.Idly, func() { s.Registers(nodes[0]) })
	}
	for _, c := range []struct {
		name    string
		server  *history.Server
		excused bool
		faults  func(*judgetest.LedgerStory)
	}{
		{"it was the last one", nil, true, func(s *judgetest.LedgerStory) { s.InSync(2, n2); loses(s, 2) }},
		{"another was in sync", nil, false, func(s *judgetest.LedgerStory) { s.InSync(2, []int32{2, 3}); loses(s, 2) }},
		{"another node lost its disk", nil, false, func(s *judgetest.LedgerStory) { s.InSync(2, n2); loses(s, 3); s.Registers(2) }},
		{"its registration threw the others out", nil, false, func(s *judgetest.LedgerStory) {
			s.Strikes(chaos.DiskLoss, n2, judgetest.Idly, func() { s.Registers(2, judgetest.Change(2, 1, 1, 2)) })
		}},
		{"it is the last one only at a later restart", nil, false, func(s *judgetest.LedgerStory) { loses(s, 2); s.InSync(2, n2); s.Registers(2) }},
		{"the loss was not confirmed", nil, false, func(s *judgetest.LedgerStory) { s.InSync(2, n2); loses(s, 2); s.Faults[0].Effective = 0 }},
		{"the records were sent after it", nil, false, func(s *judgetest.LedgerStory) { s.InSync(2, n2); loses(s, 2); s.Send(1, 2) }},

		{"Kafka: it was the last one", kafka, true, func(s *judgetest.LedgerStory) { s.InSync(2, n2); loses(s, 2) }},
		{"Kafka: it became the last one while it was down", kafka, true, func(s *judgetest.LedgerStory) {
			s.Strikes(chaos.DiskLoss, n2, func() { s.InSync(-1, n2) }, judgetest.Idly)
		}},
		{"Kafka: it is elected when it is back, and the others are thrown out", kafka, false, func(s *judgetest.LedgerStory) {
			s.Strikes(chaos.DiskLoss, n2, judgetest.Idly, func() { s.InSync(2, n2) })
		}},
		{"Kafka: both in sync lost their disks", kafka, true, func(s *judgetest.LedgerStory) { s.InSync(2, []int32{2, 3}); loses(s, 2, 3) }},
		{"Kafka: another was eligible", kafka, false, func(s *judgetest.LedgerStory) { s.InSync(2, n2, 3); loses(s, 2) }},
		{"Kafka: it is the last one only later", kafka, false, func(s *judgetest.LedgerStory) { loses(s, 2); s.InSync(2, n2) }},
		{"Kafka: it was the last one only earlier", kafka, false, func(s *judgetest.LedgerStory) { s.InSync(2, n2); s.InSync(2, []int32{2, 3}); loses(s, 2) }},

		{"unknown ISRs: all replicas were hit", &history.Server{}, true, func(s *judgetest.LedgerStory) { loses(s, 1, 2, 3) }},
		{"unknown ISRs: one was spared", &history.Server{}, false, func(s *judgetest.LedgerStory) { loses(s, 1, 2) }},
	} {
		t.Run(c.name, func(t *testing.T) {
			if v := losingTwo(c.server, c.faults); c.excused {
				judgetest.Wants(t, v, judge.Inconclusive, "records of orders-0 are exempt, because every copy in sync was destroyed")
			} else {
				judgetest.Wants(t, v, judge.Violated, "acknowledged 2 records of orders-0", "lost-tail")
			}
		})
	}
}

func TestOnlyTheLossOfACoordinatorsWholeLogWithdrawsItsViolations(t *testing.T) {
	for _, c := range []struct {
		topic   string
		checker *judge.Entry
		isr     []int32
		want    judge.Outcome
	}{
		{"__consumer_offsets", groups.CommittedOffsets, []int32{2}, judge.Inconclusive},
		{"__consumer_offsets", groups.CommittedOffsets, []int32{2, 3}, judge.Violated},
		{"__consumer_offsets", records.AckedRecords, []int32{2}, judge.Violated},
		{"orders", groups.CommittedOffsets, []int32{2}, judge.Violated},
	} {
		s := judgetest.NewStory()
		s.Enter(1, 1, judgetest.Changes("change_isr", history.PartitionChange{Topic: c.topic, Leader: 2, ISR: c.isr}), 1)
		s.Strikes(chaos.DiskLoss, []int32{2}, judgetest.Idly, func() { s.Registers(2) })
		of := judgetest.Alone(&s.Run)
		judgetest.Feed(records.AckedRecords.Make(of), s)
		if got := ruled(of, c.checker, judge.Anomaly{Violation: judge.Violation{Kind: judge.KindOffsetLost}}); got.Outcome != c.want {
			t.Errorf("%s, %s, ISR %v: %s", c.topic, c.checker.ID, c.isr, got.Outcome)
		}
	}
}

func TestWithUnknownISRsTransactionsAndCoordinatorsLoseWhatRecordTopicsDo(t *testing.T) {
	for lost, want := range map[int]bool{3: true, 2: false} {
		s := judgetest.NewStory()
		s.Run.Server, s.Run.Nodes = &history.Server{}, 3
		out := history.TopicPartition{Topic: "out"}
		s.Op(history.Operation{Tagged: history.Tag(&history.TransactionOp{Txn: history.TxnID{Producer: 1}, Writes: []history.TxnWrite{{TopicPartition: out}}})})
		s.Strikes(chaos.DiskLoss, []int32{1, 2, 3}[:lost], judgetest.Idly, judgetest.Idly)
		of := judgetest.Alone(&s.Run)
		judgetest.Feed(records.AckedRecords.Make(of), s)
		for _, topic := range []string{out.Topic, judge.OffsetsLog, judge.TransactionsLog} {
			if x := of.Exempt()[judge.Partition{Topic: topic}]; x.Erased != want {
				t.Errorf("%s after the loss of %d disks: %+v", topic, lost, x)
			}
		}
	}
}

func TestALostDiskWithdrawsNoEarlierViolation(t *testing.T) {
	s := judgetest.NewStory()
	s.Enter(1, 1, judgetest.Changes("change_isr", history.PartitionChange{Topic: "__consumer_offsets", Leader: 2, ISR: []int32{2}}), 1)
	before := s.Tick()
	s.Strikes(chaos.DiskLoss, []int32{2}, judgetest.Idly, func() { s.Registers(2) })
	of := judgetest.Alone(&s.Run)
	judgetest.Feed(records.AckedRecords.Make(of), s)
	for at, want := range map[int64]judge.Outcome{before: judge.Violated, s.Now: judge.Inconclusive} {
		if got := ruled(of, groups.OneOwner, judge.Anomaly{Violation: judge.Violation{Kind: judge.KindTwoOwners, Time: at}}); got.Outcome != want {
			t.Errorf("%s, want %s", got.Outcome, want)
		}
	}
	for written, want := range map[int64]judge.Outcome{before: judge.Inconclusive, s.Tick(): judge.Violated} {
		if got := ruled(of, groups.CommittedOffsets, judge.Anomaly{Violation: judge.Violation{Kind: judge.KindOffsetLost}, Written: written}); got.Outcome != want {
			t.Errorf("a lost commit: %s, want %s", got.Outcome, want)
		}
	}
}

// ruled is the verdict of a checker that has found one anomaly.
func ruled(of *judge.Shared, checker *judge.Entry, a judge.Anomaly) judge.Verdict {
	a.Facts = judge.AboutGroup("g", judge.Partition{Topic: "orders"}).At(1, 1)
	e := *checker
	e.Kinds = nil // the anomaly need not be of its kinds
	l := e.Base(of)
	l.Suspect(a)
	return l.Verdict(1, "things", "fine", nil)
}

func TestALossByTheLastReplicasPowerIsAViolationThatNamesItsCause(t *testing.T) {
	for _, c := range []struct {
		name   string
		isr    []int32
		later  []int32 // while the power is off
		leader int32   // afterwards
		named  bool
	}{
		{"the last one leads again", []int32{2}, []int32{2}, 2, true},
		{"another one leads", []int32{2}, []int32{2}, 3, false},
		{"it was not the last one", []int32{2, 3}, []int32{2, 3}, 2, false},
		{"the live ones are fenced before it", []int32{1, 2, 3}, []int32{2}, 2, true},
		{"a live one is the last", []int32{1, 2, 3}, []int32{3}, 3, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := losingTwo(&history.Server{MetadataLog: true}, func(s *judgetest.LedgerStory) {
				s.InSync(2, c.isr)
				s.Strikes(chaos.PowerLoss, []int32{2}, func() { s.InSync(-1, c.later) }, func() { s.InSync(c.leader, []int32{c.leader}) })
			})
			judgetest.Wants(t, v, judge.Violated, "acknowledged 2 records of orders-0", "lost-tail")
			for _, x := range v.Violations {
				if (x.Facts.KnownFlaw == "KIP-966") != c.named || strings.Contains(x.Sentence, "The last replica in sync lost its power (fault 1") != c.named {
					t.Errorf("known flaw %q: %s", x.Facts.KnownFlaw, x.Sentence)
				}
			}
		})
	}
}

// A slow controller may delete its log before Soak has read it. Without such a gap, the others
// were in sync to the end, and it is another flaw that they are not eligible.
func TestTheLastReplicaIsNamedIfItsTimeAloneWentUnseen(t *testing.T) {
	for _, c := range []struct {
		epoch    int32 // of the state without an ISR; the one before has 0
		eligible []int32
		named    bool
	}{{6, []int32{2, 2}, true}, {6, []int32{2, 3}, false}, {1, []int32{2}, false}} {
		v := losingTwo(&history.Server{MetadataLog: true}, func(s *judgetest.LedgerStory) {
			enter := func(change history.PartitionChange) { s.Enter(1, 1, judgetest.Changes("change_isr", change), 1) }
			enter(judgetest.Change(2, 1, 0, 2, 3))
			empty := judgetest.Change(-1, 2, c.epoch)
			empty.Eligible = c.eligible
			s.Strikes(chaos.PowerLoss, []int32{2}, func() { enter(empty) }, func() { enter(judgetest.Change(2, 3, c.epoch+1, 2)) })
		})
		judgetest.Wants(t, v, judge.Violated, "acknowledged 2 records of orders-0", "lost-tail")
		if flaw := v.Violations[0].Facts.KnownFlaw; (flaw == "KIP-966") != c.named {
			t.Errorf("%+v: known flaw %q", c, flaw)
		}
	}
}

func TestAPowerLossIsNoCauseOfARecordThatWasReplacedBeforeIt(t *testing.T) {
	for _, before := range []bool{true, false} {
		s := judgetest.NewLedgerStory()
		s.Run.Server = &history.Server{MetadataLog: true}
		s.Created()
		s.Send(1, 5)
		replace := func() {
			for n := range s.Logs {
				s.Logs[n] = s.Logs[n][:4]
			}
			s.Send(2, 1)
		}
		if before {
			replace()
		}
		n2 := []int32{2}
		s.InSync(2, n2)
		s.Strikes(chaos.PowerLoss, n2, func() { s.InSync(-1, n2) }, func() { s.InSync(2, n2) })
		if !before {
			replace()
		}
		s.DrainAll()
		v := s.Verdict(records.AckedRecords)
		judgetest.Wants(t, v, judge.Violated, "", append([]string{"lost-overwritten"}, slices.Repeat([]string{records.KindInconsistent}, 4)...)...)
		for _, x := range v.Violations {
			if named := x.Facts.KnownFlaw == "KIP-966"; named == before {
				t.Errorf("replaced before the fault: %v; known flaw %q: %s", before, x.Facts.KnownFlaw, x.Sentence)
			}
		}
	}
}

func TestAFlippedBitExcusesOnlyTheLastReplicaOfAServerThatTruncates(t *testing.T) {
	kafka := &history.Server{MetadataLog: true}
	for _, c := range []struct {
		name   string
		server *history.Server
		isr    []int32
		want   judge.Outcome
	}{
		{"Kafka's last replica", kafka, []int32{2}, judge.Holds},
		{"another was in sync", kafka, []int32{2, 3}, judge.Violated},
		{"the reference broker must refuse to start", nil, []int32{2}, judge.Violated},
	} {
		v := losingTwo(c.server, func(s *judgetest.LedgerStory) {
			s.InSync(2, c.isr)
			s.Strikes(chaos.BitRot, []int32{2}, func() { s.Registers(2) }, judgetest.Idly)
		})
		if (v.Outcome == judge.Violated) != (c.want == judge.Violated) {
			t.Errorf("%s: %s, %s", c.name, v.Outcome, v.Reason)
		}
	}
}
