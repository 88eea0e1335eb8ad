package control

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/resources"
	"soak/history"
)

func TestProposalErrors(t *testing.T) {
	attempt := func(role history.Role, outcome, err string) *history.Propose {
		return &history.Propose{Command: "create_topic", Key: "a", Term: 3, Role: role, Leader: 2, Outcome: outcome, Error: err}
	}
	for _, c := range []struct {
		name    string
		more    func(s *judgetest.Story)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"a calm cluster", func(*judgetest.Story) {}, judge.Holds, "all 2 proposals", nil},
		{"dropped from the leader", func(s *judgetest.Story) {
			s.Event(2, attempt(history.RoleLeader, history.ProposeDropped, "raft proposal dropped"))
		}, judge.Holds, "", nil},
		{"a compare-and-set refusal", func(s *judgetest.Story) {
			a := judgetest.Election("orders-0", 4)
			a.Outcome = history.Refused
			s.Commit(2, 3, a, 1, 2, 3)
		}, judge.Holds, "", nil},
		{"refused", func(s *judgetest.Story) {
			s.Event(1, attempt(history.RoleFollower, history.ProposeRefused, "Cannot propose: this node (id=1) is not the leader (state=Follower, leader=2)"))
		}, judge.Violated, "Cannot propose: this node (id=1)", []string{KindCannotPropose}},
		{"refused before any leader was known", func(s *judgetest.Story) { s.Event(1, attempt(history.RoleCandidate, history.ProposeRefused, "")) }, judge.Violated, "", []string{KindCannotPropose}},
		{"forwarded", func(s *judgetest.Story) { s.Event(1, attempt(history.RoleFollower, history.ProposeForwards, "")) }, judge.Violated, "", []string{KindCannotPropose}},
		{"dropped from a follower", func(s *judgetest.Story) { s.Event(1, attempt(history.RoleFollower, history.ProposeDropped, "")) }, judge.Violated, "", []string{KindCannotPropose}},
		{"a line of a foreign image", func(s *judgetest.Story) {
			s.Event(0, &history.LogLine{Of: 3, What: "cannot_propose", Line: "Cannot propose: no"})
		}, judge.Violated, "n3 tried to propose while it was not the active controller, and logged: Cannot propose: no", []string{KindCannotLog}},
		{"another line", func(s *judgetest.Story) { s.Event(0, &history.LogLine{Of: 3, What: "panic"}) }, judge.Holds, "", nil},
		{"a gap", func(s *judgetest.Story) { s.Seqs[judge.Boot{Node: 1, Number: 1}]++; s.Follows(1, 3, 2) }, judge.Inconclusive, "1 event of n1", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := calm()
			c.more(s)
			judgetest.Wants(t, s.Verdict(ZeroProposalErrors), c.outcome, c.reason, c.kinds...)
		})
	}
	s := judgetest.NewStory()
	s.Leads(1, 1)
	judgetest.Wants(t, s.Verdict(ZeroProposalErrors), judge.Inconclusive, "no proposal was seen")
}

func TestNoCrash(t *testing.T) {
	for _, c := range []struct {
		name    string
		body    history.Body
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"asked for", &history.Exit{Of: 2, Code: -1, Signal: "killed", Asked: true}, judge.Holds, "no node crashed in 3 boots", nil},
		{"an exit", &history.Exit{Of: 2, Code: 1}, judge.Violated, "n2 exited unexpectedly with code 1", []string{judge.KindExit}},
		{"a clean exit that nobody asked for", &history.Exit{Of: 2}, judge.Violated, "code 0", []string{judge.KindExit}},
		{"a signal", &history.Exit{Of: 2, Code: -1, Signal: "killed"}, judge.Violated, `n2 was unexpectedly ended by the signal "killed"`, []string{judge.KindExit}},
		{"a panic", &history.LogLine{Of: 1, What: "panic", Line: "panic: nil map"}, judge.Violated, "n1 panicked: panic: nil map", []string{judge.KindPanic}},
		{"a fatal error", &history.LogLine{Of: 1, What: "fatal", Line: "disk"}, judge.Violated, "n1 logged a fatal error", []string{judge.KindFatal}},
		{"a race", &history.LogLine{Of: 1, What: "data_race", Line: "DATA RACE"}, judge.Violated, "n1 reported a data race", []string{resources.KindDataRace}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := calm()
			s.Event(0, c.body)
			judgetest.Wants(t, s.Verdict(resources.NoCrash), c.outcome, c.reason, c.kinds...)
		})
	}
	judgetest.Wants(t, resources.NoCrash.Make(judgetest.Alone(&history.Run{})).Finish(), judge.Inconclusive, "no node was seen to run")
}
