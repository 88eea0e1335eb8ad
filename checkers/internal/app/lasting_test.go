package app

import (
	"strings"
	"testing"
	"time"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func invalidRecord(r *history.AppRequestOp) { r.Fate, r.Code = history.FateRefused, 87 }

func TestErrorsThatReachTheApplicationHaveTheirCauses(t *testing.T) {
	for _, c := range []struct {
		fault string
		want  cause
		step  string
		in    func(s *trial)
	}{
		{faultReject, ignoresRejection, "reject", func(s *trial) { s.send(s.write(), history.Failed, invalidRecord) }},
		{faultResponses, ignoresResponse, "503", func(s *trial) { s.store(s.write(), history.Failed, history.FateRefused) }},
		{faultStart, skipsAtStart, "dependency-start", func(s *trial) { s.write(); s.crash(3, 3) }},
		{faultStart, commitAhead, "is killed", func(s *trial) { s.write(); s.commit(4); s.crash(4, 4) }},
	} {
		s := newTrial(history.AtLeastOnce, 1)
		s.fault(c.fault, func() { c.in(s) })
		s.end()
		wantsCause(t, s.Verdict(NoLoss), c.want, c.step)
	}
}

func TestOnlyTheParkedRecordIsNotLost(t *testing.T) {
	for rejected, want := range map[int]judge.Outcome{1: judge.Inconclusive, 2: judge.Violated} {
		s := newTrial(history.AtLeastOnce, 1)
		s.fault(faultReject, func() {
			for range rejected {
				s.send(s.write(), history.Failed, invalidRecord)
			}
			s.event(history.AppEventOp{Change: history.AppParked, Token: s.last, Detail: "parked"})
		})
		s.end()
		if v := s.Verdict(NoLoss); v.Outcome != want || want == judge.Inconclusive && !strings.Contains(v.Reason, "but in parked") {
			t.Errorf("%d rejected: %s, %s", rejected, v.Outcome, v.Reason)
		}
	}
}

func TestAHangIsTheApplicationsUnlessOthersStalled(t *testing.T) {
	stall := func(d time.Duration) func(*trial) {
		return func(s *trial) {
			s.Events = append(s.Events, &history.Event{Time: s.Now + int64(d), Body: &history.Stall{Nanos: int64(d)}})
		}
	}
	for name, c := range map[string]struct {
		meanwhile func(*trial)
		want      judge.Outcome
	}{
		"nothing":       {func(s *trial) { s.write() }, judge.Violated},
		"a short stall": {stall(2 * time.Second), judge.Violated},
		"a long stall":  {stall(30 * time.Second), judge.Inconclusive},
		"the cluster refuses the input": {func(s *trial) {
			s.add(&history.AppInputOp{Token: 99, At: at(0)[0]}, history.Unknown)
		}, judge.Inconclusive},
	} {
		s := newTrial(history.AtLeastOnce, 1)
		s.fault("errors", func() {})
		s.event(history.AppEventOp{Change: history.AppHung, Offsets: at(3), Waited: time.Minute, Detail: "Traceback\nKafkaException"})
		c.meanwhile(s)
		s.end()
		v := s.Verdict(Progress)
		if v.Outcome != c.want {
			t.Fatalf("%s: %s, %s", name, v.Outcome, v.Reason)
		}
		if c.want == judge.Violated {
			if facts := v.Violations[0].Facts; *facts.Cause != 1 || !strings.Contains(facts.App.Steps[4].Text, "KafkaException") {
				t.Errorf("%s: %+v", name, facts.App)
			}
		}
	}
}

func TestAStarvedMachineExcusesOnlyAStart(t *testing.T) {
	for worked, want := range map[bool]judge.Outcome{false: judge.Inconclusive, true: judge.Violated} {
		s := newTrial(history.AtLeastOnce, 1)
		s.fault("hold", func() { s.crash(3, 3) })
		if s.pass(5 * time.Second); worked {
			s.out(s.write())
		}
		s.event(history.AppEventOp{Change: history.AppHung, Boot: s.boot, Waited: time.Minute})
		s.pass(2 * time.Minute)
		s.end()
		all := judgetest.Alone(&s.Run)
		judgetest.IntakeOf(all).Metric(&history.Metric{Time: s.Now, Interval: int64(time.Hour), CPUPressure: 95})
		if v := judgetest.Feed(Progress.Make(all), s.Story); v.Outcome != want {
			t.Errorf("it had worked: %t; %s, %s", worked, v.Outcome, v.Reason)
		}
	}
}

// That is also how runs were stored before hangs were judged.
func TestAStallAloneAccusesNobody(t *testing.T) {
	s := newTrial(history.AtLeastOnce, 1)
	s.fault("errors", func() {})
	s.event(history.AppEventOp{Change: history.AppStalled})
	s.end()
	judgetest.Wants(t, s.Verdict(Progress), judge.NotApplicable, "a stall")
}

func TestCounts(t *testing.T) {
	for _, c := range []struct {
		promise history.Promise
		count   int // after 3 without faults, 2 further records, and one whose write is in doubt
		input   history.AppChange
		want    judge.Outcome
		cause   cause
	}{
		{history.ExactlyOnce, 5, "", judge.Holds, cause{}},
		{history.ExactlyOnce, 6, "", judge.Holds, cause{}},
		{history.ExactlyOnce, 7, "", judge.Violated, countsAgain},
		{history.AtLeastOnce, 7, "", judge.Holds, cause{}},
		{history.AtLeastOnce, 4, "", judge.Violated, forgetsCounts},
		{history.ExactlyOnce, 4, history.AppInputLost, judge.Inconclusive, cause{}},
		{history.ExactlyOnce, 7, history.AppInputLost, judge.Violated, countsAgain},
		{history.ExactlyOnce, 7, history.AppInputRepeated, judge.Inconclusive, cause{}},
		{history.ExactlyOnce, 4, history.AppInputRepeated, judge.Violated, forgetsCounts},
	} {
		s := newTrial(c.promise, 1)
		judgetest.Wants(t, s.Verdict(Counts), judge.NotApplicable, "values and state")
		s.Run.App.Count = "n"
		s.event(history.AppEventOp{Change: history.AppCounted, Token: s.last, Counts: []int{3}})
		s.fault("hold", func() {
			for _, outcome := range []history.Outcome{history.OK, history.Unknown, history.OK} {
				s.last++
				s.add(&history.AppInputOp{Token: s.last, At: at(int64(s.last - 1))[0], Key: 1}, outcome)
			}
		})
		s.event(history.AppEventOp{Change: history.AppCounted, Token: s.last, Counts: []int{c.count}})
		if c.input != "" {
			s.event(history.AppEventOp{Change: c.input, Token: s.last})
		}
		s.end()
		v := s.Verdict(Counts)
		if v.Outcome != c.want || c.want == judge.Violated && (v.Violations[0].Facts.App.Reason != c.cause.reason || *v.Violations[0].Facts.Cause != 1) {
			t.Errorf("%+v: %s, %s", c, v.Outcome, v.Reason)
		}
		judgetest.Wants(t, s.Verdict(NoLoss), judge.NotApplicable, "--count")
	}
}
