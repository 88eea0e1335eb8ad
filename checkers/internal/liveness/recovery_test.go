package liveness

import (
	"slices"
	"strings"
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// asked gives a command its cause.
func asked(a history.Apply, cause string) history.Apply {
	a.Cause = cause
	return a
}

// What excuses a missing failover must be exact. These are a fault that ended by itself in time,
// raft elections without a winner, and an ISR without a healthy member. The ISR counts as it was
// when the leader was cut off, not as the leader changed it after its return.
func TestRecovery(t *testing.T) {
	sound := func(s *judgetest.Story) {
		s.TakesOver(1.5)
		s.Writes(history.Unknown, 0, 1.5, 3)
		s.Writes(history.OK, 1.6, 30, 0.01)
		s.Rejoins(5)
		s.Ends(30)
	}
	for _, c := range []struct {
		name    string
		tell    func(s *judgetest.Story)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"in time", sound, judge.Holds, "3 times", nil},
		{"no failover", func(s *judgetest.Story) {
			s.TakesOver(3.5)
			s.Writes(history.OK, 3.6, 30, 0.01)
			s.Rejoins(5)
			s.Ends(30)
		}, judge.Violated, "orders-0: no healthy node of n1, n2, n3 took over from n1 within 3s of fault 1 (kill of n1 (the active controller))", []string{judge.KindFailoverLate}},
		{"the dead node is elected again", func(s *judgetest.Story) {
			s.At(1.5)
			s.Enter(2, 2, judgetest.Changes("set_partition_leader", judgetest.Change(1, 1, 1, 1, 2, 3)), 2, 3)
			s.Writes(history.OK, 4.5, 30, 0.01)
			s.Ends(30)
		}, judge.Violated, "took over from n1", []string{judge.KindFailoverLate}},
		{"a failover after a split vote", func(s *judgetest.Story) {
			s.At(1.2)
			s.Event(3, &history.RoleChange{Term: 3, Role: history.RoleCandidate})
			s.At(2.6)
			s.Event(2, &history.RoleChange{Term: 4, Role: history.RoleCandidate})
			s.TakesOver(3.5)
			s.Writes(history.OK, 3.6, 30, 0.01)
			s.Rejoins(6)
			s.Ends(30)
		}, judge.Holds, "3 times", nil},
		{"two split votes, the second known of after the time for none", func(s *judgetest.Story) {
			s.Faults[0].HealAsked += 10 * judgetest.Second
			s.Faults[0].Healed = s.Faults[0].HealAsked
			for i, at := range []float64{1.65, 3.05, 4.15} {
				s.At(at)
				s.Event(3, &history.RoleChange{Term: uint64(3 + i), Role: history.RoleCandidate})
			}
			s.TakesOver(5.2)
			s.Writes(history.OK, 5.3, 30, 0.01)
			s.Rejoins(16)
			s.Ends(40)
		}, judge.Holds, "3 times", nil},
		{"a failover that is late though elections had winners", func(s *judgetest.Story) {
			s.Faults[0].HealAsked += 10 * judgetest.Second
			s.Faults[0].Healed = s.Faults[0].HealAsked
			for _, v := range []struct {
				term uint64
				at   float64
			}{{3, 1.2}, {4, 2.6}} {
				s.At(v.at)
				s.Event(3, &history.RoleChange{Term: v.term, Role: history.RoleCandidate})
				s.Event(2, &history.RoleChange{Term: v.term, Role: history.RoleFollower, Leader: 3})
			}
			s.TakesOver(4)
			s.Writes(history.OK, 4.1, 30, 0.01)
			s.Rejoins(16)
			s.Ends(40)
		}, judge.Violated, "took over from n1 within 3s", []string{judge.KindFailoverLate}},
		{"a split vote, and another fault before its round is over", func(s *judgetest.Story) {
			s.At(1.2)
			s.Event(3, &history.RoleChange{Term: 3, Role: history.RoleCandidate})
			s.At(2.6)
			s.Event(2, &history.RoleChange{Term: 4, Role: history.RoleCandidate})
			asked := s.Faults[0].Effective + 4*judgetest.Second
			s.Faults[0].HealAsked = s.Faults[0].Effective + 7*judgetest.Second/2
			s.Faults[0].Healed = s.Faults[0].HealAsked
			s.Faults = append(s.Faults, &history.Fault{ID: 2, Kind: "kill", Nodes: []int32{2}, Asked: asked, Effective: asked + 1, HealAsked: asked + judgetest.Second, Healed: asked + judgetest.Second})
			s.TakesOver(9)
			s.Writes(history.OK, 9.1, 30, 0.01)
			s.Rejoins(9.5)
			s.Ends(30)
		}, judge.Holds, "", nil},
		{"a late failover, and elections of raft after it", func(s *judgetest.Story) {
			s.Faults[0].HealAsked += 10 * judgetest.Second
			s.Faults[0].Healed = s.Faults[0].HealAsked
			s.At(1.2)
			s.Event(3, &history.RoleChange{Term: 2, Role: history.RoleCandidate})
			s.Event(2, &history.RoleChange{Term: 2, Role: history.RoleLeader, Leader: 2})
			s.TakesOver(3.5)
			for i := range 3 {
				s.At(3.6 + float64(i)/4)
				s.Event(3, &history.RoleChange{Term: 3 + uint64(i), Role: history.RoleCandidate})
			}
			s.Writes(history.OK, 4.5, 40, 0.01)
			s.Rejoins(18)
			s.Ends(40)
		}, judge.Violated, "took over from n1 within 3s", []string{judge.KindFailoverLate}},
		{"a failover that takes longer than one lost message explains, where few are lost", func(s *judgetest.Story) {
			s.Run.Contract.LossPPM = 100
			s.Faults[0].HealAsked += 10 * judgetest.Second
			s.Faults[0].Healed = s.Faults[0].HealAsked
			s.TakesOver(8)
			s.Writes(history.OK, 8.1, 40, 0.01)
			s.Rejoins(18)
			s.Ends(40)
		}, judge.Violated, "took over from n1 within 6s", []string{judge.KindFailoverLate}},
		{"a failover that one lost message explains", func(s *judgetest.Story) {
			s.Run.Contract.LossPPM = 100
			s.Faults[0].HealAsked += 10 * judgetest.Second
			s.Faults[0].Healed = s.Faults[0].HealAsked
			s.TakesOver(5.5)
			s.Writes(history.OK, 5.6, 40, 0.01)
			s.Rejoins(12)
			s.Ends(40)
		}, judge.Holds, "3 times", nil},
		{"a failover that takes long because messages are lost", func(s *judgetest.Story) {
			s.Run.Contract.LossPPM = 10_000
			s.Faults[0].HealAsked += 10 * judgetest.Second
			s.Faults[0].Healed = s.Faults[0].HealAsked
			s.TakesOver(8)
			s.Writes(history.OK, 8.1, 40, 0.01)
			s.Rejoins(18)
			s.Ends(40)
		}, judge.Holds, "3 times", nil},
		{"a failover that takes longer than lost messages explain", func(s *judgetest.Story) {
			s.Run.Contract.LossPPM = 10_000
			s.Faults[0].HealAsked += 10 * judgetest.Second
			s.Faults[0].Healed = s.Faults[0].HealAsked
			s.TakesOver(10)
			s.Writes(history.OK, 10.1, 40, 0.01)
			s.Rejoins(18)
			s.Ends(40)
		}, judge.Violated, "took over from n1 within 9s", []string{judge.KindFailoverLate}},
		{"a failover that is late without a split vote", func(s *judgetest.Story) {
			s.At(2.6)
			s.Event(2, &history.RoleChange{Term: 3, Role: history.RoleCandidate})
			s.TakesOver(3.5)
			s.Writes(history.OK, 3.6, 30, 0.01)
			s.Rejoins(6)
			s.Ends(30)
		}, judge.Violated, "took over from n1 within 3s", []string{judge.KindFailoverLate}},
		{"nobody is left in the ISR, by what the leader asked for before it was cut off", func(s *judgetest.Story) {
			s.At(0.1)
			s.Enter(2, 2, asked(judgetest.Changes("change_isr", judgetest.Change(1, 0, 1, 1)), "alter_partition"), 2, 3)
			s.Writes(history.OK, 4.5, 30, 0.01)
			s.Rejoins(5)
			s.Ends(30)
		}, judge.Holds, "2 times", nil},
		{"nobody is left in the ISR, by what the leader asked for when it was back", func(s *judgetest.Story) {
			s.Writes(history.OK, 4.5, 5, 0.01)
			s.At(5)
			s.Enter(2, 2, asked(judgetest.Changes("change_isr", judgetest.Change(1, 0, 1, 1)), "alter_partition"), 2, 3)
			s.Rejoins(6)
			s.Ends(30)
		}, judge.Violated, "took over from n1 within 3s", []string{judge.KindFailoverLate}},
		{"nobody is left in the ISR, by a request that was committed when a failover was due", func(s *judgetest.Story) {
			s.At(3.5)
			s.Enter(2, 2, asked(judgetest.Changes("change_isr", judgetest.Change(1, 0, 1, 1)), "alter_partition"), 2, 3)
			s.Writes(history.OK, 4.5, 30, 0.01)
			s.Rejoins(5)
			s.Ends(30)
		}, judge.Violated, "took over from n1 within 3s", []string{judge.KindFailoverLate}},
		{"nobody is left in the ISR, by the controller's own doing", func(s *judgetest.Story) {
			s.At(0.1)
			s.Enter(2, 2, asked(judgetest.Changes("change_isr", judgetest.Change(1, 0, 1, 1)), "expiry"), 2, 3)
			s.Writes(history.OK, 4.5, 30, 0.01)
			s.Rejoins(5)
			s.Ends(30)
		}, judge.Violated, "took over from n1", []string{judge.KindFailoverLate}},
		{"the leader asked for a smaller ISR, which leaves one that may lead", func(s *judgetest.Story) {
			s.At(0.1)
			s.Enter(2, 2, asked(judgetest.Changes("change_isr", judgetest.Change(1, 0, 1, 1, 2)), "alter_partition"), 2, 3)
			s.Writes(history.OK, 4.5, 30, 0.01)
			s.Rejoins(5)
			s.Ends(30)
		}, judge.Violated, "took over from n1", []string{judge.KindFailoverLate}},
		{"a fault that ends before a failover is due", func(s *judgetest.Story) {
			s.Faults[0].HealAsked = s.Faults[0].Effective + 2*judgetest.Second
			s.Faults[0].Healed = s.Faults[0].HealAsked
			s.Writes(history.OK, 4.5, 30, 0.01)
			s.Ends(30)
		}, judge.Holds, "2 times", nil},
		{"a fault that ended by itself before a failover is due", func(s *judgetest.Story) {
			s.Faults[0].Lapsed, s.Faults[0].Error = s.Faults[0].Effective+2*judgetest.Second, "it did not last: n1 runs"
			s.Writes(history.OK, 4.5, 30, 0.01)
			s.Ends(30)
		}, judge.Holds, "2 times", nil},
		{"a fault on a follower", func(s *judgetest.Story) {
			s.Faults[0].Nodes = []int32{3}
			s.Writes(history.OK, 0, 30, 0.01)
			s.Ends(30)
		}, judge.Holds, "2 times", nil},
		{"a fault on all nodes", func(s *judgetest.Story) {
			s.Faults[0].Nodes = []int32{1, 2, 3}
			s.TakesOver(6)
			s.Writes(history.OK, 6.1, 30, 0.01)
			s.Rejoins(7)
			s.Ends(30)
		}, judge.Holds, "2 times", nil},
		{"a fault on the heels of another", func(s *judgetest.Story) {
			first := *s.Faults[0]
			first.ID, first.Healed, first.HealAsked = 2, first.Asked-2*judgetest.Second, first.Asked-2*judgetest.Second
			first.Asked, first.Effective = 1, 2
			s.Faults = append(s.Faults, &first)
			s.TakesOver(3.5)
			s.Writes(history.OK, 3.6, 30, 0.01)
			s.Rejoins(5)
			s.Ends(30)
		}, judge.Holds, "", nil},
		{"a fault that follows another after a while", func(s *judgetest.Story) {
			first := *s.Faults[0]
			first.ID, first.Healed, first.HealAsked = 2, first.Asked-3*judgetest.Second, first.Asked-3*judgetest.Second
			first.Asked, first.Effective = first.Healed-2, first.Healed-1
			s.Faults = append(s.Faults, &first)
			s.TakesOver(3.5)
			s.Writes(history.OK, 3.6, 30, 0.01)
			s.Rejoins(5)
			s.Ends(30)
		}, judge.Violated, "took over from n1", []string{judge.KindFailoverLate}},
		{"a slow failover while the machine stands still", func(s *judgetest.Story) {
			s.At(2)
			s.Event(2, &history.Stall{Nanos: judgetest.Second})
			s.TakesOver(3.5)
			s.Writes(history.OK, 3.6, 30, 0.01)
			s.Rejoins(5)
			s.Ends(30)
		}, judge.Inconclusive, "n2 stalled meanwhile, for 1s until 4.009 s (Unix time)", nil},
		{"a stall of the node that the fault holds", func(s *judgetest.Story) {
			s.TakesOver(3.5)
			s.Writes(history.OK, 3.6, 30, 0.01)
			s.At(4)
			s.Event(1, &history.Stall{Nanos: 4 * judgetest.Second})
			s.Rejoins(5)
			s.Ends(30)
		}, judge.Violated, "took over", []string{judge.KindFailoverLate}},
		{"no write", func(s *judgetest.Story) {
			s.TakesOver(1.5)
			s.Writes(history.Unknown, 2, 30, 3)
			s.Rejoins(5)
			s.Ends(30)
		}, judge.Violated, "no write was acknowledged within 9s after the end", []string{judge.KindWriteLate}},
		{"no write, in a run whose harness failed", func(s *judgetest.Story) {
			s.Run.HarnessError = "disk full"
			s.TakesOver(1.5)
			s.Writes(history.Unknown, 2, 30, 3)
			s.Rejoins(5)
			s.Ends(30)
		}, judge.Inconclusive, "the harness failed: disk full", nil},
		{"a write too late", func(s *judgetest.Story) {
			s.TakesOver(1.5)
			s.Writes(history.Failed, 2, 13.1, 0.01)
			s.Writes(history.OK, 13.2, 30, 0.01)
			s.Rejoins(5)
			s.Ends(30)
		}, judge.Violated, "no write was acknowledged", []string{judge.KindWriteLate}},
		{"writes that gave up before the cluster had to be ready", func(s *judgetest.Story) {
			s.TakesOver(1.5)
			s.Writes(history.Failed, 4.1, 5, 0.5)
			s.Writes(history.OK, 12.9, 13, 0.5)
			s.Rejoins(5)
			s.Ends(30)
		}, judge.Holds, "2 times", nil},
		{"no producer", func(s *judgetest.Story) {
			s.TakesOver(1.5)
			s.Rejoins(5)
			s.Ends(30)
		}, judge.Holds, "2 times", nil},
		{"no full ISR", func(s *judgetest.Story) {
			s.TakesOver(1.5)
			s.Writes(history.OK, 2, 30, 0.01)
			s.Rejoins(13.1)
			s.Ends(30)
		}, judge.Violated, "the ISR was not full within 9s after the end", []string{judge.KindISRLate}},
		{"cut short by the next fault", func(s *judgetest.Story) {
			s.TakesOver(1.5)
			s.Writes(history.OK, 2, 30, 0.01)
			next := *s.Faults[0]
			next.ID, next.Kind, next.Nodes, next.Healed, next.HealAsked = 2, "pause", []int32{3}, 0, 0
			next.Asked, next.Effective = next.Asked+8*judgetest.Second, next.Effective+8*judgetest.Second
			s.Faults = append(s.Faults, &next)
			s.Ends(30)
		}, judge.Holds, "2 times", nil},
		{"cut short by the drain", func(s *judgetest.Story) {
			s.Run.Phases = []history.Phase{{Name: "drain", Start: s.Faults[0].Healed + 8*judgetest.Second}}
			s.TakesOver(1.5)
			s.Ends(30)
		}, judge.Holds, "1 time", nil},
		{"told late by a node that was unavailable", func(s *judgetest.Story) {
			sound(s)
			s.Restart(1)
			s.Index -= 3
			s.Enter(1, 1, judgetest.Changes(judge.CreateTopicCommand, judgetest.Change(1, 0, 0, 1, 2, 3)), 1)
			s.Enter(2, 2, judgetest.Changes("set_partition_leader", judgetest.Change(2, 1, 1, 2, 3)), 1)
			s.Enter(2, 2, judgetest.Changes("change_isr", judgetest.Change(2, 1, 2, 1, 2, 3)), 1)
		}, judge.Holds, "3 times", nil},
		{"a fault without evidence", func(s *judgetest.Story) {
			s.Faults[0].Effective = 0
		}, judge.NotApplicable, "no fault was confirmed", nil},
		{"wrong clocks", func(s *judgetest.Story) {
			s.Faults = append(s.Faults, &history.Fault{ID: 2, Kind: "clock-jump", Asked: 1, Effective: 1, Healed: 2})
			s.Ends(30)
		}, judge.NotApplicable, "a fault changed clocks", nil},
		{"the run ends with the fault", func(s *judgetest.Story) {
			s.At(4)
			s.Enter(2, 2, judgetest.Changes("change_isr", judgetest.Change(1, 0, 1, 2, 3)), 2)
		}, judge.Violated, "took over", []string{judge.KindFailoverLate}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.OutageStory("kill")
			c.tell(s)
			judgetest.Wants(t, s.Verdict(Recovery), c.outcome, c.reason, c.kinds...)
		})
	}
	for _, cut := range []history.Notes{{Truncated: []string{history.HistoryFile}}, {Truncated: []string{history.EventsFile + ".zst"}}} {
		s := judgetest.OutageStory("kill")
		s.TakesOver(1.5)
		s.Writes(history.Unknown, 2, 14, 3)
		s.Ends(17)
		r := Recovery.Make(judgetest.Alone(&s.Run)).(*recovery)
		judgetest.IntakeOf(r.Shared).Incomplete(cut)
		judgetest.Wants(t, judgetest.Feed(r, s), judge.Holds, "1 time") // only the failover is judged: the rest may not have been recorded
	}
	s := judgetest.OutageStory("kill")
	s.Faults[0].HealAsked -= 2 * judgetest.Second // no failover is due
	s.Faults[0].Healed = s.Now + 100*judgetest.Second
	judgetest.Wants(t, s.Verdict(Recovery), judge.NotApplicable, "no recovery could be judged")
}

// A core that is late while the machine stalls proves nothing.
func TestRecoveryOfACoreOnAMachineThatStalls(t *testing.T) {
	s := judgetest.NewStory()
	s.Run.Liveness = &history.Liveness{Core: []int32{1, 3}, Others: "kill", From: s.Now, Bound: judgetest.Second, Missing: []string{"no active controller in the core"}}
	s.Now += judgetest.Second / 2
	s.Event(0, &history.Stall{Nanos: judgetest.Second / 4})
	judgetest.Wants(t, s.Verdict(Recovery), judge.Inconclusive, "the machine stalled meanwhile")
}

func TestRecoveryOfACore(t *testing.T) {
	for name, c := range map[string]struct {
		result  *history.Liveness
		outcome judge.Outcome
		kinds   []string
	}{
		"it served":         {&history.Liveness{Core: []int32{1, 3}, Others: "kill", From: 100, Served: 200, Bound: 1000}, judge.NotApplicable, nil},
		"it was not tried":  {&history.Liveness{Core: []int32{1, 3}, Others: "kill", Bound: 1000}, judge.NotApplicable, nil},
		"it did not serve":  {&history.Liveness{Core: []int32{1, 3}, Others: "kill", From: 100, Bound: 1000, Missing: []string{"no active controller in the core"}}, judge.Violated, []string{judge.KindCoreNotServing}},
		"there was no core": {nil, judge.NotApplicable, nil},
	} {
		t.Run(name, func(t *testing.T) {
			s := judgetest.NewStory()
			s.Run.Liveness = c.result
			v := s.Verdict(Recovery)
			var kinds []string
			for _, x := range v.Violations {
				kinds = append(kinds, x.Kind)
				if !strings.Contains(x.Sentence, "n1, n3") || !strings.Contains(x.Sentence, "no active controller in the core") {
					t.Error(x.Sentence)
				}
			}
			if v.Outcome != c.outcome || !slices.Equal(kinds, c.kinds) {
				t.Errorf("%s, %v: %s", v.Outcome, kinds, v.Reason)
			}
		})
	}
}

// A cluster that is not healthy at the end of its run has not recovered, unless its machine explains that.
func TestRecoveryAtTheEndOfARun(t *testing.T) {
	for name, c := range map[string]struct {
		because string
		stall   bool
		lasting bool // a fault
		outcome judge.Outcome
		reason  string
	}{
		"nothing explains it":           {"", false, false, judge.Violated, "n2 did not answer"},
		"the machine stalled":           {"", true, false, judge.Inconclusive, "the machine stalled meanwhile"},
		"a fault was not healed":        {"", false, true, judge.Inconclusive, "n2 did not answer; fault 1 (pause of n2) was not healed: the engine is silent"},
		"the simulated machine is slow": {"the scenario makes n2 400 times slower", false, false, judge.Inconclusive, "n2 did not answer; the scenario makes n2 400 times slower"},
	} {
		t.Run(name, func(t *testing.T) {
			s := judgetest.NewStory()
			s.Run.Phases = []history.Phase{{Name: "recover", Start: s.Now, End: s.Now + 15*judgetest.Second}}
			s.Run.Unrecovered = &history.Unrecovered{What: "n2 did not answer", Because: c.because}
			if c.lasting {
				s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: "pause", Target: "n2", Nodes: []int32{2}, Asked: s.Now, Error: "the engine is silent"})
			}
			if c.stall {
				s.Now += judgetest.Second
				s.Event(0, &history.Stall{Nanos: judgetest.Second / 2})
			}
			var kinds []string
			if c.outcome == judge.Violated {
				kinds = []string{judge.KindUnrecovered}
			}
			judgetest.Wants(t, s.Verdict(Recovery), c.outcome, c.reason, kinds...)
		})
	}
}

// Checkers are judged one after the other. The memory of one must be free before the next begins.
func TestWhatJudgingTookIsGivenBack(t *testing.T) {
	if c := judgetest.FinishedOnSends(t, Recovery).(*recovery); c.writes != nil || c.sent != nil {
		t.Error("recovery keeps what it knew of its last partition")
	}
}
