package coverage

import (
	"fmt"
	"slices"
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestCoverageCountsWhatARunSaw(t *testing.T) {
	s := judgetest.FullRun()
	v := s.Verdict(Coverage)
	judgetest.Wants(t, v, judge.Holds, "the run saw enough")
	for _, m := range v.Measures {
		if m.Seen != m.Needed {
			t.Errorf("%s %d of %d; the run was made to see each exactly", m.Name, m.Seen, m.Needed)
		}
	}
}

func TestCoverageNamesWhatIsMissing(t *testing.T) {
	dropOps := func(is func(*history.Operation) bool) func(*judgetest.Story) {
		return func(s *judgetest.Story) { s.Ops = slices.DeleteFunc(s.Ops, is) }
	}
	for _, c := range []struct {
		name, reason string
		more         func(s *judgetest.Story)
	}{
		{"an interval", "intervals 10 of 11", func(s *judgetest.Story) { s.Run.Minimums.Intervals = 11 }},
		{"the election service", "intervals 0 of 10", func(s *judgetest.Story) {
			s.Events = slices.DeleteFunc(s.Events, func(e *history.Event) bool { return e.Body.Kind() == "leader_check" })
		}},
		{"enough intervals, whatever was asked", "intervals 9 of 10", func(s *judgetest.Story) {
			s.Run.Minimums = history.Minimums{Intervals: 1}
			at := slices.IndexFunc(s.Events, func(e *history.Event) bool { return e.Time > s.Run.Phases[0].End && e.Body.Kind() == "leader_check" })
			s.Events = slices.Delete(s.Events, at, at+1)
		}},
		{"an end of start", "never ready", func(s *judgetest.Story) { s.Run.Phases[0].End = 0 }},
		{"any phase", "intervals 0 of 10", func(s *judgetest.Story) { s.Run.Phases = nil }},
		{"a fault", "faults 2 of 3; long faults 1 of 2; faults on the active controller 0 of 1", func(s *judgetest.Story) { s.Faults = s.Faults[1:] }},
		{"the evidence of a fault", "fault 3, kill of the active controller, was not confirmed: timed out", func(s *judgetest.Story) {
			s.Faults[2].Effective, s.Faults[2].Error = 0, "timed out"
		}},
		{"the evidence of a fault beyond the minimum", "fault 4, pause, was not confirmed", func(s *judgetest.Story) {
			s.Faults = append(s.Faults, &history.Fault{ID: 4, Kind: "pause", Asked: 1})
		}},
		{"length", "long faults 1 of 2", func(s *judgetest.Story) { s.Faults[0].HealAsked-- }},
		{"the active controller as target", "faults on the active controller 0 of 1", func(s *judgetest.Story) { s.Faults[0].OnRaftLeader = false }},
		{"a change of leader", "controller changes 0 of 1", func(s *judgetest.Story) {
			for _, e := range s.Events {
				if r, ok := e.Body.(*history.RoleChange); ok && r.Term == 2 {
					e.Node = 1
				}
			}
		}},
		{"a change of leader after start", "controller changes 0 of 1", func(s *judgetest.Story) { s.Run.Phases[0].End = s.Now + 100*judgetest.Second }},
		{"records", "acknowledged records 8 of 9", func(s *judgetest.Story) { s.Run.Minimums.AckedRecords = 9 }},
		{"the produce workload", "acknowledged records 0 of 8", dropOps(func(op *history.Operation) bool { return op.Produce != nil })},
		{"the metadata workload", "metadata operations 0 of 4; overlapping metadata operations 0 of 1", dropOps(func(op *history.Operation) bool { return op.Meta != nil })},
		{"overlap", "overlapping metadata operations 0 of 1", func(s *judgetest.Story) {
			for _, op := range s.Ops {
				if op.Meta != nil && op.Meta.Kind == history.MetaCreate {
					op.Complete = op.Invoke + 1
				}
			}
		}},
		{"topics through followers", "topics auto-created through followers 1 of 2", func(s *judgetest.Story) { s.Run.Minimums.AutoCreated = 2 }},
		{"a fault that lasted", "fault 1, kill of the active controller, ended before it was to be healed: it did not last: n1 runs", func(s *judgetest.Story) {
			s.Faults[0].Lapsed, s.Faults[0].Error = s.Faults[0].HealAsked-1, "it did not last: n1 runs"
		}},
		{"a long fault that was long", "long faults 1 of 2; fault 1, kill of the active controller, ended before", func(s *judgetest.Story) {
			s.Faults[0].Lapsed = s.Faults[0].Effective + 3*judgetest.Second
		}},
		{"a replica of the drain", "replicas read to their end 1 of 2; orders-0 on n2 was never read", dropOps(func(op *history.Operation) bool { return op.Drain != nil && op.Drain.Replica == 2 })},
		{"topics to drain", "names no topic to read back", func(s *judgetest.Story) { s.Run.RecordTopics = nil }},
		{"the end of its last phase", `got no further than its phase "drain"`, func(s *judgetest.Story) { s.Run.Phases[len(s.Run.Phases)-1].End = 0 }},
		{"an end in order", "the run was interrupted: SIGINT", func(s *judgetest.Story) { s.Run.Interrupted = "SIGINT" }},
		{"a harness", "the harness failed: disk full", func(s *judgetest.Story) { s.Run.HarnessError = "disk full" }},
		{"the kind of fault that its bug shows after", "shows only after a fault of the kind power-loss, and there was none", func(s *judgetest.Story) { s.Run.Needs = []string{"power-loss"} }},
		{"evidence of that kind of fault", "shows only after a fault of the kind power-loss, and there was none", func(s *judgetest.Story) {
			s.Run.Needs = []string{"kill", "power-loss"} // the first of the minimums
			s.Faults = append(s.Faults, &history.Fault{ID: 4, Kind: "power-loss", Asked: s.Tick(), Error: "nothing met it"})
		}},
		{"the planted bug", "the injected bug x was never reached", func(s *judgetest.Story) {
			s.Run.Bugs = []string{"x", "y"}
			s.Event(1, &history.Bug{Name: "y", Decisions: 1})
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.FullRun()
			c.more(s)
			judgetest.Wants(t, s.Verdict(Coverage), judge.Inconclusive, c.reason)
		})
	}
}

// The test that the bug behind this project passed (docs/architecture.md): 15 seconds, at the real
// interval and at a short one.
func TestFifteenSecondsProveNothing(t *testing.T) {
	for interval, seen := range map[int64]int{12 * judgetest.Second: 1, 2 * judgetest.Second: 7} {
		s := judgetest.NewStory()
		s.Run.ElectionInterval = interval
		s.Leads(1, 1)
		s.Run.Phases = []history.Phase{{Name: "start", Start: 1, End: s.Now}}
		for range seen {
			s.Check(1, 1, history.RoleLeader)
		}
		judgetest.Wants(t, s.Verdict(Coverage), judge.Inconclusive, fmt.Sprintf("intervals %d of 10", seen))
	}
}

// TestCoverageCountsAsTheRunLoopDoes: intervals count from the end of start to the end of the
// faults phase, in the highest term seen so far in any event.
func TestCoverageCountsAsTheRunLoopDoes(t *testing.T) {
	intervals := func(s *judgetest.Story) int64 {
		return s.Verdict(Coverage).Measures[0].Seen
	}
	s := judgetest.NewStory()
	s.Leads(1, 1)
	s.Check(1, 1, history.RoleLeader)
	s.Run.Phases = []history.Phase{{Name: "start", Start: 1, End: s.Now}} // its last check is at the last instant
	for range 3 {
		s.Check(1, 1, history.RoleLeader)
	}
	steadyEnd := s.Now
	s.Check(1, 1, history.RoleLeader)
	faultsEnd := s.Now
	s.Check(1, 1, history.RoleLeader)
	for _, c := range []struct {
		phases []history.Phase
		want   int64
	}{
		{nil, 5},
		{[]history.Phase{{Name: "steady", End: steadyEnd}}, 3},
		{[]history.Phase{{Name: "steady", End: steadyEnd}, {Name: "faults", End: faultsEnd}, {Name: "heal", End: faultsEnd + judgetest.Second}}, 4},
		{[]history.Phase{{Name: "steady", End: steadyEnd}, {Name: "faults"}}, 5},
	} {
		start := s.Run.Phases[0]
		s.Run.Phases = append([]history.Phase{start}, c.phases...)
		if got := intervals(s); got != c.want {
			t.Errorf("phases %+v: %d counted, want %d", c.phases, got, c.want)
		}
		s.Run.Phases = s.Run.Phases[:1]
	}
	for _, higher := range []history.Body{
		&history.RoleChange{Term: 2, Role: history.RoleFollower}, &history.Propose{Term: 2}, &history.Apply{Term: 2},
		&history.LeaderCheck{Term: 2, Role: history.RoleFollower},
	} {
		s := judgetest.NewStory()
		s.Run.Phases = []history.Phase{{Name: "start", Start: 1, End: 2}}
		s.Leads(1, 1)
		s.Check(1, 1, history.RoleLeader)
		s.Event(2, higher)
		s.Check(1, 1, history.RoleLeader)
		if got := intervals(s); got != 1 {
			t.Errorf("after a %s of a higher term %d are counted, want the 1 before it", higher.Kind(), got)
		}
	}
}
