package checkers

import (
	"fmt"
	"strings"
	"testing"

	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestTheCauseReachesTheHeadline(t *testing.T) {
	meets := func(kind history.ObstacleKind, what string) func(*judgetest.Story) {
		return func(s *judgetest.Story) {
			from := s.Run.Phases[0].Start
			s.Run.Obstacles = []history.Obstacle{{Kind: kind, What: what, From: from, To: from + 3600e9}}
		}
	}
	lockout := meets(history.ObstacleLockout, "it limits connections")
	for name, c := range map[string]struct {
		more    func(*judgetest.Story)
		outcome Outcome
		says    string
	}{
		"a failed disk":      {meets(history.ObstacleDisk, "a disk has failed"), Holds, "; but a disk has failed"},
		"one replica":        {meets(history.ObstacleOneReplica, "nothing can fail over"), Holds, "; but nothing can fail over"},
		"a broker that left": {meets(history.ObstacleBrokerAway, "it did not come back"), Inconclusive, "it did not come back"},
		"a lockout":          {lockout, Inconclusive, "it limits connections"},
		"a lockout excuses no loss": {func(s *judgetest.Story) {
			lockout(s)
			for _, op := range s.Ops {
				if d := op.Drain; d != nil {
					d.Spans[0].Count, d.To, d.LogEnd, d.High, d.Stretches[0].To = 1100, 1100, 1100, 1100, 1100
				}
			}
		}, Violated, "holds them in the end"},
	} {
		t.Run(name, func(t *testing.T) {
			s := judgetest.AttachedRun()
			c.more(s)
			r, _, err := Judge(folder(t, s), &s.Run)
			if err != nil {
				t.Fatal(err)
			}
			if r.Outcome != c.outcome || !strings.Contains(r.Sentence, c.says) {
				t.Errorf("%s: %s", r.Outcome, r.Sentence)
			}
		})
	}
}

func TestAnErrorThatMostAttemptsGotIsNamed(t *testing.T) {
	s := judgetest.AttachedRun()
	for _, op := range s.Ops {
		if op.Produce != nil {
			op.Outcome, op.Error = history.Failed, "NOT_ENOUGH_REPLICAS (19)"
		}
	}
	r, _, err := Judge(folder(t, s), &s.Run)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(r.Sentence, `writes got the error "NOT_ENOUGH_REPLICAS"`) || !strings.Contains(r.Causes[0].Remedy, "min.insync.replicas") {
		t.Errorf("%s: %+v", r.Sentence, r.Causes)
	}
}

// The history has no FindCoordinator that worked, so a few failures are not all of them.
func TestFailedLookupsAreNamedOnlyIfTheyLast(t *testing.T) {
	for seconds, want := range map[int64]string{5: "", 600: "600 FindCoordinator requests got the error"} {
		s := judgetest.AttachedRun()
		s.Run.Obstacles = []history.Obstacle{{Kind: history.ObstacleBrokerAway, What: "it did not come back"}}
		for i := range seconds {
			at := s.Run.Phase("steady").Start + i*1e9
			op := &history.Operation{ID: fmt.Sprint("groups.", i), Client: "g", Node: 1, Invoke: at, Complete: at + 1, Outcome: history.Unknown, Error: "COORDINATOR_NOT_AVAILABLE (15)"}
			op.Tagged = &history.Tagged{Payload: &history.GroupRequestOp{
				Attempt: history.Attempt{Request: history.RequestFindCoordinator}, Membership: history.Membership{Group: "g"},
			}}
			s.Ops = append(s.Ops, op)
		}
		r, _, err := Judge(folder(t, s), &s.Run)
		if err != nil {
			t.Fatal(err)
		}
		if named := strings.Contains(r.Sentence, "FindCoordinator"); named != (want != "") || !strings.Contains(r.Sentence, want) || strings.Contains(r.Sentence, "600 of") {
			t.Errorf("after %d s of failures: %s", seconds, r.Sentence)
		}
	}
}

func TestALimitOfTheMachineLeadsTheVerdictOfARunThatItEnded(t *testing.T) {
	s := goodRun()
	s.Run.Footprint, s.Run.Interrupted = &history.Footprint{}, "the crash of n2"
	for _, body := range []history.Body{&history.LogLine{Of: 2, What: string(history.LimitFiles)}, &history.Exit{Of: 2, Code: 1}} {
		s.Event(0, body).Time = s.Run.Phase("drain").Start
	}
	r, _, err := Judge(folder(t, s), &s.Run)
	if err != nil {
		t.Fatal(err)
	}
	if r.Outcome != Inconclusive || !r.AtLimit() || !strings.HasPrefix(r.Sentence, "n2 reached the machine's limit of open files") || !strings.Contains(r.Causes[0].Remedy, "ulimit -n") {
		t.Errorf("%s: %s: %+v", r.Outcome, r.Sentence, r.Causes)
	}
}

func TestAViolatedRunNamesALimitThatANodeHasOverusedAndSurvived(t *testing.T) {
	for limit, want := range map[int64]bool{1024: true, 50: false} {
		s := goodRun()
		s.Run.Footprint = &history.Footprint{Files: 100, FileLimit: limit}
		at := s.Run.Phase("drain").Start
		idle := history.Metric{Time: at, Nodes: []history.NodeMetric{{Node: 2, Up: true, Descriptors: 20}}}
		s.Event(0, &history.LogLine{Of: 2, What: string(history.LimitFiles)}).Time = at
		s.Event(0, &history.Exit{Of: 3, Code: 1}).Time = at
		r, _, err := Judge(folder(t, s, idle), &s.Run)
		if err != nil {
			t.Fatal(err)
		}
		if r.Outcome != Violated || strings.Contains(r.Sentence, "n2 reached the machine's limit of open files") != want {
			t.Errorf("with a limit of %d: %s: %s", limit, r.Outcome, r.Sentence)
		}
	}
}
