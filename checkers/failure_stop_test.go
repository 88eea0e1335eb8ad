package checkers

import (
	"fmt"
	"slices"
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/liveness"
	"soak/checkers/internal/resources"
	"soak/history"
)

func TestAStopRanksAfterWrongDataAndTakesItsConsequences(t *testing.T) {
	r := reportOfViolations(t,
		"errors-quiet/failing-in-quiet@41", "no-crash/stop-hung@70", "responses/never-works:CreateTopics@60",
		"responses/wrong-response:Metadata@50", "progress/stopped-serving:all@40", "acked-records/lost-tail@5",
		"no-crash/panic:boom@90",
	)
	want := []string{"records-lost*1", "stopped-serving:all*4", "panic:boom*1", "wrong-response:Metadata*1"}
	if got := identitiesOf(r); !slices.Equal(got, want) {
		t.Errorf("the failures are %q, want %q", got, want)
	}
	if stop := r.Failures()[1]; stop.Worst.Kind != judge.KindStopped {
		t.Errorf("the stop is told by its %s", stop.Worst.Kind)
	}
}

// n2 responds to nobody from some second on, and its threads are dumped at 60 s. One replica leaves
// the ISR at 20 s, and stays out.
func TestADeadlockTakesWhatFollowsTheSilenceOfItsNode(t *testing.T) {
	const deadlock = "logged-bug:deadlock-in-Log.read"
	for name, c := range map[string]struct {
		placed  judgetest.Placement
		silent  int64 // 0: clients send it nothing
		restart bool  // at 50 s
		isOne   bool
	}{
		"it is left out":                {judgetest.Placement{Leader: 1, ISR: "13"}, 15, false, true},
		"it had no clients":             {judgetest.Placement{Leader: 1, ISR: "13"}, 0, false, true},
		"its follower is left out":      {judgetest.Placement{Leader: 2, ISR: "12"}, 15, false, true},
		"its follower was out before":   {judgetest.Placement{Leader: 2, ISR: "12"}, 55, false, false},
		"another node is left out":      {judgetest.Placement{Leader: 1, ISR: "12"}, 15, false, false},
		"it was out before its restart": {judgetest.Placement{Leader: 1, ISR: "13"}, 15, true, false},
	} {
		s, at := judgetest.ForeignRun()
		c.placed.Replicas = "123"
		s.Place(at(1), judgetest.Placement{Leader: c.placed.Leader, Replicas: "123", ISR: "123"})
		s.Place(at(20), c.placed)
		if c.restart {
			s.Event(0, &history.Exit{Of: 2, Asked: true}).Time = at(49)
			s.Event(2, &history.Started{}).Time = at(50)
		}
		if c.silent > 0 {
			unanswered := s.SendTimes(1, 0, 1, at(c.silent), at(c.silent+3), 0)
			unanswered.Node, unanswered.Outcome = 2, history.Unknown
		}
		s.Event(0, &history.LogLine{Of: 2, What: history.LoggedBug, CodePlace: "deadlock in Log.read"}).Time = at(60)
		r := &Report{Verdicts: []Verdict{s.Verdict(liveness.Recovery), s.Verdict(resources.NoCrash)}}
		want := []string{deadlock + "*1", "replica-stays-out*1"}
		if c.isOne {
			want = []string{deadlock + "*2"}
		}
		if got := identitiesOf(r); !slices.Equal(got, want) {
			t.Errorf("%s: the failures are %q, want %q", name, got, want)
		}
	}
}

func TestADeadlockTakesTheStopThatItExplains(t *testing.T) {
	for silentSince, want := range map[int64][]string{
		40: {"logged-bug:deadlock*3"},
		80: {"stopped-serving:all*2", "logged-bug:deadlock*1"},
	} {
		r := reportOfViolations(t,
			fmt.Sprint("no-crash/logged-bug:deadlock@", silentSince),
			"progress/stopped-serving:all@40", "errors-quiet/failing-in-quiet@41",
		)
		facts := &r.Verdicts[0].Violations[0].Facts
		facts.Deadlock, facts.Logged = &judge.DeadlockFacts{}, []judge.Logging{{Node: 1, Time: 90e9}}
		if got := identitiesOf(r); !slices.Equal(got, want) || r.Failures()[0].Worst.Kind != judge.KindStopped {
			t.Errorf("the failures are %q, want %q", got, want)
		}
	}
}
