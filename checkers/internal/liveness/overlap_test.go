package liveness

import (
	"fmt"
	"slices"
	"testing"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// otherFault is a fault beside the kill of n1. Its times are seconds of the load.
type otherFault struct {
	kind     string
	node     int32
	from, to int64
}

func (o otherFault) addTo(s *judgetest.Story) {
	from, to := s.Run.Phases[0].Start+o.from*1e9, s.Run.Phases[0].Start+o.to*1e9
	s.Faults = append(s.Faults, &history.Fault{ID: len(s.Faults) + 1, Kind: o.kind, Nodes: []int32{o.node}, Asked: from, Effective: from, HealAsked: to, Healed: to})
}

// rulingOn is the excuse of a late failover, "violated" if it has none, and "" if there is none.
func rulingOn(v judge.Verdict) string {
	if slices.ContainsFunc(v.Violations, func(x judge.Violation) bool { return x.Kind == judge.KindFailoverLate }) {
		return "violated"
	}
	for _, e := range v.Excused {
		if e.Kind == judge.KindFailoverLate {
			return string(e.Excuse)
		}
	}
	return ""
}

// n1 leads, and is dead from second 10 to second 50. A failover may take 6 s, and a poll 1 s more.
func TestAnotherFaultExtendsTheBoundOfAFailover(t *testing.T) {
	const excused, doubtful = string(judge.ExcuseOtherFault), string(judge.ExcuseLittleCalm)
	for _, c := range []struct {
		name   string
		nodes  int
		others []otherFault
		isr    []int32 // from second 11 on
		handed bool    // n1 becomes the leader only in second 11
		moved  int64
		want   string
	}{
		{name: "in time in spite of it", others: []otherFault{{chaos.Stop, 1, 5, 8}}, moved: 15},
		{name: "soon after it, within the longer bound", others: []otherFault{{chaos.Stop, 1, 5, 8}}, moved: 19, want: excused},
		{name: "soon after it, late", others: []otherFault{{chaos.Stop, 1, 5, 8}}, moved: 22, want: "violated"},
		{name: "elected while it dies, in time", handed: true, moved: 17},
		{name: "elected while it dies, late", handed: true, moved: 19, want: "violated"},
		{name: "it interrupts, within the longer bound", others: []otherFault{{chaos.Pause, 3, 11, 20}}, moved: 22, want: excused},
		{name: "it interrupts, late", others: []otherFault{{chaos.Pause, 3, 11, 20}}, moved: 34, want: "violated"},
		{name: "it leaves no majority", others: []otherFault{{chaos.Pause, 3, 11, 49}}, moved: 52, want: excused},
		{name: "it leaves a majority", nodes: 5, others: []otherFault{{chaos.Pause, 3, 11, 49}}, moved: 25, want: "violated"},
		{name: "it leaves nobody in sync", others: []otherFault{{chaos.Kill, 3, 5, 9}}, isr: []int32{1}, moved: 52, want: excused},
		{name: "it only slows a node", others: []otherFault{{chaos.Delay, 3, 5, 55}}, moved: 40, want: doubtful},
		{name: "short ones keep coming", others: []otherFault{{chaos.Pause, 3, 14, 15}, {chaos.Pause, 3, 24, 25}, {chaos.Pause, 3, 34, 35}}, moved: 40, want: doubtful},
	} {
		for _, polled := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, polled %t", c.name, polled), func(t *testing.T) {
				s := judgetest.LastingFault()
				s.Events, s.Ops, s.Run.Nodes = nil, nil, max(3, c.nodes)
				s.Run.Server = &history.Server{Failover: 5e9, InSync: 5e9, RequestTimeout: 3e9, MetadataLog: !polled}
				names := func(second int64, leader int32, isr ...int32) {
					at := s.Run.Phases[0].Start + second*1e9
					if polled {
						s.Event(0, &history.PartitionSeen{Topic: "orders", Leader: leader, ISR: isr, Replicas: []int32{1, 2, 3}}).Time = at
					} else {
						s.ISR(at, "orders", "alter_partition", leader, isr...)
					}
				}
				s.Index = 0
				if c.handed {
					names(1, 2, 1, 2)
					names(11, 1, 1, 2)
				} else {
					names(1, 1, 1, 2)
				}
				if c.isr != nil {
					names(11, -1, c.isr...)
				}
				names(c.moved, 2, 2, 3)
				for _, other := range c.others {
					other.addTo(s)
				}
				if v := s.Verdict(Recovery); rulingOn(v) != c.want {
					t.Errorf("got %q, want %q: %s", rulingOn(v), c.want, v.Reason)
				}
			})
		}
	}
}

// The reference broker has 3 s for a failover. Its other fault ended 1 s before this one.
func TestAnEarlierFaultExtendsTheBoundOfTheReferenceBroker(t *testing.T) {
	for took, want := range map[float64]string{4.5: string(judge.ExcuseOtherFault), 5.5: "violated"} {
		s := judgetest.OutageStory(chaos.PowerLoss)
		s.Faults[0].HealAsked += 10 * judgetest.Second
		s.Faults[0].Healed = s.Faults[0].HealAsked
		s.AlsoBreaks(chaos.Pause, 3, -1.5, -1)
		s.TakesOver(took)
		s.Ends(40)
		if v := s.Verdict(Recovery); rulingOn(v) != want {
			t.Errorf("after %v s: got %q, want %q: %s", took, rulingOn(v), want, v.Reason)
		}
	}
}

// n1 is dead from second 10 to second 50, and another fault ended at second 9. The plain bound is
// 16 s.
func TestAnEarlierFaultExtendsTheBoundOfWrites(t *testing.T) {
	verdict := func(back int64) judge.Verdict {
		s := judgetest.LastingFault()
		otherFault{chaos.Pause, 3, 5, 9}.addTo(s)
		s.Mute(10, back, "i/o timeout")
		return s.Verdict(Progress)
	}
	judgetest.WantsExcused(t, verdict(27), judge.Holds, "no-writes by other-fault")
	judgetest.Wants(t, verdict(29), judge.Violated, "orders-1", judge.KindNoWrites)
}

// Faults come every 6 s, so the bound of 9 s for a write never runs out.
func TestAnOutageAcrossShortFaultsIsNotIgnored(t *testing.T) {
	for back, want := range map[int64]judge.Outcome{20: judge.Holds, 35: judge.Inconclusive} {
		s := judgetest.LastingFault()
		s.Faults = nil
		for from := int64(10); from < 50; from += 6 {
			otherFault{chaos.Pause, 3, from, from + 1}.addTo(s)
		}
		s.Mute(10, back, "i/o timeout")
		judgetest.Wants(t, s.Verdict(Recovery), want, "")
	}
}

// n3 is back at second 9, and n1 is dead from second 10 on. n3 has 9 s + 3 s to get in sync.
func TestAReplicaMustReturnWhileAnotherNodeIsAway(t *testing.T) {
	for inSync, want := range map[int64]judge.Outcome{22: judge.Holds, 30: judge.Violated} {
		s := judgetest.LastingFault()
		s.Run.RecordTopics[0].Partitions = 1
		otherFault{chaos.Kill, 3, 5, 9}.addTo(s)
		begin := s.Run.Phases[0].Start
		s.ISR(begin+6e9, "orders", "change_isr", 1, 1, 2)
		s.ISR(begin+11e9, "orders", "set_partition_leader", 2, 2)
		s.ISR(begin+inSync*1e9, "orders", "change_isr", 2, 2, 3)
		s.ISR(begin+52e9, "orders", "change_isr", 2, 1, 2, 3)
		if v := s.Verdict(Recovery); v.Outcome != want {
			t.Errorf("in sync at second %d: %s: %s", inSync, v.Outcome, v.Reason)
		}
	}
}
