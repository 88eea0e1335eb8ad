package resources

import (
	"slices"
	"strings"
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// working is a run of three nodes with n measurements, one a second. cores is what a node takes.
func working(n int64, cores func(at int64, node int32) float64) (*judgetest.Story, []*history.Metric) {
	s, metrics := measured(n, nil)
	for i, m := range metrics {
		for j := range m.Nodes {
			m.Nodes[j].Cores = cores(int64(i+1), m.Nodes[j].Node)
		}
	}
	return s, metrics
}

// usual is what a healthy node takes with 500 records a second.
func usual(at int64, node int32) float64 { return 0.08 + float64((at*7+int64(node)*3)%10)/200 }

func TestProcessorTimeThatTheLoadExplains(t *testing.T) {
	for _, tt := range []struct {
		name  string
		load  int64
		cores func(at int64, node int32) float64
	}{
		{"500 records a second", 500, usual},
		{"two seconds of garbage collection on four cores", 500, func(at int64, node int32) float64 {
			if at%20 < 2 && node == 2 {
				return 4
			}
			return usual(at, node)
		}},
		{"one node that leads all partitions, under much load", 100_000, func(_ int64, node int32) float64 {
			if node == 2 {
				return 0.36
			}
			return 0.1
		}},
		{"a machine that other work slows down", 500, func(at int64, node int32) float64 {
			if at > 30 {
				return 2.5 * usual(at, node)
			}
			return usual(at, node)
		}},
		{"each record in a request of its own", 10_000, func(int64, int32) float64 { return 1.2 }},
		{"more topics by and by", 500, func(at int64, node int32) float64 { return usual(at, node) * (1 + float64(at)/30) }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s, m := working(100, tt.cores)
			for _, x := range m {
				x.Acked = tt.load
			}
			judgetest.Wants(t, resourcesOf(s, m), judge.NotApplicable, "the load explains the processor time of all nodes")
		})
	}
	s, m := working(600, usual)
	judgetest.Wants(t, resourcesOf(s, m), judge.Holds, "nothing grew without bound in 3 boots of nodes, and the load explains")
}

func TestNodesThatAreBusyForNothing(t *testing.T) {
	for _, tt := range []struct {
		name  string
		load  int64
		cores func(at int64, node int32) float64
		says  []string
	}{
		{"one loop that never waits", 500, func(at int64, node int32) float64 {
			if node == 2 && at >= 20 {
				return 1
			}
			return 0.1
		}, []string{"n2 in boot 1 has taken 1.00 cores since 25.000 s, in 21 s without faults; n1 took 0.10, n3 took 0.10"}},
		{"no load at all", 0, func(_ int64, node int32) float64 {
			if node == 2 {
				return 0.9
			}
			return 0.02
		}, []string{"n2 "}},
		{"much load", 100_000, func(at int64, node int32) float64 {
			if node == 2 && at >= 20 {
				return 1.25
			}
			return 0.25
		}, []string{"n2 "}},
		{"a machine that has too much to do", 500, func(at int64, node int32) float64 {
			if node == 2 && at >= 20 {
				return []float64{0.9, 0.28, 0.5, 0.4, 0.2}[at%5]
			}
			return 0.06
		}, []string{"n2 "}},
		{"one node after the other", 500, func(at int64, node int32) float64 {
			if at >= 10*int64(node) {
				return 0.66
			}
			return 0.1
		}, []string{"n1 ", "n2 ", "n3 "}},
		{"all from the start", 500, func(int64, int32) float64 { return 1.3 }, []string{"n1 ", "n2 ", "n3 "}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s, m := working(40, tt.cores)
			for _, x := range m {
				x.Acked = tt.load
			}
			v := resourcesOf(s, m)
			judgetest.Wants(t, v, judge.Violated, "", slices.Repeat([]string{KindBusy}, len(tt.says))...)
			for i, x := range v.Violations {
				if !strings.HasPrefix(x.Sentence, tt.says[i]) || len(x.Nodes) != 1 || len(x.Evidence) != 6 {
					t.Errorf("violation %+v, want one that says %q", x, tt.says[i])
				}
			}
		})
	}
}

// A fault gives nodes work, and so does catching up after it.
func TestWorkOfFaultsIsExplained(t *testing.T) {
	run := func(busy func(at int64) bool, inSync int64) judge.Verdict {
		s, m := working(60, func(at int64, node int32) float64 {
			if node == 2 && busy(at) {
				return 1
			}
			return 0.1
		})
		start := s.Run.Phases[1].Start
		s.Faults = []*history.Fault{{ID: 1, Kind: "kill", Nodes: []int32{2}, Asked: start + 10*judgetest.Second, Healed: start + 20*judgetest.Second}}
		for _, change := range []struct {
			at  int64
			isr []int32
		}{{1, []int32{1, 2, 3}}, {12, []int32{1, 3}}, {inSync, []int32{1, 2, 3}}} {
			a := judgetest.TopicCommand("alter_partition", "orders")
			a.Changes = []history.PartitionChange{{Topic: "orders", Replicas: []int32{1, 2, 3}, ISR: change.isr}}
			s.Now = start + change.at*judgetest.Second
			s.Enter(1, 1, a, 1)
		}
		return resourcesOf(s, m)
	}
	judgetest.Wants(t, run(func(at int64) bool { return at > 10 && at <= 29 }, 28), judge.NotApplicable, "the load explains")
	judgetest.Wants(t, run(func(at int64) bool { return at > 10 && at <= 29 }, 21), judge.Violated, "n2 in boot 1 has taken 1.00 cores since 29.000 s, in 6 s", KindBusy)
	judgetest.Wants(t, run(func(at int64) bool { return at > 10 && at <= 50 }, 59), judge.Violated, "n2 in boot 1 has taken 1.00 cores since 37.000 s, in 19 s", KindBusy) // it never catches up
}

func TestTooLittleToSeeAnyNodeBusy(t *testing.T) {
	s, m := working(4, func(int64, int32) float64 { return 2 })
	judgetest.Wants(t, resourcesOf(s, m), judge.NotApplicable, "not enough data")
	s, m = working(60, func(int64, int32) float64 { return 2 })
	s.Faults = []*history.Fault{{ID: 1, Kind: "pause", Asked: s.Run.Phases[1].Start}}
	judgetest.Wants(t, resourcesOf(s, m), judge.NotApplicable, "not enough data")
	s, m = working(60, func(int64, int32) float64 { return 0 }) // recorded before nodes measured it
	judgetest.Wants(t, resourcesOf(s, m), judge.NotApplicable, "not enough data")
}
