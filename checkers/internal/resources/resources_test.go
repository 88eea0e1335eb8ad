package resources

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// measured is a run of three correct nodes with a measurement each second. Tests change what one of
// them uses.
func measured(n int64, bend func(at int64, m *history.NodeMetric)) (*judgetest.Story, []*history.Metric) {
	s := judgetest.NewStory()
	s.Run.Contract.ValueBytes = 256
	s.Run.SessionTimeout, s.Run.ElectionInterval = 6*judgetest.Second, 12*judgetest.Second
	start := s.Now
	s.Run.Phases = []history.Phase{{Name: "start", Start: start - 5*judgetest.Second, End: start}, {Name: "steady", Start: start, End: start + n*judgetest.Second}, {Name: "drain", Start: start + n*judgetest.Second}}
	noise := rand.New(rand.NewPCG(1, 2))
	var out []*history.Metric
	for at := int64(1); at <= n; at++ {
		m := &history.Metric{Time: start + at*judgetest.Second, Interval: judgetest.Second, Acked: 500}
		for node := int32(1); node <= 3; node++ {
			waiting := noise.Int64N(5)
			x := history.NodeMetric{Node: node, Up: true, Boot: 1, Waiting: &waiting, Disk: at * 500 * 330, HeapLive: 20<<20 + noise.Int64N(4<<20), Goroutines: 40 + noise.Int64N(10), Descriptors: 60 + noise.Int64N(12)}
			if node == 2 && bend != nil {
				bend(at, &x)
			}
			m.Nodes = append(m.Nodes, x)
		}
		out = append(out, m)
	}
	return s, out
}

func resourcesOf(s *judgetest.Story, metrics []*history.Metric) judge.Verdict {
	return s.MeteredVerdict(Resources, metrics)
}

func TestResourcesThatAreBounded(t *testing.T) {
	for _, tt := range []struct {
		name    string
		seconds int64
		bend    func(at int64, m *history.NodeMetric)
	}{
		{"flat", 600, nil},
		{"ten minutes of warm-up, then flat", 1800, func(at int64, m *history.NodeMetric) {
			m.HeapLive += min(at, 600) * 100 << 10
			m.Goroutines += min(at, 600) / 10
		}},
		{"sawtooth", 1800, func(at int64, m *history.NodeMetric) {
			m.HeapLive += at % 90 * 512 << 10
			m.Descriptors += at % 90
			*m.Waiting += at % 90
		}},
		{"the rising edge of one slow tooth, of a log that waits for its snapshot", 600, func(at int64, m *history.NodeMetric) { m.HeapLive += at * 8 << 10 }},
		{"a step to another plateau", 1800, func(at int64, m *history.NodeMetric) {
			if at > 700 {
				m.HeapLive += 60 << 20
				m.Goroutines += 300
			}
		}},
		{"recent batches in memory, as many as were written", 600, func(at int64, m *history.NodeMetric) { m.HeapLive += min(m.Disk, 24<<20) }},
		{"a segment file in use more for so many bytes", 3600, func(at int64, m *history.NodeMetric) { m.Descriptors += m.Disk / (16 << 20) }},
		{"one step of waiting requests, and no more", 1800, func(at int64, m *history.NodeMetric) {
			if at > 300 {
				*m.Waiting += 30
			}
		}},
		{"each restart begins anew", 1800, func(at int64, m *history.NodeMetric) { m.Boot = 1 + uint64(at/300); m.HeapLive += at % 300 * 20 << 10 }},
		{"a measure that it does not tell", 600, func(at int64, m *history.NodeMetric) { m.Descriptors, m.Waiting, m.HeapLive = 0, nil, 0 }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s, m := measured(tt.seconds, tt.bend)
			a := judgetest.TopicCommand("create_topic", "orders")
			for p := range int32(24) {
				a.Changes = append(a.Changes, history.PartitionChange{Topic: a.Key, Partition: p, Replicas: []int32{1, 2, 3}})
			}
			s.Enter(1, 1, a, 1, 2, 3)
			judgetest.Wants(t, resourcesOf(s, m), judge.Holds, "nothing grew without bound")
		})
	}
}

func TestResourcesThatLeak(t *testing.T) {
	for _, tt := range []struct {
		name, what string
		bend       func(at int64, m *history.NodeMetric)
	}{
		{"memory", "heap in use", func(at int64, m *history.NodeMetric) { m.HeapLive += at * 50 << 10 }},
		{"memory, in a sawtooth whose floor rises", "heap in use", func(at int64, m *history.NodeMetric) { m.HeapLive += at*50<<10 + at%30*100<<10 }},
		{"goroutines", "goroutines", func(at int64, m *history.NodeMetric) { m.Goroutines += at / 5 }},
		{"descriptors", "descriptors", func(at int64, m *history.NodeMetric) { m.Descriptors += at / 10 }},
		{"waiters, some each half minute", "waiting requests", func(at int64, m *history.NodeMetric) { *m.Waiting += at / 30 * 4 }},
		{"waiters, in two steps", "waiting requests", func(at int64, m *history.NodeMetric) { *m.Waiting += at / 220 * 12 }},
		{"disk that no record explains", "disk", func(at int64, m *history.NodeMetric) { m.Disk *= 4 }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s, m := measured(600, tt.bend)
			v := resourcesOf(s, m)
			judgetest.Wants(t, v, judge.Violated, tt.what, KindGrowth)
			if x := v.Violations[0]; len(x.Nodes) != 1 || x.Nodes[0] != 2 || !strings.HasPrefix(x.Sentence, "n2 in boot 1 ") || !strings.Contains(x.Evidence[0], `"node":2,"up":true,"boot":1`) {
				t.Errorf("violation %+v", x)
			}
		})
	}
}

// If every boot of a node leaks, the leak is found in the boots that last long enough.
func TestALeakBetweenRestarts(t *testing.T) {
	s, m := measured(900, func(at int64, m *history.NodeMetric) {
		m.Boot = 1 + uint64(at/300)
		m.Goroutines += at % 300
	})
	judgetest.Wants(t, resourcesOf(s, m), judge.Violated, "n2 in boot 1 uses more and more goroutines", KindGrowth, KindGrowth, KindGrowth)
}

// Use that rises during faults and falls after them is no leak, even if it rises much.
func TestWhatFaultsTakeIsNotHeldAgainstANode(t *testing.T) {
	s, m := measured(900, func(at int64, m *history.NodeMetric) {
		if at%90 >= 45 {
			m.Goroutines += at
			m.HeapLive += at << 20
		}
	})
	for at := int64(45); at < 900; at += 90 {
		s.Faults = append(s.Faults, &history.Fault{ID: int(at), Kind: "pause", Nodes: []int32{1}, Asked: s.Run.Phases[1].Start + at*judgetest.Second, Healed: s.Run.Phases[1].Start + (at+31)*judgetest.Second})
	}
	judgetest.Wants(t, resourcesOf(s, m), judge.Holds, "nothing grew")
	s.Faults = nil
	judgetest.Wants(t, resourcesOf(s, m), judge.Holds, "nothing grew") // the lowest values of quiet time are equal, because it falls each time
}

// Topics that exist may use descriptors and memory; deleted ones may not.
func TestTopicsThatAreKeptExplainWhatTheyTake(t *testing.T) {
	leak := func(at int64, m *history.NodeMetric) { m.Descriptors += at; m.HeapLive += at * 30 << 10 }
	s, m := measured(600, leak)
	var topics []history.Apply
	for at := int64(0); at < 600; at++ {
		a := judgetest.TopicCommand("create_topic", "auto-"+time.Duration(at).String())
		a.Changes = []history.PartitionChange{{Topic: a.Key, Replicas: []int32{1, 2, 3}}}
		topics = append(topics, a)
	}
	start := s.Now
	create := func(s *judgetest.Story) {
		for i, a := range topics {
			s.Now = start + int64(i)*judgetest.Second
			s.Enter(1, 1, a, 1, 2)
		}
	}
	create(s)
	judgetest.Wants(t, resourcesOf(s, m), judge.Holds, "nothing grew")

	s, m = measured(600, leak)
	for i, a := range topics {
		s.Now = start + int64(i)*judgetest.Second
		s.Enter(1, 1, a, 1, 2)
		a.Command, a.Changes = "delete_topic", []history.PartitionChange{{Topic: a.Key, Gone: true}}
		s.Enter(1, 1, a, 1, 2)
	}
	judgetest.Wants(t, resourcesOf(s, m), judge.Violated, "", KindGrowth, KindGrowth)
}

func TestTooLittleToSeeAnythingGrow(t *testing.T) {
	s, m := measured(150, func(at int64, m *history.NodeMetric) { m.Goroutines += at })
	judgetest.Wants(t, resourcesOf(s, m), judge.NotApplicable, "not enough data")
	s, m = measured(900, func(at int64, m *history.NodeMetric) { m.Boot = uint64(at / 100); m.Goroutines += at % 100 })
	for _, x := range m {
		x.Nodes = x.Nodes[1:2]
	}
	judgetest.Wants(t, resourcesOf(s, m), judge.NotApplicable, "not enough data")
	s, m = measured(900, nil)
	s.Faults = []*history.Fault{{ID: 1, Kind: "slow-disk", Asked: s.Run.Phases[1].Start + judgetest.Second}}
	judgetest.Wants(t, resourcesOf(s, m), judge.NotApplicable, "not enough data")
	s, _ = measured(900, nil)
	judgetest.Wants(t, resourcesOf(s, nil), judge.NotApplicable, "do not report")
	s, m = measured(900, nil)
	for _, x := range m {
		for i := range x.Nodes {
			x.Nodes[i] = history.NodeMetric{Node: x.Nodes[i].Node} // a broker that reports no measurements
		}
	}
	judgetest.Wants(t, resourcesOf(s, m), judge.NotApplicable, "do not report")
}

// A runner that leaks makes the run inconclusive, but is no violation.
func TestARunnerThatLeaks(t *testing.T) {
	s, m := measured(900, nil)
	for i, x := range m {
		x.Runner = &history.Usage{HeapLive: int64(i) * 100 << 10}
	}
	judgetest.Wants(t, resourcesOf(s, m), judge.Inconclusive, "the runner itself uses more and more heap")
	for i, x := range m {
		x.Runner = &history.Usage{HeapLive: int64(i) * 10 << 10}
	}
	judgetest.Wants(t, resourcesOf(s, m), judge.Holds, "nothing grew")
}

// If the folder does not say how large a record is, the growth of the disk is not judged.
func TestDiskWithoutTheSizeOfARecord(t *testing.T) {
	s, m := measured(600, func(at int64, m *history.NodeMetric) { m.Disk *= 4 })
	s.Run.Contract.ValueBytes = 0
	judgetest.Wants(t, resourcesOf(s, m), judge.Holds, "nothing grew")
}
