package checkers

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"soak/chaos/situation"
	"soak/history"
)

func TestAScenariosDemandsCountOnAnotherServer(t *testing.T) {
	last := []history.Situation{history.LastReplica, history.LastReplicaDown}
	for _, c := range []struct {
		name    string
		more    func(*history.Run)
		outcome Outcome
		reason  string
	}{
		{"all that was asked for", func(r *history.Run) {
			r.Minimums, r.Situations = history.Minimums{Faults: 1, Intervals: 12, AckedRecords: 1200}, last[:1]
		}, Holds, "n1002 acknowledged records of orders-0 as its last replica"},
		{"a situation is missing", func(r *history.Run) { r.Situations = last }, Inconclusive,
			"last_replica_down never came about (the last replica goes down before any other is back): run the whole scenario"},
		{"cut short", func(r *history.Run) { r.Situations, r.Duration = last, int64(time.Minute) }, Inconclusive, "run for longer than 1m0s"},
		{"a situation of a later version", func(r *history.Run) { r.Situations = []history.Situation{"new"} }, Inconclusive, `the situation "new"`},
		{"a fault was displaced", func(r *history.Run) { r.Minimums.Faults = 2 }, Inconclusive, "disturbances 1 of 2"},
		{"records", func(r *history.Run) { r.Minimums.AckedRecords = 5000 }, Inconclusive, "acknowledged records 1200 of 5000"},
		{"intervals", func(r *history.Run) { r.Minimums.Intervals = 13 }, Inconclusive, "intervals 12 of 13"},
		{"raft leaders", func(r *history.Run) { r.Minimums.LeaderChanges = 1 }, Inconclusive, "raft leader changes 0 of 1"},
		{"topic operations", func(r *history.Run) { r.Minimums.MetaOps = 9 }, Inconclusive, "metadata operations 0 of 9"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := attachedRun()
			s.run.Attached, s.run.Server, s.run.ElectionInterval = nil, &history.Server{Profile: "kafka"}, int64(time.Second)
			s.faults[0].Kind, s.faults[0].Observed = "kill", false
			s.faults = append(s.faults, &history.Fault{ID: 2, Kind: "kill"})
			c.more(&s.run)
			wants(t, feed(newAttachedCoverage(alone(&s.run)), s), c.outcome, c.reason)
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
		s, at := foreignRun()
		s.run.Situations = []history.Situation{history.StaleReplicaFirst}
		s.run.Server.Unclean, s.run.Server.Differences = c.unclean, c.differences
		s.faults = []*history.Fault{
			{ID: 1, Kind: "kill", Nodes: []int32{2, 3}, Asked: at(10), Effective: at(10), HealAsked: at(32), Healed: at(37)},
			{ID: 2, Kind: "kill", Nodes: []int32{1}, Asked: at(30), Effective: at(30), HealAsked: at(45), Healed: at(50)},
		}
		s.isr(at(1), "orders", createTopicCommand, 1, 1, 2, 3)
		s.isr(at(39), "orders", "alter_partition", c.leader, 1)
		op := s.op(history.Operation{Node: 1, Invoke: at(20), Complete: at(21), Produce: &history.ProduceOp{Topic: "orders"}})
		if c.refusal != "" {
			op.Outcome, op.Error = history.Failed, c.refusal
		}
		v := feed(newAttachedCoverage(alone(&s.run)), s)
		if said := fmt.Sprint(v.Missing); (len(v.Situations) == 0) != c.untested || strings.Contains(said, ignored) != c.untested {
			t.Errorf("%s: shown %q, missing %s", c.name, v.Situations, said)
		}
	}
}

func TestARunThatWasToBreakBrokersNeedsAFaultOfItsOwn(t *testing.T) {
	s := attachedRun()
	s.run.Attached.BrokenBy = "containers of shop"
	wants(t, feed(newAttachedCoverage(alone(&s.run)), s), Inconclusive, "Soak broke no broker")
}

// Else a fault would end before the checker that it is meant for can judge.
func TestSituationsLastAsLongAsCheckersNeed(t *testing.T) {
	const interval = 2 * time.Second
	for _, session := range []time.Duration{500 * time.Millisecond, 3 * time.Second, 9 * time.Second, 18 * time.Second} {
		for _, server := range []*history.Server{
			nil,
			{MetadataLog: true, Failover: 10e9, InSync: 15e9, ReplicaLag: 5e9},
			{MetadataLog: true, Failover: 10e9, InSync: 15e9, ReplicaLag: 30e9},
		} {
			c := newProgress(newShared(&history.Run{SessionTimeout: int64(session), ElectionInterval: int64(interval), Server: server}, nil))
			b := situation.BoundsOf(session, interval, server)
			if server == nil && b.Rest < c.failoverBound() || b.Outage < c.bound() || b.InSync < c.isrBound() {
				t.Errorf("session %s, %+v: %+v; checkers need %s, %s, %s", session, server, b, c.failoverBound(), c.bound(), c.isrBound())
			}
		}
	}
}
