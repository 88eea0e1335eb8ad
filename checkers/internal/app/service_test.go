package app

import (
	"strings"
	"testing"
	"time"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// newSink is newTrial for an application that writes to a database.
func newSink(promise history.Promise) *trial {
	s := newTrial(promise, 1)
	s.Run.App.Outputs, s.Run.App.Dependencies = []string{history.AppSink}, []string{"db"}
	s.sink = true
	for _, op := range s.Ops {
		if out, is := op.Payload().(*history.AppOutputOp); is {
			out.At.Topic = history.AppSink
		}
	}
	return s
}

func (s *trial) store(n int, o history.Outcome, fate history.Fate) {
	s.add(&history.AppWriteOp{Dependency: "db", Tokens: []int{n}, Fate: fate}, o)
}

func (s *trial) commit(offset int64) {
	s.add(&history.AppRequestOp{Request: history.RequestOffsetCommit, Boot: s.boot, Offsets: at(offset)}, history.OK)
}

func (s *trial) pass(d time.Duration) { s.Now += int64(d) }

// A later crash resumes beyond the record in each of these, and must not get the blame.
func TestTheRemedyFitsTheEvidence(t *testing.T) {
	for _, c := range []struct {
		want cause
		sink bool
		step string
		in   func(s *trial, n int)
	}{
		{commitAtShutdown, false, "gets SIGTERM", func(s *trial, _ int) {
			s.event(history.AppEventOp{Change: history.AppSignalled, Boot: 1})
			s.commit(4)
			s.event(history.AppEventOp{Change: history.AppTerminated, Boot: 1})
			s.start(4, 4)
		}},
		{commitAtRevoke, false, "joins its group again", func(s *trial, _ int) {
			s.commit(4)
			s.event(history.AppEventOp{Change: history.AppRejoined, Offsets: at(4)})
		}},
		{dropsInRebalance, false, "joins its group again", func(s *trial, _ int) { s.event(history.AppEventOp{Change: history.AppRejoined}) }},
		{commitPastUnfinished, false, "later record at offset 4 is acknowledged", func(s *trial, n int) {
			s.send(n, history.Failed, held)
			s.send(s.write(), history.OK, nil)
			s.out(n + 1)
			s.commit(5)
			s.crash(5, 5)
		}},
		{publishesOnce, false, "resumes orders-0 at offset 3", func(s *trial, n int) {
			s.store(n, history.OK, "")
			s.send(n, history.Failed, held)
			s.crash(3, 3)
			s.commit(4)
		}},
		{commitsUnanswered, true, "the write is held", func(s *trial, n int) {
			s.store(n, history.Failed, history.FateDropped)
			s.commit(4)
			s.crash(4, 4)
		}},
		{storedNotSent, false, "finds the record in the sink", func(s *trial, n int) {
			s.store(n, history.OK, "")
			s.add(&history.AppOutputOp{Token: n, At: history.PartitionOffset{TopicPartition: history.TopicPartition{Topic: history.AppSink}}, Copies: 1}, history.OK)
			s.commit(4)
			s.send(n, history.Failed, held)
			s.crash(4, 4)
		}},
		{notSentAgain, false, "sends it to db", func(s *trial, n int) {
			s.store(n, history.OK, "")
			s.commit(4)
			s.send(n, history.Failed, held)
			s.crash(4, 4)
		}},
		{skipsAsSeen, true, "the write is held", func(s *trial, n int) {
			s.store(n, history.OK, "")
			s.store(n, history.Failed, history.FateDropped)
			s.crash(3, 3)
			s.store(n, history.OK, "")
			s.commit(4)
		}},
		{skipsAsSeen, true, "resumes orders-0 at offset 3", func(s *trial, _ int) { s.crash(3, 3) }}, // without a proxy
		{storesOffsetFirst, true, "resumes orders-0 at offset 4", func(s *trial, n int) {
			s.store(n, history.Failed, history.FateDropped)
			next := s.write()
			s.pass(time.Second)
			s.crash(-1, 4)
			s.out(next)
		}},
		{neverAgain, false, "is killed", func(s *trial, n int) { // still queued behind a held write
			s.send(n-1, history.Failed, func(r *history.AppRequestOp) { r.Fate, r.Fault = history.FateDropped, 1 })
			s.event(history.AppEventOp{Change: history.AppKilled, Boot: 1})
		}},
		{neverAgain, false, "is killed", func(s *trial, n int) {
			s.send(n, history.Failed, held)
			s.event(history.AppEventOp{Change: history.AppKilled, Boot: 1})
		}},
	} {
		t.Run(c.want.reason, func(t *testing.T) {
			s := newTrial(history.AtLeastOnce, 1)
			if c.sink {
				s = newSink(history.AtLeastOnce)
			}
			s.fault("first", func() { c.in(s, s.write()) })
			s.out(s.write())
			if s.pass(time.Minute); c.want != neverAgain {
				s.fault("second", func() { s.crash(int64(s.last), int64(s.last)) })
			}
			s.end()
			v := s.Verdict(NoLoss)
			if wantsCause(t, v, c.want, c.step); *v.Violations[0].Facts.Cause != 1 {
				t.Errorf("fault %d gets the blame", *v.Violations[0].Facts.Cause)
			}
		})
	}
}

func TestTheVerdictSaysHowLongSoakWaited(t *testing.T) {
	s := newTrial(history.AtLeastOnce, 1)
	s.fault("hold", func() {
		s.write()
		s.crash(4, 4)
	})
	s.end()
	s.event(history.AppEventOp{Change: history.AppDone, Token: s.last, Waited: 90 * time.Second})
	judgetest.Wants(t, s.Verdict(NoLoss), judge.Violated, "waited 90 s for them (--patience)", judge.KindAppLost)
}

// One record is skipped far from any fault. That may be a filter, but a filter does not drop twenty
// in a row of the records that meet an outage.
func TestAFilterDoesNotExcuseAnOutage(t *testing.T) {
	for skipped, want := range map[int]judge.Outcome{1: judge.Inconclusive, 20: judge.Violated} {
		s := newSink(history.AtLeastOnce)
		s.write()
		for range 300 {
			s.out(s.write())
		}
		s.pass(time.Minute)
		s.fault("dependency-outage", func() {
			for range skipped {
				s.write()
			}
		})
		s.end()
		v := s.Verdict(NoLoss)
		if v.Outcome != want || want == judge.Violated && v.Violations[0].Facts.App.Reason != skipsInOutage.reason {
			t.Errorf("%d records in the outage: %s, %s", skipped, v.Outcome, v.Reason)
		}
	}
}

func TestOnlyATransactionThatSoakAbortedIsExcused(t *testing.T) {
	for producer, want := range map[int64]judge.Outcome{7: judge.Inconclusive, 8: judge.Violated} {
		s := newTrial(history.ExactlyOnce, 1)
		s.fault("before-end", func() {
			s.send(s.write(), history.OK, func(r *history.AppRequestOp) { r.Batches[0].Producer, r.Batches[0].Transactional = 7, true })
			s.crash(-1, 4)
			s.event(history.AppEventOp{Change: history.AppCommitsAborted, Producer: producer, Detail: "sink-1"})
		})
		s.end()
		if v := s.Verdict(NoLoss); v.Outcome != want {
			t.Errorf("it tried to commit for producer %d: %s, %s", producer, v.Outcome, v.Reason)
		}
	}
}

func TestAServersDuplicatesAreNotTheApplications(t *testing.T) {
	for name, c := range map[string]struct {
		producer int64
		sequence int32 // of the second write
		inInput  bool
		want     judge.Outcome
	}{
		"a retry":            {7, 0, false, judge.Inconclusive},
		"a new write":        {7, 1, false, judge.Violated},
		"no idempotence":     {-1, 0, false, judge.Violated},
		"twice in the input": {7, 1, true, judge.Inconclusive},
	} {
		s := newTrial(history.ExactlyOnce, 1)
		s.fault("lost-response", func() {
			n := s.write()
			for _, sequence := range []int32{0, c.sequence} {
				s.send(n, history.OK, func(r *history.AppRequestOp) { r.Batches[0].Producer, r.Batches[0].Sequence = c.producer, sequence })
				s.out(n)
			}
			if c.inInput {
				s.event(history.AppEventOp{Change: history.AppInputRepeated, Token: n})
			}
		})
		s.end()
		if v := s.Verdict(NoDuplicates); v.Outcome != c.want {
			t.Errorf("%s: %s, %s", name, v.Outcome, v.Reason)
		}
	}
}

func TestAnApplicationThatRepeatsItsInputIsNotExcused(t *testing.T) {
	s := newTrial(history.ExactlyOnce, 1)
	s.fault("errors", func() {
		n := s.write()
		s.send(n, history.OK, func(r *history.AppRequestOp) { r.Batches[0].TopicPartition = orders })
		s.out(n)
		s.out(n)
		s.event(history.AppEventOp{Change: history.AppInputRepeated, Token: n})
	})
	s.end()
	judgetest.Wants(t, s.Verdict(NoDuplicates), judge.Violated, "1 record was repeated", judge.KindAppRepeated)
}

func TestATransactionsOwnOffsetTellsAnOffByOne(t *testing.T) {
	for offset, want := range map[int64]cause{3: offByOne, 2: offsetsOutside} {
		s := newTrial(history.ExactlyOnce, 1)
		s.fault("after-end", func() {
			n := s.write()
			s.send(n, history.OK, func(r *history.AppRequestOp) { r.Batches[0].Transactional = true })
			s.add(&history.AppRequestOp{Request: history.RequestTxnOffsetCommit, Offsets: at(offset)}, history.OK)
			s.add(&history.AppRequestOp{Request: history.RequestEndTxn}, history.OK)
			s.out(n)
			s.crash(offset, offset)
			s.send(n, history.OK, nil)
			s.out(n)
		})
		s.end()
		wantsCause(t, s.Verdict(NoDuplicates), want, "the record again")
	}
}

func TestAnEntryThatARelayPassesOver(t *testing.T) {
	for fault, want := range map[string]cause{"dependency-delay": relaySkips, "rebalance": neverSent} {
		s := newTrial(history.AtLeastOnce, 1)
		s.fault(fault, func() {
			n := s.write()
			s.event(history.AppEventOp{Change: history.AppRejoined})
			s.store(n, history.OK, "")
		})
		s.end()
		wantsCause(t, s.Verdict(NoLoss), want, "sends it to db")
	}
}

func TestDuplicatesInASink(t *testing.T) {
	for _, c := range []struct {
		want    cause
		fault   string
		between func(*trial)
	}{
		{storesAgain, "dependency-lost-response", func(*trial) {}},
		{replaysToSink, "dependency-kill", func(s *trial) { s.crash(-1, 3) }},
		{afterRebalance, "rebalance", func(s *trial) {
			s.event(history.AppEventOp{Change: history.AppResumed, Boot: 1, Offsets: at(3), Committed: at(3)})
		}},
	} {
		s := newSink(history.ExactlyOnce)
		s.fault(c.fault, func() {
			n := s.write()
			s.store(n, history.OK, "")
			s.out(n)
			c.between(s)
			s.store(n, history.OK, "")
			s.out(n)
		})
		s.end()
		wantsCause(t, s.Verdict(NoDuplicates), c.want, "the record again")
	}
}

func TestDeadLetters(t *testing.T) {
	dead := history.TopicPartition{Topic: "orders-dlq"}
	build := func(in func(s *trial, invalid func() int, giveUp func(int))) *trial {
		s := newTrial(history.ExactlyOnce, 1)
		s.Run.App.Outputs, s.Run.App.DeadLetters = []string{"invoices", dead.Topic}, dead.Topic
		invalid := func() int {
			s.last++
			s.add(&history.AppInputOp{Token: s.last, At: at(int64(s.last - 1))[0], Sample: 1, Invalid: true}, history.OK)
			return s.last
		}
		s.fault("hold-topic", func() {
			in(s, invalid, func(n int) {
				s.add(&history.AppOutputOp{Token: n, At: history.PartitionOffset{TopicPartition: dead}, Copies: 1}, history.OK)
			})
		})
		s.end()
		return s
	}
	s := build(func(*trial, func() int, func(int)) {})
	judgetest.Wants(t, s.Verdict(NoLoss), judge.Holds, "orders-dlq got none of them, so that path is untested")

	s = build(func(s *trial, invalid func() int, giveUp func(int)) {
		n := invalid()
		giveUp(n)
		giveUp(n)
		giveUp(s.write())
	})
	judgetest.Wants(t, s.Verdict(NoLoss), judge.Holds, "orders-dlq has 2 of them, and 1 of these are valid, beginning with orders-0 offset 4")
	judgetest.Wants(t, s.Verdict(NoDuplicates), judge.Holds, "none of")

	s = build(func(s *trial, invalid func() int, _ func(int)) {
		s.send(invalid(), history.Failed, func(r *history.AppRequestOp) { r.Fate, r.Batches[0].TopicPartition = history.FateDropped, dead })
		s.commit(4)
		s.crash(4, 4)
	})
	wantsCause(t, s.Verdict(NoLoss), unawaited(dead.Topic), "sends it to orders-dlq-0")
}

// The first half is read again, and the second was committed: the second explains the loss.
func TestALossInAJoinIsToldByTheHalfThatWasSkipped(t *testing.T) {
	payments := func(offset int64) []history.PartitionOffset {
		return []history.PartitionOffset{{TopicPartition: history.TopicPartition{Topic: "payments"}, Offset: offset}}
	}
	s := newTrial(history.AtLeastOnce, 1)
	s.event(history.AppEventOp{Change: history.AppResumed, Boot: 1, Offsets: payments(0)})
	s.fault("before-commit", func() {
		s.event(history.AppEventOp{Change: history.AppInputJoined, Token: s.write(), Offsets: payments(3)})
		s.crash(3, 3)
		s.event(history.AppEventOp{Change: history.AppResumed, Boot: 2, Offsets: payments(4), Committed: payments(4)})
	})
	s.end()
	wantsCause(t, s.Verdict(NoLoss), commitAhead, "resumes payments-0 at offset 4")
}

func TestOrder(t *testing.T) {
	type put struct {
		token     int // of the two of the fault
		partition int32
		key       uint32
	}
	for name, c := range map[string]struct {
		puts   []put
		want   judge.Outcome
		reason string
	}{
		"in order":           {[]put{{0, 0, 1}, {1, 0, 1}}, judge.Holds, "keeps its order"},
		"repeated":           {[]put{{0, 0, 1}, {1, 0, 1}, {0, 0, 1}}, judge.Holds, "keeps its order"},
		"other output keys":  {[]put{{1, 0, 1}, {0, 0, 2}}, judge.Holds, "keeps its order"},
		"overtaken":          {[]put{{1, 0, 1}, {0, 0, 1}}, judge.Violated, "1 record was overtaken"},
		"made up for later":  {[]put{{1, 0, 1}, {0, 0, 1}, {1, 0, 1}}, judge.Violated, "1 record was overtaken"},
		"several partitions": {[]put{{1, 0, 1}, {0, 1, 1}}, judge.Inconclusive, "several partitions of invoices"},
	} {
		s := newTrial(history.AtLeastOnce, 1)
		s.fault("hold", func() {
			tokens := []int{s.write(), s.write()}
			for i, p := range c.puts {
				s.send(tokens[p.token], history.OK, nil)
				to := history.PartitionOffset{TopicPartition: history.TopicPartition{Topic: "invoices", Partition: p.partition}, Offset: int64(i)}
				s.add(&history.AppOutputOp{Token: tokens[p.token], At: to, Copies: 1, Key: p.key}, history.OK)
			}
		})
		s.end()
		judgetest.Wants(t, s.Verdict(Order), judge.NotApplicable, "--ordered")
		s.Run.App.Ordered = true
		if v := s.Verdict(Order); v.Outcome != c.want || !strings.Contains(v.Reason, c.reason) {
			t.Errorf("%s: %s, %s", name, v.Outcome, v.Reason)
		} else if c.want == judge.Violated {
			wantsCause(t, v, sendsConcurrently, "the later record")
		}
	}
}

func TestAFaultThatMissedItsPurposeDidNotHit(t *testing.T) {
	s := newTrial(history.AtLeastOnce, 1)
	s.fault("hold", func() {})
	s.fault("hold", func() {})
	s.fault("zombie", func() {})
	s.end()
	zombie := &s.Run.App.Faults[2]
	zombie.Missed = "a second copy ended"
	judgetest.Wants(t, s.Verdict(Coverage), judge.Inconclusive, "the fault zombie did not hit")
	zombie.Needed = false
	if v := s.Verdict(Coverage); v.Outcome != judge.Holds || len(v.Situations) != 1 || v.Situations[0] != "hold (2 times)" {
		t.Errorf("%s: %q", v.Outcome, v.Situations)
	}
}
