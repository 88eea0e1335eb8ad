package liveness

import (
	"slices"
	"strings"
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// The follower n3 is dead for four seconds. Each excuse stands next to the violation that is left.
func TestAWaitingWriteIsAnsweredOnceTheISRHasShrunk(t *testing.T) {
	shrunk := judgetest.Change(1, 0, 1, 1, 2)
	forgotten := func(s *judgetest.Story) { s.Commits(1, shrunk); s.Waits(0, 0.1, 3.1) }
	with := func(more func(s *judgetest.Story)) func(s *judgetest.Story) {
		return func(s *judgetest.Story) { forgotten(s); more(s) }
	}
	// behind lets the write wait behind one to orders-1, whose ISR shrinks at a time of its own.
	behind := func(shrinks float64) func(s *judgetest.Story) {
		return func(s *judgetest.Story) {
			s.Run.RecordTopics[0].Partitions = 2
			other := judgetest.Change(1, 0, 0, 1, 2, 3)
			other.Partition = 1
			s.Commits(-0.5, other)
			forgotten(s)
			other.PartitionEpoch, other.ISR = 1, []int32{1, 2}
			s.Commits(shrinks, other)
			s.Waits(1, 0.05, 3.1)
		}
	}
	const late = "orders-0: the ISR shrank to n1, n2"
	for name, c := range map[string]struct {
		tell func(s *judgetest.Story)
		want string
	}{
		"forgotten":                    {forgotten, late},
		"answered at once":             {func(s *judgetest.Story) { s.Commits(1, shrunk); s.Waits(0, 0.1, 1.01) }, ""},
		"answered within the bound":    {func(s *judgetest.Story) { s.Commits(1, shrunk); s.Waits(0, 0.1, 2.49) }, ""},
		"answered just after it":       {func(s *judgetest.Story) { s.Commits(1, shrunk); s.Waits(0, 0.1, 2.51) }, late},
		"the ISR shrinks late":         {func(s *judgetest.Story) { s.Commits(2, shrunk); s.Waits(0, 0.1, 3.1) }, ""},
		"the ISR never shrinks":        {func(s *judgetest.Story) { s.Waits(0, 0.1, 3.1) }, ""},
		"the wrong member leaves":      {func(s *judgetest.Story) { s.Commits(1, judgetest.Change(1, 0, 1, 1, 3)); s.Waits(0, 0.1, 3.1) }, ""},
		"a deposed leader forgets":     {func(s *judgetest.Story) { s.Commits(1, judgetest.Change(2, 1, 1, 1, 2)); s.Waits(0, 0.1, 3.1) }, "n1 ceased to be the leader"},
		"its sending was not recorded": {with(func(s *judgetest.Story) { s.Ops[0].Produce.Sent = 0 }), ""},
		"a quota":                      {with(func(s *judgetest.Story) { s.Ops[0].Throttle = judgetest.Second }), ""},
		"the other follower is slow":   {with(func(s *judgetest.Story) { s.AlsoBreaks("slow-disk", 2, 2, 4) }), ""},
		"it is slow later":             {with(func(s *judgetest.Story) { s.AlsoBreaks("slow-disk", 2, 2.6, 4) }), late},
		"the leader has just returned": {with(func(s *judgetest.Story) { s.AlsoBreaks("pause", 1, -9, -1) }), ""},
		"it returned long ago":         {with(func(s *judgetest.Story) { s.AlsoBreaks("pause", 1, -9, -4) }), late},
		"behind a write that waits":    {behind(2), ""},
		"behind one that is free too":  {behind(1.2), late},
	} {
		t.Run(name, func(t *testing.T) {
			s := judgetest.OutageStory("kill")
			s.Faults[0].Nodes = []int32{3}
			c.tell(s)
			s.Ends(5)
			found := slices.DeleteFunc(s.Verdict(Recovery).Violations, func(v judge.Violation) bool {
				return v.Kind != judge.KindAnswerLate || v.Facts.Subject() != "orders-0"
			})
			if c.want == "" && len(found) > 0 || c.want != "" && (len(found) != 1 || !strings.Contains(found[0].Sentence, c.want)) {
				t.Errorf("found %+v, want %q", found, c.want)
			}
		})
	}
}

func TestALateAnswerOnAMachineThatStallsProvesNothing(t *testing.T) {
	s := judgetest.OutageStory("kill")
	s.Faults[0].Nodes = []int32{3}
	s.Commits(1, judgetest.Change(1, 0, 1, 1, 2))
	s.At(2)
	s.Event(0, &history.Stall{Nanos: judgetest.Second / 2})
	s.Waits(0, 0.1, 3.1)
	s.Ends(5)
	judgetest.Wants(t, s.Verdict(Recovery), judge.Inconclusive, "the machine stalled")
}

func TestInVirtualTimeAnAnswerIsDueAsFastAsBeforeTheFault(t *testing.T) {
	for name, c := range map[string]struct {
		driver                 string
		usual, reported, ended float64
		late                   bool
	}{
		"left for the next fetch":       {"sim", 0.01, 1, 1.3, true},
		"answered at once":              {"sim", 0.01, 1, 1.01, false},
		"the leader applies it late":    {"sim", 0.01, 1.25, 1.3, false},
		"a slow machine":                {"sim", 0.1, 1, 1.3, false},
		"a slow machine, and late":      {"sim", 0.1, 1, 1.6, true},
		"a real machine may be so late": {"process", 0.01, 1, 1.3, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := judgetest.OutageStory("kill")
			s.Run.Driver, s.Faults[0].Nodes = c.driver, []int32{3}
			s.Writes(history.OK, -0.9, -0.5, c.usual)
			s.Commits(1, judgetest.Change(1, 0, 1, 1, 2))
			s.At(c.reported)
			s.View(1, "leader", 1, 0, 1, 0, 0).ISR = []int32{1, 2}
			s.Waits(0, 0.1, c.ended)
			s.Ends(5)
			if v := s.Verdict(Recovery); (v.Outcome == judge.Violated) != c.late {
				t.Errorf("%v: %s", v.Outcome, v.Reason)
			}
		})
	}
}

func TestKafkaMayAnswerLaterWhileAPeerIsSilent(t *testing.T) {
	for name, c := range map[string]struct {
		fault string
		ended float64
		late  bool
	}{
		"a pause":                {"pause", 3.3, false},
		"a kill":                 {"kill", 3.3, true},
		"longer than a failover": {"pause", 3.9, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := judgetest.OutageStory(c.fault)
			s.Run.Server, s.Run.SessionTimeout = &history.Server{MetadataLog: true, Failover: 3 * judgetest.Second / 2, InSync: 20 * judgetest.Second}, judgetest.Second
			s.Faults[0].Nodes = []int32{3}
			s.Commits(1, judgetest.Change(1, 0, 1, 1, 2))
			s.Waits(0, 0.1, c.ended)
			s.Ends(5)
			v := s.Verdict(Recovery)
			if late := slices.ContainsFunc(v.Violations, func(x judge.Violation) bool { return x.Kind == judge.KindAnswerLate }); late != c.late {
				t.Errorf("%v: %s", v.Outcome, v.Reason)
			}
		})
	}
}

func TestADeletionHoldsKafkaUpWhileAPeerIsDown(t *testing.T) {
	for name, c := range map[string]struct {
		deleted, ended float64
		late           bool
	}{
		"before the ISR shrank": {0.5, 3.3, false},
		"after it":              {1.5, 3.3, true},
		"for too long":          {0.5, 13.3, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := judgetest.OutageStory("kill")
			s.Run.Server, s.Run.SessionTimeout = &history.Server{MetadataLog: true, Failover: 3 * judgetest.Second / 2, InSync: 20 * judgetest.Second}, judgetest.Second
			kill := s.Faults[0]
			kill.Nodes, kill.HealAsked, kill.Healed = []int32{3}, kill.Asked+14*judgetest.Second, kill.Asked+14*judgetest.Second
			deletes := func() { s.Commits(c.deleted, history.PartitionChange{Topic: "other", Gone: true}) }
			if c.deleted < 1 {
				deletes()
			}
			s.Commits(1, judgetest.Change(1, 0, 1, 1, 2))
			if c.deleted > 1 {
				deletes()
			}
			s.Waits(0, 0.1, c.ended)
			s.Ends(15)
			v := s.Verdict(Recovery)
			if late := slices.ContainsFunc(v.Violations, func(x judge.Violation) bool { return x.Kind == judge.KindAnswerLate }); late != c.late {
				t.Errorf("%v: %s", v.Outcome, v.Reason)
			}
			if said := slices.ContainsFunc(v.Excused, func(x judge.Excused) bool { return x.Excuse == judge.ExcuseDeletion }); said == c.late {
				t.Errorf("excused: %v", v.Excused)
			}
		})
	}
}
