package judge_test

import (
	"fmt"
	"testing"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/liveness"
	"soak/checkers/internal/records"
	"soak/history"
)

// Each anomaly happens once to records that were sent before the last in-sync replica lost its
// log, and once to records that were sent after it was back.
func TestTheLossOfALogExcusesOnlyEarlierRecords(t *testing.T) {
	for _, c := range []struct {
		kind    string
		anomaly func(*judgetest.LedgerStory)
		judge   func(*judgetest.LedgerStory) judge.Verdict
	}{
		{judge.KindDuplicate, func(s *judgetest.LedgerStory) {
			s.Store(judgetest.Record{Producer: 1, Seq: s.Send(1, 1).Produce.FirstSeq})
		}, func(s *judgetest.LedgerStory) judge.Verdict {
			return s.Verdict(records.NoDuplicates, records.AckedRecords)
		}},
		{"lost-middle", func(s *judgetest.LedgerStory) {
			at := s.Send(1, 1).Produce.Offsets[0]
			s.Run.Contract.Transactions = true // or the offset without a record would be a hole
			for n := range s.Logs {
				s.Logs[n][at].Bad = "hole"
			}
		}, func(s *judgetest.LedgerStory) judge.Verdict { return s.Verdict(records.AckedRecords) }},
		{judge.KindRealTime, func(s *judgetest.LedgerStory) {
			first, second := s.Send(2, 1), s.Send(3, 1)
			first.Produce.Offsets, second.Produce.Offsets = second.Produce.Offsets, first.Produce.Offsets
			second.Complete += judge.NanosOfSecond // after the loss
		}, func(s *judgetest.LedgerStory) judge.Verdict { return s.Verdict(records.RecordOrder) }},
		{judge.KindReadChanged, func(s *judgetest.LedgerStory) {
			sent := s.Attempt(2, 1, history.Unknown).Produce
			s.FetchedOne(s.Send(1, 1).Produce.Offsets[0], sent)
		}, func(s *judgetest.LedgerStory) judge.Verdict { return s.Verdict(records.PhantomRead) }},
	} {
		for kind, excuse := range map[string]judge.Excuse{chaos.PowerLoss: judge.ExcuseUnsynced, chaos.DiskLoss: judge.ExcuseDiskLoss} {
			for _, before := range []bool{true, false} {
				t.Run(fmt.Sprintf("%s/%s/before=%v", c.kind, kind, before), func(t *testing.T) {
					s := judgetest.NewLedgerStory()
					s.Created()
					s.Send(1, 2)
					if before {
						c.anomaly(s)
					}
					s.LastLosesPower(2, kind)
					if !before {
						c.anomaly(s)
					}
					last := s.Send(1, 1).Produce
					s.FetchedOne(last.Offsets[0], last)
					s.Idempotent(1)
					s.DrainAll()
					if v := c.judge(s); before {
						judgetest.WantsExcused(t, v, judge.Holds, c.kind+" by "+string(excuse))
					} else {
						judgetest.Wants(t, v, judge.Violated, "", c.kind)
					}
				})
			}
		}
	}
}

func TestReplicasMayDifferOnlyWhereALogWasLost(t *testing.T) {
	for at, want := range map[int64]judge.Outcome{5: judge.Holds, 45: judge.Violated} {
		s := judgetest.NewLedgerStory()
		s.Created()
		s.Send(1, 20)
		s.LastLosesPower(2, chaos.PowerLoss)
		s.Send(1, 40)
		for n, bytes := range []func(int64) uint64{judgetest.SameBytes, judgetest.SameBytes, judgetest.OtherBytes(at)} {
			judgetest.Hashes(s.Drain(int32(n+1), 0, 60, 60, true), bytes)
		}
		if v := s.Verdict(records.ReplicaAgreement); want == judge.Holds {
			judgetest.WantsExcused(t, v, judge.Holds, "replicas-differ by unsynced-loss")
		} else {
			judgetest.Wants(t, v, judge.Violated, "offsets 40 to 59", judge.KindReplicasDiffer)
		}
	}
}

func TestTheHighWatermarkIsGuaranteedAgainAfterALoss(t *testing.T) {
	for kind, then := range map[string]func(*judgetest.Story){
		judge.KindLeaderShort: func(s *judgetest.Story) { s.View(3, "leader", 3, 3, 4, 4, 5) },
		judge.KindHighBack: func(s *judgetest.Story) {
			s.Enter(1, 1, judgetest.Changes("change_isr", judgetest.Change(2, 2, 3, 2, 3)), 1, 2, 3)
			s.View(3, "follower", 2, 2, 3, 6, 7)
			s.View(3, "follower", 2, 2, 3, 4, 4).Cause = "truncation"
		},
	} {
		s := judgetest.NewStory()
		s.Created()
		s.View(1, "leader", 1, 0, 0, 8, 9)
		s.LastLosesPower(2, chaos.PowerLoss)
		s.View(2, "leader", 2, 2, 2, 6, 7)
		then(s)
		v := s.Verdict(records.HighWatermark)
		judgetest.Wants(t, v, judge.Violated, "", kind)
		judgetest.WantsExcused(t, v, judge.Violated, "leader-below-high by unsynced-loss")
	}
}

// No node's time says when the replica was back. The next acknowledgement does.
func TestAnExemptionEndsAlsoIfClocksWereChanged(t *testing.T) {
	s := judgetest.NewLedgerStory()
	s.Created()
	s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: chaos.ClockJump, Nodes: []int32{1}, Asked: 1, Effective: 1})
	s.LastLosesPower(2, chaos.PowerLoss)
	s.Faults[1].Healed = s.Tick()
	s.Send(1, 2)
	s.Store(judgetest.Record{Producer: 1, Seq: s.Send(1, 1).Produce.FirstSeq})
	s.Idempotent(1)
	s.DrainAll()
	judgetest.Wants(t, s.Verdict(records.NoDuplicates, records.AckedRecords), judge.Violated, "sequence 2", judge.KindDuplicate)
}

func TestExcusedAnomaliesDoNotCrowdOutAViolation(t *testing.T) {
	of := judgetest.Alone(&judgetest.NewStory().Run)
	l := judgetest.AnyChecker("any", of)
	l.Settle()
	found := judge.Anomaly{Violation: judge.Violation{Kind: judge.KindDuplicate, Sentence: "twice", Evidence: []string{"e"}}}
	for i := range 2 * judge.MaxViolations {
		l.Suspect(found.Plead(judge.Grounds{Excuse: judge.ExcuseRetention, Place: fmt.Sprint("orders-", i), Window: judge.Window{From: 1, To: 2}, Why: "deleted"}))
	}
	// The table does not list this excuse for the kind.
	l.Suspect(found.Plead(judge.Grounds{Excuse: judge.ExcuseStall, Place: "the machine", Window: judge.Window{From: 1, To: 2}, Why: "stalled"}))
	v := l.Verdict(1, "things", "fine", nil)
	judgetest.Wants(t, v, judge.Violated, "twice", judge.KindDuplicate)
	var count int64
	for _, x := range v.Excused {
		count += x.Count
	}
	if last := v.Excused[len(v.Excused)-1]; len(v.Excused) != judge.MaxPlaces || count != 2*judge.MaxViolations || last.Place != "1985 other places" {
		t.Errorf("%d entries for %d anomalies, the last in %s", len(v.Excused), count, last.Place)
	}
}

func TestAFrequentViolationDoesNotCrowdOutALaterSymptom(t *testing.T) {
	l := judgetest.AnyChecker("any", judgetest.Alone(&judgetest.NewStory().Run))
	l.Settle()
	violate := func(symptom string) {
		l.Violate(judge.Violation{Kind: judge.KindDuplicate, Sentence: symptom, Evidence: []string{"e"}, Facts: judge.Facts{Symptom: symptom}})
	}
	for range 2 * judge.MaxViolations {
		violate("old")
	}
	violate("new")
	violate("new")
	v := l.Verdict(1, "things", "fine", nil)
	if kept := v.Violations; len(kept) != judge.MaxViolations+1 || kept[len(kept)-1].Sentence != "new" || !v.Totals.KeepsEachSymptom {
		t.Errorf("%d of %+v are kept", len(kept), v.Totals)
	}
	for i := range judge.MaxViolations {
		violate(fmt.Sprint("symptom ", i))
	}
	if v = l.Verdict(1, "things", "fine", nil); len(v.Violations) >= 2*judge.MaxViolations || v.Totals.KeepsEachSymptom {
		t.Errorf("with endless symptoms, %d of %+v are kept", len(v.Violations), v.Totals)
	}
}

func TestAnomaliesThatCouldNotWaitKeepACheckerFromHolding(t *testing.T) {
	run := judgetest.NewStory().Run
	run.Contract.Unclean = true
	l := judgetest.AnyChecker("any", judgetest.Alone(&run))
	for range judge.MaxWaiting + 1 {
		l.Suspect(judge.Anomaly{Violation: judge.Violation{Kind: judge.KindIncarnationForked}, Written: 1})
	}
	judgetest.Wants(t, l.Verdict(1, "things", "fine", nil), judge.Inconclusive, "1 more suspicious cases")
}

// The reference broker reports its stalls, but has none while it gets a tenth of a core.
func TestAStarvedMachineAccusesTheReferenceBrokerOfNoSlowness(t *testing.T) {
	timeOut := func(s *judgetest.Story) {
		s.Refuse(1, 20*time.Second, 25*time.Second)
		for _, op := range s.Ops {
			if op.Error != "" {
				op.Error = "REQUEST_TIMED_OUT (7)"
			}
		}
	}
	for _, c := range []struct {
		kind    string
		slow    func(*judgetest.Story)
		checker func(*judge.Shared) judge.Checker
	}{
		{judge.KindSlowInQuiet, func(s *judgetest.Story) { s.Delay(1, 20*time.Second, 25*time.Second, 3*time.Second, false) }, liveness.LatencyQuiet.Make},
		{judge.KindFailingInQuiet, timeOut, liveness.ErrorsQuiet.Make},
	} {
		for from, starved := range map[int64]bool{10: true, 35: false} { // the other half of the run
			s := judgetest.CalmRun()
			c.slow(s)
			begin := s.Run.Phases[0].Start + from*judge.NanosOfSecond
			v := judgetest.Feed(c.checker(judgetest.Pressed(&s.Run, begin, begin+20*judge.NanosOfSecond, 98)), s)
			if !starved {
				judgetest.Wants(t, v, judge.Violated, "fault-free time", c.kind)
				continue
			}
			judgetest.Wants(t, v, judge.Inconclusive, "CPU pressure 98 %")
			judgetest.WantsExcused(t, v, judge.Inconclusive, c.kind+" by cpu-starvation")
		}
	}
}

func TestFailuresThatAreLeftOutAreNamed(t *testing.T) {
	for want, fail := range map[string]func(*judgetest.Story){
		"failing-in-quiet by leader-move": func(s *judgetest.Story) { s.Moved(9, "NOT_LEADER_FOR_PARTITION (6)") },
		"failing-in-quiet by warm-up":     func(s *judgetest.Story) { s.GivenUp(9*time.Second, 15*time.Second) },
		"failing-in-quiet by stall": func(s *judgetest.Story) {
			s.Refuse(1, 30*time.Second, 34*time.Second)
			s.Event(0, &history.Stall{Nanos: 4e9}).Time = s.Run.Phases[0].Start + 34e9
		},
		"unexpected-error by disturbed-server": func(s *judgetest.Story) {
			begin := s.Run.Phases[0].Start
			s.Faults = []*history.Fault{{ID: 1, Kind: chaos.Kill, Nodes: []int32{1}, Asked: begin + 10e9, Healed: begin + 15e9}}
			s.Run.Attached = &history.Attached{}
			s.Answer(11*time.Second, "UNKNOWN_SERVER_ERROR (-1)")
		},
	} {
		s := judgetest.CalmRun()
		fail(s)
		judgetest.WantsExcused(t, s.Verdict(liveness.ErrorsQuiet), judge.Holds, want)
		for _, op := range s.Ops[len(s.Ops)*4/5:] {
			op.Outcome, op.Error = history.Failed, "UNSUPPORTED_COMPRESSION_TYPE (76)"
		}
		if v := s.Verdict(liveness.ErrorsQuiet); v.Outcome != judge.Violated {
			t.Errorf("%s hides later failures: %s", want, v.Reason)
		}
	}
}

func TestALaterLossExcusesNothingThatWasOverBefore(t *testing.T) {
	s := judgetest.NewLedgerStory()
	s.Created()
	first, second := s.Send(2, 1).Produce, s.Send(3, 1).Produce
	first.Offsets, second.Offsets = second.Offsets, first.Offsets
	s.View(1, "leader", 1, 0, 0, 8, 9)
	s.View(3, "leader", 3, 1, 1, 4, 5)
	s.LastLosesPower(2, chaos.PowerLoss)
	judgetest.Wants(t, s.Verdict(records.RecordOrder), judge.Violated, "", judge.KindRealTime)
	judgetest.Wants(t, s.Verdict(records.HighWatermark), judge.Violated, "", judge.KindLeaderShort)
}

func TestALeaderThatWasPausedMaySpeakOfTheLostLog(t *testing.T) {
	s := judgetest.NewStory()
	s.Created()
	s.LastLosesPower(2, chaos.PowerLoss)
	s.View(2, "leader", 2, 2, 2, 0, 0)
	s.View(1, "leader", 1, 0, 0, 8, 9)
	judgetest.WantsExcused(t, s.Verdict(records.HighWatermark), judge.Holds, "leader-below-high by unsynced-loss")
}

func TestOffsetsThatAreUsedAgainAreGuaranteedAgain(t *testing.T) {
	again := func() *judgetest.LedgerStory {
		s := judgetest.NewLedgerStory()
		s.Run.RecordTopics[0].RetentionMillis = 60_000
		s.Created()
		s.Send(1, 20)
		s.LastLosesPower(2, chaos.DiskLoss)
		clear(s.Logs)
		s.Send(2, 10)
		return s
	}
	s := again()
	s.Op(history.Operation{Node: 2, Consume: &history.ConsumeOp{
		Topic: "orders", To: 6, High: 10, Spans: []history.Span{{Offset: 5, Producer: 2, Incarnation: 1, Seq: 5, Count: 1}},
	}})
	s.DrainAll()
	judgetest.Wants(t, s.Verdict(records.PhantomRead), judge.Violated, "skip the offsets 0 to 4", judge.KindReadSkipped)

	s = again()
	for start, cause := range []string{history.CauseRetention, history.CauseRetained} {
		view := s.View(2, "leader", 2, 2, 2, 10, 10)
		view.Cause, view.LogStart = cause, int64(5*start)
	}
	s.DrainAll()
	judgetest.Wants(t, s.Verdict(records.AckedRecords), judge.Violated, "were not older than 60000 ms", judge.KindRetainedTooShort)
}
