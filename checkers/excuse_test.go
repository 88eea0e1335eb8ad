package checkers

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"soak/chaos"
	"soak/history"
)

// wantsExcused checks a verdict's excused anomalies, each as "kind by excuse".
func wantsExcused(t *testing.T, v Verdict, outcome Outcome, want ...string) {
	t.Helper()
	var got []string
	for _, x := range v.Excused {
		got = append(got, fmt.Sprintf("%s by %s", x.Kind, x.Excuse))
		if x.Count < 1 || x.Place == "" || x.Why == "" || x.Example == "" || x.To == 0 || x.To == never || x.From > x.To {
			t.Errorf("no count, place, reason, example or end: %+v", x)
		}
	}
	if v.Outcome != outcome || !slices.Equal(got, want) {
		t.Errorf("got %s with %q: %s\nwant %s with %q", v.Outcome, got, v.Reason, outcome, want)
	}
}

// Each anomaly happens once to records that were sent before the last in-sync replica lost its
// log, and once to records that were sent after it was back.
func TestTheLossOfALogExcusesOnlyEarlierRecords(t *testing.T) {
	for _, c := range []struct {
		kind    string
		anomaly func(*ledgerStory)
		judge   func(*ledgerStory) Verdict
	}{
		{KindDuplicate, func(s *ledgerStory) {
			s.store(record{producer: 1, seq: s.send(1, 1).Produce.FirstSeq})
		}, (*ledgerStory).judgeDuplicates},
		{"lost-middle", func(s *ledgerStory) {
			at := s.send(1, 1).Produce.Offsets[0]
			s.run.Contract.Transactions = true // or the offset without a record would be a hole
			for n := range s.logs {
				s.logs[n][at].bad = "hole"
			}
		}, (*ledgerStory).judge},
		{KindRealTime, func(s *ledgerStory) {
			first, second := s.send(2, 1), s.send(3, 1)
			first.Produce.Offsets, second.Produce.Offsets = second.Produce.Offsets, first.Produce.Offsets
			second.Complete += nanosOfSecond // after the loss
		}, func(s *ledgerStory) Verdict { return feed(newRecordOrder(alone(&s.run)), s.story) }},
		{KindReadChanged, func(s *ledgerStory) {
			sent := s.attempt(2, 1, history.Unknown).Produce
			s.fetchedOne(s.send(1, 1).Produce.Offsets[0], sent)
		}, func(s *ledgerStory) Verdict { return feed(newPhantomRead(alone(&s.run)), s.story) }},
	} {
		for kind, excuse := range map[string]Excuse{chaos.PowerLoss: excuseUnsynced, chaos.DiskLoss: excuseDiskLoss} {
			for _, before := range []bool{true, false} {
				t.Run(fmt.Sprintf("%s/%s/before=%v", c.kind, kind, before), func(t *testing.T) {
					s := newLedgerStory()
					s.created()
					s.send(1, 2)
					if before {
						c.anomaly(s)
					}
					s.lastLosesPower(2, kind)
					if !before {
						c.anomaly(s)
					}
					last := s.send(1, 1).Produce
					s.fetchedOne(last.Offsets[0], last)
					s.idempotent(1)
					s.drainAll()
					if v := c.judge(s); before {
						wantsExcused(t, v, Holds, c.kind+" by "+string(excuse))
					} else {
						wants(t, v, Violated, "", c.kind)
					}
				})
			}
		}
	}
}

// fetchedOne adds a fetch that got the first record of a send at an offset.
func (s *ledgerStory) fetchedOne(offset int64, of *history.ProduceOp) {
	s.op(history.Operation{Client: "consume-1", Node: 2, Consume: &history.ConsumeOp{
		Topic: "orders", From: offset, To: offset + 1, High: offset + 1,
		Spans: []history.Span{{Offset: offset, Producer: of.Producer, Incarnation: 1, Seq: of.FirstSeq, Count: 1}},
	}})
}

func TestReplicasMayDifferOnlyWhereALogWasLost(t *testing.T) {
	for at, want := range map[int64]Outcome{5: Holds, 45: Violated} {
		s := newLedgerStory()
		s.created()
		s.send(1, 20)
		s.lastLosesPower(2, chaos.PowerLoss)
		s.send(1, 40)
		for n, bytes := range []func(int64) uint64{same, same, other(at)} {
			hashes(s.drain(int32(n+1), 0, 60, 60, true), bytes)
		}
		if v := feed(newReplicaAgreement(alone(&s.run)), s.story); want == Holds {
			wantsExcused(t, v, Holds, "replicas-differ by unsynced-loss")
		} else {
			wants(t, v, Violated, "offsets 40 to 59", KindReplicasDiffer)
		}
	}
}

func TestTheHighWatermarkIsGuaranteedAgainAfterALoss(t *testing.T) {
	for kind, then := range map[string]func(*story){
		KindLeaderShort: func(s *story) { s.view(3, "leader", 3, 3, 4, 4, 5) },
		KindHighBack: func(s *story) {
			s.enter(1, 1, changes("change_isr", change(2, 2, 3, 2, 3)), 1, 2, 3)
			s.view(3, "follower", 2, 2, 3, 6, 7)
			s.view(3, "follower", 2, 2, 3, 4, 4).Cause = "truncation"
		},
	} {
		s := newStory()
		s.created()
		s.view(1, "leader", 1, 0, 0, 8, 9)
		s.lastLosesPower(2, chaos.PowerLoss)
		s.view(2, "leader", 2, 2, 2, 6, 7)
		then(s)
		v := feed(newHighWatermark(alone(&s.run)), s)
		wants(t, v, Violated, "", kind)
		wantsExcused(t, v, Violated, "leader-below-high by unsynced-loss")
	}
}

// No node's time says when the replica was back. The next acknowledgement does.
func TestAnExemptionEndsAlsoIfClocksWereChanged(t *testing.T) {
	s := newLedgerStory()
	s.created()
	s.faults = append(s.faults, &history.Fault{ID: 1, Kind: chaos.ClockJump, Nodes: []int32{1}, Asked: 1, Effective: 1})
	s.lastLosesPower(2, chaos.PowerLoss)
	s.faults[1].Healed = s.tick()
	s.send(1, 2)
	s.store(record{producer: 1, seq: s.send(1, 1).Produce.FirstSeq})
	s.idempotent(1)
	s.drainAll()
	wants(t, s.judgeDuplicates(), Violated, "sequence 2", KindDuplicate)
}

func TestExcusedAnomaliesDoNotCrowdOutAViolation(t *testing.T) {
	of := alone(&newStory().run)
	l := violations{shared: of, id: "any"}
	l.settle()
	found := anomaly{Violation: Violation{Kind: KindDuplicate, Sentence: "twice", Evidence: []string{"e"}}}
	for i := range 2 * maxViolations {
		l.suspect(found.plead(grounds{excuseRetention, fmt.Sprint("orders-", i), window{1, 2}, "deleted"}))
	}
	// The table does not list this excuse for the kind.
	l.suspect(found.plead(grounds{excuseStall, "the machine", window{1, 2}, "stalled"}))
	v := l.verdict(1, "things", "fine", nil)
	wants(t, v, Violated, "twice", KindDuplicate)
	var count int64
	for _, x := range v.Excused {
		count += x.Count
	}
	if last := v.Excused[len(v.Excused)-1]; len(v.Excused) != maxPlaces || count != 2*maxViolations || last.Place != "1985 other places" {
		t.Errorf("%d entries for %d anomalies, the last in %s", len(v.Excused), count, last.Place)
	}
}

func TestAnomaliesThatCouldNotWaitKeepACheckerFromHolding(t *testing.T) {
	run := newStory().run
	run.Contract.Unclean = true
	l := violations{shared: alone(&run), id: "any"}
	for range maxWaiting + 1 {
		l.suspect(anomaly{Violation: Violation{Kind: KindIncarnationForked}, written: 1})
	}
	wants(t, l.verdict(1, "things", "fine", nil), Inconclusive, "1 more anomalies")
}

func TestTheReportSaysWhatWasExcused(t *testing.T) {
	s := newLedgerStory()
	s.run.Phases = []history.Phase{{Name: "start", Start: 1, End: 2}}
	s.created()
	s.send(1, 2)
	s.store(record{producer: 1})
	s.lastLosesPower(2, chaos.PowerLoss)
	back := s.events[len(s.events)-3].Time
	s.send(1, 1)
	s.idempotent(1)
	s.drainAll()
	r := s.report()
	want := []Excused{{
		Kind: KindDuplicate, Excuse: excuseUnsynced, Ruling: RulingTolerated, Count: 1, Place: "orders-0", From: 1, To: back,
		Why:     "records of orders-0 are exempt, because they were not synced: n2 was the last in-sync replica of orders-0 when it came back after fault 1, power-loss of n2",
		Example: "orders-0 holds sequence 0 of the idempotent producer 1.1 twice: at 0, and again at 2 on n1",
	}}
	if d := cmp.Diff(want, verdictIn(r, NoDuplicates).Excused); d != "" || !strings.HasSuffix(r.Sentence, "; excused: 1 by unsynced-loss") {
		t.Errorf("%s\n%s", r.Sentence, d)
	}
}

// The reference broker reports its stalls, but has none while it gets a tenth of a core.
func TestAStarvedMachineAccusesTheReferenceBrokerOfNoSlowness(t *testing.T) {
	for _, c := range []struct {
		kind    string
		slow    func(*story)
		checker func(*shared) Checker
	}{
		{KindSlowInQuiet, func(s *story) { s.delay(1, 20*time.Second, 25*time.Second, 3*time.Second, false) },
			func(s *shared) Checker { return newLatencyQuiet(s) }},
		{KindFailingInQuiet, func(s *story) { s.refuse(1, 20*time.Second, 25*time.Second) },
			func(s *shared) Checker { return newErrorsQuiet(s) }},
	} {
		for from, starved := range map[int64]bool{10: true, 35: false} { // the other half of the run
			s := calmRun()
			c.slow(s)
			begin := s.run.Phases[0].Start + from*nanosOfSecond
			v := feed(c.checker(pressed(&s.run, begin, begin+20*nanosOfSecond, 98)), s)
			if !starved {
				wants(t, v, Violated, "fault-free time", c.kind)
				continue
			}
			wants(t, v, Inconclusive, "CPU pressure 98 %")
			wantsExcused(t, v, Inconclusive, c.kind+" by cpu-starvation")
		}
	}
}

func TestFailuresThatAreLeftOutAreNamed(t *testing.T) {
	for want, fail := range map[string]func(*story){
		"failing-in-quiet by leader-move": func(s *story) { s.moved(9, "NOT_LEADER_FOR_PARTITION (6)") },
		"failing-in-quiet by warm-up":     func(s *story) { s.givenUp(9*time.Second, 15*time.Second) },
		"failing-in-quiet by stall": func(s *story) {
			s.refuse(1, 30*time.Second, 34*time.Second)
			s.event(0, &history.Stall{Nanos: 4e9}).Time = s.run.Phases[0].Start + 34e9
		},
		"unexpected-error by disturbed-server": func(s *story) {
			begin := s.run.Phases[0].Start
			s.faults = []*history.Fault{{ID: 1, Kind: chaos.Kill, Nodes: []int32{1}, Asked: begin + 10e9, Healed: begin + 15e9}}
			s.run.Attached = &history.Attached{}
			s.answer(11*time.Second, "UNKNOWN_SERVER_ERROR (-1)")
		},
	} {
		s := calmRun()
		fail(s)
		wantsExcused(t, feed(newErrorsQuiet(alone(&s.run)), s), Holds, want)
		for _, op := range s.ops[len(s.ops)*4/5:] {
			op.Outcome, op.Error = history.Failed, "UNSUPPORTED_COMPRESSION_TYPE (76)"
		}
		if v := feed(newErrorsQuiet(alone(&s.run)), s); v.Outcome != Violated {
			t.Errorf("%s hides later failures: %s", want, v.Reason)
		}
	}
}

func TestALaterLossExcusesNothingThatWasOverBefore(t *testing.T) {
	s := newLedgerStory()
	s.created()
	first, second := s.send(2, 1).Produce, s.send(3, 1).Produce
	first.Offsets, second.Offsets = second.Offsets, first.Offsets
	s.view(1, "leader", 1, 0, 0, 8, 9)
	s.view(3, "leader", 3, 1, 1, 4, 5)
	s.lastLosesPower(2, chaos.PowerLoss)
	wants(t, feed(newRecordOrder(alone(&s.run)), s.story), Violated, "", KindRealTime)
	wants(t, feed(newHighWatermark(alone(&s.run)), s.story), Violated, "", KindLeaderShort)
}

func TestALeaderThatWasPausedMaySpeakOfTheLostLog(t *testing.T) {
	s := newStory()
	s.created()
	s.lastLosesPower(2, chaos.PowerLoss)
	s.view(2, "leader", 2, 2, 2, 0, 0)
	s.view(1, "leader", 1, 0, 0, 8, 9)
	wantsExcused(t, feed(newHighWatermark(alone(&s.run)), s), Holds, "leader-below-high by unsynced-loss")
}

func TestOffsetsThatAreUsedAgainAreGuaranteedAgain(t *testing.T) {
	again := func() *ledgerStory {
		s := newLedgerStory()
		s.run.RecordTopics[0].RetentionMillis = 60_000
		s.created()
		s.send(1, 20)
		s.lastLosesPower(2, chaos.DiskLoss)
		clear(s.logs)
		s.send(2, 10)
		return s
	}
	s := again()
	s.op(history.Operation{Node: 2, Consume: &history.ConsumeOp{
		Topic: "orders", To: 6, High: 10, Spans: []history.Span{{Offset: 5, Producer: 2, Incarnation: 1, Seq: 5, Count: 1}},
	}})
	s.drainAll()
	wants(t, feed(newPhantomRead(alone(&s.run)), s.story), Violated, "skip the offsets 0 to 4", KindReadSkipped)

	s = again()
	for start, cause := range []string{history.CauseRetention, history.CauseRetained} {
		view := s.view(2, "leader", 2, 2, 2, 10, 10)
		view.Cause, view.LogStart = cause, int64(5*start)
	}
	s.drainAll()
	wants(t, s.judge(), Violated, "were not older than 60000 ms", KindRetainedTooShort)
}
