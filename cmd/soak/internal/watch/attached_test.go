package watch

import (
	"testing"
	"time"

	"soak/chaos/runloop"
	"soak/history"
)

func TestAttachedLine(t *testing.T) {
	const s = int64(1e9)
	back := history.Fault{Kind: history.BrokerAway, Observed: true, Nodes: []int32{1001}, Asked: s, Effective: s, HealAsked: 9 * s}
	away := history.Fault{Kind: history.BrokerAway, Observed: true, Nodes: []int32{1002}, Asked: s, Effective: s}
	m := history.Metric{Interval: s, Acked: 99, Failed: 1, LatencyP99: 5e6, LatencyMax: 6e6}
	for _, c := range []struct {
		status runloop.Status
		want   string
	}{
		{runloop.Status{Phase: runloop.PhaseStart}, "creating the topic"},
		{runloop.Status{Phase: runloop.PhaseSteady, Left: 61 * time.Second}, "watching  all brokers respond  99 records/s, 1 error  p99 5.0 ms  61.0 s left"},
		{runloop.Status{Phase: runloop.PhaseSteady, Active: []history.Fault{back, away}}, "watching  broker 1001 catches up, broker 1002 unavailable  99 records/s, 1 error  p99 5.0 ms"},
		{runloop.Status{Phase: runloop.PhaseDrain}, "reading all records back"},
	} {
		if got := attachedLine(c.status, m, 0); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
	if got, want := observed(&history.Fault{Kind: history.BrokerAway, Observed: true, Nodes: []int32{7}, Asked: s, Effective: s, HealAsked: 3 * s, Healed: 4 * s}), "broker 7 is back and in sync, 3.0 s after the first sign"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
