package coverage

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestAScenariosDemandsCountOnAnotherServer(t *testing.T) {
	last := []history.Situation{history.LastReplica, history.LastReplicaDown}
	for _, c := range []struct {
		name    string
		more    func(*history.Run)
		outcome judge.Outcome
		reason  string
	}{
		{"all that was asked for", func(r *history.Run) {
			r.Minimums, r.Situations = history.Minimums{Faults: 1, Intervals: 12, AckedRecords: 1200}, last[:1]
		}, judge.Holds, "n1002 acknowledged records of orders-0 as its last replica"},
		{"a situation is missing", func(r *history.Run) { r.Situations = last }, judge.Inconclusive,
			"last_replica_down never came about (the last replica goes down before any other is back): run the whole scenario"},
		{"cut short", func(r *history.Run) { r.Situations, r.Duration = last, int64(time.Minute) }, judge.Inconclusive, "run for longer than 1m0s"},
		{"a situation of a later version", func(r *history.Run) { r.Situations = []history.Situation{"new"} }, judge.Inconclusive, `the situation "new"`},
		{"a fault was displaced", func(r *history.Run) { r.Minimums.Faults = 2 }, judge.Inconclusive, "disturbances 1 of 2"},
		{"records", func(r *history.Run) { r.Minimums.AckedRecords = 5000 }, judge.Inconclusive, "acknowledged records 1200 of 5000"},
		{"intervals", func(r *history.Run) { r.Minimums.Intervals = 13 }, judge.Inconclusive, "intervals 12 of 13"},
		{"active controllers", func(r *history.Run) { r.Minimums.LeaderChanges = 1 }, judge.Inconclusive, "controller changes 0 of 1"},
		{"topic operations", func(r *history.Run) { r.Minimums.MetaOps = 9 }, judge.Inconclusive, "metadata operations 0 of 9"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.AttachedRun()
			s.Run.Attached, s.Run.Server, s.Run.ElectionInterval = nil, &history.Server{Profile: "kafka"}, int64(time.Second)
			s.Faults[0].Kind, s.Faults[0].Observed = "kill", false
			s.Faults = append(s.Faults, &history.Fault{ID: 2, Kind: "kill"})
			c.more(&s.Run)
			judgetest.Wants(t, judgetest.Feed(newAttachedCoverage(Coverage.Base(judgetest.Alone(&s.Run))), s), c.outcome, c.reason)
		})
	}
}

// n1 acknowledges alone and dies. The others come back, and nobody is elected. That proves safe
// settings. With unsafe ones the server has ignored them, whichever release it claims to be.
func TestUncleanElectionsThatNeverCameAreNotTested(t *testing.T) {
	const ignored = "unclean elections are on, but the server made none"
	all := []string{history.AllTopics}
	off := history.SettingDifferences{{Kind: history.SettingOfTopic, Wanted: "true", Tested: "false", Detail: "orders"}}
	for _, c := range []struct {
		name, refusal string
		unclean       []string
		differences   history.SettingDifferences
		leader        int32
		untested      bool
	}{
		{name: "they are off", leader: -1},
		{name: "on for all topics", unclean: all, leader: -1, untested: true},
		{name: "on for this topic", unclean: []string{"orders"}, leader: -1, untested: true},
		{name: "on for another topic", unclean: []string{"payments"}, leader: -1},
		{name: "the topic switches them off", unclean: all, differences: off, leader: -1},
		{name: "nothing could be lost", unclean: all, refusal: "NOT_ENOUGH_REPLICAS (19)", leader: -1},
		{name: "one came", unclean: all, leader: 2},
	} {
		s, at := judgetest.ForeignRun()
		s.Run.Situations = []history.Situation{history.StaleReplicaFirst}
		s.Run.Server.Unclean, s.Run.Server.Differences = c.unclean, c.differences
		s.Faults = []*history.Fault{
			{ID: 1, Kind: "kill", Nodes: []int32{2, 3}, Asked: at(10), Effective: at(10), HealAsked: at(32), Healed: at(37)},
			{ID: 2, Kind: "kill", Nodes: []int32{1}, Asked: at(30), Effective: at(30), HealAsked: at(45), Healed: at(50)},
		}
		s.ISR(at(1), "orders", judge.CreateTopicCommand, 1, 1, 2, 3)
		s.ISR(at(39), "orders", "alter_partition", c.leader, 1)
		op := s.Op(history.Operation{Node: 1, Invoke: at(20), Complete: at(21), Produce: &history.ProduceOp{Topic: "orders"}})
		if c.refusal != "" {
			op.Outcome, op.Error = history.Failed, c.refusal
		}
		v := judgetest.Feed(newAttachedCoverage(Coverage.Base(judgetest.Alone(&s.Run))), s)
		if said := fmt.Sprint(v.Missing); (len(v.Situations) == 0) != c.untested || strings.Contains(said, ignored) != c.untested {
			t.Errorf("%s: shown %q, missing %s", c.name, v.Situations, said)
		}
	}
}

func TestARunThatWasToBreakBrokersNeedsAFaultOfItsOwn(t *testing.T) {
	s := judgetest.AttachedRun()
	s.Run.Attached.BrokenBy = "containers of shop"
	judgetest.Wants(t, judgetest.Feed(newAttachedCoverage(Coverage.Base(judgetest.Alone(&s.Run))), s), judge.Inconclusive, "Soak broke no broker")
}
