package keyed

import (
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

var partition = history.TopicPartition{Topic: "keyed"}

// story writes one record a batch. Batch n is at offset n, and has the timestamp n.
type story struct {
	*judgetest.Story
	topic  *history.KeyedTopicOp
	writes []*history.KeyedWriteOp
}

// newStory has the keys 1, 2, 1 and a tombstone of 2, which it reads in the end.
func newStory() *story {
	s := &story{Story: judgetest.NewStory(), topic: &history.KeyedTopicOp{Topic: "keyed", Compact: true, Tombstones: time.Hour}}
	s.add(s.topic)
	for _, key := range []int32{1, 2, 1, 2} {
		s.write(key)
	}
	s.writes[3].Records[0].Tombstone = true
	s.read(0, 1, 2, 3).Pass = 1
	return s
}

func (s *story) add(p history.Payload) *history.Operation {
	return s.Op(history.Operation{Node: 1, Tagged: history.Tag(p)})
}

func (s *story) write(key int32) *history.KeyedWriteOp {
	n := int64(len(s.writes))
	w := &history.KeyedWriteOp{
		TopicPartition: partition, Batch: uint32(n), Records: []history.KeyedRecord{{Key: key, Time: n}},
		Producer: history.ProducerEpoch{ID: 7}, Sequence: int32(n), Offset: n,
	}
	s.writes = append(s.writes, w)
	s.add(w)
	return w
}

// read covers the whole log, and gets these offsets.
func (s *story) read(offsets ...int64) *history.KeyedReadOp {
	end := int64(len(s.writes))
	r := &history.KeyedReadOp{TopicPartition: partition, Next: end, Stable: end, High: end}
	for _, o := range offsets {
		r.Records = append(r.Records, history.KeyedSeen{Offset: o, Batch: uint32(o), KeyedRecord: s.writes[o].Records[0]})
	}
	s.add(r)
	return r
}

func (s *story) lookUp(what history.Lookup, asked, offset int64) *history.KeyedLookupOp {
	q := &history.KeyedLookupOp{TopicPartition: partition, Lookup: what, Asked: asked, Offset: offset, Time: offset}
	s.add(q)
	return q
}

func (s *story) onKafka() { s.Run.Server = &history.Server{Software: "Kafka"} }

func (s *story) again(batch int, offset int64, code int16) {
	w := *s.writes[batch]
	w.Offset, w.Code = offset, code
	if op := s.add(&w); code != 0 {
		op.Outcome = history.Unknown
	}
}

func TestWhatACorrectLogMayDo(t *testing.T) {
	for name, change := range map[string]func(*story){
		"replaced records go": func(s *story) { s.read(2, 3) },
		"an old tombstone goes": func(s *story) {
			s.Now += int64(time.Hour)
			s.read(2)
		},
		"a deleted prefix goes": func(s *story) {
			s.lookUp(history.LookupDelete, 3, 3)
			s.lookUp(history.LookupEarliest, 0, 3)
		},
		"a deposed leader is behind": func(s *story) {
			s.lookUp(history.LookupLatest, 0, 4).LeaderEpoch = 2
			s.write(5)
			s.lookUp(history.LookupLatest, 0, 5).LeaderEpoch = 2
			s.lookUp(history.LookupLatest, 0, 4).LeaderEpoch = 1
			s.Ops[len(s.Ops)-1].Node = 2
		},
		"a future epoch has no end": func(s *story) { s.lookUp(history.LookupEpochEnd, 1, -1).Epoch = -1 },
		"look-ups find their records": func(s *story) {
			s.lookUp(history.LookupTime, 2, 2)
			s.lookUp(history.LookupTime, 9, -1)
			s.lookUp(history.LookupMaxTime, 0, 3)
			s.lookUp(history.LookupEpochEnd, 0, 4)
			s.lookUp(history.LookupProducers, 0, 4).Producers = []history.KeyedProducer{{ProducerEpoch: history.ProducerEpoch{ID: 7}, Sequence: 3, Open: -1}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStory()
			change(s)
			judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Holds, "all responses agreed")
		})
	}
}

func TestWhatItMustNot(t *testing.T) {
	for _, c := range []struct {
		kind, says string
		change     func(*story)
	}{
		{judge.KindKeyLost, "lacks the record of key 1 at offset 2", func(s *story) { s.read(3) }},
		{judge.KindKeyLost, "lacks the tombstone", func(s *story) { s.read(2) }},
		{judge.KindKeyLost, "nobody has deleted", func(s *story) { s.topic.Compact = false; s.read(1, 2, 3) }},
		{judge.KindKeyLost, "before the topic's configs allow", func(s *story) { s.topic.Lag = time.Minute; s.read(1, 2, 3) }},
		{judge.KindKeyLost, "lacks the record of key 1 at offset 2", func(s *story) { s.write(1).Txn = 1; s.read(3, 4) }},
		{judge.KindKeyLost, "starts at offset 3", func(s *story) { s.lookUp(history.LookupDelete, 2, 3) }},
		{judge.KindKeyRevived, "keeps the record of key 2", func(s *story) {
			s.Now += int64(time.Hour)
			for pass := range 2 {
				r := s.read(1, 2)
				r.Replica, r.Pass = true, pass+1
			}
		}},
		{judge.KindKeyAborted, "had not asked to commit", func(s *story) { s.write(5).Txn = 1; s.read(2, 3, 4).Committed = true }},
		{judge.KindKeyDuplicate, "at offset 3 too", func(s *story) { s.again(3, 9, 0) }},
		{judge.KindKeyForked, "where batch 3 was committed", func(s *story) { s.write(5).Offset = 3 }},
		{judge.KindKeyPhantom, "was not sent there", func(s *story) { s.read(2, 3).Records[0].Batch = 9 }},
		{kindCorrupt, "another key, timestamp or value", func(s *story) { s.read(2, 3).Records[0].Time++ }},
		{kindAccepted, "though it is bad", func(s *story) { s.write(5).Invalid = "it is bad" }},
		{kindUncommitted, "only below 3", func(s *story) { s.read(2, 3).High = 3 }},
		{judge.KindFetchStuck, "gives nothing", func(s *story) { r := s.read(); r.First, r.Next = true, 0 }},
		{kindNotHeld, "was to wait 1s", func(s *story) { r := s.read(); r.From, r.Empty, r.Wait = 4, true, time.Second }},
		{kindOldEpoch, "after it has answered for 1", func(s *story) { s.read(2, 3).LeaderEpoch = 1; s.read(2, 3) }},
		{judge.KindOffsetWrong, "which had been 4", func(s *story) { s.lookUp(history.LookupLatest, 0, 3) }},
		{judge.KindOffsetWrong, "passes over", func(s *story) { s.lookUp(history.LookupTime, 2, 3) }},
		{judge.KindOffsetWrong, "as its latest timestamp", func(s *story) { s.lookUp(history.LookupMaxTime, 0, 2) }},
		{judge.KindOffsetWrong, "as the leader in epoch 0", func(s *story) { s.lookUp(history.LookupEpochEnd, 0, -1).Epoch = -1 }},
		{judge.KindOffsetWrong, "offset 2 is of epoch 0", func(s *story) { s.lookUp(history.LookupEpochEnd, 0, 2) }},
		{judge.KindProducerForgotten, "does not list", func(s *story) { s.lookUp(history.LookupProducers, 0, 4) }},
		{judge.KindProducerForgotten, "refuses sequence 3", func(s *story) { s.again(3, -1, codeOutOfOrder) }},
		{judge.KindKeyHanging, "has a new epoch", func(s *story) {
			s.add(&history.KeyedEndOp{})
			s.Now += int64(finalBound)
			s.write(5)
			s.lookUp(history.LookupLatest, 0, 5).Final = true
			q := s.lookUp(history.LookupLatest, 0, 4)
			q.Final, q.Committed = true, true
		}},
		{judge.KindNeverCompacted, "still has the record of key 1", func(s *story) {
			for pass := range 2 {
				s.Now += int64(time.Minute)
				r := s.read(0, 1, 2, 3)
				r.Replica, r.Pass = true, pass+1
			}
		}},
	} {
		t.Run(c.says, func(t *testing.T) {
			s := newStory()
			c.change(s)
			judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Violated, c.says, c.kind)
		})
	}
}

func TestOnlyAnExactServerMustSkipEpochsWithoutRecords(t *testing.T) {
	for _, c := range []struct {
		name     string
		exact    bool
		named    int32 // when asked for epoch 1, of which the log has no record
		violated bool
	}{
		{"it names the epoch that it has", true, 0, false},
		{"it repeats the asked one", true, 1, true},
		{"any server may", false, 1, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newStory()
			s.Run.Server = &history.Server{Exact: c.exact}
			q := s.lookUp(history.LookupEpochEnd, 1, 4)
			q.LeaderEpoch, q.Epoch = 2, c.named
			if c.violated {
				judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Violated, "has no record of that epoch", judge.KindOffsetWrong)
				return
			}
			judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Holds, "")
			q.Offset = 2 // the excuse does not cover a wrong end
			judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Violated, "offset 2 is of epoch 0", judge.KindOffsetWrong)
		})
	}
}

func TestALatestOffsetThatGoesBackNamesKafkasRaceOnlyAtANewLeader(t *testing.T) {
	for _, c := range []struct {
		name  string
		kafka bool
		node  int32 // n1 has shown the higher offset
		flaw  string
	}{
		{"a new leader", true, 2, "KIP-207"},
		{"the same leader", true, 1, ""},
		{"another server", false, 2, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newStory()
			s.Run.Server = &history.Server{MetadataLog: c.kafka}
			s.lookUp(history.LookupLatest, 0, 3).LeaderEpoch = 1
			s.Ops[len(s.Ops)-1].Node = c.node
			v := s.Verdict(KeyedLogs)
			judgetest.Wants(t, v, judge.Violated, "which had been 4", judge.KindOffsetWrong)
			if got := v.Violations[0].Facts.KnownFlaw; got != c.flaw {
				t.Errorf("known flaw %q, want %q", got, c.flaw)
			}
		})
	}
}

func TestANewLeaderThatLacksRecordsIsNotKafkasRace(t *testing.T) {
	s := newStory()
	s.Run.Server = &history.Server{MetadataLog: true}
	s.lookUp(history.LookupLatest, 0, 3).LeaderEpoch = 1
	s.Ops[len(s.Ops)-1].Node = 2
	s.write(5).Offset = 3
	v := s.Verdict(KeyedLogs)
	judgetest.Wants(t, v, judge.Violated, "", judge.KindOffsetWrong, judge.KindKeyForked)
	for _, x := range v.Violations {
		if x.Facts.KnownFlaw != "" {
			t.Errorf("known flaw %q: %s", x.Facts.KnownFlaw, x.Sentence)
		}
	}
}

func TestOnlyKafkaMayForgetADeletionAndOnlyInAFault(t *testing.T) {
	s := newStory()
	s.lookUp(history.LookupDelete, 2, 2)
	s.Faults = []*history.Fault{{ID: 1, Kind: chaos.Kill, Nodes: []int32{1}, Asked: s.Tick(), Healed: s.Tick()}}
	s.lookUp(history.LookupEarliest, 0, 0)
	judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Violated, "all below 2 was deleted", judge.KindDeletedBack)
	s.onKafka()
	judgetest.WantsExcused(t, s.Verdict(KeyedLogs), judge.Holds, "deleted-came-back by unsaved-log-start")
	s.Faults[0].Nodes = []int32{2}
	judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Violated, "all below 2 was deleted", judge.KindDeletedBack)
}

func TestKafkaMustNotForgetADeletionThatItHadTimeToSave(t *testing.T) {
	s := newStory()
	s.onKafka()
	s.lookUp(history.LookupDelete, 2, 2)
	s.Now += 180 * judge.NanosOfSecond
	s.Faults = []*history.Fault{{ID: 1, Kind: chaos.Kill, Nodes: []int32{1}, Asked: s.Tick(), Healed: s.Tick()}}
	s.lookUp(history.LookupEarliest, 0, 0)
	judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Violated, "all below 2 was deleted", judge.KindDeletedBack)
}

func TestKafkaMayMissATimestampOnlyWhereRecordsAreRemoved(t *testing.T) {
	s := newStory()
	s.onKafka()
	s.lookUp(history.LookupTime, 2, -1)
	judgetest.WantsExcused(t, s.Verdict(KeyedLogs), judge.Holds, "timestamp-missed by one-segment-searched")
	s.topic.Compact = false
	judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Violated, "finds no record", judge.KindTimeMissed)
}

func TestKafkaMayGiveNothingOnlyWhereCompactionLeftNothing(t *testing.T) {
	s := newStory()
	r := s.read()
	r.First, r.Next, r.Committed, r.Stable = true, 0, true, 2
	judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Violated, "gives nothing", judge.KindFetchStuck)
	s.onKafka()
	judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Holds, "all responses agreed")
	r.Stable = 3
	judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Violated, "gives nothing", judge.KindFetchStuck)
}

func TestABatchMayBeStoredAgainOnlyOnceItIsDeleted(t *testing.T) {
	for below, outcome := range map[int64]judge.Outcome{1: judge.Violated, 2: judge.Holds} {
		s := newStory()
		s.lookUp(history.LookupDelete, below, below)
		s.again(1, 9, 0)
		if v := s.Verdict(KeyedLogs); v.Outcome != outcome {
			t.Errorf("after a deletion below %d: %s: %s", below, v.Outcome, v.Reason)
		}
	}
}

func TestWithoutAFinalReadNothingHolds(t *testing.T) {
	s := newStory()
	s.Ops = s.Ops[:len(s.Ops)-1]
	judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Inconclusive, "keyed-0 was not read to its end")
}

// failsToDeleteAll is followed by a fetch, and a minute later by the record at offset 4.
func (s *story) failsToDeleteAll(err string) {
	s.lookUp(history.LookupDelete, -1, -1)
	op := s.Ops[len(s.Ops)-1]
	op.Outcome, op.Error = history.Unknown, err
	s.read(2, 3)
	s.Now += int64(time.Minute)
	s.write(5)
}

func TestAFailedDeletionOfAllDoesNotReachLaterRecords(t *testing.T) {
	for _, err := range []string{"REQUEST_TIMED_OUT (7)", "i/o timeout"} {
		s := newStory()
		s.failsToDeleteAll(err)
		s.lookUp(history.LookupEarliest, 0, 4)
		judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Holds, "all responses agreed")
		r := s.read()
		r.From, r.Start = 4, 4
		judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Violated, "lacks the record of key 5", judge.KindKeyLost)
	}
}

func TestOnlyADeletionWithoutAResponseMayComeLate(t *testing.T) {
	late := func(err string) judge.Verdict {
		s := newStory()
		s.failsToDeleteAll(err)
		s.lookUp(history.LookupEarliest, 0, 5)
		return s.Verdict(KeyedLogs)
	}
	judgetest.Wants(t, late("i/o timeout"), judge.Holds, "losses in keyed-0 up to offset 4")
	judgetest.Wants(t, late("REQUEST_TIMED_OUT (7)"), judge.Violated, "starts at offset 5", judge.KindKeyLost)
}

func TestAValidBatchIsNotCalledWrong(t *testing.T) {
	for _, code := range []int16{codeCorrupt, codeTooLarge, codeInvalidTimestamp, codeInvalidRecord} {
		s := newStory()
		w := s.write(5)
		w.Code, w.Offset, s.Ops[len(s.Ops)-1].Outcome = code, -1, history.Failed
		judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Violated, "though it is valid", judge.KindValidRefused)
		w.Invalid = "it is bad"
		judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Holds, "all responses agreed")
		w.Invalid = ""
		s.onKafka()
		if code == codeCorrupt { // no setting causes it
			judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Violated, "though it is valid", judge.KindValidRefused)
		} else {
			judgetest.WantsExcused(t, s.Verdict(KeyedLogs), judge.Holds, "valid-refused by setting")
		}
		if s.Run.Server.MetadataLog = true; code != codeInvalidTimestamp {
			judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Violated, "though it is valid", judge.KindValidRefused)
		}
	}
}

func TestAVerdictSaysWhatWasNotSeen(t *testing.T) {
	s := newStory()
	s.Run.Nodes = 1
	judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Holds, "not judged: compaction, of which the final read saw nothing; 1 replica whose")
	s.read(2, 3).Pass = 1
	for pass := range 2 {
		r := s.read(2, 3)
		r.Replica, r.Pass = true, pass+1
	}
	if v := s.Verdict(KeyedLogs); v.Outcome != judge.Holds || strings.Contains(v.Reason, "not judged") {
		t.Errorf("%s: %s", v.Outcome, v.Reason)
	}
}

func TestPastItsLimitOnlyTheFinalReadIsJudged(t *testing.T) {
	small := *KeyedLogs
	small.New = func(b judge.Base) judge.Checker {
		c := KeyedLogs.New(b).(*keyedLogs)
		c.room = 1
		return c
	}
	s := newStory()
	s.read(2, 3)
	lacking := s.read(3)
	judgetest.Wants(t, s.Verdict(&small), judge.Holds, "1 response after the first 256 MiB")
	lacking.Pass = 1
	judgetest.Wants(t, s.Verdict(&small), judge.Violated, "lacks the record of key 1", judge.KindKeyLost)
}

func TestAnOpenTransactionIsFoundBehindOtherRecords(t *testing.T) {
	s := newStory()
	s.write(5).Txn = 1
	s.write(6)
	s.lookUp(history.LookupLatest, 0, 6).Committed = true
	s.add(&history.KeyedEndOp{Txn: 1, Commit: true})
	judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Violated, "the transaction of offset 4 is open", judge.KindKeyAborted)
}

func TestHarmlessDifferencesHideNoLoss(t *testing.T) {
	for flaw, rule := range leniencies {
		lenient := func() *story {
			s := newStory()
			s.Run.Server = new(history.Server)
			s.write(1).Invalid = flaw
			s.read(2, 3, 4).Records[2].Bad = rule.bad
			return s
		}
		s := lenient()
		judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Holds, "differs from Kafka: "+rule.difference)
		s.read(3)
		judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Violated, "lacks the record of key 1", judge.KindKeyLost)

		s = lenient()
		s.Run.Server.Exact = true
		judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Violated, flaw, kindAccepted, kindCorrupt)
		s = lenient()
		s.again(4, -1, codeInvalidRecord) // so it has the rule
		judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Violated, flaw, kindAccepted, kindCorrupt)
	}
}

func TestNoServerMayCompactBeforeTheLag(t *testing.T) {
	s := newStory()
	s.Run.Server = new(history.Server)
	s.read(2, 3)
	judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Holds, "all responses agreed")
	s.topic.Lag = time.Minute
	judgetest.Wants(t, s.Verdict(KeyedLogs), judge.Violated, "before the topic's configs allow that", judge.KindKeyLost, judge.KindKeyLost)
}

func TestALoneLeaderMayTakeAwayOnlyARecordThatWasNotAcknowledged(t *testing.T) {
	for _, acked := range []bool{true, false} {
		s := newStory()
		enter := func(leader, epoch, member int32, end int64) {
			s.Enter(1, 1, judgetest.Changes("change_isr", history.PartitionChange{Topic: "keyed", Leader: leader, LeaderEpoch: epoch, ISR: []int32{member}}), 1, 2, 3)
			if leader > 0 {
				s.Event(leader, &history.Partition{Topic: "keyed", Role: judge.PartitionRoleLeader, LeaderEpoch: epoch, HighWatermark: end, LogEnd: end})
			}
		}
		if w := s.write(5); !acked {
			w.Offset, s.Ops[len(s.Ops)-1].Outcome = -1, history.Unknown
		}
		enter(1, 1, 1, 5)
		s.read(2, 3, 4)
		s.Strikes(chaos.DiskLoss, []int32{1}, judgetest.Idly, func() { enter(-1, 2, 2, 0); s.Registers(1) })
		enter(2, 3, 2, 4)
		s.read(2, 3)
		v := s.Verdict(KeyedLogs)
		if (v.Outcome == judge.Violated) != acked || !acked && len(v.Excused) == 0 {
			t.Errorf("acknowledged: %v; %s: %s", acked, v.Outcome, v.Reason)
		}
	}
}

func TestAnotherServerMustCompactSoonOnlyIfItPromisesTo(t *testing.T) {
	for _, promised := range []bool{false, true} {
		s := newStory()
		s.Run.Server, s.topic.Prompt = &history.Server{}, promised
		for pass := range 2 {
			s.Now += int64(time.Minute)
			r := s.read(0, 1, 2, 3)
			r.Replica, r.Pass = true, pass+1
		}
		if v := s.Verdict(KeyedLogs); (v.Outcome == judge.Violated) != promised {
			t.Errorf("promised: %v; the verdict is %s: %s", promised, v.Outcome, v.Reason)
		}
	}
}
