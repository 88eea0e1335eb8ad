package records

import (
	"testing"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestOldDataMustStay(t *testing.T) {
	type looks struct {
		records, offset *history.OldDataOp
		member          *history.Operation
	}
	for name, c := range map[string]struct {
		change       func(looks)
		reason, kind string
	}{
		"the oldest are gone": {func(l looks) { l.records.Read = []history.Span{{Offset: 4, Seq: 4, Count: 11}} }, "4 records of old-0 from offset 0", judge.KindOldRecordsLost},
		"others have their offsets": {func(l looks) {
			l.records.Read = []history.Span{{Count: 5}, {Offset: 5, Seq: 10, Count: 5}}
		}, "5 records of old-0 from offset 5", judge.KindOldRecordsLost},
		"a retry was appended": {func(l looks) {
			l.records.Read = append(l.records.Read, history.Span{Offset: 15, Seq: 10, Count: 5})
		}, "record 10 twice", kindOldDuplicate},
		"the topic is gone":         {func(l looks) { l.records.Read, l.records.Gone = nil, true }, "nobody has deleted", kindOldTopicLost},
		"the offset has expired":    {func(l looks) { l.offset.Fetched = -1 }, "the offset -1", judge.KindOldOffsetLost},
		"nobody has committed that": {func(l looks) { l.offset.Fetched = 11 }, "the offset 11", judge.KindOldOffsetLost},
		"the member is stuck":       {func(l looks) { l.member.Outcome, l.member.Error = history.Failed, "no records" }, "old member", ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := judgetest.NewStory()
			judgetest.Wants(t, s.Verdict(OldData), judge.Inconclusive, "no old record was read")
			look := func(o *history.OldDataOp) *history.Operation {
				o.Topic, o.Since = "old", s.Now
				return s.Op(history.Operation{Node: 1, Tagged: history.Tag(o)})
			}
			l := looks{
				records: &history.OldDataOp{Part: history.OldRecords, Idempotent: true, Acked: []history.Span{{Count: 10}}, Read: []history.Span{{Count: 15}}},
				offset:  &history.OldDataOp{Part: history.OldOffset, Committed: 5, Tried: 10, Fetched: 10},
				member:  look(&history.OldDataOp{Part: history.OldMember}),
			}
			look(l.records)
			look(l.offset)
			judgetest.Wants(t, s.Verdict(OldData), judge.Holds, "intact in 3 looks")
			if c.change(l); c.kind == "" {
				judgetest.Wants(t, s.Verdict(OldData), judge.Inconclusive, c.reason)
				return
			}
			judgetest.Wants(t, s.Verdict(OldData), judge.Violated, c.reason, c.kind)
		})
	}
}

func TestOnlyTheLossOfItsLastCopyExcusesOldRecords(t *testing.T) {
	for _, kind := range []string{chaos.PowerLoss, chaos.DiskLoss} {
		for topic, want := range map[string]judge.Outcome{"orders": judge.Holds, "another": judge.Violated} {
			s := judgetest.NewLedgerStory()
			s.Created()
			look := &history.OldDataOp{Part: history.OldRecords, Topic: topic, Since: s.Now, Acked: []history.Span{{Count: 10}}}
			s.LastLosesPower(2, kind)
			s.Op(history.Operation{Node: 1, Tagged: history.Tag(look)})
			if v := s.Verdict(OldData); v.Outcome != want {
				t.Errorf("%s of the last replica of orders, and a loss in %s: %s: %s", kind, topic, v.Outcome, v.Reason)
			}
		}
	}
}
