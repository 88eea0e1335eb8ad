package liveness

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// starve keeps the machine busy throughout. The nodes' wait for a processor changes in second 30.
func (s *busy) starve(shared *judge.Shared, waitBefore, waitLater int64) {
	for second := range 120 {
		wait := &waitBefore
		if second >= 30 {
			wait = &waitLater
		}
		nodes := []history.NodeMetric{{Node: 1, CPUWait: wait}, {Node: 2, CPUWait: wait}, {Node: 3, CPUWait: wait}}
		judgetest.IntakeOf(shared).Metric(&history.Metric{
			Time: s.at(float64(second + 1)), Interval: judge.NanosOfSecond, CPUPressure: 99,
			Runner: &history.Usage{CPUWait: new(int64(20))}, Nodes: nodes,
		})
	}
}

// slowWrites lets each write take 2 s from second 30 on.
func (s *busy) slowWrites() {
	for _, op := range s.Ops {
		if op.Produce != nil && op.Invoke >= s.at(30) {
			op.Invoke -= 2 * judge.NanosOfSecond
		}
	}
}

// refusingJoins is a run in which JoinGroup gets REBALANCE_IN_PROGRESS at once for some time.
func refusingJoins(seconds int, from, to float64) *busy {
	s := newBusy(seconds, during("rebalances", from, to, kerr.RebalanceInProgress.Code))
	s.failures(func(op *history.Operation) bool {
		join := history.Attempt{Request: history.RequestJoinGroup, Code: op.Attempt().Code}
		op.Tagged = history.Tag(&history.GroupRequestOp{Attempt: join, Membership: history.Membership{Group: "g"}})
		return true
	})
	return s
}

// Transactions stand still from second 30 on, on a machine that is busy throughout.
func TestStarvationExplainsADelayButNoRefusal(t *testing.T) {
	const noResponse = 0
	concurrent, loading := kerr.ConcurrentTransactions.Code, kerr.CoordinatorLoadInProgress.Code
	for name, c := range map[string]struct {
		code       int16
		until      float64
		wait       int64
		slowWrites bool
		want       judge.Outcome
	}{
		"refused at once beside quick writes":     {concurrent, 55, 400, false, judge.Violated},
		"refused at once behind slow writes":      {concurrent, 55, 400, true, judge.Inconclusive},
		"a long time behind slow writes":          {concurrent, 75, 200, true, judge.Inconclusive},
		"a coordinator loads, and waits":          {loading, 55, 200, false, judge.Inconclusive},
		"no response from nodes that wait":        {noResponse, 55, 200, false, judge.Inconclusive},
		"no response from nodes that do not wait": {noResponse, 55, 20, false, judge.Violated},
	} {
		s := newBusy(80, during("transactions", 30, c.until, c.code))
		if c.slowWrites {
			s.slowWrites()
		}
		shared := judgetest.Alone(&s.Run)
		s.starve(shared, 200, c.wait)
		if v := judgetest.Feed(Progress.Make(shared), s.Story); v.Outcome != c.want {
			t.Errorf("%s: %s: %s", name, v.Outcome, v.Reason)
		}
	}
}

func TestAColdServerRefusesNothingOutright(t *testing.T) {
	refused := refusingJoins(80, 0, 20).Verdict(Progress)
	judgetest.Wants(t, refused, judge.Violated, "REBALANCE_IN_PROGRESS, for JoinGroup", judge.KindNoProgress)
	loading := newBusy(80, during("rebalances", 0, 20, kerr.CoordinatorLoadInProgress.Code)).Verdict(Progress)
	judgetest.Wants(t, loading, judge.Holds, "warm-up")
}

func TestStarvationExcusesNoShareOfOutrightRefusals(t *testing.T) {
	for text, want := range map[string]judge.Outcome{"INVALID_RECORD (87)": judge.Violated, "NOT_ENOUGH_REPLICAS (19)": judge.Inconclusive} {
		s := newBusy(80, during("writes", 30, 55, 0))
		s.failures(func(op *history.Operation) bool {
			op.Error = text
			return true
		})
		shared := judgetest.Alone(&s.Run)
		s.starve(shared, 200, 400)
		if v := judgetest.Feed(ErrorsQuiet.Make(shared), s.Story); v.Outcome != want {
			t.Errorf("%s: %s: %s", text, v.Outcome, v.Reason)
		}
	}
}

func TestStarvationExcusesNoErrorThatComesAtOnceEveryTime(t *testing.T) {
	for from, want := range map[float64]judge.Outcome{0: judge.Violated, 30: judge.Inconclusive} {
		s := newBusy(80, during("writes", from, 81, 0))
		s.failures(func(op *history.Operation) bool {
			op.Error = "NOT_ENOUGH_REPLICAS (19)"
			return true
		})
		shared := judgetest.Alone(&s.Run)
		s.starve(shared, 200, 400)
		if v := judgetest.Feed(ErrorsQuiet.Make(shared), s.Story); v.Outcome != want {
			t.Errorf("from second %v on: %s: %s", from, v.Outcome, v.Reason)
		}
	}
}

// A fault of n3 is near, and n2 fails a write with UNKNOWN_SERVER_ERROR.
func TestStarvationNeverLetsAnUnexpectedErrorHold(t *testing.T) {
	for isStarved, want := range map[bool]judge.Outcome{false: judge.Violated, true: judge.Inconclusive} {
		s := newBusy(80, during("writes", 30, 30.1, kerr.UnknownServerError.Code))
		slow := step(s.at(25), s.at(35), 0, 0)
		slow.Kind, slow.Nodes, s.Faults = chaos.Delay, []int32{3}, append(s.Faults, slow)
		shared := judgetest.Alone(&s.Run)
		if isStarved {
			s.starve(shared, 200, 400)
		}
		if v := judgetest.Feed(ErrorsQuiet.Make(shared), s.Story); v.Outcome != want {
			t.Errorf("starved: %t; %s: %s", isStarved, v.Outcome, v.Reason)
		}
	}
}
