package liveness

import (
	"cmp"
	"slices"
	"testing"

	"soak/checkers/internal/control"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/records"
	"soak/history"
)

// movingRun has four nodes. From 5 s on, orders-0 moves from n1 to n4.
func movingRun() (*judgetest.Story, func(int64) int64) {
	s, at := judgetest.ForeignRun()
	s.Run.Nodes, s.Run.Contract.MinISR = 4, 2
	s.Place(at(1), judgetest.Placement{Leader: 1, Replicas: "123", ISR: "123", Adding: "", Removing: ""})
	s.Place(at(5), judgetest.Placement{Leader: 1, Replicas: "4231", ISR: "123", Adding: "4", Removing: "1"})
	return s, at
}

var moved = judgetest.Placement{Leader: 4, Replicas: "423", ISR: "234", Adding: "", Removing: ""}

// A move has 21 s once nothing holds it.
func TestAMoveMustComplete(t *testing.T) {
	type clock = func(int64) int64
	for _, c := range []struct {
		name   string
		more   func(s *judgetest.Story, at clock)
		reason string // "": no violation
	}{
		{"in time", func(s *judgetest.Story, at clock) { s.Reassign(at(4), at(10), at(31)); s.Place(at(31), moved) }, ""},
		{"too late", func(s *judgetest.Story, at clock) { s.Reassign(at(4), at(10), at(32)); s.Place(at(32), moved) }, "n4 did not get in sync"},
		{"never", func(s *judgetest.Story, at clock) { s.Reassign(at(4), at(10), at(50)) }, "the reassignment of orders-0 to n4, n2, n3 did not complete for 50s"},
		{"never, and the run ends unhealthy", func(s *judgetest.Story, at clock) {
			s.Reassign(at(4), at(10), at(11))
			s.Run.Phases = slices.Insert(s.Run.Phases, 1, history.Phase{Name: "recover", Start: at(40), End: at(60)})
			s.Run.Unrecovered = &history.Unrecovered{What: "not recovered"}
		}, "did not complete"},
		{"throttled for long", func(s *judgetest.Story, at clock) { s.Reassign(at(4), at(50), at(51)); s.Place(at(51), moved) }, ""},
		{"the throttle was never lifted", func(s *judgetest.Story, at clock) { s.Reassign(at(4), at(10), 0) }, ""},
		{"its new node is paused", func(s *judgetest.Story, at clock) { s.Reassign(at(4), at(10), at(11)); s.Pause(4, at(6), at(45)) }, ""},
		{"its new node was paused", func(s *judgetest.Story, at clock) { s.Reassign(at(4), at(10), at(11)); s.Pause(4, at(6), at(30)) }, "did not complete for 30s"},
		{"one leader after the other", func(s *judgetest.Story, at clock) {
			s.Place(at(20), judgetest.Placement{Leader: 2, Replicas: "4231", ISR: "123", Adding: "4", Removing: "1"})
			s.Place(at(40), judgetest.Placement{Leader: 3, Replicas: "4231", ISR: "123", Adding: "4", Removing: "1"})
		}, "did not complete for 55s"},
		{"cancelled", func(s *judgetest.Story, at clock) {
			s.Place(at(20), judgetest.Placement{Leader: 1, Replicas: "231", ISR: "123", Adding: "", Removing: ""})
		}, ""},
		{"in sync, and not ended", func(s *judgetest.Story, at clock) {
			s.Place(at(6), judgetest.Placement{Leader: 1, Replicas: "4231", ISR: "1234", Adding: "4", Removing: "1"})
		}, "the controller did not end the move"},
		{"overridden", func(s *judgetest.Story, at clock) {
			s.Place(at(6), judgetest.Placement{Leader: 1, Replicas: "1234", ISR: "1234", Adding: "4", Removing: "4"})
		}, "lists n4 as being added and as being removed"},
		{"a large log", func(s *judgetest.Story, at clock) {
			s.Run.Contract.ValueBytes = 1 << 20
			s.Op(history.Operation{Produce: &history.ProduceOp{Topic: "orders", Count: 20}})
			s.Place(at(35), moved)
		}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, at := movingRun()
			c.more(s, at)
			v := s.Verdict(Recovery)
			if c.reason != "" {
				judgetest.Wants(t, v, judge.Violated, c.reason, judge.KindMoveStuck)
			} else if v.Outcome == judge.Violated {
				t.Error(v.Reason)
			}
		})
	}
}

func TestAStarvedMachineExcusesOnlyAReplicaThatIsBehind(t *testing.T) {
	for isr, want := range map[string]judge.Outcome{"123": judge.Inconclusive, "1234": judge.Violated} {
		s, at := movingRun()
		s.Place(at(6), judgetest.Placement{Leader: 1, Replicas: "4231", ISR: isr, Adding: "4", Removing: "1"})
		if v := judgetest.Feed(Recovery.Make(judgetest.Pressed(&s.Run, at(0), at(60), 99)), s); v.Outcome != want {
			t.Errorf("ISR %s: %s, %s", isr, v.Outcome, v.Reason)
		}
	}
}

// Only the new replica has the time of a move.
func TestAnOldReplicaIsLeftOutDuringAMove(t *testing.T) {
	s, at := movingRun()
	s.Place(at(6), judgetest.Placement{Leader: 1, Replicas: "4231", ISR: "12", Adding: "4", Removing: "1"})
	s.Place(at(24), moved)
	judgetest.Wants(t, s.Verdict(Recovery), judge.Violated, "n3 was not in the ISR", judge.KindLeftOut)
}

func TestAMoveKeepsMinISR(t *testing.T) {
	for _, c := range []struct {
		name          string
		before, after judgetest.Placement
		below         bool
	}{
		{"it shrinks while a replica is behind", judgetest.Placement{Leader: 1, Replicas: "123", ISR: "12", Adding: "", Removing: ""}, judgetest.Placement{Leader: 2, Replicas: "23", ISR: "2", Adding: "", Removing: ""}, true},
		{"it ends before its new replica is in sync", judgetest.Placement{Leader: 1, Replicas: "4231", ISR: "12", Adding: "4", Removing: "1"}, judgetest.Placement{Leader: 2, Replicas: "423", ISR: "2", Adding: "", Removing: ""}, true},
		{"it removes the replica that is behind", judgetest.Placement{Leader: 1, Replicas: "123", ISR: "12", Adding: "", Removing: ""}, judgetest.Placement{Leader: 1, Replicas: "12", ISR: "12", Adding: "", Removing: ""}, false},
		{"the new replica takes the place", judgetest.Placement{Leader: 1, Replicas: "4231", ISR: "12", Adding: "4", Removing: "1"}, judgetest.Placement{Leader: 2, Replicas: "423", ISR: "24", Adding: "", Removing: ""}, false},
		{"too few were in sync before", judgetest.Placement{Leader: 1, Replicas: "4231", ISR: "1", Adding: "4", Removing: "1"}, judgetest.Placement{Leader: 4, Replicas: "423", ISR: "4", Adding: "", Removing: ""}, false},
		{"it is cancelled", judgetest.Placement{Leader: 1, Replicas: "4231", ISR: "14", Adding: "4", Removing: "1"}, judgetest.Placement{Leader: 1, Replicas: "231", ISR: "1", Adding: "", Removing: ""}, false},
		{"one replica was asked for", judgetest.Placement{Leader: 1, Replicas: "123", ISR: "123", Adding: "", Removing: ""}, judgetest.Placement{Leader: 1, Replicas: "1", ISR: "1", Adding: "", Removing: ""}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, at := judgetest.ForeignRun()
			s.Run.Nodes, s.Run.Contract.MinISR = 4, 2
			s.Reassign(at(1), at(58), at(59))
			s.Place(at(2), c.before)
			s.Place(at(3), c.after)
			v := s.Verdict(Recovery)
			if c.below {
				judgetest.Wants(t, v, judge.Violated, "the ISR became n2, below min.insync.replicas 2", KindMoveBelowMinISR)
			} else if v.Outcome == judge.Violated {
				t.Error(v.Reason)
			}
		})
	}
}

func TestAMoveExcusesNoLateFailover(t *testing.T) {
	for took, kinds := range map[int64][]string{9: nil, 11: {judge.KindFailoverLate}} {
		s, at := movingRun()
		s.Reassign(at(4), at(58), at(59))
		s.Pause(1, at(10), at(40))
		s.Place(at(10+took), judgetest.Placement{Leader: 2, Replicas: "4231", ISR: "23", Adding: "4", Removing: "1"})
		judgetest.Wants(t, s.Verdict(Recovery), map[bool]judge.Outcome{true: judge.Holds, false: judge.Violated}[kinds == nil], "", kinds...)
	}
}

func TestAMoveExcusesNoPauseOfWrites(t *testing.T) {
	for silence, kinds := range map[int64][]string{20: nil, 30: {judge.KindNoWrites}} {
		s, at := movingRun()
		s.Reassign(at(4), at(58), at(59))
		for second := int64(4); second < 60; second++ {
			op := history.Operation{Invoke: at(second), Complete: at(second) + 1, Produce: &history.ProduceOp{Topic: "orders"}}
			if second > 10 && second < 10+silence {
				op.Outcome = history.Unknown
			}
			s.Op(op)
		}
		judgetest.Wants(t, s.Verdict(Progress), map[bool]judge.Outcome{true: judge.Holds, false: judge.Violated}[kinds == nil], "", kinds...)
	}
}

func TestANewReplicaLeadsOnlyWhenTheOldLeaderHandsOver(t *testing.T) {
	for name, c := range map[string]struct {
		states []judgetest.Placement
		kinds  []string
	}{
		"the move completes":      {[]judgetest.Placement{moved}, nil},
		"the move goes on":        {[]judgetest.Placement{{Leader: 4, Replicas: "4231", ISR: "4", Adding: "4", Removing: "1"}}, []string{control.KindLeaderOutside}},
		"nobody led":              {[]judgetest.Placement{{Leader: -1, Replicas: "4231", ISR: "1", Adding: "4", Removing: "1"}, {Leader: 4, Replicas: "423", ISR: "4", Adding: "", Removing: ""}}, []string{control.KindLeaderOutside}},
		"the leader was to stay":  {[]judgetest.Placement{{Leader: 2, Replicas: "4231", ISR: "123", Adding: "4", Removing: "1"}, moved}, []string{control.KindLeaderOutside}},
		"it ends on other places": {[]judgetest.Placement{{Leader: 4, Replicas: "41", ISR: "4", Adding: "", Removing: ""}}, []string{control.KindLeaderOutside}},
	} {
		t.Run(name, func(t *testing.T) {
			s, at := movingRun()
			for _, p := range c.states {
				s.Place(at(6), p)
			}
			judgetest.Wants(t, s.Verdict(control.EpochMonotonic), map[bool]judge.Outcome{true: judge.Holds, false: judge.Violated}[c.kinds == nil], "", c.kinds...)
		})
	}
}

// The final read takes the replicas that a partition has at the end: n4 instead of n1.
func TestRecordsOnANewReplica(t *testing.T) {
	for name, c := range map[string]struct {
		copied       int64
		bytes        func(int64) uint64
		acked, agree judge.Outcome
	}{
		"it has all":        {100, judgetest.SameBytes, judge.Holds, judge.Holds},
		"it differs":        {100, judgetest.OtherBytes(45), judge.Holds, judge.Violated},
		"it cannot be read": {0, judgetest.SameBytes, judge.Inconclusive, judge.Inconclusive},
		"the move has lost": {60, judgetest.SameBytes, judge.Violated, judge.Holds},
	} {
		s := judgetest.NewLedgerStory()
		s.Run.RecordTopics[0].Assigned = [][]int32{{4, 2, 3}}
		s.Reassign(s.Tick(), s.Now+100*judgetest.Second, s.Now+101*judgetest.Second)
		s.Send(1, 100)
		s.Logs[4] = s.Logs[1]
		end := cmp.Or(c.copied, 100)
		judgetest.Hashes(s.Drain(2, 0, end, end, true), judgetest.SameBytes)
		judgetest.Hashes(s.Drain(3, 0, end, end, true), judgetest.SameBytes)
		if c.copied > 0 {
			judgetest.Hashes(s.Drain(4, 0, end, end, true), c.bytes)
		}
		if acked, agree := s.Verdict(records.AckedRecords), s.Verdict(records.ReplicaAgreement); acked.Outcome != c.acked || agree.Outcome != c.agree {
			t.Errorf("%s: %s, %s; %s, %s", name, acked.Outcome, acked.Reason, agree.Outcome, agree.Reason)
		}
	}
}

// The load writes 4 MiB at once. A move from 5 s on is free of its throttle from 10 s on.
func TestSmallFetchesGiveAMoveTheTimeThatItsBytesTake(t *testing.T) {
	for _, c := range []struct {
		settings      string
		written, ends int64
		stuck         bool
	}{
		{"", 2, 45, true},
		{`profile_thresholds: {replica.fetch.max.bytes: "16384"}`, 2, 45, false},
		{`profile_thresholds: {replica.fetch.max.bytes: "16384"}`, 50, 45, true},
		{`profile_thresholds: {replica.fetch.max.bytes: "16384"}`, 2, 58, true},
		{`profile_thresholds: {replica.fetch.max.bytes: "1048576"}`, 2, 45, true},
	} {
		s, at := movingRun()
		s.Run.ScenarioYAML, s.Run.Contract.ValueBytes = c.settings, 4<<20
		s.Op(history.Operation{Invoke: at(c.written), Complete: at(c.written) + 1, Outcome: history.OK, Produce: &history.ProduceOp{Topic: "orders", Count: 1}})
		s.Reassign(at(4), at(10), at(c.ends))
		s.Place(at(c.ends), moved)
		v := s.Verdict(Recovery)
		if stuck := slices.ContainsFunc(v.Violations, func(x judge.Violation) bool { return x.Kind == judge.KindMoveStuck }); stuck != c.stuck {
			t.Errorf("with %q, until %d s: %s, %s", c.settings, c.ends, v.Outcome, v.Reason)
		}
	}
}
