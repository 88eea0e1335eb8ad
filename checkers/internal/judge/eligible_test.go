package judge_test

import (
	"slices"
	"strings"
	"testing"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/records"
	"soak/history"
)

func TestALostDiskExcusesNothingThatAnEligibleReplicaHad(t *testing.T) {
	type step = func(*judgetest.LedgerStory)
	isr := func(members ...int32) step {
		return func(s *judgetest.LedgerStory) {
			if s.Run.Server == nil || s.Run.Server.MetadataLog {
				s.InSync(members[0], members)
				return
			}
			s.Event(0, &history.PartitionSeen{Topic: "orders", Leader: members[0], ISR: members, Replicas: []int32{1, 2, 3}})
		}
	}
	hit := func(kind string, node int32) step {
		return func(s *judgetest.LedgerStory) {
			s.Registers(node)
			s.Strikes(kind, []int32{node}, judgetest.Idly, func() { s.Registers(node) })
		}
	}
	lost := func(node int32) step { return hit(chaos.DiskLoss, node) }
	aloneSuffices := func(s *judgetest.LedgerStory) { s.Run.RecordTopics[0].MinISR = 1 }
	for _, c := range []struct {
		name    string
		steps   []step
		excused bool
	}{
		{"both left at once", []step{isr(1)}, false},
		{"both were killed", []step{hit(chaos.Kill, 2), hit(chaos.Kill, 3), isr(1)}, false},
		{"one left after the other", []step{isr(1, 2), isr(1)}, false},
		{"the one that left first lost its disk", []step{isr(1, 2), isr(1), lost(3)}, false},
		{"the other had copied its logs again", []step{lost(2), isr(1, 3), isr(1, 2, 3), isr(1, 2), isr(1)}, false},
		{"the one that left last lost its disk", []step{isr(1, 2), isr(1), lost(2)}, true},
		{"it left because of that", []step{isr(1, 2), lost(2), isr(1)}, true},
		{"one replica could acknowledge", []step{aloneSuffices, isr(1)}, true},
	} {
		for name, server := range map[string]*history.Server{"audit events": nil, "Kafka": {MetadataLog: true}, "polls": {}} {
			t.Run(c.name+"/"+name, func(t *testing.T) {
				v := losingTwo(server, func(s *judgetest.LedgerStory) {
					s.Run.Contract.MinISR = 2
					for _, do := range slices.Concat([]step{isr(1, 2, 3)}, c.steps, []step{lost(1), isr(1)}) {
						do(s)
					}
				})
				if c.excused {
					judgetest.Wants(t, v, judge.Inconclusive, "records of orders-0 are exempt")
					return
				}
				judgetest.Wants(t, v, judge.Violated, "acknowledged 2 records of orders-0", "lost-tail")
				x := v.Violations[0]
				if named := x.Facts.KnownFlaw == "KIP-966" && strings.Contains(x.Sentence, "lost stored records"); named != (name == "Kafka") {
					t.Errorf("known flaw %q: %s", x.Facts.KnownFlaw, x.Sentence)
				}
			})
		}
	}
}

func TestWithoutISRsAsManyDisksAsAcknowledgeMustBeLostWhileTheOthersAreAway(t *testing.T) {
	for _, c := range []struct {
		minISR       int
		erased, away []int32
		want         judge.Outcome
	}{
		{2, []int32{1, 2}, []int32{3}, judge.Inconclusive},
		{1, []int32{1}, []int32{2, 3}, judge.Inconclusive},
		{2, []int32{1}, []int32{2, 3}, judge.Violated},
		{1, []int32{1}, []int32{2}, judge.Violated},
	} {
		v := losingTwo(&history.Server{}, func(s *judgetest.LedgerStory) {
			s.Run.Contract.MinISR = c.minISR
			s.Strikes(chaos.Kill, c.away, func() { s.Strikes(chaos.DiskLoss, c.erased, judgetest.Idly, judgetest.Idly) }, judgetest.Idly)
		})
		if v.Outcome != c.want {
			t.Errorf("%+v: %s: %s", c, v.Outcome, v.Reason)
		}
	}
}

func TestALoneLeaderExcusesOnlyWhatItServedUnacknowledged(t *testing.T) {
	for _, c := range []struct {
		name, kind string
		high       int64 // that the lone leader showed; its successor has 6 records
		want       judge.Outcome
	}{
		{"a record that was only read", judge.KindReadGone, 8, judge.Holds},
		{"it served no more than the others had", judge.KindReadGone, 6, judge.Violated},
		{"an acknowledged record", "lost-tail", 8, judge.Violated},
		{"an acknowledged key", judge.KindKeyLost, 8, judge.Violated},
		{"an acknowledged record of a recreated topic", judge.KindIncarnationLost, 8, judge.Violated},
	} {
		s := judgetest.NewLedgerStory()
		s.Run.Contract.MinISR = 2
		s.Created()
		sent := s.Tick()
		leads := func(node int32, end int64) {
			epoch := int32(s.Index)
			s.InSync(node, []int32{node})
			s.Event(node, &history.Partition{Topic: "orders", Role: judge.PartitionRoleLeader, LeaderEpoch: epoch, HighWatermark: end, LogEnd: end})
		}
		leads(1, c.high)
		s.Strikes(chaos.DiskLoss, []int32{1}, judgetest.Idly, func() { s.InSync(-1, []int32{2, 3}); s.Registers(1) })
		leads(2, 6)
		of := judgetest.Alone(&s.Run)
		judgetest.Feed(records.AckedRecords.Make(of), s.Story)
		for written, want := range map[int64]judge.Outcome{sent: c.want, s.Tick(): judge.Violated} {
			if got := ruled(of, records.AckedRecords, judge.Anomaly{Violation: judge.Violation{Kind: c.kind}, Written: written}); got.Outcome != want {
				t.Errorf("%s: %s, want %s", c.name, got.Outcome, want)
			}
		}
	}
}

func TestReplicasThatCouldTakeOverExcuseNoLostDisk(t *testing.T) {
	for _, c := range []struct {
		name   string
		n2, n3 float64 // when each is paused for 200 ms, in seconds after n1's loss
		polled [][]int32
		want   judge.Outcome
	}{
		{"away together at the loss", 0, 0.1, nil, judge.Inconclusive},
		{"away one after the other", 0, 0.5, nil, judge.Violated},
		{"away together long after a failover", 500, 500, nil, judge.Violated},
		{"a poll shows that n2 took over", 0, 0.1, [][]int32{{2, 3}}, judge.Violated},
		{"n2 took over, and did not stay", 0, 0.1, [][]int32{{2, 3}, {1}}, judge.Inconclusive},
	} {
		v := losingTwo(&history.Server{Failover: 3 * judgetest.Second}, func(s *judgetest.LedgerStory) {
			s.Run.Contract.MinISR = 1
			s.Strikes(chaos.DiskLoss, []int32{1}, func() {
				s.AlsoBreaks(chaos.Pause, 2, c.n2, c.n2+0.2)
				s.AlsoBreaks(chaos.Pause, 3, c.n3, c.n3+0.2)
				s.Faults[2].ID = 3
				s.At(5)
				for _, isr := range c.polled {
					s.Event(0, &history.PartitionSeen{Topic: "orders", Leader: isr[0], ISR: isr, Replicas: []int32{1, 2, 3}})
				}
				s.At(600)
			}, judgetest.Idly)
		})
		if v.Outcome != c.want {
			t.Errorf("%s: %s: %s", c.name, v.Outcome, v.Reason)
		}
	}
}

func TestAWorkloadsOwnTopicHasEligibleReplicas(t *testing.T) {
	for name, created := range map[string]history.Payload{
		"keyed":     &history.KeyedTopicOp{Topic: "own"},
		"recreated": &history.IncarnationOp{Topic: "own"},
		"unknown":   &history.KeyedTopicOp{Topic: "another"},
	} {
		s := judgetest.NewStory()
		s.Op(history.Operation{Tagged: &history.Tagged{Payload: created}})
		s.ISR(s.Tick(), "own", "change_isr", 1, 1, 2, 3)
		s.ISR(s.Tick(), "own", "change_isr", 1, 1)
		s.Strikes(chaos.DiskLoss, []int32{1}, judgetest.Idly, func() { s.Registers(1) })
		of := judgetest.Alone(&s.Run)
		judgetest.Feed(records.AckedRecords.Make(of), s)
		if why := of.Exempt()[judge.Partition{Topic: "own"}].Why; (why != "") != (name == "unknown") {
			t.Errorf("%s: exempt because %q", name, why)
		}
	}
}

func TestWithoutFlushesOnlyAnUncleanEndCostsAReplicaItsTrust(t *testing.T) {
	for name, server := range map[string]*history.Server{"audit events": nil, "polls": {}} {
		for kind, want := range map[string]judge.Outcome{chaos.Stop: judge.Violated, chaos.Kill: judge.Inconclusive} {
			v := losingTwo(server, func(s *judgetest.LedgerStory) {
				s.Run.Contract.MinISR, s.Run.Contract.Flush = 2, "none"
				s.Registers(2)
				for _, isr := range [][]int32{{1, 2, 3}, {1, 2}, {1}} {
					s.InSync(1, isr)
					s.Event(0, &history.PartitionSeen{Topic: "orders", Leader: 1, ISR: isr, Replicas: []int32{1, 2, 3}})
				}
				exit := &history.Exit{Of: 2, Asked: true}
				if kind == chaos.Kill {
					exit.Code, exit.Signal = -1, "killed"
				}
				s.Strikes(kind, []int32{2}, func() { s.Event(0, exit) }, func() { s.Registers(2) })
				s.Strikes(chaos.DiskLoss, []int32{1}, judgetest.Idly, func() { s.Registers(1) })
			})
			if v.Outcome != want {
				t.Errorf("%s, %s: %s: %s", name, kind, v.Outcome, v.Reason)
			}
		}
	}
}
