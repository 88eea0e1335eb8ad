package judge_test

import (
	"testing"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/liveness"
	"soak/history"
)

// Each trouble is excused by a fault of the requests that it depends on, and by no other.
func TestAFaultOfRequestsExcusesOnlyWhatItExplains(t *testing.T) {
	for _, c := range []struct {
		name     string
		story    func() *judgetest.Story
		trouble  func(*judgetest.Story)
		checker  *judge.Entry
		from, to int64
		explains history.Request // "": none does
	}{
		{"plain writes fail", judgetest.CalmRun, func(s *judgetest.Story) {
			for _, op := range s.Ops {
				if op.Produce != nil {
					op.Produce.Idempotent = false
				}
			}
			s.Refuse(1, 10*time.Second, 30*time.Second)
		}, liveness.ErrorsQuiet, 10, 30, history.RequestProduce},
		{"writes fail long after it", judgetest.CalmRun, func(s *judgetest.Story) { s.Refuse(1, 45*time.Second, time.Minute) }, liveness.ErrorsQuiet, 10, 30, ""},
		{"writes are slow", judgetest.CalmRun, func(s *judgetest.Story) { s.Delay(2, 10*time.Second, 25*time.Second, 3*time.Second, false) }, liveness.LatencyQuiet, 10, 30, history.RequestProduce},
		{"reads are slow", judgetest.CalmRun, func(s *judgetest.Story) { s.Delay(2, 10*time.Second, 25*time.Second, 3*time.Second, true) }, liveness.LatencyQuiet, 10, 30, history.RequestFetch},
		{"no writes while a node is down", judgetest.LastingFault, func(s *judgetest.Story) { s.Mute(10, 50, "EOF") }, liveness.Progress, 8, 50, history.RequestProduce},
		{"no writes after a node is back", judgetest.LastingFault, func(s *judgetest.Story) {
			s.Faults[0].HealAsked, s.Faults[0].Healed = s.Faults[0].Asked+5e9, s.Faults[0].Asked+6e9
			s.Mute(10, 40, "EOF")
		}, liveness.Recovery, 8, 40, history.RequestProduce},
		{"no writes after the fault itself", judgetest.LastingFault, func(s *judgetest.Story) {
			s.Faults[0].HealAsked, s.Faults[0].Healed = s.Faults[0].Asked+5e9, s.Faults[0].Asked+6e9
			s.Mute(10, 60, "EOF")
		}, liveness.Recovery, 8, 25, ""},
	} {
		for _, r := range []history.Request{history.RequestProduce, history.RequestFetch, history.RequestEndTxn, history.RequestOffsetCommit} {
			t.Run(c.name+"/"+string(r), func(t *testing.T) {
				s := c.story()
				c.trouble(s)
				s.Intercept(r, c.from, c.to)
				if v := s.Verdict(c.checker); (v.Outcome == judge.Violated) == (r == c.explains) {
					t.Errorf("%s: %s", v.Outcome, v.Reason)
				}
			})
		}
	}
}

func TestAFaultOfRequestsExcusesNoLateFailover(t *testing.T) {
	s := judgetest.OutageStory(chaos.Kill)
	kill := s.Faults[0]
	s.TakesOver(9)
	s.Ends(30)
	s.Faults = append(s.Faults, &history.Fault{
		ID: 2, Kind: chaos.RequestDrop, Request: history.RequestProduce, Nodes: []int32{1, 2, 3},
		Asked: kill.Asked - 1e9, Effective: kill.Asked - 1e9, HealAsked: s.Now, Healed: s.Now,
	})
	judgetest.Wants(t, s.Verdict(liveness.Recovery), judge.Violated, "took over", judge.KindFailoverLate)
}

// A node is not paused by a fault of the requests to it, so its stall is the machine's.
func TestAStallDuringAFaultOfRequestsIsStillAnExcuse(t *testing.T) {
	s := judgetest.CalmRun()
	s.Intercept(history.RequestEndTxn, 5, 50)
	s.Delay(1, 20*time.Second, 21*time.Second, 2*time.Second, false)
	s.Event(1, &history.Stall{Nanos: 3e9}).Time = s.Run.Phases[0].Start + 23e9
	if v := s.Verdict(liveness.LatencyQuiet); v.Outcome == judge.Violated {
		t.Errorf("%s: %s", v.Outcome, v.Reason)
	}
}
