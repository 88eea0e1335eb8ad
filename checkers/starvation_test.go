package checkers

import (
	"testing"

	"soak/history"
)

// pressed is what checkers share of a run whose machine had a CPU pressure between two instants.
func pressed(run *history.Run, from, to int64, percent int) *shared {
	s := alone(run)
	for at := from + nanosOfSecond; at <= to; at += nanosOfSecond {
		s.metric(&history.Metric{Time: at, Interval: nanosOfSecond, CPUPressure: percent})
	}
	return s
}

// The node needs a minute to start, and never gets in sync. Only the machine can excuse that.
func TestAMissedBoundOnAStarvedMachine(t *testing.T) {
	for _, c := range []struct {
		name, version string
		from, to      int64
		percent       int
		want          Outcome
	}{
		{name: "idle", want: Violated},
		{name: "starved", to: 60, percent: 95, want: Inconclusive},
		{name: "busy", to: 60, percent: 60, want: Violated},
		{name: "starved during the start alone", from: -55, to: 8, percent: 100, want: Violated},
		{name: "stored without the measurement", version: firstOutside, want: Inconclusive},
	} {
		s, at := foreignRun()
		s.run.Version = c.version
		s.faults = []*history.Fault{{ID: 1, Kind: "kill", Nodes: []int32{1}, Asked: at(-70), Effective: at(-70), HealAsked: at(-55), Healed: at(5)}}
		s.isr(at(5), "new", createTopicCommand, 2, 2, 3)
		if v := feed(newRecovery(pressed(&s.run, at(c.from), at(c.to), c.percent)), s); v.Outcome != c.want {
			t.Errorf("%s: %s, %s", c.name, v.Outcome, v.Reason)
		}
	}
}

// Writes time out from 30 s to 40 s.
func TestErrorsOnAStarvedMachine(t *testing.T) {
	for starvedUntil, want := range map[int64]Outcome{0: Violated, 30: Violated, 45: Inconclusive} {
		s, at := foreignRun()
		s.run.Server, s.run.Attached = nil, &history.Attached{}
		for i := range int64(550) {
			begin := at(0) + i*nanosOfSecond/10
			op := s.op(history.Operation{Invoke: begin, Complete: begin + 1e6, Produce: &history.ProduceOp{Topic: "orders", Count: 1}})
			if i/100 == 3 {
				op.Outcome, op.Error = history.Unknown, "timed out"
			}
		}
		if v := feed(newErrorsQuiet(pressed(&s.run, at(0), at(starvedUntil), 100)), s); v.Outcome != want {
			t.Errorf("starved until %d s: %s, %s", starvedUntil, v.Outcome, v.Reason)
		}
	}
}
