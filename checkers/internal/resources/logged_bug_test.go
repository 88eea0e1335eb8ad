package resources

import (
	"testing"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// n2 logs a programming error after 100 s.
func TestALoggedBug(t *testing.T) {
	const null, invalid = "NullPointerException in Log.read", "IllegalStateException in Log.read"
	logs := func(s *hungStop, at int64, what, place string) {
		s.Now = s.at(at)
		s.Event(0, &history.LogLine{Of: 2, What: what, CodePlace: place, Line: "x"})
	}
	for name, c := range map[string]struct {
		what, place string
		fault       func(*hungStop)
		excused     bool
	}{
		"no fault":                  {history.LoggedBug, null, func(*hungStop) {}, false},
		"a kill":                    {history.LoggedBug, invalid, func(s *hungStop) { s.fault(chaos.Kill, 90, 95, 2) }, false},
		"a slow disk":               {history.LoggedBug, null, func(s *hungStop) { s.fault(chaos.SlowDisk, 90, 110, 2) }, false},
		"its stop":                  {history.LoggedBugInStop, null, func(*hungStop) {}, true},
		"its stop, and not only":    {history.LoggedBug, null, func(s *hungStop) { logs(s, 50, history.LoggedBugInStop, null) }, false},
		"its disk fails":            {history.LoggedBug, null, func(s *hungStop) { s.fault(chaos.WriteError, 90, 95, 2) }, true},
		"its disk failed long ago":  {history.LoggedBug, null, func(s *hungStop) { s.fault(chaos.WriteError, 10, 20, 2) }, false},
		"its disk fails later":      {history.LoggedBug, null, func(s *hungStop) { s.fault(chaos.WriteError, 101, 110, 2) }, false},
		"another disk fails":        {history.LoggedBug, invalid, func(s *hungStop) { s.fault(chaos.WriteError, 90, 95, 1) }, false},
		"a loss breaks invariants":  {history.LoggedBug, invalid, func(s *hungStop) { s.fault(chaos.DiskLoss, 90, 95, 1) }, true},
		"a loss and a null pointer": {history.LoggedBug, null, func(s *hungStop) { s.fault(chaos.DiskLoss, 90, 95, 1) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := &hungStop{Story: judgetest.NewStory()}
			s.begin = s.Now
			s.Event(2, &history.Started{})
			c.fault(s)
			logs(s, 100, c.what, c.place)
			logs(s, 100, c.what, c.place)
			v := s.Verdict(NoCrash)
			if c.excused {
				judgetest.Wants(t, v, judge.Holds, string(judge.ExcuseStopOrDamage))
				return
			}
			judgetest.Wants(t, v, judge.Violated, "n2 logged a programming error, "+c.place, judge.KindLoggedBug)
			if len(v.Violations) != 1 || v.Violations[0].Facts.Symptom != c.place {
				t.Errorf("want one violation, named by its place: %+v", v.Violations)
			}
		})
	}
}

func TestThePanicThatEndsANodeIsOnlyItsCrash(t *testing.T) {
	s := judgetest.NewStory()
	s.Event(2, &history.Started{})
	s.Event(0, &history.LogLine{Of: 2, What: history.LoggedBug, CodePlace: "panic in main.run"})
	s.Event(0, &history.Exit{Of: 2, Code: 2})
	if v := s.Verdict(NoCrash); len(v.Violations) != 1 || v.Violations[0].Kind != judge.KindExit {
		t.Errorf("got %+v", v.Violations)
	}
}

func TestAnIllegalStateNeedsADisturbance(t *testing.T) {
	for killedAt, want := range map[int64]judge.Outcome{10: judge.Violated, 93: judge.Holds} {
		s := &hungStop{Story: judgetest.NewStory()}
		s.begin = s.Now
		s.Run.Phases = []history.Phase{{Name: "steady", Start: s.begin}}
		s.Event(2, &history.Started{})
		s.fault(chaos.Kill, killedAt, killedAt+5, 1)
		s.Now = s.at(100)
		s.Event(0, &history.LogLine{Of: 2, What: history.LoggedState, CodePlace: "IllegalStateException in Timer.add", Line: "it is closed"})
		s.Now = s.at(200)
		s.Event(2, &history.Stall{})
		if v := s.Verdict(NoCrash); v.Outcome != want || len(v.Violations)+len(v.Excused) != 1 {
			t.Errorf("after a kill at %d s: %s: %s", killedAt, v.Outcome, v.Reason)
		}
	}
}
