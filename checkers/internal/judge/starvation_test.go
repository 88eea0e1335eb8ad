package judge_test

import (
	"testing"
	"time"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/liveness"
	"soak/history"
)

// The node needs a minute to start, and never gets in sync. Only the machine can excuse that.
func TestAMissedBoundOnAStarvedMachine(t *testing.T) {
	for _, c := range []struct {
		name, version string
		from, to      int64
		percent       int
		want          judge.Outcome
	}{
		{name: "idle", want: judge.Violated},
		{name: "starved", to: 60, percent: 95, want: judge.Inconclusive},
		{name: "busy", to: 60, percent: 60, want: judge.Violated},
		{name: "starved during the start alone", from: -55, to: 8, percent: 100, want: judge.Violated},
		{name: "stored without the measurement", version: judge.FirstOutside, want: judge.Inconclusive},
	} {
		s, at := judgetest.ForeignRun()
		s.Run.Version = c.version
		s.Faults = []*history.Fault{{ID: 1, Kind: "kill", Nodes: []int32{1}, Asked: at(-70), Effective: at(-70), HealAsked: at(-55), Healed: at(5)}}
		s.ISR(at(5), "new", judge.CreateTopicCommand, 2, 2, 3)
		if v := judgetest.Feed(liveness.Recovery.Make(judgetest.Pressed(&s.Run, at(c.from), at(c.to), c.percent)), s); v.Outcome != c.want {
			t.Errorf("%s: %s, %s", c.name, v.Outcome, v.Reason)
		}
	}
}

// Writes time out from 30 s to 40 s.
func TestErrorsOnAStarvedMachine(t *testing.T) {
	for starvedUntil, want := range map[int64]judge.Outcome{0: judge.Violated, 30: judge.Violated, 45: judge.Inconclusive} {
		s, at := judgetest.ForeignRun()
		s.Run.Server, s.Run.Attached = nil, &history.Attached{}
		for i := range int64(550) {
			begin := at(0) + i*judge.NanosOfSecond/10
			op := s.Op(history.Operation{Invoke: begin, Complete: begin + 1e6, Produce: &history.ProduceOp{Topic: "orders", Count: 1}})
			if i/100 == 3 {
				op.Outcome, op.Error = history.Unknown, "timed out"
			}
		}
		if v := judgetest.Feed(liveness.ErrorsQuiet.Make(judgetest.Pressed(&s.Run, at(0), at(starvedUntil), 100)), s); v.Outcome != want {
			t.Errorf("starved until %d s: %s, %s", starvedUntil, v.Outcome, v.Reason)
		}
	}
}

// An operation takes from 1 s to 3 s after a run's start, or from 31 s to 33 s.
func TestStarvationInARunsFirstSeconds(t *testing.T) {
	for _, c := range []struct {
		name            string
		begin, from, to int64
		percent         int
		want            bool
	}{
		{"starved from the start", 1, 0, 3, 95, true},
		{"busy from the start", 1, 0, 3, 60, false},
		{"a peak at the start", 1, 2, 3, 100, false},
		{"a peak later", 31, 30, 33, 100, false},
	} {
		s, at := judgetest.ForeignRun()
		shared := judgetest.Pressed(&s.Run, at(c.from), at(c.to), c.percent)
		if _, got := shared.StarvedBefore(judge.Window{From: at(c.begin), To: at(c.begin + 2)}); got != c.want {
			t.Errorf("%s: starved is %v", c.name, got)
		}
	}
}

// The machine is starved for a minute. The node n1 never gets in sync.
func TestStarvationExcusesOnlyWhoWaited(t *testing.T) {
	for _, c := range []struct {
		name         string
		runner, node *int64
		want         judge.Outcome
	}{
		{"idle nodes", new(int64(60)), new(int64(5)), judge.Violated},
		{"a node waits", new(int64(5)), new(int64(70)), judge.Inconclusive},
		{"Soak waits", new(int64(150)), new(int64(5)), judge.Inconclusive},
		{"a node is not measured", new(int64(5)), nil, judge.Inconclusive},
	} {
		s, at := judgetest.ForeignRun()
		s.Faults = []*history.Fault{{ID: 1, Kind: "kill", Nodes: []int32{1}, Asked: at(-70), Effective: at(-70), HealAsked: at(-55), Healed: at(5)}}
		s.ISR(at(5), "new", judge.CreateTopicCommand, 2, 2, 3)
		shared := judgetest.Alone(&s.Run)
		for second := range int64(60) {
			judgetest.IntakeOf(shared).Metric(&history.Metric{
				Time: at(second + 1), Interval: judge.NanosOfSecond, CPUPressure: 99, Runner: &history.Usage{CPUWait: c.runner},
				Nodes: []history.NodeMetric{{Node: 1, CPUWait: new(int64(0))}, {Node: 2, CPUWait: c.node}, {Node: 3, CPUWait: new(int64(0))}},
			})
		}
		if v := judgetest.Feed(liveness.Recovery.Make(shared), s); v.Outcome != c.want {
			t.Errorf("%s: %s, %s", c.name, v.Outcome, v.Reason)
		}
	}
}

// Soak's machine is idle. The nodes wait for a processor, and n1 never gets in sync.
func TestStarvationInAVirtualMachine(t *testing.T) {
	for pressure, want := range map[int]judge.Outcome{60: judge.Violated, 95: judge.Inconclusive} {
		s, at := judgetest.ForeignRun()
		s.Faults = []*history.Fault{{ID: 1, Kind: "kill", Nodes: []int32{1}, Asked: at(-70), Effective: at(-70), HealAsked: at(-55), Healed: at(5)}}
		s.ISR(at(5), "new", judge.CreateTopicCommand, 2, 2, 3)
		shared := judgetest.Alone(&s.Run)
		for second := range int64(60) {
			nodes := []history.NodeMetric{{Node: 2, CPUWait: new(int64(90)), CPUPressure: pressure}}
			judgetest.IntakeOf(shared).Metric(&history.Metric{Time: at(second + 1), Interval: judge.NanosOfSecond, Nodes: nodes})
		}
		if v := judgetest.Feed(liveness.Recovery.Make(shared), s); v.Outcome != want {
			t.Errorf("a pressure of %d %%: %s, %s", pressure, v.Outcome, v.Reason)
		}
	}
}

// Some work has a bound of 20 s, and takes 30. The machine is starved only at its beginning.
func TestStarvationCoversAsMuchDelayAsItHasLasted(t *testing.T) {
	for name, c := range map[string]struct {
		starvedFor   int64
		isUnfinished bool
		wantsExcuse  bool
	}{
		"as long as the overrun": {starvedFor: 10, wantsExcuse: true},
		"a second less":          {starvedFor: 9},
		"the work never ends":    {starvedFor: 10, isUnfinished: true},
	} {
		s, at := judgetest.ForeignRun()
		shared := judgetest.Pressed(&s.Run, at(0), at(c.starvedFor), 100)
		facts := judge.Facts{Bound: 20 * time.Second, Took: 30 * time.Second, Unfinished: c.isUnfinished}
		late := judge.Anomaly{Violation: judge.Violation{Kind: judge.KindISRLate, Facts: facts}, During: judge.Window{From: at(0), To: at(30)}}
		checker := judge.Base{Shared: shared}
		if isExcused := !checker.Unexcused(late); isExcused != c.wantsExcuse {
			t.Errorf("%s: excused is %t", name, isExcused)
		}
		if want := 100 * c.starvedFor * judge.NanosOfSecond / (shared.LoadEnd() - at(0)); shared.StarvedPercent() == 0 || int64(shared.StarvedPercent()) > want+1 {
			t.Errorf("%s: %d %% of the run count as starved, want at most %d", name, shared.StarvedPercent(), want)
		}
	}
}
