package control

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
	"soak/history/traffic"
)

func TestBalanceInQuiet(t *testing.T) {
	// away makes n2 leader of orders-0, whose preferred replica is n1.
	away := func(s *judgetest.Story) {
		s.Created()
		s.Enter(1, 1, judgetest.Changes("set_partition_leader", judgetest.Change(2, 1, 1, 1, 2, 3)), 1, 2, 3)
	}
	checks := func(s *judgetest.Story, n int) {
		for range n {
			s.Interval(1, 1)
		}
	}
	// ahead ends a long fault now, by the clock of n1.
	ahead := func(s *judgetest.Story, seconds int64) {
		s.Now += 100 * judgetest.Second
		s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: "clock-jump", Asked: 1, Effective: 2, Healed: s.Now})
		s.Traffic = append(s.Traffic, &traffic.Record{Clock: &traffic.Clock{Node: 1, Boot: 1, Ahead: seconds * judgetest.Second}})
	}
	for _, c := range []struct {
		name    string
		tell    func(s *judgetest.Story)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"at home", func(s *judgetest.Story) { s.Created(); checks(s, 20) }, judge.Holds, "leaders were where they should be", nil},
		{"away for too long", func(s *judgetest.Story) { away(s); checks(s, 1+1+quietChecks) }, judge.Violated,
			"n2 led orders-0 through 5 fault-free checks of n1, though its preferred replica n1 was in the ISR", []string{judge.KindNotPreferred}},
		{"away for too long, as a snapshot had it", func(s *judgetest.Story) {
			away(s)
			s.Restart(1)
			s.Leads(1, 2)
			s.Snapshot(1, history.SnapshotRestored, s.Index, 5)
			for range 1 + 1 + quietChecks {
				s.Interval(1, 2)
			}
		}, judge.Violated, "n2 led orders-0 through 5 fault-free checks of n1", []string{judge.KindNotPreferred}},
		{"brought home before the snapshot", func(s *judgetest.Story) {
			away(s)
			home := judgetest.Changes("set_partition_leader", judgetest.Change(1, 2, 2, 1, 2, 3))
			home.Cause = "rebalance"
			s.Enter(1, 1, home, 2, 3) // n1 learns it only from the snapshot
			s.Snapshot(1, history.SnapshotInstalled, s.Index, 5)
			checks(s, 20)
		}, judge.Holds, "", nil},
		{"away, and told once", func(s *judgetest.Story) { away(s); checks(s, 40) }, judge.Violated, "5 fault-free checks", []string{judge.KindNotPreferred}},
		{"not yet too long", func(s *judgetest.Story) { away(s); checks(s, quietChecks) }, judge.Holds, "", nil},
		{"brought home", func(s *judgetest.Story) {
			away(s)
			checks(s, quietChecks)
			home := judgetest.Changes("set_partition_leader", judgetest.Change(1, 2, 2, 1, 2, 3))
			home.Cause = "rebalance"
			s.Enter(1, 1, home, 1, 2, 3)
			checks(s, 20)
		}, judge.Holds, "", nil},
		{"each leads for a while", func(s *judgetest.Story) {
			away(s)
			checks(s, 4)
			s.Leads(2, 2)
			for range 4 {
				s.Interval(2, 2)
			}
			s.Leads(1, 3)
			for range 4 {
				s.Interval(1, 3)
			}
		}, judge.Holds, "", nil},
		{"a session is expired", func(s *judgetest.Story) {
			away(s)
			s.Event(1, &history.Session{Broker: 3, State: "expired"})
			checks(s, 20)
		}, judge.Holds, "", nil},
		{"sessions come and go", func(s *judgetest.Story) {
			away(s)
			for range 5 {
				checks(s, 4)
				s.Event(1, &history.Session{Broker: 3, State: "expired"})
				s.Event(1, &history.Session{Broker: 3, State: "live"})
			}
		}, judge.Holds, "", nil},
		{"an ISR is not full", func(s *judgetest.Story) {
			away(s)
			s.Enter(1, 1, judgetest.Changes("change_isr", judgetest.Change(2, 1, 2, 1, 2)), 1, 2, 3)
			checks(s, 20)
		}, judge.Holds, "", nil},
		{"under a fault", func(s *judgetest.Story) {
			away(s)
			s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: "delay", Asked: s.Now, Effective: s.Now + 1})
			checks(s, 20)
		}, judge.Holds, "", nil},
		{"under a fault, by a clock that is ahead", func(s *judgetest.Story) { away(s); ahead(s, 100); checks(s, 20) }, judge.Holds, "", nil},
		{"after a fault, by a clock that is ahead", func(s *judgetest.Story) { away(s); ahead(s, 10); checks(s, 20) }, judge.Violated, "5 fault-free checks", []string{judge.KindNotPreferred}},
		{"topics come and go", func(s *judgetest.Story) {
			for range 6 {
				s.Deleted(1, 2, 3)
				away(s)
				checks(s, 4)
			}
		}, judge.Holds, "", nil},
		{"the machine stalls", func(s *judgetest.Story) {
			away(s)
			checks(s, 4)
			s.Event(0, &history.Stall{Nanos: judgetest.Second})
			checks(s, 4)
		}, judge.Inconclusive, "the machine stalled meanwhile", nil},
		{"events are missing", func(s *judgetest.Story) {
			away(s)
			checks(s, 4)
			s.Seqs[judge.Boot{Node: 1, Number: 1}]++
			checks(s, 20)
		}, judge.Inconclusive, "1 event of n1", nil},
		{"a target without events", func(*judgetest.Story) {}, judge.NotApplicable, "do not report", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.ThreeNodes()
			c.tell(s)
			judgetest.Wants(t, s.Verdict(Balance), c.outcome, c.reason, c.kinds...)
		})
	}
}

func TestBalanceOfPlacement(t *testing.T) {
	placeFor := func(cause string, s *judgetest.Story, preferred ...int32) {
		a := judgetest.TopicCommand(judge.CreateTopicCommand, "orders")
		a.Cause = cause
		for i, id := range preferred {
			a.Changes = append(a.Changes, history.PartitionChange{Topic: "orders", Partition: int32(i), Leader: id, ISR: []int32{1, 2, 3}, Replicas: []int32{id}})
		}
		s.Enter(1, 1, a, 1, 2, 3)
	}
	place := func(s *judgetest.Story, preferred ...int32) { placeFor("create_topics", s, preferred...) }
	for _, c := range []struct {
		name    string
		tell    func(s *judgetest.Story)
		outcome judge.Outcome
		kinds   []string
	}{
		{"spread", func(s *judgetest.Story) { place(s, 2, 3, 1, 2, 3, 1) }, judge.Holds, nil},
		{"spread as far as it goes", func(s *judgetest.Story) { place(s, 2, 3, 1, 2) }, judge.Holds, nil},
		{"one partition", func(s *judgetest.Story) { place(s, 2) }, judge.Holds, nil},
		{"all on one", func(s *judgetest.Story) { place(s, 1, 1, 1) }, judge.Violated, []string{KindPlacement}},
		{"all on one, as the client asked", func(s *judgetest.Story) { place(s, 2); placeFor(history.CausePlacedByClient, s, 1, 1, 1) }, judge.Holds, nil},
		{"one node left out", func(s *judgetest.Story) { place(s, 1, 2, 1, 2) }, judge.Violated, []string{KindPlacement}},
		{"a dead node left out", func(s *judgetest.Story) {
			s.Event(1, &history.Session{Broker: 3, State: "expired"})
			place(s, 1, 2, 1, 2)
		}, judge.Holds, nil},
		{"a dead node that is not left out", func(s *judgetest.Story) {
			s.Event(1, &history.Session{Broker: 3, State: "expired"})
			place(s, 1, 2, 3, 1, 2, 3)
		}, judge.Holds, nil},
		{"dead for another node only", func(s *judgetest.Story) {
			s.Event(2, &history.Session{Broker: 3, State: "expired"})
			place(s, 1, 2, 1, 2)
		}, judge.Violated, []string{KindPlacement}},
		{"dead when it is replayed", func(s *judgetest.Story) {
			place(s, 2, 3, 1)
			s.Restart(1)
			s.Index--
			s.Event(1, &history.Session{Broker: 2, State: "expired"})
			place(s, 2, 3, 1)
		}, judge.Holds, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.ThreeNodes()
			c.tell(s)
			judgetest.Wants(t, s.Verdict(Balance), c.outcome, "", c.kinds...)
		})
	}
}

// A node that reports a few of many elections says how many it left out: they count as those that it reported.
func TestBalanceCountsRepeats(t *testing.T) {
	for _, c := range []struct {
		name    string
		epoch   int32 // after the repeats
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"few", electionsFree + electionsEach, judge.Holds, "", nil},
		{"too many", 300, judge.Violated, "orders-0 was given a new leader epoch 300 times by entry 3; faults", []string{KindElectedTooMuch}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.ThreeNodes()
			s.Created()
			s.Enter(1, 1, judgetest.Changes("set_partition_leader", judgetest.Change(2, 1, 1, 1, 2, 3)), 1, 2, 3)
			last := judgetest.Changes("set_partition_leader", judgetest.Change(2, c.epoch, c.epoch, 1, 2, 3))
			last.Repeats = uint64(c.epoch - 2)
			s.Enter(1, 1, last, 1, 2, 3)
			judgetest.Wants(t, s.Verdict(Balance), c.outcome, c.reason, c.kinds...)
		})
	}
}

func TestBalanceOfElections(t *testing.T) {
	for _, c := range []struct {
		name    string
		rises   int32
		more    func(s *judgetest.Story)
		outcome judge.Outcome
		kinds   []string
	}{
		// 4 elections are free, and 2 more for the one raft term.
		{"few", electionsFree + electionsEach, func(*judgetest.Story) {}, judge.Holds, nil},
		{"too many", electionsFree + electionsEach + 1, func(*judgetest.Story) {}, judge.Violated, []string{KindElectedTooMuch}},
		{"explained by a fault", electionsFree + 2*electionsEach, func(s *judgetest.Story) {
			s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: "kill", Asked: 1, Effective: 2, Healed: 3})
		}, judge.Holds, nil},
		{"explained by a session, a restart, a term and a stall", electionsFree + 5*electionsEach, func(s *judgetest.Story) {
			s.Event(2, &history.Session{Broker: 3, State: "expired"})
			s.Event(2, &history.Session{Broker: 3, State: "live"})
			s.Restart(3)
			s.Event(3, &history.Started{Nodes: []int32{1, 2, 3}})
			s.Leads(2, 2)
			s.Event(0, &history.Stall{Nanos: judgetest.Second})
		}, judge.Holds, nil},
		{"elected at every check", 500, func(s *judgetest.Story) { s.Event(1, &history.Session{Broker: 3, State: "expired"}) }, judge.Violated, []string{KindElectedTooMuch}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.ThreeNodes()
			s.Created()
			for i := range c.rises {
				s.Enter(1, 1, judgetest.Changes("set_partition_leader", judgetest.Change(2, i+1, i+1, 1, 2, 3)), 1, 2, 3)
			}
			c.more(s)
			judgetest.Wants(t, s.Verdict(Balance), c.outcome, "", c.kinds...)
		})
	}
}
