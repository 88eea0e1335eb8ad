package judge_test

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/records"
	"soak/history"
)

func TestAckedRecordsOfUnsyncedReplicas(t *testing.T) {
	gone := func(s *judgetest.LedgerStory) {
		for n := range s.Logs {
			s.Logs[n] = s.Logs[n][:6]
		}
	}
	for _, c := range []struct {
		name    string
		more    func(s *judgetest.LedgerStory)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"the last in-sync replica lost power", func(s *judgetest.LedgerStory) { s.LastLosesPower(2, "power-loss"); gone(s) },
			judge.Inconclusive, "records of orders-0 are exempt, because they were not synced: n2 was the last in-sync replica", nil},
		{"its syncs failed", func(s *judgetest.LedgerStory) { s.LastLosesPower(2, "fsync-error"); gone(s) }, judge.Inconclusive, "records of orders-0 are exempt", nil},
		{"it was killed", func(s *judgetest.LedgerStory) { s.LastLosesPower(2, "kill"); gone(s) }, judge.Violated, "acknowledged 2 records of orders-0 at ", []string{"lost-tail"}},
		{"with records that are synced", func(s *judgetest.LedgerStory) {
			s.LastLosesPower(2, "power-loss")
			s.Run.Contract.Flush = "sync"
			gone(s)
		}, judge.Violated, "acknowledged 2 records of orders-0 at ", []string{"lost-tail"}},
		{"it was the last one only when it came back earlier, with all it had", func(s *judgetest.LedgerStory) {
			s.Run.Contract.Flush = "none"
			s.Enter(1, 1, judgetest.Changes("set_partition_leader", judgetest.Change(2, 1, 1, 2)), 1, 2, 3)
			s.Registers(2, judgetest.Change(2, 2, 2, 2))
			s.Enter(1, 1, judgetest.Changes("change_isr", judgetest.Change(2, 2, 3, 1, 2, 3)), 1, 2, 3)
			s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: "power-loss", Nodes: []int32{2}, Asked: s.Tick(), Effective: s.Tick()})
			s.Registers(2, judgetest.Change(1, 3, 4, 1, 3))
			gone(s)
		}, judge.Violated, "acknowledged 2 records of orders-0 at ", []string{"lost-tail"}},
		{"another was in sync", func(s *judgetest.LedgerStory) {
			s.LastLosesPower(2, "kill")
			s.Faults[0].Kind = "power-loss"
			for _, e := range s.Events { // as if n3 had always been in sync
				if a, ok := e.Body.(*history.Apply); ok && len(a.Changes) > 0 {
					a.Changes[0].ISR = []int32{2, 3}
				}
			}
			gone(s)
		}, judge.Violated, "acknowledged 2 records of orders-0 at ", []string{"lost-tail"}},
		{"another node lost power", func(s *judgetest.LedgerStory) {
			s.LastLosesPower(2, "power-loss")
			s.Faults[0].Nodes = []int32{1, 3}
			gone(s)
		}, judge.Violated, "acknowledged 2 records of orders-0 at ", []string{"lost-tail"}},
		{"what was sent after it was back is lost", func(s *judgetest.LedgerStory) {
			s.LastLosesPower(2, "power-loss")
			s.Send(1, 2)
			gone(s)
		}, judge.Violated, "acknowledged 2 records of orders-0 at ", []string{"lost-tail"}},
		{"what was sent after it was back is there", func(s *judgetest.LedgerStory) {
			s.LastLosesPower(2, "power-loss")
			for n := range s.Logs {
				s.Logs[n] = s.Logs[n][:6]
			}
			s.Send(1, 2)
		}, judge.Holds, "all of 2 acknowledged records were read back at their offsets; records of orders-0 are exempt", nil},
		{"it lost power a second time", func(s *judgetest.LedgerStory) {
			s.LastLosesPower(2, "power-loss")
			s.Faults[0].Healed = s.Tick()
			s.Send(1, 2)
			s.LastLosesPower(2, "power-loss")
			gone(s)
		}, judge.Inconclusive, "records of orders-0 are exempt", nil},
		{"it lost power, came back, and is killed as the last one", func(s *judgetest.LedgerStory) {
			s.Run.Contract.Flush = "none"
			s.Enter(1, 1, judgetest.Changes("set_partition_leader", judgetest.Change(1, 1, 1, 1, 2)), 1, 2, 3)
			s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: "power-loss", Nodes: []int32{2}, Asked: s.Tick(), Effective: s.Tick(), Healed: s.Tick()})
			s.Registers(2, judgetest.Change(1, 1, 2, 1))
			s.LastLosesPower(2, "kill")
			gone(s)
		}, judge.Violated, "acknowledged 2 records of orders-0 at ", []string{"lost-tail"}},
		{"what nobody may write is still found", func(s *judgetest.LedgerStory) {
			s.LastLosesPower(2, "power-loss")
			s.Store(judgetest.Record{Producer: 8, Seq: 3})
		},
			judge.Violated, "nobody sent", []string{judge.KindPhantom}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.NewLedgerStory()
			s.Created()
			s.Send(1, 5)
			s.Send(2, 3)
			c.more(s)
			s.DrainAll()
			judgetest.Wants(t, s.Verdict(records.AckedRecords), c.outcome, c.reason, c.kinds...)
		})
	}
}

// Other partitions are judged as usual, and the verdict names the exempt one.
func TestAckedRecordsClaimsTheOtherPartitions(t *testing.T) {
	for _, c := range []struct {
		name    string
		end     int64
		outcome judge.Outcome
		reason  string
	}{
		{"all there", 2, judge.Holds, "all of 2 acknowledged records were read back at their offsets; records of orders-0 are exempt"},
		{"one lost", 1, judge.Violated, "acknowledged 1 record of orders-1 at "},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.NewLedgerStory()
			s.Run.RecordTopics[0].Partitions = 2
			s.Created()
			s.Send(1, 5)
			s.LastLosesPower(2, "power-loss")
			s.Op(history.Operation{Produce: &history.ProduceOp{Topic: "orders", Partition: 1, Producer: 7, Count: 2, Acks: -1, Offsets: []int64{0, 1}}})
			s.DrainAll()
			for n := int32(1); n <= 3; n++ {
				s.Op(history.Operation{Drain: &history.DrainOp{Topic: "orders", Partition: 1, Replica: n, To: c.end, LogEnd: c.end, High: c.end, End: true,
					Spans: []history.Span{{Producer: 7, Count: int32(c.end)}}}})
			}
			v := s.Verdict(records.AckedRecords)
			var kinds []string
			if c.outcome == judge.Violated {
				kinds = []string{"lost-tail"}
			}
			judgetest.Wants(t, v, c.outcome, c.reason, kinds...)
			if last := v.Measures[len(v.Measures)-1]; last.Seen != 5 {
				t.Errorf("%s: %d, want 5", last.Name, last.Seen)
			}
		})
	}
}
