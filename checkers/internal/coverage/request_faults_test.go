package coverage

import (
	"strings"
	"testing"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestCoverageOfAttachedRunsWithFaultsOfRequests(t *testing.T) {
	for _, c := range []struct {
		name    string
		more    func(*judgetest.Story, *history.Fault)
		outcome judge.Outcome
		reason  string
	}{
		{"it disturbs a run that only watches", func(*judgetest.Story, *history.Fault) {}, judge.Holds, ""},
		{"nothing met it", func(_ *judgetest.Story, f *history.Fault) { f.Effective = 0 }, judge.Inconclusive, "was not confirmed"},
		{"another never began", func(s *judgetest.Story, _ *history.Fault) {
			s.Faults = append(s.Faults, &history.Fault{ID: 2, Kind: chaos.AnswerDrop, Request: history.RequestEndTxn, Target: "all"})
		}, judge.Inconclusive, "answer-drop of EndTxn to all nodes, was not confirmed"},
		{"it is no broken broker", func(s *judgetest.Story, _ *history.Fault) { s.Run.Attached.BrokenBy = "containers of shop" }, judge.Inconclusive, "Soak broke no broker"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.AttachedRun()
			s.Faults = nil
			c.more(s, s.Intercept(history.RequestProduce, 0, 1))
			judgetest.Wants(t, judgetest.Feed(newAttachedCoverage(Coverage.Base(judgetest.Alone(&s.Run))), s), c.outcome, c.reason)
		})
	}
}

func TestAFaultOfRequestsIsNoLongFault(t *testing.T) {
	s := judgetest.CalmRun()
	s.Run.Minimums.LongFaults = 1
	s.Intercept(history.RequestProduce, 10, 50)
	for _, m := range s.Verdict(Coverage).Measures {
		if want, known := map[string]int64{rowFaults: 1, "long faults": 0}[m.Name]; known && m.Seen != want {
			t.Errorf("%s: %d, want %d", m.Name, m.Seen, want)
		}
	}
}

// A proxy that closes idle connections turns each late request into a dropped one.
func TestLateRequestsMustReachABroker(t *testing.T) {
	for answered, want := range []int{1, 0} {
		f := &history.Fault{ID: 1, Kind: chaos.RequestLate, Request: history.RequestEndTxn, Asked: 1, Effective: 2, Evidence: []history.Evidence{
			{Phase: "during", Count: 9}, {Phase: "after", Count: int64(answered)},
		}}
		if missing := unproven([]*history.Fault{f}); len(missing) != want {
			t.Errorf("%d answered: %q", answered, missing)
		}
	}
}

func TestOnlyAnOptionalFaultMayMissItsCall(t *testing.T) {
	for _, c := range []struct {
		kind     string
		optional []int
		missing  int
	}{{chaos.DiskCrash, []int{1}, 0}, {chaos.DiskCrash, []int{2}, 1}, {chaos.Kill, []int{1}, 1}} {
		s := judgetest.AttachedRun()
		s.Run.Schedule = &history.Schedule{Faults: 2, Optional: c.optional}
		s.Faults = []*history.Fault{{ID: 1, Kind: c.kind, Nodes: []int32{1}, Asked: 1, Error: "no evidence"}}
		v := judgetest.Feed(newAttachedCoverage(Coverage.Base(judgetest.Alone(&s.Run))), s)
		if strings.Count(v.Reason, "was not confirmed") != c.missing {
			t.Errorf("%+v: %s", c, v.Reason)
		}
	}
}
