package records

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestPhantomRead(t *testing.T) {
	span := func(offset int64, producer uint32, seq uint64, count int32) history.Span {
		return history.Span{Offset: offset, Producer: producer, Seq: seq, Count: count}
	}
	given := func(s *judgetest.Story, high int64, spans ...history.Span) {
		s.Op(history.Operation{Client: "consume-1", Node: 1, Consume: &history.ConsumeOp{Topic: "orders", High: high, Spans: spans}})
	}
	drained := func(s *judgetest.Story, node int32, end bool, to int64, spans ...history.Span) {
		s.Op(history.Operation{Drain: &history.DrainOp{Topic: "orders", Replica: node, To: to, LogEnd: to, High: to, End: end, Spans: spans}})
	}
	for _, c := range []struct {
		name    string
		tell    func(s *judgetest.Story)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"all is there", func(s *judgetest.Story) {
			given(s, 10, span(0, 1, 0, 5), span(5, 2, 0, 5))
			drained(s, 1, true, 10, span(0, 1, 0, 5), span(5, 2, 0, 5))
			drained(s, 2, true, 10, span(0, 1, 0, 5), span(5, 2, 0, 5))
		}, judge.Holds, "all of 10 records that consumers read", nil},
		{"cut into other spans", func(s *judgetest.Story) {
			given(s, 10, span(3, 1, 3, 4))
			drained(s, 1, true, 10, span(0, 1, 0, 5), span(5, 1, 5, 5))
			drained(s, 2, true, 10, span(0, 1, 0, 10))
		}, judge.Holds, "all of 4 records that consumers read", nil},
		{"the tail is gone", func(s *judgetest.Story) {
			given(s, 10, span(0, 1, 0, 10))
			drained(s, 1, true, 8, span(0, 1, 0, 8))
			drained(s, 2, true, 8, span(0, 1, 0, 8))
		}, judge.Violated, "2 records of orders-0 from offset 8 on (producer 1, sequence 8) below the high watermark 10, and every replica ends below it", []string{judge.KindReadGone}},
		{"the tail is gone with the power of the last in-sync replica", func(s *judgetest.Story) {
			given(s, 10, span(0, 1, 0, 10))
			s.Created()
			s.LastLosesPower(2, "power-loss")
			drained(s, 1, true, 8, span(0, 1, 0, 8))
			drained(s, 2, true, 8, span(0, 1, 0, 8))
		}, judge.Inconclusive, "records of orders-0 are exempt", nil},
		{"something else is there", func(s *judgetest.Story) {
			given(s, 10, span(0, 1, 0, 10))
			for n := int32(1); n <= 2; n++ {
				drained(s, n, true, 10, span(0, 1, 0, 4), span(4, 2, 0, 2), span(6, 1, 6, 4))
			}
		}, judge.Violated, "2 records of orders-0 from offset 4 on", []string{judge.KindReadChanged}},
		{"told once for what hangs together", func(s *judgetest.Story) {
			given(s, 10, span(0, 1, 0, 10))
			for n := int32(1); n <= 2; n++ {
				drained(s, n, true, 8, span(0, 1, 0, 4), span(4, 2, 0, 1), span(5, 3, 0, 1), span(6, 1, 6, 1), span(7, 3, 1, 1))
			}
		}, judge.Violated, "2 records of orders-0 from offset 4 on", []string{judge.KindReadChanged, judge.KindReadChanged, judge.KindReadGone}},
		{"of another incarnation", func(s *judgetest.Story) {
			given(s, 1, history.Span{Incarnation: 1, Count: 1})
			drained(s, 1, true, 1, history.Span{Incarnation: 2, Count: 1})
			drained(s, 2, true, 1, history.Span{Incarnation: 2, Count: 1})
		}, judge.Violated, "something else", []string{judge.KindReadChanged}},
		{"a hole is there", func(s *judgetest.Story) {
			given(s, 10, span(0, 1, 0, 10))
			for n := int32(1); n <= 2; n++ {
				drained(s, n, true, 10, span(0, 1, 0, 4), span(5, 1, 5, 5))
			}
		}, judge.Violated, "1 record of orders-0 from offset 4 on", []string{judge.KindReadChanged}},
		{"above the high watermark nothing is promised", func(s *judgetest.Story) {
			given(s, 8, span(0, 1, 0, 10))
			drained(s, 1, true, 8, span(0, 1, 0, 8))
			drained(s, 2, true, 8, span(0, 1, 0, 8))
		}, judge.Holds, "all of 8 records that consumers read", nil},
		{"one replica has it", func(s *judgetest.Story) {
			given(s, 10, span(0, 1, 0, 10))
			drained(s, 1, true, 10, span(0, 1, 0, 10))
			drained(s, 2, true, 10, span(0, 2, 0, 10))
		}, judge.Holds, "", nil},
		{"it has gone by retention", func(s *judgetest.Story) {
			s.Ages(100)
			given(s, 10, span(0, 1, 0, 10))
			s.Retires(1, 6, 10)
			for n := int32(1); n <= 2; n++ {
				s.Starts(n, "follower", 6, 10, 10, history.CauseFollowed)
				drained(s, n, true, 10, span(6, 1, 6, 4))
			}
		}, judge.Holds, "all of 4 records that consumers read are in the final log; excused: 6 × read-then-gone in orders-0 (retention)", nil},
		{"all of it has gone by retention", func(s *judgetest.Story) {
			s.Ages(100)
			given(s, 10, span(0, 1, 0, 10))
			s.Retires(1, 10, 10)
			for n := int32(1); n <= 2; n++ {
				s.Starts(n, "follower", 10, 10, 10, history.CauseFollowed)
				drained(s, n, true, 10)
			}
		}, judge.NotApplicable, "deleted by retention", nil},
		{"more has gone than retention let go", func(s *judgetest.Story) {
			s.Ages(100)
			given(s, 10, span(0, 1, 0, 10))
			s.Retires(1, 6, 10)
			for n := int32(1); n <= 2; n++ {
				s.Starts(n, "follower", 6, 10, 10, history.CauseFollowed)
				drained(s, n, true, 10, span(8, 1, 8, 2))
			}
		}, judge.Violated, "2 records of orders-0 from offset 6 on", []string{judge.KindReadChanged}},
		{"one replica, whose log begins earlier, lacks it", func(s *judgetest.Story) {
			s.Ages(100)
			given(s, 10, span(0, 1, 0, 10))
			s.Retires(1, 6, 10)
			drained(s, 1, true, 10, span(6, 1, 6, 4))
			drained(s, 2, true, 10, span(1, 1, 1, 9))
		}, judge.Violated, "1 record of orders-0 from offset 0 on", []string{judge.KindReadChanged}},
		{"it has gone from a topic that keeps its records", func(s *judgetest.Story) {
			given(s, 10, span(0, 1, 0, 10))
			for n := int32(1); n <= 2; n++ {
				s.Retires(n, 6, 10)
				drained(s, n, true, 10, span(6, 1, 6, 4))
			}
		}, judge.Violated, "6 records of orders-0 from offset 0 on", []string{judge.KindReadChanged}},
		{"a replica was not read to its end", func(s *judgetest.Story) {
			given(s, 10, span(0, 1, 0, 10))
			drained(s, 1, true, 8, span(0, 1, 0, 8))
			drained(s, 2, false, 8, span(0, 1, 0, 8))
		}, judge.Inconclusive, "2 records that consumers read, but not every replica", nil},
		{"a replica was not read at all", func(s *judgetest.Story) {
			given(s, 10, span(0, 1, 0, 10))
			drained(s, 1, true, 10, span(0, 2, 0, 10))
		}, judge.Inconclusive, "orders-0 on n2 was never read", nil},
		{"no drain", func(s *judgetest.Story) { given(s, 10, span(0, 1, 0, 10)) }, judge.Inconclusive, "never read", nil},
		{"no consumer", func(s *judgetest.Story) { drained(s, 1, true, 8, span(0, 1, 0, 8)) }, judge.NotApplicable, "no consumer", nil},
		{"unclean elections", func(s *judgetest.Story) {
			s.Run.Contract.Unclean = true
			given(s, 10, span(0, 1, 0, 10))
			drained(s, 1, true, 0)
			drained(s, 2, true, 0)
		}, judge.NotApplicable, "unclean", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.NewStory()
			s.Run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 1, Replicas: []int32{1, 2}}}
			c.tell(s)
			judgetest.Wants(t, s.Verdict(PhantomRead), c.outcome, c.reason, c.kinds...)
		})
	}
}
