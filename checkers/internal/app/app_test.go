package app

import (
	"strings"
	"testing"
	"time"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestMain(m *testing.M) { judgetest.Main(m) }

var (
	orders   = history.TopicPartition{Topic: "orders"}
	invoices = history.TopicPartition{Topic: "invoices"}
)

// trial builds the history of an application with one partition. Token n has the offset n-1.
type trial struct {
	*judgetest.Story
	last, boot int
	sink       bool
}

// newTrial has had its calm phase, in which each of three tokens came out so often.
func newTrial(promise history.Promise, copies int) *trial {
	s := &trial{Story: judgetest.NewStory()}
	s.Run.App = &history.App{Promise: promise, Inputs: []string{"orders"}, Outputs: []string{"invoices"}, TokenPrefix: "soak1a2b3c"}
	s.Run.Phases = []history.Phase{{Name: "drain", Start: 1, End: 2}}
	s.start(-1, 0)
	for range 3 {
		for n, i := s.write(), 0; i < copies; i++ {
			s.out(n)
		}
	}
	s.event(history.AppEventOp{Change: history.AppCalm, Token: s.last})
	return s
}

func (s *trial) add(p history.Payload, o history.Outcome) {
	s.Op(history.Operation{Outcome: o, Tagged: history.Tag(p)})
}

func (s *trial) event(e history.AppEventOp) { s.add(&e, history.OK) }

func at(offset int64) []history.PartitionOffset {
	if offset < 0 {
		return nil
	}
	return []history.PartitionOffset{{TopicPartition: orders, Offset: offset}}
}

func (s *trial) start(committed, resumed int64) {
	s.boot++
	s.event(history.AppEventOp{Change: history.AppStarted, Boot: s.boot, Offsets: at(committed)})
	s.event(history.AppEventOp{Change: history.AppResumed, Boot: s.boot, Offsets: at(resumed)})
}

func (s *trial) write() int {
	s.last++
	s.add(&history.AppInputOp{Token: s.last, At: at(int64(s.last - 1))[0]}, history.OK)
	return s.last
}

func (s *trial) out(n int) {
	to := history.PartitionOffset{TopicPartition: invoices}
	if s.sink {
		to.Topic = history.AppSink
	}
	s.add(&history.AppOutputOp{Token: n, At: to, Copies: 1}, history.OK)
}

func (s *trial) send(n int, o history.Outcome, change func(*history.AppRequestOp)) {
	r := &history.AppRequestOp{Request: history.RequestProduce, Boot: s.boot, Acks: -1, Batches: []history.AppBatch{{TopicPartition: invoices, Tokens: []int{n}, Producer: -1}}}
	if change != nil {
		change(r)
	}
	s.add(r, o)
}

// fault lasts for what happens in it.
func (s *trial) fault(name string, in func()) {
	f := &history.Fault{ID: len(s.Faults) + 1, Kind: name, Asked: s.Tick(), Effective: s.Tick()}
	in()
	f.Healed = s.Tick()
	s.Faults = append(s.Faults, f)
	s.Run.App.Faults = append(s.Run.App.Faults, history.AppFault{Name: name, ID: f.ID, Needed: true})
}

func (s *trial) crash(committed, resumed int64) {
	s.event(history.AppEventOp{Change: history.AppKilled, Boot: s.boot})
	s.start(committed, resumed)
}

// end lets one more token through, and a while pass.
func (s *trial) end() {
	s.out(s.write())
	s.Now += int64(time.Minute)
	s.event(history.AppEventOp{Change: history.AppDone, Token: s.last})
}

func held(r *history.AppRequestOp) { r.Fate = history.FateDropped }

func wantsCause(t *testing.T, v judge.Verdict, want cause, step string) {
	t.Helper()
	if v.Outcome != judge.Violated || len(v.Violations) != 1 {
		t.Fatalf("%s with %d violations: %s", v.Outcome, len(v.Violations), v.Reason)
	}
	facts, story := v.Violations[0].Facts, ""
	for _, s := range facts.App.Steps {
		story += s.Text + "\n"
	}
	if facts.App.Reason != want.reason || facts.Cause == nil || facts.Offsets.First != 3 || !strings.Contains(story, step) {
		t.Errorf("cause %q, fault %v, offsets %v; want %q, and the step %q in:\n%s", facts.App.Reason, facts.Cause, facts.Offsets, want.reason, step, story)
	}
}

func TestEachLossHasItsCause(t *testing.T) {
	for _, c := range []struct {
		want cause
		step string
		in   func(s *trial, n int)
	}{
		{commitAhead, "commits offset 4 of orders-0, but offset 3 is not in the output", func(s *trial, n int) {
			s.send(n, history.Failed, held)
			s.add(&history.AppRequestOp{Request: history.RequestOffsetCommit, Offsets: at(4)}, history.OK)
			s.crash(4, 4)
		}},
		{commitAhead, "resumes orders-0 at offset 4", func(s *trial, _ int) { s.crash(4, 4) }},
		{skipsCommitted, "its committed offset is 3", func(s *trial, _ int) { s.crash(3, 4) }},
		{startsAtEnd, "it has no committed offset", func(s *trial, _ int) { s.crash(-1, 4) }},
		{dropsFailed, "the response is", func(s *trial, n int) { s.send(n, history.Failed, func(r *history.AppRequestOp) { r.Code = 19 }) }},
		{weakAcks, "acknowledges", func(s *trial, n int) { s.send(n, history.OK, func(r *history.AppRequestOp) { r.Acks = 1 }) }},
		{ackedAbsent, "acknowledges", func(s *trial, n int) { s.send(n, history.OK, nil) }},
		{reusedSequence, "acknowledges", func(s *trial, n int) {
			for _, token := range []int{n - 1, n} {
				s.send(token, history.OK, func(r *history.AppRequestOp) { r.Batches[0].Producer = 7 })
			}
		}},
		{dropsAborted, "in a transaction", func(s *trial, n int) {
			s.send(n, history.OK, func(r *history.AppRequestOp) { r.Batches[0].Transactional = true })
		}},
	} {
		t.Run(c.want.reason, func(t *testing.T) {
			s := newTrial(history.AtLeastOnce, 1)
			s.fault("hold", func() { c.in(s, s.write()) })
			s.end()
			wantsCause(t, s.Verdict(NoLoss), c.want, c.step)
			if got := s.Verdict(Coverage).Situations; len(got) != 1 || got[0] != "hold: 1 lost" {
				t.Errorf("damage by fault: %q", got)
			}
			s.Run.App.Promise = history.AtMostOnce
			judgetest.Wants(t, s.Verdict(NoLoss), judge.NotApplicable, "1 record was lost")
		})
	}
}

func TestEachDuplicateHasItsCause(t *testing.T) {
	unanswered := func(r *history.AppRequestOp) { r.Fate = history.FateAnswerDropped }
	for _, c := range []struct {
		want    cause
		first   func(*history.AppRequestOp)
		between func(*trial)
	}{
		{retriesPlainly, unanswered, func(*trial) {}},
		{processesAgain, nil, func(*trial) {}},
		{replays, nil, func(s *trial) { s.crash(3, 3) }},
		{offsetsOutside, func(r *history.AppRequestOp) { r.Batches[0].Transactional = true }, func(s *trial) { s.crash(3, 3) }},
		{twoCopies, nil, func(s *trial) {
			s.start(3, 3)
			s.event(history.AppEventOp{Change: history.AppKilled, Boot: 1})
		}},
	} {
		t.Run(c.want.reason, func(t *testing.T) {
			s := newTrial(history.ExactlyOnce, 1)
			s.fault("before-commit", func() {
				n := s.write()
				s.send(n, history.OK, c.first)
				s.out(n)
				c.between(s)
				s.send(n, history.OK, nil)
				s.out(n)
			})
			s.end()
			wantsCause(t, s.Verdict(NoDuplicates), c.want, "the record again")
			judgetest.Wants(t, s.Verdict(NoLoss), judge.Holds, "all 5 records")
			s.Run.App.Promise = history.AtLeastOnce
			judgetest.Wants(t, s.Verdict(NoDuplicates), judge.NotApplicable, "1 record was repeated")
		})
	}
}

// A filter drops records at any time, and so also just before a crash.
func TestAFilterExcusesOnlyWhatWasNeverSent(t *testing.T) {
	for sent, want := range map[bool]judge.Outcome{false: judge.Inconclusive, true: judge.Violated} {
		s := newTrial(history.AtLeastOnce, 1)
		s.write()
		s.out(s.write())
		s.Now += int64(time.Minute)
		s.fault("hold", func() {
			if n := s.write(); sent {
				s.send(n, history.Failed, held)
			}
			s.crash(6, 6)
		})
		s.end()
		if v := s.Verdict(NoLoss); v.Outcome != want || len(v.Excused) != 1 || v.Excused[0].Excuse != judge.ExcuseFilter {
			t.Errorf("sent %t: %s, %s; excused %+v", sent, v.Outcome, v.Reason, v.Excused)
		}
	}
}

func TestALostInputExcusesOnlyItsOwnRecord(t *testing.T) {
	s := newTrial(history.AtLeastOnce, 1)
	s.fault("hold", func() {
		s.write()
		s.write()
		s.crash(5, 5)
	})
	s.end()
	s.event(history.AppEventOp{Change: history.AppInputLost, Token: 5})
	wantsCause(t, s.Verdict(NoLoss), commitAhead, "killed")
	s.event(history.AppEventOp{Change: history.AppInputLost, Token: 4})
	judgetest.Wants(t, s.Verdict(NoLoss), judge.Inconclusive, "the cluster has lost it")
}

func TestRecordsThatWaitAreNotLost(t *testing.T) {
	s := newTrial(history.AtLeastOnce, 1)
	s.fault("hold", func() { s.write() })
	judgetest.Wants(t, s.Verdict(NoLoss), judge.Inconclusive, "did not come to its end")
	s.Run.App.GaveUp = "the application stalled"
	s.event(history.AppEventOp{Change: history.AppDone, Token: 3})
	judgetest.Wants(t, s.Verdict(NoLoss), judge.Inconclusive, "stalled")
}

func TestTheCalmPhaseSaysHowManyCopiesAreNormal(t *testing.T) {
	judgetest.Wants(t, newTrial(history.AtLeastOnce, 0).Verdict(NoLoss), judge.Inconclusive, "3 of 3 records did not come out")
	for copies, want := range map[int][2]judge.Outcome{1: {judge.Violated, judge.Holds}, 2: {judge.Holds, judge.Holds}, 3: {judge.Holds, judge.Violated}} {
		s := newTrial(history.ExactlyOnce, 2)
		s.fault("hold", func() {
			for n, i := s.write(), 0; i < copies; i++ {
				s.out(n)
			}
			s.crash(4, 4)
		})
		s.end()
		s.out(s.last)
		if got := [2]judge.Outcome{s.Verdict(NoLoss).Outcome, s.Verdict(NoDuplicates).Outcome}; got != want {
			t.Errorf("%d copies instead of 2: %v, want %v", copies, got, want)
		}
	}
}

func TestEqualRecordsAreNeverNormal(t *testing.T) {
	s := newTrial(history.ExactlyOnce, 2)
	seen := map[int]bool{}
	for _, op := range s.Ops {
		if out, is := op.Payload().(*history.AppOutputOp); is {
			out.Same, seen[out.Token] = seen[out.Token], true
		}
	}
	s.end()
	judgetest.Wants(t, s.Verdict(NoDuplicates), judge.Violated, "3 records were repeated", judge.KindAppRepeated)
}

func TestCoverageNeedsTheFaultsToHit(t *testing.T) {
	s := newTrial(history.AtLeastOnce, 1)
	s.end()
	s.Run.App.Faults = []history.AppFault{{Name: "ahead", ID: 9, Missed: "no commit was ahead"}}
	judgetest.Wants(t, s.Verdict(Coverage), judge.Inconclusive, "no fault hit")
	s.fault("hold", func() {})
	judgetest.Wants(t, s.Verdict(Coverage), judge.Holds, "1 fault hit")
	s.Faults[0].Effective = 0
	judgetest.Wants(t, s.Verdict(Coverage), judge.Inconclusive, "the fault hold did not hit")
}

// The record of the fault reaches invoices, and not audit.
func TestASlowOutputIsNoneForDeadLetters(t *testing.T) {
	for when, c := range map[string]struct {
		outcome judge.Outcome
		reason  string
	}{
		"in the calm phase": {judge.Violated, "1 record was lost"},
		"after it":          {judge.Inconclusive, "audit got its records only after the calm phase"},
		"never":             {judge.Inconclusive, "audit got no record"},
	} {
		s := newTrial(history.AtLeastOnce, 1)
		s.Run.App.Outputs = []string{"invoices", "audit"}
		audit := func(tokens ...int) {
			for _, n := range tokens {
				if when != "never" {
					s.add(&history.AppOutputOp{Token: n, At: history.PartitionOffset{TopicPartition: history.TopicPartition{Topic: "audit"}}, Copies: 1}, history.OK)
				}
			}
		}
		if audit(1, 2, 3); when == "in the calm phase" {
			s.event(history.AppEventOp{Change: history.AppCalm, Token: s.last})
		}
		s.fault("hold", func() {
			s.out(s.write())
			s.crash(4, 4)
		})
		s.end()
		audit(s.last)
		if v := s.Verdict(NoLoss); v.Outcome != c.outcome || !strings.Contains(v.Reason, c.reason) {
			t.Errorf("%s: %s: %s", when, v.Outcome, v.Reason)
		}
	}
}
