package groups

import (
	"testing"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// holdsInTheEnd adds the final read of a log that has the records from one offset up to 6.
func (s groupStory) holdsInTheEnd(from int64) *history.DrainOp {
	return s.Op(history.Operation{Node: 1, Invoke: runSecond(395), Complete: runSecond(396), Drain: &history.DrainOp{
		Topic: "orders", Replica: 1, To: 6, LogEnd: 6, High: 6, End: true,
		Spans: []history.Span{{Offset: from, Producer: 1, Incarnation: 1, Seq: uint64(from), Count: int32(6 - from)}},
	}}).Drain
}

func TestGroupDelivery(t *testing.T) {
	// Six records are written. Each delivery is from, to and tenure.
	got := func(stored, committed int64, deliveries ...[3]int64) func(groupStory) {
		return func(s groupStory) {
			s.changes(0, "a", history.MemberStarted, history.ProtocolEager)
			s.writes(1, 0, 1, 2, 3, 4, 5)
			for i, d := range deliveries {
				s.delivers(float64(2+i), "a", d[0], d[1], d[2])
			}
			s.commits(20, 1, committed, history.OK)
			s.fetchesLast(1, committed)
			s.holdsInTheEnd(stored)
		}
	}
	then := func(first, more func(groupStory)) func(groupStory) { return func(s groupStory) { first(s); more(s) } }
	all, gap := [3]int64{0, 6, 1}, got(0, 6, [3]int64{0, 2, 1}, [3]int64{4, 6, 2})
	judgeGroupCases(t, GroupDelivery.Make, []groupCase{
		{"all, in pieces", got(0, 6, [3]int64{4, 6, 1}, [3]int64{0, 2, 2}, [3]int64{2, 4, 2}), judge.Holds, "1 group", ""},
		{"again in another tenure", got(0, 6, all, [3]int64{2, 6, 2}), judge.Holds, "", ""},
		{"again by another member", then(got(0, 6, all), func(s groupStory) { s.delivers(9, "b", 2, 6, 1) }), judge.Holds, "", ""},
		{"again in the same tenure", got(0, 6, all, [3]int64{5, 6, 1}), judge.Violated, "a (franz-go) of group g got offset 5 of orders-0 after offset 5", judge.KindDeliveryOrder},
		{"again after the log lost records", got(1, 6, all, [3]int64{5, 6, 1}), judge.Inconclusive, "has lost records", ""},
		{"again after that, and again in later records", then(got(1, 6, all, [3]int64{5, 6, 1}), func(s groupStory) {
			s.writes(10, 6)
			s.delivers(11, "a", 6, 7, 1)
			s.delivers(12, "a", 6, 7, 1)
			final := s.Ops[6].Drain
			final.To, final.LogEnd, final.High, final.Spans[0].Count = 7, 7, 7, 6
		}), judge.Violated, "got offset 6 of orders-0 after offset 6", judge.KindDeliveryOrder},
		{"the rest is not committed", got(0, 3, [3]int64{0, 3, 1}), judge.Holds, "", ""},
		{"committed one too far", got(0, 4, [3]int64{0, 3, 1}), judge.Violated, "1 acknowledged record of orders-0, at offset 3", judge.KindNotDelivered},
		{"a gap", gap, judge.Violated, "from offset 2 to 3, although its final committed offset is 6; a (franz-go) first committed past that", judge.KindNotDelivered},
		{"nothing at all", got(0, 6), judge.Violated, "6 acknowledged records", judge.KindNotDelivered},
		{"the log lacks them too", got(2, 6, [3]int64{2, 6, 1}), judge.Holds, "except 2", ""},
		{"the log lacks only some", got(2, 6, [3]int64{3, 6, 1}), judge.Violated, "at offset 2", judge.KindNotDelivered},
		{"a record without an offset", then(got(0, 6, all), func(s groupStory) { s.writes(2, -1) }), judge.Holds, "", ""},
		{"a gap of unacknowledged records", then(gap, func(s groupStory) { s.Ops[1].Produce.Offsets = []int64{0, 1, -1, -1, 4, 5} }), judge.Holds, "", ""},
		{"a group without members", then(got(0, 6, all), func(s groupStory) { fetchIn(s.fetchesLast(1, 6)).Group = "other" }), judge.Holds, "1 group", ""},
		{"a gap, and no final read", then(gap, func(s groupStory) { s.Ops = s.Ops[:len(s.Ops)-1] }), judge.Inconclusive, "not read to its end", ""},
		{"a gap, and a killed runner", then(gap, groupStory.cut), judge.Inconclusive, endsEarly, ""},
		{"a gap long before the runner was killed", then(gap, func(s groupStory) { s.commits(1000, 1, 6, history.OK); s.cut() }),
			judge.Violated, "from offset 2 to 3", judge.KindNotDelivered},
		{"no final fetch", func(s groupStory) { s.writes(1, 0); s.delivers(2, "a", 0, 1, 1) }, judge.Inconclusive, "lacks a final fetch", ""},
		{"nothing committed", got(0, -1, all), judge.Inconclusive, "has committed no acknowledged record", ""},
	})
}

func TestMembersMustGetTheRecordsThatBelongAtTheirOffsets(t *testing.T) {
	// Six records are written. At the offsets 4 and 5 the member gets the sequences from seq on.
	got := func(seq uint64, more func(groupStory, *history.DeliveryOp, *history.DrainOp)) func(groupStory) {
		return func(s groupStory) {
			s.writes(1, 0, 1, 2, 3)
			s.writes(2, 4, 5)
			s.gets(3, 0, 4, 0, 1)
			last := s.gets(4, 4, 6, seq, 1)
			s.commits(20, 1, 6, history.OK)
			s.fetchesLast(1, 6)
			if final := s.holdsInTheEnd(0); more != nil {
				more(s, last, final)
			}
		}
	}
	unread := func(_ groupStory, _ *history.DeliveryOp, final *history.DrainOp) {
		final.To, final.End, final.Spans[0].Count = 4, false, 4
	}
	diskLost := func(at float64) func(groupStory, *history.DeliveryOp, *history.DrainOp) {
		return func(s groupStory, _ *history.DeliveryOp, _ *history.DrainOp) {
			s.Run.Server = &history.Server{}
			s.suffers(chaos.DiskLoss, at, at+0.1, 1)
		}
	}
	unacknowledged := func(s groupStory, _ *history.DeliveryOp, _ *history.DrainOp) {
		s.Ops[1].Outcome, s.Ops[1].Produce.Offsets = history.Unknown, nil
	}
	judgeGroupCases(t, GroupDelivery.Make, []groupCase{
		{"the right ones", got(4, nil), judge.Holds, "the right record at its offset 6 times", ""},
		{"the previous batch", got(2, nil), judge.Violated,
			"a (franz-go) of group g got sequence 2 of producer 1 at offset 4 of orders-0, but the final log has sequence 4 of producer 1 there", judge.KindDeliveryWrong},
		{"the previous batch instead of an unacknowledged one", got(2, unacknowledged), judge.Violated, "the final log has", judge.KindDeliveryWrong},
		{"another producer's", got(4, func(_ groupStory, d *history.DeliveryOp, _ *history.DrainOp) { d.Got.Spans[0].Producer = 2 }), judge.Violated, "producer 2", judge.KindDeliveryWrong},
		{"records behind the log's end", got(4, func(s groupStory, _ *history.DeliveryOp, _ *history.DrainOp) { s.gets(5, 6, 7, 6, 1) }),
			judge.Violated, "the final log has no record there", judge.KindDeliveryWrong},
		{"the right ones, not read back", got(4, unread), judge.Holds, "6 times", ""},
		{"the previous batch, not read back", got(2, unread), judge.Violated, "sequence 4 of producer 1 was acknowledged there", judge.KindDeliveryWrong},
		{"neither acknowledged nor read back", got(2, func(s groupStory, d *history.DeliveryOp, final *history.DrainOp) {
			unread(s, d, final)
			unacknowledged(s, d, final)
		}), judge.Inconclusive, "2 records at offsets that were neither", ""},
		{"the previous batch, and a killed runner", got(2, func(s groupStory, _ *history.DeliveryOp, _ *history.DrainOp) { s.cut() }), judge.Violated, "", judge.KindDeliveryWrong},
		{"other records, sent before the only disk was lost", got(2, diskLost(2.5)), judge.Holds, "2 × delivery-wrong in orders-0 (disk-loss)", ""},
		{"other records, sent after the node was back", got(2, diskLost(0.5)), judge.Violated, "the final log has", judge.KindDeliveryWrong},
		{"an invalid record", got(4, func(_ groupStory, d *history.DeliveryOp, _ *history.DrainOp) {
			d.Got.Spans[0].Count, d.Got.Bad = 1, []history.BadRecord{{Offset: 5, Why: "misrouted"}}
		}), judge.Violated, "1 invalid record of orders-0, the first at offset 5 (misrouted)", KindDeliveryCorrupt},
	})
}
