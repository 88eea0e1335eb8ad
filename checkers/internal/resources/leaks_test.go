package resources

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// faulted is a run with a network partition of 3 s at the end of each period, in seconds. Tests
// change what n2 holds after so many faults. Clients and segment files come and go on all nodes.
func faulted(faults, period int64, profile bool, bend func(healed int64, m *history.NodeMetric)) judge.Verdict {
	s, metrics := measured((faults+1)*period-4, nil)
	start := s.Run.Phases[1].Start
	for i := int64(1); i <= faults; i++ {
		s.Faults = append(s.Faults, &history.Fault{ID: int(i), Kind: "partition", Nodes: []int32{1}, Asked: start + (i*period-3)*judgetest.Second, Healed: start + i*period*judgetest.Second})
	}
	for _, m := range metrics {
		at := (m.Time - start) / judgetest.Second
		for i := range m.Nodes {
			n := &m.Nodes[i]
			clients := at/3 + at%7
			n.Descriptors = 0
			n.ClientSockets, n.Sockets, n.Files, n.Goroutines, n.Threads = clients, 7+clients, 30+at, 19+2*clients, 12
			if profile {
				n.Goroutines, n.Waiting, n.HeapLive, n.Disk, n.Memory = 0, nil, 0, 0, at*mib
			}
			if n.Node == 2 && bend != nil {
				bend(at/period, n)
			}
			n.Descriptors += 6 + n.Sockets + n.Files
		}
	}
	if profile {
		s.Run.Server = &history.Server{}
	}
	return resourcesOf(s, metrics)
}

func TestLeaksAroundFaults(t *testing.T) {
	for _, tt := range []struct {
		name, what string
		bend       func(healed int64, m *history.NodeMetric)
	}{
		{"a socket", "n2 in boot 1 keeps more sockets (besides those of connected clients) with each fault: 7, then 8 after fault 1 (partition), 9 after fault 2",
			func(n int64, m *history.NodeMetric) { m.Sockets += n }},
		{"with three faults of five", "3 faults left some", func(n int64, m *history.NodeMetric) { m.Sockets += (n + 1) / 2 }},
		{"in two short boots", "in boot 1", func(n int64, m *history.NodeMetric) { m.Boot, m.Sockets = 1+uint64(n/4), m.Sockets+min(n%4, 2) }},
		{"a deleted file", "descriptors", func(n int64, m *history.NodeMetric) { m.Descriptors += n }},
		{"a goroutine", "goroutines", func(n int64, m *history.NodeMetric) { m.Goroutines += n }},
		{"a proposal", "waiting metadata requests", func(n int64, m *history.NodeMetric) { m.MetaWaiting = n }},
		{"fetches", "waiting requests", func(n int64, m *history.NodeMetric) { *m.Waiting += 40 * n }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			judgetest.Wants(t, faulted(5, 8, false, tt.bend), judge.Violated, tt.what, KindLeak)
		})
	}
}

func TestWhatIsNoLeakAroundFaults(t *testing.T) {
	for name, bend := range map[string]func(healed int64, m *history.NodeMetric){
		"more clients and segments":   nil,
		"a pool that fills once":      func(n int64, m *history.NodeMetric) { m.Sockets += 9 * min(n, 1) },
		"and again in each boot":      func(n int64, m *history.NodeMetric) { m.Boot, m.Sockets = 1+uint64(n/2), m.Sockets+n%2 },
		"given back in the end":       func(n int64, m *history.NodeMetric) { m.Sockets += n % 7 },
		"a peer that was unavailable": func(n int64, m *history.NodeMetric) { m.Sockets -= 2 * (n % 2) },
		"threads of Go":               func(n int64, m *history.NodeMetric) { m.Threads += n },
		"fetches follow leaders":      func(n int64, m *history.NodeMetric) { *m.Waiting += 6 * n },
	} {
		t.Run(name, func(t *testing.T) {
			judgetest.Wants(t, faulted(7, 8, false, bend), judge.Holds, "faults left no sockets, no descriptors, no goroutines")
		})
	}
}

// In a night of short boots, two that rose twice may be chance. Many are not, nor is a third step.
func TestALeakAmongManyBoots(t *testing.T) {
	for _, tt := range []struct {
		boots, steps int64
		want         judge.Outcome
	}{{2, 2, judge.Holds}, {8, 2, judge.Violated}, {1, 3, judge.Violated}} {
		v := faulted(400, 8, false, func(n int64, m *history.NodeMetric) {
			if m.Boot = 1 + uint64(n/4); n/4 < tt.boots {
				m.Sockets += min(n%4, tt.steps)
			}
		})
		if v.Outcome != tt.want {
			t.Errorf("%+v: %s: %s", tt, v.Outcome, v.Reason)
		}
	}
}

// On a busy machine, a few measurements in a row may all be high.
func TestGoroutinesMustStayForLongerThanABootsLastSeconds(t *testing.T) {
	v := faulted(11, 8, false, func(n int64, m *history.NodeMetric) {
		m.Boot, m.Goroutines = 1+uint64(n/3), m.Goroutines+4*(n%3)
	})
	judgetest.Wants(t, v, judge.Holds, "faults left no sockets")
}

func TestTooFewFaultsToShowALeak(t *testing.T) {
	judgetest.Wants(t, faulted(2, 8, false, func(n int64, m *history.NodeMetric) { m.Sockets += n }), judge.NotApplicable, "not enough data")
	judgetest.Wants(t, faulted(5, 8, true, nil), judge.NotApplicable, "no boot saw enough faults")
	judgetest.Wants(t, faulted(20, 4, false, nil), judge.NotApplicable, "not enough data") // no rest between them
}

func TestLeaksOfAProfilesNode(t *testing.T) {
	closed := func(m *history.NodeMetric, n int64) { m.Sockets, m.ClosedSockets = m.Sockets+n, n }
	for _, tt := range []struct {
		name   string
		faults int64
		leak   string // "": none
		bend   func(healed int64, m *history.NodeMetric)
	}{
		{"a heap and segments that grow", 200, "", nil},
		{"pools that fill one by one", 200, "", func(n int64, m *history.NodeMetric) { m.Sockets += min(n/10, 16) }},
		{"idle connections, closed after ten minutes", 200, "", func(n int64, m *history.NodeMetric) { m.Sockets += 3 * min(n, 30) }},
		{"idle connections, never closed", 200, "more sockets (besides", func(n int64, m *history.NodeMetric) { m.Sockets += n }},
		{"ended connections, closed after a time-out", 20, "", func(n int64, m *history.NodeMetric) { closed(m, 20*min(n, 2)) }},
		{"ended connections, never closed", 20, "sockets of ended connections", func(n int64, m *history.NodeMetric) { closed(m, n) }},
		{"threads", 200, "threads", func(n int64, m *history.NodeMetric) { m.Threads += n }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if v := faulted(tt.faults, 20, true, tt.bend); tt.leak == "" {
				judgetest.Wants(t, v, judge.Holds, "faults left no sockets of ended connections")
			} else {
				judgetest.Wants(t, v, judge.Violated, tt.leak, KindLeak)
			}
		})
	}
}
