package liveness

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// n1 leads, and is dead from second 10 to second 50. The profile allows 10 s beyond the session of
// 1 s.
func TestFailoverByWhatClientsSee(t *testing.T) {
	names := func(s *judgetest.Story, second int64, leader int32, isr ...int32) {
		for p := range int32(2) {
			s.Event(0, &history.PartitionSeen{Topic: "orders", Partition: p, Leader: leader, ISR: isr, Replicas: isr}).Time = s.Run.Phases[0].Start + second*1e9
		}
	}
	mute := func(s *judgetest.Story, until int64) { s.Mute(10, until, "i/o timeout") }
	gateway := func(s *judgetest.Story) { s.Run.Server.Gateway = true; names(s, 2, 0, 0) }
	for _, c := range []struct {
		name               string
		more               func(*judgetest.Story)
		recovery, progress judge.Outcome
	}{
		{"writes resume in time", func(s *judgetest.Story) { mute(s, 21) }, judge.Holds, judge.Holds},
		{"a second too late", func(s *judgetest.Story) { mute(s, 22) }, judge.Violated, judge.Holds},
		{"an outage of 30 s", func(s *judgetest.Story) { mute(s, 40) }, judge.Violated, judge.Violated},
		{"a new leader, which clients find late", func(s *judgetest.Story) { mute(s, 28); names(s, 20, 2, 2, 3) }, judge.Holds, judge.Holds},
		{"a new leader that never serves", func(s *judgetest.Story) { mute(s, 50); names(s, 20, 2, 2, 3) }, judge.Holds, judge.Violated},
		{"the fault ends before the bound", func(s *judgetest.Story) {
			mute(s, 22)
			s.Faults[0].HealAsked, s.Faults[0].Healed = s.Faults[0].Asked+11e9, s.Faults[0].Asked+12e9
		}, judge.Holds, judge.NotApplicable},
		{"the only replica is unavailable", func(s *judgetest.Story) { mute(s, 50); names(s, 2, 1, 1) }, judge.Holds, judge.NotApplicable},
		{"the same with shared storage", func(s *judgetest.Story) { mute(s, 50); names(s, 2, 1, 1); s.Run.Server.Replicas = 1 }, judge.Violated, judge.Violated},
		{"behind a gateway, in time", func(s *judgetest.Story) { gateway(s); mute(s, 26) }, judge.Holds, judge.Holds},
		{"behind a gateway, late", func(s *judgetest.Story) { gateway(s); mute(s, 27) }, judge.Violated, judge.Holds},
		{"the same with patient clients", func(s *judgetest.Story) { gateway(s); mute(s, 27); s.Run.Server.RequestTimeout = 5e9 }, judge.Holds, judge.Holds},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.LastingFault()
			s.Events, s.Run.Server = nil, &history.Server{Failover: 10e9, RequestTimeout: 3e9}
			names(s, 1, 1, 1, 2, 3)
			c.more(s)
			if v := s.Verdict(Recovery); v.Outcome != c.recovery {
				t.Errorf("recovery is %s: %s", v.Outcome, v.Reason)
			}
			if v := s.Verdict(Progress); v.Outcome != c.progress {
				t.Errorf("progress is %s: %s", v.Outcome, v.Reason)
			}
		})
	}
}

func TestNoFailoverIsJudgedWithoutABoundOrInAnOlderRun(t *testing.T) {
	for _, server := range []*history.Server{{RequestTimeout: 3e9}, {Failover: 10e9}} {
		if run := (&history.Run{Server: server}); Recovery.Needs.In(run) || judge.OutageBounds.In(run) {
			t.Errorf("%+v is judged", server)
		}
	}
}

// n1 is back at second 51. The profile allows 3 s, and a poll may be 1 s late.
func TestAReplicasReturnIsTimedByWhatClientsSee(t *testing.T) {
	verdict := func(inSync, fullAt int64) judge.Verdict {
		s := judgetest.LastingFault()
		s.Events, s.Run.Server = nil, &history.Server{Failover: 3e9, InSync: inSync, RequestTimeout: 3e9}
		names := func(second int64, isr ...int32) {
			s.Event(0, &history.PartitionSeen{Topic: "orders", Leader: 2, ISR: isr, Replicas: []int32{1, 2, 3}}).Time = s.Run.Phases[0].Start + second*1e9
		}
		names(1, 1, 2, 3)
		names(12, 2, 3)
		names(fullAt, 1, 2, 3)
		return s.Verdict(Recovery)
	}
	judgetest.Wants(t, verdict(3e9, 55), judge.Holds, "")
	judgetest.Wants(t, verdict(3e9, 56), judge.Violated, "the ISR was not full within 4s", judge.KindISRLate)
	judgetest.Wants(t, verdict(0, 56), judge.Holds, "")
}
