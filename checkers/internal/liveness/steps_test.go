package liveness

import (
	"testing"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// step is a clock-jump of n2, with the evidence that a driver gives.
func step(from, to int64, by time.Duration, steps int64) *history.Fault {
	return &history.Fault{
		ID: 1, Kind: chaos.ClockJump, Nodes: []int32{2}, Asked: from, Effective: from, HealAsked: to, Healed: to,
		Evidence: []history.Evidence{{Phase: "before", Count: int64(by)}, {Phase: "after", Count: steps}},
	}
}

// The step lasts from second 25 to 60, and the bound is 14 s.
func TestAStepOfAClockExcusesOnlyWhatWaitsForATimeout(t *testing.T) {
	for _, c := range []struct {
		name  string
		fails failing
		by    time.Duration
		steps int64
		want  judge.Outcome
	}{
		{"topics stand still", during("topic changes", 30, 55, 7), -time.Minute, 2, judge.Violated},
		{"for one failover", during("topic changes", 30, 42, 7), -time.Minute, 2, judge.Holds},
		{"after the healing", during("topic changes", 60, 85, 7), time.Minute, 2, judge.Violated},
		{"writes stand still", during("writes", 30, 55, 7), time.Minute, 2, judge.Violated},
		{"each new session expires", during("writes", 30, 55, 7), time.Minute, 40, judge.Holds},
		{"the steps are too small for that", during("writes", 30, 55, 7), time.Second, 40, judge.Violated},
		{"a dead member stays", during("rebalances", 30, 55, 0), -time.Minute, 2, judge.Holds},
		{"its deadline was set by a clock that was ahead", during("rebalances", 70, 99, 0), 40 * time.Second, 2, judge.Holds},
		{"not that far ahead", during("rebalances", 70, 99, 0), time.Second, 2, judge.Violated},
		{"or behind", during("rebalances", 70, 99, 0), -40 * time.Second, 2, judge.Violated},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newBusy(150, c.fails)
			s.Faults = append(s.Faults, step(s.at(25), s.at(60), c.by, c.steps))
			if v := s.Verdict(Progress); v.Outcome != c.want {
				t.Errorf("%s: %s", v.Outcome, v.Reason)
			}
		})
	}
}

// A controller that stands still cannot let replicas back in.
func TestAnISRThatShrinksAtAStepHidesNoStall(t *testing.T) {
	s := newBusy(80, during("topic changes", 30, 55, 7))
	s.Run.Server.MetadataLog = true
	s.ISR(s.at(0), "orders", "create_topic", 2, 1, 2, 3)
	s.ISR(s.at(27), "orders", "alter_partition", 2, 2, 3)
	s.Faults = append(s.Faults, step(s.at(25), s.at(60), -time.Minute, 2))
	judgetest.Wants(t, s.Verdict(Progress), judge.Violated, "with no fault but a step of a clock by -1m0s", judge.KindNoProgress)
}

func TestAStepOfAClockExcusesNoUnexpectedError(t *testing.T) {
	for kind, want := range map[string]judge.Outcome{chaos.ClockJump: judge.Violated, chaos.Pause: judge.Holds} {
		s := newBusy(80, during("commits", 30, 30.1, -1))
		f := step(s.at(25), s.at(35), -time.Second, 2)
		f.Kind, s.Faults = kind, append(s.Faults, f)
		if v := s.Verdict(ErrorsQuiet); v.Outcome != want {
			t.Errorf("%s: %s: %s", kind, v.Outcome, v.Reason)
		}
	}
}

func TestRecoveryIsJudgedAfterAStepOfAClock(t *testing.T) {
	s := newBusy(80, during("writes", 35, 60, 7))
	s.Faults = append(s.Faults, step(s.at(25), s.at(35), time.Second, 2))
	judgetest.Wants(t, s.Verdict(Recovery), judge.Violated, "after the end of fault 1", judge.KindWriteLate)
}
