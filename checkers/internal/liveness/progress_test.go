package liveness

import (
	"slices"
	"strings"
	"testing"
	"time"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// A partition counts as served only if clients tried to write to it. If nobody tried, or too few
// replicas were in sync, nothing is judged.
func TestProgress(t *testing.T) {
	// The bound is 3 s for the failover, 1 s for the ISR and 12 s for clients.
	for _, c := range []struct {
		name    string
		more    func(s *judgetest.Story)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"writes go on", func(*judgetest.Story) {}, judge.Holds, "while a majority was healthy, 4 times", nil},
		{"late, within the bound", func(s *judgetest.Story) { s.Mute(10, 25, "i/o timeout") }, judge.Holds, "", nil},
		{"none for the whole fault", func(s *judgetest.Story) { s.Mute(10, 60, "i/o timeout") }, judge.Violated,
			"orders-1: no write was acknowledged for 40s, above 16s, while fault 1 (kill of n1) left a majority healthy", []string{judge.KindNoWrites}},
		{"none any more, after some", func(s *judgetest.Story) { s.Mute(20, 60, "i/o timeout") }, judge.Violated, "orders-1", []string{judge.KindNoWrites}},
		{"none after the fault alone", func(s *judgetest.Story) { s.Mute(50, 60, "i/o timeout") }, judge.Holds, "", nil},
		{"refused for want of replicas", func(s *judgetest.Story) { s.Mute(10, 60, "NOT_ENOUGH_REPLICAS (19)") }, judge.Holds, "while a majority was healthy, 2 times", nil},
		{"refused for want of replicas at last", func(s *judgetest.Story) {
			s.Mute(10, 40, "i/o timeout")
			s.Mute(40, 60, "NOT_ENOUGH_REPLICAS (19)")
		}, judge.Violated, "orders-1: no write was acknowledged for 30.5s, above 16s", []string{judge.KindNoWrites}},
		{"nobody tried", func(s *judgetest.Story) {
			s.Mute(10, 60, "")
			kept := s.Ops[:0]
			for _, op := range s.Ops {
				if op.Outcome == history.OK {
					kept = append(kept, op)
				}
			}
			s.Ops = kept
		}, judge.Holds, "while a majority was healthy, 2 times", nil},
		{"nobody tried, in any partition", func(s *judgetest.Story) {
			s.Ops = slices.DeleteFunc(s.Ops, func(op *history.Operation) bool { return op.Invoke >= s.Faults[0].Asked })
		}, judge.NotApplicable, "in no partition did clients try to write early and often enough", nil},
		{"nobody tried for long, and then none is acknowledged", func(s *judgetest.Story) {
			s.Faults[0].HealAsked, s.Faults[0].Healed = s.Faults[0].Asked+45e9, s.Faults[0].Asked+46e9
			s.Mute(29, 60, "i/o timeout")
			from := s.Faults[0].Asked
			s.Ops = slices.DeleteFunc(s.Ops, func(op *history.Operation) bool {
				return op.Produce.Partition == 1 && op.Invoke >= from && op.Invoke < from+18e9
			})
		}, judge.Violated, "orders-1: no write was acknowledged for", []string{judge.KindNoWrites}},
		{"two of three nodes", func(s *judgetest.Story) {
			s.Mute(10, 60, "i/o timeout")
			s.Faults[0].Nodes = []int32{1, 2}
		}, judge.NotApplicable, "not enough data", nil},
		{"a short fault", func(s *judgetest.Story) {
			s.Mute(10, 30, "i/o timeout")
			s.Faults[0].HealAsked, s.Faults[0].Healed = s.Faults[0].Asked+10e9, s.Faults[0].Asked+11e9
		}, judge.Holds, "without a fault; no fault that leaves a healthy majority lasted for 16s on its own", nil},
		{"another fault soon", func(s *judgetest.Story) {
			s.Mute(10, 60, "i/o timeout")
			at := s.Faults[0].Asked + 12e9
			s.Faults = append(s.Faults, &history.Fault{ID: 2, Kind: "pause", Nodes: []int32{2}, Asked: at, Effective: at, HealAsked: at + 5e9, Healed: at + 5e9})
		}, judge.Violated, "no write was acknowledged for 20s, above 16s", []string{judge.KindNoWrites}},
		{"an ISR that was not full before, and is too small now", func(s *judgetest.Story) {
			s.Run.Contract.MinISR = 2
			s.Mute(10, 60, "i/o timeout")
			for p := range int32(2) {
				e := s.Event(2, &history.Apply{Index: 9 + uint64(p), Outcome: history.Applied, Changes: []history.PartitionChange{{Topic: "orders", Partition: p, Leader: 1, ISR: []int32{1, 2}, Replicas: []int32{1, 2, 3}}}})
				e.Time = s.Faults[0].Asked - 1
			}
		}, judge.NotApplicable, "not enough data", nil},
		{"a stall of the machine", func(s *judgetest.Story) {
			s.Mute(10, 60, "i/o timeout")
			s.Event(0, &history.Stall{Nanos: 1e9}).Time = s.Faults[0].Asked + 5e9
		}, judge.Inconclusive, "the machine stalled meanwhile", nil},
		{"clocks made wrong", func(s *judgetest.Story) {
			s.Mute(10, 60, "i/o timeout")
			s.Faults = append(s.Faults, &history.Fault{ID: 2, Kind: "clock-jump", Nodes: []int32{2}})
		}, judge.Inconclusive, "a fault changed clocks", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.LastingFault()
			c.more(s)
			judgetest.Wants(t, s.Verdict(Progress), c.outcome, c.reason, c.kinds...)
		})
	}
}

// A standstill: longer faults, and several at once, while nothing begins or ends.
func TestStandstill(t *testing.T) {
	// The bound is 16 s of progress and 9 s for full ISRs. n1 is dead from second 10 on.
	mute := func(s *judgetest.Story) { s.Mute(10, 60, "i/o timeout") }
	never := func(s *judgetest.Story) { s.Faults[0].HealAsked, s.Faults[0].Healed = 0, 0 }
	isr := func(s *judgetest.Story, at int64, isr ...int32) {
		for p := range int32(2) {
			s.Index++
			e := s.Event(2, &history.Apply{Index: s.Index, Outcome: history.Applied, Changes: []history.PartitionChange{{Topic: "orders", Partition: p, Leader: isr[0], ISR: isr, Replicas: []int32{1, 2, 3}}}})
			e.Time = s.Run.Phases[0].Start + at*1e9
		}
	}
	fault := func(s *judgetest.Story, kind string, from, to int64, nodes ...int32) {
		begin := s.Run.Phases[0].Start
		f := &history.Fault{ID: len(s.Faults) + 1, Kind: kind, Nodes: nodes, Asked: begin + from*1e9, Effective: begin + from*1e9, HealAsked: begin + to*1e9, Healed: begin + to*1e9}
		s.Faults = append(s.Faults, f)
	}
	for _, c := range []struct {
		name    string
		more    func(s *judgetest.Story)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"writes go on", never, judge.Holds, "while a majority was healthy, 2 times", nil},
		{"a fault that was never healed", func(s *judgetest.Story) { never(s); mute(s) }, judge.Violated,
			"orders-1: no write was acknowledged for 50s, above 25s, while fault 1 (kill of n1) left a majority of the nodes and enough of its ISR healthy", []string{judge.KindStandstill}},
		{"whose healing had no end", func(s *judgetest.Story) { s.Faults[0].Healed = 0; mute(s) }, judge.Violated, "", []string{judge.KindNoWrites}},
		{"two faults of one node", func(s *judgetest.Story) { never(s); mute(s); fault(s, "partition", 12, 58, 1) }, judge.Violated, "fault 1 (kill of n1) and fault 2 (partition of n1)", []string{judge.KindStandstill}},
		{"an ISR that was not full", func(s *judgetest.Story) { never(s); mute(s); isr(s, 5, 1, 2) }, judge.Violated, "orders-1", []string{judge.KindStandstill}},
		{"a write within the bound", func(s *judgetest.Story) { never(s); s.Mute(10, 33, "i/o timeout"); s.Mute(35, 58, "i/o timeout") }, judge.Holds, "", nil},

		{"all of the ISR is dead", func(s *judgetest.Story) { never(s); mute(s); isr(s, 5, 1) }, judge.NotApplicable, "", nil},
		{"the ISR shrinks to the dead", func(s *judgetest.Story) { never(s); mute(s); isr(s, 20, 1) }, judge.NotApplicable, "", nil},
		{"too few in sync for min.insync.replicas", func(s *judgetest.Story) { never(s); mute(s); isr(s, 5, 1, 2); s.Run.Contract.MinISR = 2 }, judge.NotApplicable, "", nil},
		{"refused for want of replicas", func(s *judgetest.Story) { never(s); s.Mute(10, 60, "NOT_ENOUGH_REPLICAS (19)") }, judge.Holds, "while a majority was healthy, 1 time", nil},
		{"refused for want of replicas while a leader's view may lag", func(s *judgetest.Story) {
			never(s)
			s.Mute(10, 40, "i/o timeout")
			s.Mute(18, 19, "NOT_ENOUGH_REPLICAS (19)")
		}, judge.Holds, "while a majority was healthy, 1 time", nil},
		{"refused for want of replicas while a leader's view may lag, and nothing for longer than the bound after it", func(s *judgetest.Story) { never(s); mute(s); s.Mute(18, 19, "NOT_ENOUGH_REPLICAS (19)") }, judge.Violated,
			"orders-1: no write was acknowledged for 41", []string{judge.KindStandstill}},
		{"refused for want of replicas once, when no view lags any more", func(s *judgetest.Story) { never(s); mute(s); s.Mute(40, 41, "NOT_ENOUGH_REPLICAS (19)") }, judge.Violated,
			"orders-1: no write was acknowledged for 50s", []string{judge.KindStandstill}},
		{"two of three nodes", func(s *judgetest.Story) { never(s); mute(s); fault(s, "pause", 10, 60, 2) }, judge.NotApplicable, "", nil},
		{"another node ended by itself", func(s *judgetest.Story) {
			never(s)
			mute(s)
			s.Event(0, &history.Exit{Of: 2, Code: 1}).Time = s.Run.Phases[0].Start + 11e9
		}, judge.NotApplicable, "", nil},
		{"a node that is slow beside it", func(s *judgetest.Story) { never(s); mute(s); fault(s, "slow-disk", 9, 60, 2) }, judge.NotApplicable, "", nil},
		{"other faults come and go", func(s *judgetest.Story) {
			never(s)
			mute(s)
			fault(s, "pause", 20, 22, 2)
			fault(s, "pause", 45, 46, 3)
		}, judge.NotApplicable, "", nil},
		{"nobody tried", func(s *judgetest.Story) {
			never(s)
			mute(s)
			s.Ops = slices.DeleteFunc(s.Ops, func(op *history.Operation) bool { return op.Outcome != history.OK })
		}, judge.Holds, "while a majority was healthy, 1 time", nil},
		{"nobody tried, in any partition", func(s *judgetest.Story) {
			never(s)
			s.Ops = slices.DeleteFunc(s.Ops, func(op *history.Operation) bool { return op.Invoke >= s.Faults[0].Asked })
		}, judge.NotApplicable, "in no partition did clients try to write early and often enough", nil},
		{"no fault is active", func(s *judgetest.Story) {
			mute(s)
			s.Faults[0].HealAsked, s.Faults[0].Healed = s.Faults[0].Asked+1e9, s.Faults[0].Asked+2e9
		}, judge.Violated, "orders-1: no write was acknowledged for 38.1s without a fault", []string{judge.KindNoProgress}},
		{"a stall in its middle", func(s *judgetest.Story) {
			never(s)
			mute(s)
			s.Event(0, &history.Stall{Nanos: 1e9}).Time = s.Run.Phases[0].Start + 36e9
		}, judge.Inconclusive, "the machine stalled meanwhile", nil},
		{"long after a stall", func(s *judgetest.Story) {
			never(s)
			mute(s)
			s.Event(0, &history.Stall{Nanos: 1e9}).Time = s.Run.Phases[0].Start + 15e9
		}, judge.Violated, "", []string{judge.KindStandstill}},
		{"the harness failed", func(s *judgetest.Story) { never(s); mute(s); s.Run.HarnessError = "no more disk" }, judge.Inconclusive, "the harness failed", nil},
		{"clocks made wrong", func(s *judgetest.Story) { never(s); mute(s); fault(s, "clock-jump", 2, 4, 2) }, judge.Inconclusive, "a fault changed clocks", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.LastingFault()
			c.more(s)
			judgetest.Wants(t, s.Verdict(Progress), c.outcome, c.reason, c.kinds...)
		})
	}
}

// Of a cluster that Soak did not start, only clients tell. A fault begins there when all replicas are
// in sync, soon after the one before.
func TestProgressOfAClusterThatRanAlready(t *testing.T) {
	for _, c := range []struct {
		name    string
		more    func(s *judgetest.Story)
		outcome judge.Outcome
		reason  string
	}{
		{"writes go on", func(*judgetest.Story) {}, judge.Holds, "while a majority was healthy, 2 times"},
		{"none for the whole fault", func(s *judgetest.Story) { s.Mute(10, 60, "i/o timeout") }, judge.Violated,
			"orders-1: no write was acknowledged for 40s, above 37s, while fault 1 (kill of n1) left a majority healthy"},
		{"its broker had the only replica", func(s *judgetest.Story) {
			s.Mute(10, 60, "i/o timeout")
			s.Run.RecordTopics[0].Assigned = [][]int32{{2}, {1}}
		}, judge.Holds, "while a majority was healthy, 1 time"},
		{"other topics suffer as well, and the fault is healed for that", func(s *judgetest.Story) {
			s.Mute(10, 36, "i/o timeout")
			f := s.Faults[0]
			f.HealAsked, f.Healed = f.Asked+26e9, f.Asked+27e9
			s.Event(0, &history.TopicsSeen{Lagging: 6, Endangered: "audit-0"}).Time = f.HealAsked - 1e8
		}, judge.Violated, "orders-1: no write was acknowledged for 26s, above 22s, while fault 1"},
		{"the machine stalls while broker 0 is unavailable", func(s *judgetest.Story) {
			s.Mute(10, 60, "i/o timeout")
			s.Run.RecordTopics[0].Replicas, s.Faults[0].Nodes = []int32{0, 1, 2}, []int32{0}
			s.Event(0, &history.Stall{Nanos: 10e9}).Time = s.Faults[0].Asked + 20e9
		}, judge.Inconclusive, "stall"},
		{"another topic suffers alone", func(s *judgetest.Story) {
			s.Mute(10, 24, "i/o timeout")
			f := s.Faults[0]
			f.HealAsked, f.Healed = f.Asked+26e9, f.Asked+27e9
			s.Event(0, &history.TopicsSeen{Lagging: 6, Endangered: "audit-0"}).Time = f.HealAsked - 1e8
		}, judge.Holds, "2 times"},
		{"too few replicas are left", func(s *judgetest.Story) { s.Mute(10, 60, "NOT_ENOUGH_REPLICAS (19)") }, judge.Holds, "1 time"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.LastingFault()
			s.Events = nil
			s.Run.Attached, s.Run.SessionTimeout = &history.Attached{BrokenBy: "containers of shop"}, int64(9*time.Second)
			at := s.Faults[0].Asked
			s.Faults = append(s.Faults, &history.Fault{ID: 2, Kind: "pause", Nodes: []int32{2}, Asked: at - 9e9, Effective: at - 9e9, HealAsked: at - 6e9, Healed: at - 5e9})
			c.more(s)
			v := s.Verdict(Progress)
			if v.Outcome != c.outcome || !strings.Contains(v.Reason, c.reason) {
				t.Errorf("%s: %s", v.Outcome, v.Reason)
			}
		})
	}
}

func TestStarvationOutlastsItselfOnlyIfItLeftNobodyToLead(t *testing.T) {
	for name, c := range map[string]struct {
		isr      []int32
		pressure int
		want     judge.Outcome
	}{
		"only the dead node is left": {[]int32{1}, 99, judge.Inconclusive},
		"another could lead":         {[]int32{1, 2}, 99, judge.Violated},
		"the machine was idle":       {[]int32{1}, 10, judge.Violated},
	} {
		s := judgetest.LastingFault()
		s.Mute(10, 60, "i/o timeout")
		at := s.Faults[0].Asked + 1e9
		shrunk := history.PartitionChange{Topic: "orders", Partition: 1, Leader: 1, ISR: c.isr, Replicas: []int32{1, 2, 3}}
		s.Event(2, &history.Apply{Index: 9, Outcome: history.Applied, Changes: []history.PartitionChange{shrunk}}).Time = at
		if v := judgetest.Feed(Progress.Make(judgetest.Pressed(&s.Run, at-6e9, at+1e9, c.pressure)), s); v.Outcome != c.want {
			t.Errorf("%s: %s, %s", name, v.Outcome, v.Reason)
		}
	}
}
