package resources

import (
	"strings"
	"testing"
	"time"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// done is how many events of each sort had happened at a second of the run.
type done struct{ at, closes, resets, topics int64 }

// roundsRun is the first boots of a default run on a profile. Tests change what n2 holds.
type roundsRun struct {
	seconds int64 // 74 if 0
	bound   int64
	own     bool  // it is the reference broker
	pauseAt int64 // n2 is paused for 20 s; 0: never
	bend    func(done, *history.NodeMetric)
}

func (r roundsRun) verdict() judge.Verdict {
	if r.seconds == 0 {
		r.seconds = 74
	}
	s, metrics := measured(r.seconds, nil)
	start := s.Run.Phases[1].Start
	if !r.own {
		s.Run.Server = &history.Server{MemoryGrowth: r.bound}
	}
	if r.pauseAt > 0 {
		s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: "pause", Nodes: []int32{2}, Asked: start + r.pauseAt*judgetest.Second, Healed: start + (r.pauseAt+20)*judgetest.Second})
	}
	// Rounds are 1.2 s apart, so some of them fall between the same two measurements of an old age.
	repeat := func(events string, node int32, first, count int64, linger time.Duration) func(at int64) int64 {
		var ends []int64
		for i := range int64(5) {
			invoke := start + first*judgetest.Second + i*1200*judgetest.Millisecond + 1
			op := s.Op(history.Operation{Node: node, Invoke: invoke, Complete: invoke + 200*judgetest.Millisecond, Tagged: history.Tag(&history.RoundOp{Events: events, Count: count, Linger: int64(linger)})})
			ends = append(ends, op.Complete)
		}
		return func(at int64) (n int64) {
			for _, end := range ends {
				n += count * int64(judge.Btoi(end <= start+at*judgetest.Second-700*judgetest.Millisecond))
			}
			return n
		}
	}
	closes, resets := repeat("closes", 2, 2, 16, 35*time.Second), repeat("resets", 2, 8, 16, 35*time.Second)
	topics := repeat("topics", -1, 5, 5, 61*time.Second)
	for _, m := range metrics {
		at := (m.Time - start) / judgetest.Second
		m.Acked = 0
		for i := range m.Nodes {
			n := &m.Nodes[i]
			// As on Kafka: clients and peers connect, segments roll, and the heap grows.
			clients := min(5*at, 90)
			*n = history.NodeMetric{Node: n.Node, Up: true, Boot: 1, ClientSockets: clients, Sockets: clients + 5 + min(2*at, 35), Files: 50 + 6*at, Threads: 83 + min(at, 6), Memory: (200 + 2*min(at, 30)) * mib}
			if r.own {
				n.Sockets, n.Goroutines, n.HeapLive = clients+7, 19+2*clients, 8*mib
			}
			if n.Node == 2 && r.bend != nil {
				r.bend(done{at, closes(at), resets(at), topics(at)}, n)
			}
			n.Descriptors += 38 + min(at, 22) + n.Sockets + n.Files
		}
	}
	return resourcesOf(s, metrics)
}

func ended(m *history.NodeMetric, n int64) { m.Sockets, m.ClosedSockets = m.Sockets+n, n }

func TestWhatRoundsLeaveBehind(t *testing.T) {
	resetsStay := func(d done, m *history.NodeMetric) { ended(m, d.resets) }
	for name, tt := range map[string]struct {
		run        roundsRun
		kind, what string
	}{
		"sockets": {roundsRun{bend: resetsStay}, KindLeak, "n2 in boot 1 keeps more sockets of ended connections with each round: 80 more for 80 resets (0, then 80 after 5 rounds)"},
		"although a pause piles up more": {roundsRun{pauseAt: 24, bend: func(d done, m *history.NodeMetric) {
			ended(m, d.resets+60*int64(judge.Btoi(d.at > 30 && d.at < 45)))
		}}, KindLeak, "80 resets"},
		"deleted files": {roundsRun{bend: func(d done, m *history.NodeMetric) { m.Descriptors += d.topics }}, KindLeak, "for 25 topics"},
		"threads":       {roundsRun{bend: func(d done, m *history.NodeMetric) { m.Threads += d.closes }}, KindLeak, "threads with each round: 84 more for 80 closes"},
		"goroutines":    {roundsRun{own: true, bend: func(d done, m *history.NodeMetric) { m.Goroutines += d.resets }}, KindLeak, "goroutines"},
		"memory":        {roundsRun{bound: 64 * mib, bend: func(d done, m *history.NodeMetric) { m.Memory += d.resets * mib }}, KindGrowth, "MiB during 80 resets"},
		"heap":          {roundsRun{own: true, bend: func(d done, m *history.NodeMetric) { m.HeapLive += d.resets * mib }}, KindGrowth, "it may grow by 64 MiB"},
	} {
		t.Run(name, func(t *testing.T) { judgetest.Wants(t, tt.run.verdict(), judge.Violated, tt.what, tt.kind) })
	}
}

func TestRoundsBlameNoEventThatRanAtTheSameTime(t *testing.T) {
	v := roundsRun{bend: func(d done, m *history.NodeMetric) { ended(m, d.closes+d.resets) }}.verdict()
	if !strings.Contains(v.Reason, "80 closes") || !strings.Contains(v.Reason, "80 resets") || strings.Contains(v.Reason, "topics") {
		t.Error(v.Reason)
	}
}

func TestWhatIsNoLeakOfRounds(t *testing.T) {
	for name, bend := range map[string]func(done, *history.NodeMetric){
		"a cold server":             nil,
		"a pool that levels off":    func(d done, m *history.NodeMetric) { m.Threads += min(d.resets, 48) },
		"a pool that fills at once": func(d done, m *history.NodeMetric) { m.Threads += min(100*d.resets, 200) },
		"closed after a time-out":   func(d done, m *history.NodeMetric) { ended(m, d.resets*int64(judge.Btoi(d.at < 42))) },
		"files that keep a name":    func(d done, m *history.NodeMetric) { m.Files += 4 * d.topics },
		"files closed after a minute, as others come": func(d done, m *history.NodeMetric) {
			m.Descriptors += d.topics + max(0, d.at-12) - min(25, max(0, 4*(d.at-65)))
		},
		"memory that is given back": func(d done, m *history.NodeMetric) { m.Memory += d.resets * mib * int64(judge.Btoi(d.at < 60)) },
	} {
		t.Run(name, func(t *testing.T) {
			judgetest.Wants(t, roundsRun{bound: 64 * mib, bend: bend}.verdict(), judge.Holds, "left no sockets or descriptors behind: topics; closes; resets")
		})
	}
}

func TestMemoryWithoutABoundIsOnlyNoted(t *testing.T) {
	v := roundsRun{bend: func(d done, m *history.NodeMetric) { m.Memory += 3 * d.resets * mib }}.verdict()
	judgetest.Wants(t, v, judge.Holds, "n2 grew from 204 to 470 MiB")
	if v := (roundsRun{}).verdict(); strings.Contains(v.Reason, "grew from") {
		t.Error(v.Reason)
	}
}

func TestRoundsThatProveNothing(t *testing.T) {
	bend := func(d done, m *history.NodeMetric) { ended(m, d.resets) }
	judgetest.Wants(t, roundsRun{seconds: 35, bend: bend}.verdict(), judge.NotApplicable, "not enough data")
	// Only the other nodes are left to judge, and they have seen only the topics.
	if v := (roundsRun{pauseAt: 4, bend: bend}).verdict(); v.Outcome != judge.Holds || !strings.HasSuffix(v.Reason, "behind: topics") {
		t.Errorf("%s: %s", v.Outcome, v.Reason)
	}
}
