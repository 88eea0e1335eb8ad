package liveness

import (
	"fmt"
	"testing"
	"time"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// Slow operations near a stall are no violation. This includes stalls of the disk alone: other
// programs on the same disk can delay all writes of all nodes for seconds.
func TestLatencyQuiet(t *testing.T) {
	const all = time.Minute
	fault := func(s *judgetest.Story, from, to time.Duration) {
		begin := s.Run.Phases[0].Start
		s.Faults = append(s.Faults, &history.Fault{ID: len(s.Faults) + 1, Kind: "kill", Nodes: []int32{1}, Asked: begin + int64(from), Effective: begin + int64(from) + 1, HealAsked: begin + int64(to), Healed: begin + int64(to)})
	}
	stall := func(s *judgetest.Story, node int32, at time.Duration) {
		e := s.Event(node, &history.Stall{Nanos: 400 * judgetest.Millisecond})
		e.Time = s.Run.Phases[0].Start + int64(at)
	}
	for _, c := range []struct {
		name    string
		more    func(s *judgetest.Story)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"quick answers", func(*judgetest.Story) {}, judge.Holds, "the p99 of 1199 operations in fault-free time is within 2s", nil},
		{"one in two hundred late", func(s *judgetest.Story) { s.Delay(200, 0, all, 5*time.Second, false) }, judge.Holds, "", nil},
		{"one in fifty late", func(s *judgetest.Story) { s.Delay(50, 0, all, 3*time.Second, false) }, judge.Violated, "the p99 of 599 acks=all writes in fault-free time is 3.005s, above 2s", []string{judge.KindSlowInQuiet}},
		{"late, and then their outcome unknown", func(s *judgetest.Story) {
			s.Delay(50, 0, all, 3*time.Second, false)
			for _, op := range s.Ops {
				if op.Produce != nil && op.Complete-op.Invoke > 1e9 {
					op.Outcome, op.Produce.Offsets = history.Unknown, nil
				}
			}
		}, judge.Violated, "acks=all writes", []string{judge.KindSlowInQuiet}},
		{"late fetches", func(s *judgetest.Story) { s.Delay(50, 0, all, 3*time.Second, true) }, judge.Violated, "reads of acknowledged records in fault-free time is 3.002s", []string{judge.KindSlowInQuiet}},
		{"fetches that waited for something to come", func(s *judgetest.Story) {
			for _, op := range s.Ops {
				if op.Consume != nil {
					op.Invoke -= int64(10 * time.Second)
				}
			}
		}, judge.Holds, "", nil},
		{"late in a fault and soon after it", func(s *judgetest.Story) {
			fault(s, 10*time.Second, 15*time.Second)
			s.Delay(1, 10*time.Second, 20*time.Second, 4*time.Second, false)
		}, judge.Holds, "", nil},
		{"late long after a fault", func(s *judgetest.Story) {
			fault(s, 10*time.Second, 15*time.Second)
			s.Delay(10, 30*time.Second, all, 4*time.Second, false)
		}, judge.Violated, "", []string{judge.KindSlowInQuiet}},
		{"late while a core serves alone", func(s *judgetest.Story) {
			begin := s.Run.Phases[0].Start
			s.Run.Phases = append(s.Run.Phases, history.Phase{Name: "liveness", Start: begin + 10*1e9, End: begin + 20*1e9})
			s.Delay(1, 10*time.Second, 24*time.Second, 4*time.Second, false)
		}, judge.Holds, "", nil},
		{"late around a stall alone", func(s *judgetest.Story) {
			stall(s, 0, 20*time.Second)
			s.Delay(1, 19500*time.Millisecond, 20500*time.Millisecond, 3*time.Second, false)
		}, judge.Inconclusive, "the machine stalled meanwhile", nil},
		{"late around a stall of the disk alone", func(s *judgetest.Story) {
			e := s.Event(0, &history.Stall{What: history.StallDisk, Nanos: 5 * judgetest.Second})
			e.Time = s.Run.Phases[0].Start + int64(25*time.Second)
			s.Delay(1, 21*time.Second, 24*time.Second, 4*time.Second, false)
		}, judge.Inconclusive, "the machine's disk stalled meanwhile, for 5s until 25.000 s", nil},
		{"late around a stall and elsewhere", func(s *judgetest.Story) {
			stall(s, 0, 20*time.Second)
			s.Delay(10, 0, all, 3*time.Second, false)
		}, judge.Violated, "", []string{judge.KindSlowInQuiet}},
		{"faults all the time", func(s *judgetest.Story) { fault(s, 0, all) }, judge.NotApplicable, "not enough data: 0 acks=all writes", nil},
		{"a fault that was never healed", func(s *judgetest.Story) { fault(s, time.Second, all); s.Faults[0].Healed = 0 }, judge.NotApplicable, "not enough data", nil},
		{"a network that loses messages", func(s *judgetest.Story) {
			s.Run.Noise = []string{"messages are lost"}
			s.Delay(50, 0, all, 3*time.Second, false)
		}, judge.NotApplicable, "this simulated machine is never quiet: messages are lost", nil},
		{"the harness failed", func(s *judgetest.Story) {
			s.Run.HarnessError = "disk full"
			s.Delay(50, 0, all, 3*time.Second, false)
		}, judge.Inconclusive, "the harness failed: disk full", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.CalmRun()
			c.more(s)
			judgetest.Wants(t, s.Verdict(LatencyQuiet), c.outcome, c.reason, c.kinds...)
		})
	}
}

func TestLatencyQuietOfFewOperations(t *testing.T) {
	s := judgetest.CalmRun()
	s.Ops = s.Ops[:2*(quietSamples-1)]
	s.Delay(2, 0, time.Minute, 3*time.Second, false)
	v := s.Verdict(LatencyQuiet)
	judgetest.Wants(t, v, judge.NotApplicable, fmt.Sprintf("%d acks=all writes were seen in fault-free time, and %d are needed", quietSamples-1, quietSamples))
}
