package checkers

import (
	"cmp"
	"slices"
	"testing"

	"soak/chaos"
	"soak/history"
)

// placement is a state of orders-0. Each digit is a node.
type placement struct {
	leader                          int32
	replicas, isr, adding, removing string
}

func digits(text string) (ids []int32) {
	for _, c := range text {
		ids = append(ids, c-'0')
	}
	return ids
}

// place adds an entry of the log. Each has a new leader epoch.
func (s *story) place(at int64, p placement) {
	s.index++
	s.event(0, &history.Apply{Index: s.index, Command: "alter_partition", Key: "orders", Outcome: history.Applied, ExpectedEpoch: -1, Changes: []history.PartitionChange{{
		Topic: "orders", Leader: p.leader, LeaderEpoch: int32(s.index), PartitionEpoch: int32(s.index),
		Replicas: digits(p.replicas), ISR: digits(p.isr), Adding: digits(p.adding), Removing: digits(p.removing),
	}}}).Time = at
}

func (s *story) reassign(from, healAsked, healed int64) {
	s.faults = append(s.faults, &history.Fault{ID: 2, Kind: chaos.Reassign, Nodes: []int32{1}, Asked: from, Effective: from, HealAsked: healAsked, Healed: healed})
}

// movingRun has four nodes. From 5 s on, orders-0 moves from n1 to n4.
func movingRun() (*story, func(int64) int64) {
	s, at := foreignRun()
	s.run.Nodes, s.run.Contract.MinISR = 4, 2
	s.place(at(1), placement{1, "123", "123", "", ""})
	s.place(at(5), placement{1, "4231", "123", "4", "1"})
	return s, at
}

var moved = placement{4, "423", "234", "", ""}

// A move has 21 s once nothing holds it.
func TestAMoveMustComplete(t *testing.T) {
	type clock = func(int64) int64
	for _, c := range []struct {
		name   string
		more   func(s *story, at clock)
		reason string // "": no violation
	}{
		{"in time", func(s *story, at clock) { s.reassign(at(4), at(10), at(31)); s.place(at(31), moved) }, ""},
		{"too late", func(s *story, at clock) { s.reassign(at(4), at(10), at(32)); s.place(at(32), moved) }, "n4 did not get in sync"},
		{"never", func(s *story, at clock) { s.reassign(at(4), at(10), at(50)) }, "the reassignment of orders-0 to n4, n2, n3 did not complete for 50s"},
		{"never, and the run ends unhealthy", func(s *story, at clock) {
			s.reassign(at(4), at(10), at(11))
			s.run.Phases = slices.Insert(s.run.Phases, 1, history.Phase{Name: "recover", Start: at(40), End: at(60)})
			s.run.Unrecovered = &history.Unrecovered{What: "not recovered"}
		}, "did not complete"},
		{"throttled for long", func(s *story, at clock) { s.reassign(at(4), at(50), at(51)); s.place(at(51), moved) }, ""},
		{"the throttle was never lifted", func(s *story, at clock) { s.reassign(at(4), at(10), 0) }, ""},
		{"its new node is paused", func(s *story, at clock) { s.reassign(at(4), at(10), at(11)); s.pause(4, at(6), at(45)) }, ""},
		{"its new node was paused", func(s *story, at clock) { s.reassign(at(4), at(10), at(11)); s.pause(4, at(6), at(30)) }, "did not complete for 30s"},
		{"one leader after the other", func(s *story, at clock) {
			s.place(at(20), placement{2, "4231", "123", "4", "1"})
			s.place(at(40), placement{3, "4231", "123", "4", "1"})
		}, "did not complete for 55s"},
		{"cancelled", func(s *story, at clock) { s.place(at(20), placement{1, "231", "123", "", ""}) }, ""},
		{"in sync, and not ended", func(s *story, at clock) { s.place(at(6), placement{1, "4231", "1234", "4", "1"}) }, "the controller did not end the move"},
		{"overridden", func(s *story, at clock) { s.place(at(6), placement{1, "1234", "1234", "4", "4"}) }, "lists n4 as being added and as being removed"},
		{"a large log", func(s *story, at clock) {
			s.run.Contract.ValueBytes = 1 << 20
			s.op(history.Operation{Produce: &history.ProduceOp{Topic: "orders", Count: 20}})
			s.place(at(35), moved)
		}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, at := movingRun()
			c.more(s, at)
			v := feed(newRecovery(alone(&s.run)), s)
			if c.reason != "" {
				wants(t, v, Violated, c.reason, KindMoveStuck)
			} else if v.Outcome == Violated {
				t.Error(v.Reason)
			}
		})
	}
}

func TestAStarvedMachineExcusesOnlyAReplicaThatIsBehind(t *testing.T) {
	for isr, want := range map[string]Outcome{"123": Inconclusive, "1234": Violated} {
		s, at := movingRun()
		s.place(at(6), placement{1, "4231", isr, "4", "1"})
		if v := feed(newRecovery(pressed(&s.run, at(0), at(60), 99)), s); v.Outcome != want {
			t.Errorf("ISR %s: %s, %s", isr, v.Outcome, v.Reason)
		}
	}
}

// Only the new replica has the time of a move.
func TestAnOldReplicaIsLeftOutDuringAMove(t *testing.T) {
	s, at := movingRun()
	s.place(at(6), placement{1, "4231", "12", "4", "1"})
	s.place(at(24), moved)
	wants(t, feed(newRecovery(alone(&s.run)), s), Violated, "n3 was not in the ISR", KindLeftOut)
}

func TestAMoveKeepsMinISR(t *testing.T) {
	for _, c := range []struct {
		name          string
		before, after placement
		below         bool
	}{
		{"it shrinks while a replica is behind", placement{1, "123", "12", "", ""}, placement{2, "23", "2", "", ""}, true},
		{"it ends before its new replica is in sync", placement{1, "4231", "12", "4", "1"}, placement{2, "423", "2", "", ""}, true},
		{"it removes the replica that is behind", placement{1, "123", "12", "", ""}, placement{1, "12", "12", "", ""}, false},
		{"the new replica takes the place", placement{1, "4231", "12", "4", "1"}, placement{2, "423", "24", "", ""}, false},
		{"too few were in sync before", placement{1, "4231", "1", "4", "1"}, placement{4, "423", "4", "", ""}, false},
		{"it is cancelled", placement{1, "4231", "14", "4", "1"}, placement{1, "231", "1", "", ""}, false},
		{"one replica was asked for", placement{1, "123", "123", "", ""}, placement{1, "1", "1", "", ""}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, at := foreignRun()
			s.run.Nodes, s.run.Contract.MinISR = 4, 2
			s.reassign(at(1), at(58), at(59))
			s.place(at(2), c.before)
			s.place(at(3), c.after)
			v := feed(newRecovery(alone(&s.run)), s)
			if c.below {
				wants(t, v, Violated, "the ISR became n2, below min.insync.replicas 2", KindMoveBelowMinISR)
			} else if v.Outcome == Violated {
				t.Error(v.Reason)
			}
		})
	}
}

func TestAMoveExcusesNoLateFailover(t *testing.T) {
	for took, kinds := range map[int64][]string{9: nil, 11: {KindFailoverLate}} {
		s, at := movingRun()
		s.reassign(at(4), at(58), at(59))
		s.pause(1, at(10), at(40))
		s.place(at(10+took), placement{2, "4231", "23", "4", "1"})
		wants(t, feed(newRecovery(alone(&s.run)), s), map[bool]Outcome{true: Holds, false: Violated}[kinds == nil], "", kinds...)
	}
}

func TestAMoveExcusesNoPauseOfWrites(t *testing.T) {
	for silence, kinds := range map[int64][]string{20: nil, 30: {KindNoWrites}} {
		s, at := movingRun()
		s.reassign(at(4), at(58), at(59))
		for second := int64(4); second < 60; second++ {
			op := history.Operation{Invoke: at(second), Complete: at(second) + 1, Produce: &history.ProduceOp{Topic: "orders"}}
			if second > 10 && second < 10+silence {
				op.Outcome = history.Unknown
			}
			s.op(op)
		}
		wants(t, feed(newProgress(alone(&s.run)), s), map[bool]Outcome{true: Holds, false: Violated}[kinds == nil], "", kinds...)
	}
}

func TestANewReplicaLeadsOnlyWhenTheOldLeaderHandsOver(t *testing.T) {
	for name, c := range map[string]struct {
		states []placement
		kinds  []string
	}{
		"the move completes":      {[]placement{moved}, nil},
		"the move goes on":        {[]placement{{4, "4231", "4", "4", "1"}}, []string{KindLeaderOutside}},
		"nobody led":              {[]placement{{-1, "4231", "1", "4", "1"}, {4, "423", "4", "", ""}}, []string{KindLeaderOutside}},
		"the leader was to stay":  {[]placement{{2, "4231", "123", "4", "1"}, moved}, []string{KindLeaderOutside}},
		"it ends on other places": {[]placement{{4, "41", "4", "", ""}}, []string{KindLeaderOutside}},
	} {
		t.Run(name, func(t *testing.T) {
			s, at := movingRun()
			for _, p := range c.states {
				s.place(at(6), p)
			}
			wants(t, feed(newEpochMonotonic(alone(&s.run)), s), map[bool]Outcome{true: Holds, false: Violated}[c.kinds == nil], "", c.kinds...)
		})
	}
}

// The final read takes the replicas that a partition has at the end: n4 instead of n1.
func TestRecordsOnANewReplica(t *testing.T) {
	for name, c := range map[string]struct {
		copied       int64
		bytes        func(int64) uint64
		acked, agree Outcome
	}{
		"it has all":        {100, same, Holds, Holds},
		"it differs":        {100, other(45), Holds, Violated},
		"it cannot be read": {0, same, Inconclusive, Inconclusive},
		"the move has lost": {60, same, Violated, Holds},
	} {
		s := newLedgerStory()
		s.run.RecordTopics[0].Assigned = [][]int32{{4, 2, 3}}
		s.reassign(s.tick(), s.now+100*second, s.now+101*second)
		s.send(1, 100)
		s.logs[4] = s.logs[1]
		end := cmp.Or(c.copied, 100)
		hashes(s.drain(2, 0, end, end, true), same)
		hashes(s.drain(3, 0, end, end, true), same)
		if c.copied > 0 {
			hashes(s.drain(4, 0, end, end, true), c.bytes)
		}
		if acked, agree := s.judge(), feed(newReplicaAgreement(alone(&s.run)), s.story); acked.Outcome != c.acked || agree.Outcome != c.agree {
			t.Errorf("%s: %s, %s; %s, %s", name, acked.Outcome, acked.Reason, agree.Outcome, agree.Reason)
		}
	}
}
