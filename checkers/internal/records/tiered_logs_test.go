package records

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

var tieredOrders = history.TopicPartition{Topic: "orders"}

// tieredStory writes ten records a second for 10 s. Retention must keep 50 of them, and a segment
// has 10. n1 leads.
func tieredStory() *judgetest.Story {
	s := judgetest.NewStory()
	s.Run.Server, s.Run.Nodes, s.Run.Contract.ValueBytes = &history.Server{MetadataLog: true}, 3, 891
	s.Run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 1, RetentionBytes: 50_000, Tiered: true, SegmentMillis: 1000}}
	s.ISR(s.Now, "orders", "create_topic", 1, 1, 2, 3)
	for n := range int64(10) {
		s.Now += judgetest.Second
		s.SendTimes(1, uint64(10*n), 10, s.Tick(), s.Tick(), 10*n)
	}
	return s
}

func readTier(s *judgetest.Story, from, local int64) *history.TierReadOp {
	r := &history.TierReadOp{
		TopicPartition: tieredOrders, From: from, To: from + 5, Local: local,
		Spans: []history.Span{{Offset: from, Producer: 1, Incarnation: 1, Seq: uint64(from), Count: 5}},
	}
	s.Op(history.Operation{Client: "reader", Node: 1, Tagged: history.Tag(r)})
	return r
}

func seeStart(s *judgetest.Story, start int64) {
	s.Op(history.Operation{Node: 1, Tagged: history.Tag(&history.TierRangeOp{TopicPartition: tieredOrders, Start: start, Local: 90, High: 100})})
}

func TestTieredLogsNeedProofOfARemoteRead(t *testing.T) {
	s := tieredStory()
	seeStart(s, 10)
	readTier(s, 90, 90)
	judgetest.Wants(t, s.Verdict(TieredLogs), judge.Inconclusive, "no acknowledged record was read from tiered storage")
	readTier(s, 88, 90)
	judgetest.Wants(t, s.Verdict(TieredLogs), judge.Holds, "2 records from tiered storage")
}

func TestTieredLogsNeedRetentionAndReadsSinceTheFirstFault(t *testing.T) {
	s := tieredStory()
	readTier(s, 80, 90)
	seeStart(s, 0)
	judgetest.Wants(t, s.Verdict(TieredLogs), judge.Inconclusive, "in only 0 of the 1 partitions")
	seeStart(s, 10)
	judgetest.Wants(t, s.Verdict(TieredLogs), judge.Holds, "")
	s.Run.RecordTopics[0].Partitions = 3
	judgetest.Wants(t, s.Verdict(TieredLogs), judge.Inconclusive, "in only 1 of the 3 partitions")
	s.Run.RecordTopics[0].Partitions = 2
	s.Pause(2, s.Tick(), s.Tick())
	judgetest.Wants(t, s.Verdict(TieredLogs), judge.Inconclusive, "from tiered storage since fault 1")
	readTier(s, 80, 90)
	judgetest.Wants(t, s.Verdict(TieredLogs), judge.Inconclusive, "no log start of orders since fault 1")
	seeStart(s, 20)
	judgetest.Wants(t, s.Verdict(TieredLogs), judge.Holds, "2 new log starts")
}

func TestTieredStorageGivesTheAcknowledgedRecords(t *testing.T) {
	for _, c := range []struct {
		kind, reason string
		change       func(*history.TierReadOp)
	}{
		{judge.KindReadChanged, "sequence 59 at offset 58", func(r *history.TierReadOp) { r.Spans[0].Seq++ }},
		{judge.KindReadSkipped, "no record at offset 62", func(r *history.TierReadOp) { r.Spans[0].Count-- }},
		{KindReadCorrupt, "invalid record at offset 63", func(r *history.TierReadOp) { r.Bad = []history.BadRecord{{Offset: 63, Why: "corrupt"}} }},
	} {
		s := tieredStory()
		seeStart(s, 0)
		c.change(readTier(s, 58, 90))
		judgetest.Wants(t, s.Verdict(TieredLogs), judge.Violated, c.reason, c.kind)
	}
}

func TestAnEarlyDeletionShowsAlthoughLaterWritesHideIt(t *testing.T) {
	verdict := func(start int64, before func(*judgetest.Story)) judge.Verdict {
		s := tieredStory()
		readTier(s, 80, 90)
		before(s)
		seeStart(s, start)
		s.SendTimes(1, 100, 100, s.Tick(), s.Tick(), 100)
		return s.Verdict(TieredLogs)
	}
	nothing := func(*judgetest.Story) {}
	judgetest.Wants(t, verdict(50, nothing), judge.Holds, "1 new log start")
	judgetest.Wants(t, verdict(51, nothing), judge.Violated, "those from 50 on had to stay", judge.KindRetainedTooShort)

	// The leader may have these above its high watermark.
	unanswered := func(s *judgetest.Story) {
		op := s.SendTimes(2, 0, 5, s.Tick(), s.Tick(), 0)
		op.Outcome, op.Produce.Offsets = history.Unknown, nil
	}
	judgetest.Wants(t, verdict(55, unanswered), judge.Holds, "")
	judgetest.Wants(t, verdict(56, unanswered), judge.Violated, "from 55 on", judge.KindRetainedTooShort)

	newLeader := func(s *judgetest.Story) { s.ISR(s.Tick(), "orders", "change_isr", 2, 2, 3) }
	judgetest.WantsExcused(t, verdict(60, newLeader), judge.Holds, "retained-too-short by overlapping-segments")
	judgetest.Wants(t, verdict(61, newLeader), judge.Violated, "had to stay", judge.KindRetainedTooShort)

	segments := func(millis, bytes int64) func(*judgetest.Story) {
		return func(s *judgetest.Story) {
			s.Run.RecordTopics[0].SegmentMillis, s.Run.RecordTopics[0].SegmentBytes = millis, bytes
			newLeader(s)
		}
	}
	for _, fiveRecords := range []func(*judgetest.Story){segments(600_000, 5000), segments(0, 5000)} {
		judgetest.WantsExcused(t, verdict(55, fiveRecords), judge.Holds, "retained-too-short by overlapping-segments")
		judgetest.Wants(t, verdict(56, fiveRecords), judge.Violated, "had to stay", judge.KindRetainedTooShort)
	}
	judgetest.Wants(t, verdict(61, segments(1000, 1<<20)), judge.Violated, "had to stay", judge.KindRetainedTooShort)
	judgetest.WantsExcused(t, verdict(51, segments(0, 0)), judge.Inconclusive, "retained-too-short by unknown-segments")
	unknownSegments := func(s *judgetest.Story) { s.Run.RecordTopics[0].SegmentMillis = 0 }
	judgetest.Wants(t, verdict(51, unknownSegments), judge.Violated, "had to stay", judge.KindRetainedTooShort)

	sameLeader := func(s *judgetest.Story) {
		s.ISR(s.Tick(), "orders", "change_isr", judge.NoPartitionLeader, 1)
		s.ISR(s.Tick(), "orders", "change_isr", 1, 1)
	}
	judgetest.Wants(t, verdict(51, sameLeader), judge.Violated, "had to stay", judge.KindRetainedTooShort)

	keepsAll := func(s *judgetest.Story) { s.Run.RecordTopics[0].RetentionBytes = 0 }
	judgetest.Wants(t, verdict(1, keepsAll), judge.Violated, "has no retention", judge.KindRetainedTooShort)
}
