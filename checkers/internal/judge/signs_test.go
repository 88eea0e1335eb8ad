package judge_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
	"soak/history/failure"
	"soak/history/traffic"
)

// signStory makes one violation. If near is set, it lacks one thing of its bug's sign.
type signStory struct {
	*judgetest.Story
	near     bool
	observed []judge.Circumstance
}

func either[T any](s *signStory, sign, near T) T {
	if s.near {
		return near
	}
	return sign
}

var signed = history.TopicPartition{Topic: "a.b"}

func (s *signStory) violation(kind string, by ...*history.Operation) judge.Violation {
	return judge.Evidenced(judge.Violation{Kind: kind, Time: s.Tick(), Nodes: []int32{1}, Facts: judge.About(signed).At(5, 5)}, by...)
}

func (s *signStory) does(p history.Payload) *history.Operation {
	return s.Op(history.Operation{Client: "c", Node: 1, Outcome: history.Unknown, Tagged: history.Tag(p)})
}

func (s *signStory) fault(kind string) *history.Fault {
	f := &history.Fault{ID: 1, Kind: kind, Nodes: []int32{1}, Asked: s.Tick(), Effective: s.Tick()}
	s.Faults = append(s.Faults, f)
	return f
}

func (s *signStory) changes(topic string, c history.PartitionChange) {
	c.Topic = topic
	s.Enter(2, 1, history.Apply{Changes: []history.PartitionChange{c}}, 2)
}

// responds records a response of n1, and returns it as a violation.
func (s *signStory) responds(kind string, key kmsg.Key, it traffic.Item) judge.Violation {
	it.Topic = signed.Topic
	r := &traffic.Record{Exchange: &traffic.Exchange{Request: traffic.Request(key), Node: 1, TransactionalID: "t", Sent: s.Tick(), Items: []traffic.Item{it}}}
	s.Traffic = append(s.Traffic, r)
	v := s.violation(kind)
	v.Evidence = []string{string(r.Line())}
	return v
}

func (s *signStory) refusesCopy(epoch int16) {
	s.responds("", kmsg.Produce, traffic.Item{Code: kerr.InvalidTxnState.Code, Batch: traffic.Batch{Producer: history.ProducerEpoch{Epoch: epoch}, Sequence: 1}})
}

func (s *signStory) searches(signature string, steps ...string) judge.Violation {
	v := s.violation("wrong-value")
	v.Facts.Sequence = &history.SearchFinding{Signature: signature, Steps: steps}
	return v
}

// finding is a checker that has found one violation.
type finding struct {
	judge.Base
	violation judge.Violation
}

func (c *finding) Finish() judge.Verdict {
	return judge.Verdict{Outcome: judge.Violated, Violations: []judge.Violation{c.violation}}
}

var signCases = []struct {
	id, has, lacks string // lacks is "" if all releases have it
	story          func(*signStory) judge.Violation
}{
	{"KAFKA-14337", "3.3.1", "3.3.2", func(s *signStory) judge.Violation {
		s.changes("a.b", history.PartitionChange{Gone: !s.near})
		return s.violation(judge.KindUnexpected, s.Op(history.Operation{
			Outcome: history.Unknown, Error: kerr.UnknownServerError.Error(), Meta: &history.MetaOp{Kind: history.MetaCreate, Name: "a.b"},
		}))
	}},
	{"KAFKA-14337", "3.3.1", "3.3.2", func(s *signStory) judge.Violation {
		return s.searches("CreateTopics:UNKNOWN_SERVER_ERROR-for-NONE", either(s, "DeleteTopics v5 {TopicNames: [$a.b]}", "CreateTopics v5 {Topics: [{Topic: $a.b}]}"))
	}},
	{"KAFKA-16310", "3.7.2", "3.8.0", func(s *signStory) judge.Violation {
		return s.searches("ListOffsets.Offset", either(s, "Timestamp: -3", "Timestamp: -1"))
	}},
	{"revived-configs", "4.4.0", "3.6.2", func(s *signStory) judge.Violation {
		return s.searches("DescribeConfigs.Value", "CreateTopics v7 {}", either(s, "DeleteTopics v6 {}", "restart all nodes"))
	}},
	{"KAFKA-18202", "4.0.1", "4.1.0", func(s *signStory) judge.Violation {
		return s.searches("Produce:NONE-for-UNKNOWN_PRODUCER_ID", either(s, "Transactional: true", "Sequence: 1"))
	}},
	{"KAFKA-19195", "4.0.0", "4.0.1", func(s *signStory) judge.Violation {
		return s.searches(either(s, "ConsumerGroupDescribe.Groups:count", "ConsumerGroupDescribe.Members:missing"))
	}},
	{"KAFKA-19233", "4.1.2", "4.2.0", func(s *signStory) judge.Violation {
		return s.searches("ConsumerGroupHeartbeat:FENCED_MEMBER_EPOCH-for-" + either(s, "rejoin", "member"))
	}},
	{"static-rejoin", "4.4.0", "3.9.2", func(s *signStory) judge.Violation {
		return s.searches("ConsumerGroupHeartbeat:UNRELEASED_INSTANCE_ID-for-" + either(s, "static-rejoin", "return"))
	}},
	{"KAFKA-21566", "4.4.0", "4.2.1", func(s *signStory) judge.Violation {
		return s.searches("Assignment:endless-rebalance", `ServerAssignor: "range"`, either(s, `ServerAssignor: "uniform"`, ""))
	}},
	{"zombie-commit", "3.9.2", "4.0.0", func(s *signStory) judge.Violation {
		const commit = "TxnOffsetCommit v3 as p3 {TransactionalID: $t1, ProducerEpoch: "
		return s.searches("OffsetFetch.Offset", commit+"$producerEpoch(p3)}", commit+either(s, "$oldEpoch(p3)}", "$producerEpoch(p3)}"))
	}},
	{"KAFKA-14392", "3.3.1", "3.3.2", func(s *signStory) judge.Violation {
		s.fault(chaos.Pause).OnRaftLeader = !s.near
		return s.violation(judge.KindNoWrites)
	}},
	{"KAFKA-14616", "3.6.2", "3.7.0", func(s *signStory) judge.Violation {
		s.fault(chaos.Stop)
		s.changes("a.b", history.PartitionChange{Gone: !s.near})
		s.changes("a.b", history.PartitionChange{Replicas: []int32{1, 2}, ISR: []int32{2}})
		return s.violation(judge.KindLeftOut)
	}},
	{"KAFKA-14884", "3.5.2", "3.6.0", func(s *signStory) judge.Violation {
		s.fault(either(s, chaos.RequestLate, chaos.AnswerDrop)).Request = history.RequestProduce
		return s.violation(judge.KindHanging)
	}},
	{"KAFKA-15653", "3.6.0", "3.6.1", func(s *signStory) judge.Violation {
		id := history.TxnID{Producer: 1, Number: 1}
		write := s.does(&history.TxnRequestOp{Attempt: history.Attempt{Request: history.RequestProduce, Code: -1}, TransactionalID: "t", Txn: id})
		s.does(&history.TransactionOp{Txn: id, TransactionalID: "t", Compression: either(s, "lz4", "")})
		return s.violation(judge.KindUnexpected, write)
	}},
	{"KAFKA-19367", "4.0.0", "4.0.1", func(s *signStory) judge.Violation {
		s.Run.Payloads = []history.PayloadUse{{Kind: either(s, history.KindLastEpoch, history.KindTxnRequest)}}
		start := s.does(&history.TxnRequestOp{Attempt: history.Attempt{Request: history.RequestInitProducerID, Code: -1}, TransactionalID: "t"})
		return s.violation(judge.KindUnexpected, start)
	}},
	{"KAFKA-20090", "4.2.1", "4.3.0", func(s *signStory) judge.Violation {
		s.Run.Payloads = []history.PayloadUse{{Kind: history.KindLastEpoch}}
		sent := history.ProducerEpoch{Epoch: either[int16](s, history.LastEpoch+1, history.LastEpoch)}
		commit := s.does(&history.TxnRequestOp{Attempt: history.Attempt{Request: history.RequestEndTxn, Code: -1}, TransactionalID: "t", Sent: sent})
		return s.violation(judge.KindUnexpected, commit)
	}},
	{"revived-watermark", "4.4.0", "", func(s *signStory) judge.Violation {
		s.fault(chaos.Kill).Healed = s.Tick()
		s.Now += either(s, 0, 10*judgetest.Second)
		return s.violation(judge.KindIncarnationLost, s.does(&history.IncarnationReadOp{TopicPartition: signed, TopicID: "a"}))
	}},
	{"KAFKA-20310", "4.2.0", "4.3.0", func(s *signStory) judge.Violation {
		s.fault(either(s, chaos.Kill, chaos.Pause))
		refused := traffic.Exchange{
			Request: traffic.Request(kmsg.EndTxn), Code: kerr.InvalidProducerIDMapping.Code,
			Producer: history.ProducerEpoch{Epoch: history.LastEpoch},
		}
		v := s.violation("any")
		v.Evidence = []string{string((&traffic.Record{Exchange: &refused}).Line())}
		return v
	}},
	{"KAFKA-15665", "3.7.2", "3.8.0", func(s *signStory) judge.Violation {
		return s.violation(either(s, judge.KindMoveBelowMinISR, judge.KindMoveStuck))
	}},
	{"KAFKA-16310", "3.7.2", "3.8.0", func(s *signStory) judge.Violation {
		return s.violation(judge.KindOffsetWrong, s.does(&history.KeyedLookupOp{Lookup: either(s, history.LookupMaxTime, history.LookupTime)}))
	}},
	{"KAFKA-16310", "3.3.2", "4.4.0", func(s *signStory) judge.Violation {
		write := s.does(&history.KeyedWriteOp{Records: []history.KeyedRecord{{Time: either[int64](s, 7, 8)}, {Time: 6}}})
		return s.violation(judge.KindOffsetWrong, write, s.does(&history.KeyedLookupOp{Lookup: history.LookupMaxTime, Time: 7}))
	}},
	{"KAFKA-16814", "3.7.0", "3.7.1", func(s *signStory) judge.Violation {
		s.fault(chaos.Kill)
		s.Run.ScenarioYAML = either(s, "", `configs: {segment.index.bytes: "1024"}`)
		v := s.violation("fatal")
		v.Sentence = "Encountered fatal fault: Error starting LogManager"
		return v
	}},
	{"half-rolled", "4.4.0", "", func(s *signStory) judge.Violation {
		s.fault(either(s, chaos.PowerLoss, chaos.Kill))
		v := s.violation("fatal")
		v.Sentence = "Encountered fatal fault: Error starting LogManager"
		return v
	}},
	{"KAFKA-14946", "3.4.0", "3.4.1", func(s *signStory) judge.Violation {
		v := s.violation(judge.KindFatal)
		v.Sentence = "Encountered fatal fault: exception while " + either(s, "renouncing", "claiming") + " leadership"
		return v
	}},
	{"KAFKA-16234", "3.7.0", "3.7.1", func(s *signStory) judge.Violation {
		s.fault(chaos.LogDirFailure).Nodes[0] = either[int32](s, 1, 2)
		v := s.violation("fatal")
		v.Sentence = "Encountered fatal fault: Error starting LogManager"
		return v
	}},
	{"KAFKA-17801", "3.9.0", "3.9.1", func(s *signStory) judge.Violation {
		return s.violation(judge.KindAbortedRead, s.does(&history.TxnReadOp{TopicPartition: signed, Remote: !s.near}))
	}},
	{"KAFKA-20732", "4.3.1", "4.4.0", func(s *signStory) judge.Violation {
		s.fault(chaos.RestartAll)
		s.Run.RecordTopics = []history.TopicInfo{{Name: signed.Topic, Partitions: 1, RetentionBytes: 1000, Tiered: !s.near}}
		return s.violation(judge.KindRetainedTooShort)
	}},
	{"KAFKA-20634", "4.3.0", "4.3.1", func(s *signStory) judge.Violation {
		f := s.fault(either(s, chaos.Partition, chaos.Kill))
		v := s.violation(judge.KindOffsetLost, s.does(&history.OffsetCommitOp{Attempt: history.Attempt{Request: history.RequestOffsetCommit}}))
		v.Facts.Cause = &f.ID
		return v
	}},
	{"KAFKA-20742", "4.3.1", "4.4.0", func(s *signStory) judge.Violation {
		s.observed = either(s, []judge.Circumstance{judge.BeforeStoredStart}, nil)
		return s.violation(judge.KindShareSkipped, s.does(&history.ShareStepOp{Step: history.ShareAdded}))
	}},
	{"unstored-start", "4.4.0", "4.0.0", func(s *signStory) judge.Violation {
		s.observed = []judge.Circumstance{judge.BeforeStoredStart}
		return s.violation(judge.KindShareSkipped, s.does(&history.ShareStepOp{Step: either(s, history.ShareIdle, history.ShareAdded)}))
	}},
	{"KIP-966", "3.9.2", "", func(s *signStory) judge.Violation {
		s.observed = []judge.Circumstance{judge.LedAfterPowerLoss}
		return s.violation(either(s, judge.KindReadChanged, judge.KindDuplicate))
	}},
	{"late-copy", "3.9.2", "3.5.2", func(s *signStory) judge.Violation {
		s.refusesCopy(0)
		appended := traffic.Known{Sent: either(s, 1, s.Tick())}
		return s.responds(judge.KindFatalError, kmsg.Produce, traffic.Item{Code: kerr.OutOfOrderSequenceNumber.Code, Batch: traffic.Batch{Sequence: 2}, Known: appended})
	}},
	{"late-copy", "4.4.0", "3.5.2", func(s *signStory) judge.Violation {
		s.refusesCopy(either[int16](s, 0, 1))
		return s.violation(judge.KindProducerForgotten, s.does(&history.KeyedWriteOp{TopicPartition: signed, Sequence: 2, Code: kerr.OutOfOrderSequenceNumber.Code}))
	}},
	{"KAFKA-19690", "4.1.0", "4.1.1", func(s *signStory) judge.Violation {
		v := s.responds(judge.KindGroundless, kmsg.Produce, traffic.Item{Code: kerr.InvalidTxnState.Code})
		v.Sentence = either(s, "its producer was at most fenced, which has another code", "nobody had asked for a newer epoch")
		return v
	}},
	{"KAFKA-14616", "3.6.2", "3.7.0", func(s *signStory) judge.Violation {
		v := s.violation(judge.KindLoggedBug)
		v.Sentence = "java.lang.IllegalStateException: " + either(s, "Topic a-0 exists, but its ID is", "Offset mismatch")
		return v
	}},
	{"KAFKA-19446", "4.1.1", "4.2.0", func(s *signStory) judge.Violation {
		marker := &history.LateMessage{Request: chaos.Markers, Fate: either(s, history.FateLate, history.FateDelayed)}
		s.fault(chaos.MessageDelay).Evidence = []history.Evidence{{Phase: "after", Message: marker}}
		return s.violation(judge.KindAbortedVisible)
	}},
	{"KAFKA-20734", "4.4.0", "4.1.2", func(s *signStory) judge.Violation {
		s.changes("a.b", history.PartitionChange{Partition: either[int32](s, 0, 1), Leader: -1})
		return s.violation(judge.KindHanging)
	}},
	{"KAFKA-20734", "4.4.0", "4.1.2", func(s *signStory) judge.Violation {
		s.changes("a.b", history.PartitionChange{Leader: -1})
		earlier := s.violation(judge.KindTorn)
		s.changes("a.b", history.PartitionChange{Leader: 1})
		return either(s, earlier, s.violation(judge.KindTorn))
	}},
	{"early-abort", "4.4.0", "3.9.2", func(s *signStory) judge.Violation {
		v := s.responds(judge.KindFatalError, kmsg.Produce, traffic.Item{Code: either(s, kerr.ConcurrentTransactions.Code, 0)})
		abort := traffic.Record{Exchange: &traffic.Exchange{Request: traffic.Request(kmsg.EndTxn), Version: 5, Sent: s.Tick(), Code: kerr.ProducerFenced.Code}}
		v.Evidence = []string{string(abort.Line())}
		return v
	}},
	{"overridden-move", "4.3.1", "", func(s *signStory) judge.Violation {
		s.changes("a.b", history.PartitionChange{Replicas: []int32{1, 2}, Adding: []int32{1}, Removing: []int32{either[int32](s, 1, 2)}})
		return s.violation(judge.KindMoveStuck)
	}},
	{"full-index", "4.3.1", "3.7.1", func(s *signStory) judge.Violation {
		s.Run.Server.Settings = map[string]string{"log.index.size.max.bytes": either(s, "1024", "10485760")}
		return s.violation(judge.KindLeftOut)
	}},
	{"KAFKA-19888", "4.1.1", "4.1.2", func(s *signStory) judge.Violation {
		s.fault(either(s, chaos.ClockJump, chaos.Pause)).Evidence = []history.Evidence{{Phase: "before", Count: -judgetest.Second}}
		return s.violation(judge.KindUnexpected, s.does(&history.OffsetCommitOp{Attempt: history.Attempt{Request: history.RequestOffsetCommit}}))
	}},
	{"clock-stall", "4.4.0", "", func(s *signStory) judge.Violation {
		s.fault(chaos.ClockJump).Evidence = []history.Evidence{{Phase: "before", Count: either[int64](s, -60, -5) * judgetest.Second}}
		v := s.violation(judge.KindNoProgress)
		v.Facts.Symptom, v.Facts.Bound = "topic changes", 20e9
		return v
	}},
	{"KIP-207", "4.4.0", "", func(s *signStory) judge.Violation {
		s.changes("a.b", history.PartitionChange{Leader: 1})
		s.Now += either(s, 0, 10*judgetest.Second)
		return s.responds(judge.KindWrongResponse, kmsg.ListOffsets, traffic.Item{Asked: -1, Got: 3, Known: traffic.Known{Node: 2, Offset: 4}})
	}},
	{"split-batch", "3.9.2", "", func(s *signStory) judge.Violation {
		s.changes("census.1a", history.PartitionChange{Leader: either[int32](s, 1, 3)})
		s.changes("census.1a", history.PartitionChange{Leader: 2})
		v := s.violation(judge.KindLeftOut)
		v.Facts.Topic = "census.1a"
		return v
	}},
	{"split-batch", "4.1.2 to 4.2.0", "", func(s *signStory) judge.Violation {
		s.changes("census.1a", history.PartitionChange{Leader: 3})
		s.changes("census.1a", history.PartitionChange{Leader: either[int32](s, 1, 3)})
		v := s.violation(judge.KindReplicaMissing)
		v.Facts.Topic = "census.1a"
		return v
	}},
	{"KAFKA-15489", "3.6.2", "3.7.0", func(s *signStory) judge.Violation {
		return s.violation(either(s, judge.KindNotResigned, judge.KindFailoverLate))
	}},
	{"KAFKA-19975", "4.2.1", "4.3.0", func(s *signStory) judge.Violation {
		return s.violation(either(s, judge.KindMoveHeld, judge.KindMoveStuck))
	}},
	{"KAFKA-16692", "3.5.2 to 3.7.0", "3.6.2 to 3.7.0", func(s *signStory) judge.Violation {
		f := s.fault(chaos.Upgrade)
		f.Nodes, f.Healed = either(s, []int32{1, 2}, []int32{1, 2, 3}), s.Tick()
		return s.responds(judge.KindGroundless, kmsg.Produce, traffic.Item{Code: kerr.NotEnoughReplicas.Code})
	}},
	{"KAFKA-20322", "4.1.2 to 4.2.0", "4.1.2 to 4.2.1", func(s *signStory) judge.Violation {
		f := s.fault(chaos.Upgrade)
		f.Nodes, f.Healed = either(s, []int32{1}, []int32{1, 2, 3}), s.Tick()
		v := s.violation(judge.KindNoProgress)
		v.Facts.Symptom = "transactions"
		return v
	}},
	{"KAFKA-19246", "4.0.0", "4.1.0", func(s *signStory) judge.Violation {
		v := s.searches("OffsetFetch.Topics:missing")
		v.Facts.Sequence.Facts = failure.Facts{Request: "OffsetFetch", Field: "Topics", Odd: either(s, "version 1", "")}
		return v
	}},
	{"KAFKA-19246", "4.0.0", "4.1.0", func(s *signStory) judge.Violation {
		v := s.violation("any", s.does(&history.AdminOp{Request: "OffsetFetch", Version: either[int16](s, 1, 2)}))
		v.Facts.Symptom = "OffsetFetch"
		return v
	}},
	{"KAFKA-19246", "3.8.1 to 3.9.2", "3.9.2 to 4.1.0", func(s *signStory) judge.Violation {
		s.fault(chaos.Upgrade).Nodes = either(s, []int32{2}, []int32{1})
		blank := traffic.Exchange{Request: traffic.Request(kmsg.OffsetFetch), Version: 1, Mismatches: []traffic.Mismatch{{}}}
		v := s.violation("any")
		v.Facts.Symptom, v.Facts.AtFault = "OffsetFetch", v.Nodes
		v.Evidence = []string{string((&traffic.Record{Exchange: &blank}).Line())}
		return v
	}},
	{"KAFKA-15665", "3.7.2 to 3.8.1", "", func(s *signStory) judge.Violation {
		s.fault(either(s, chaos.Kill, chaos.Upgrade)).Nodes = []int32{2} // it may be the controller
		return s.violation(judge.KindMoveBelowMinISR)
	}},
	{"KAFKA-14617", "3.4.1", "3.5.0", func(s *signStory) judge.Violation {
		s.fault(either(s, chaos.DiskLoss, chaos.Kill))
		s.fault(chaos.RequestDelay).Evidence = []history.Evidence{{Message: &history.LateMessage{Request: "AlterPartition"}}}
		return s.violation(judge.KindReadGone)
	}},
	{"stale-load", "4.4.0", "", func(s *signStory) judge.Violation {
		v := s.violation(judge.KindLoggedBug)
		v.Sentence = "n1 logged an IllegalStateException"
		v.Facts.CodePlace = either(s, "ConsumerGroup.addPartitionEpochs", "ConsumerGroup.updateMember")
		return v
	}},
	{"evicted-locks", "4.2.0", "", func(s *signStory) judge.Violation {
		s.changes(signed.Topic, history.PartitionChange{Leader: either[int32](s, 1, 3)})
		s.changes(signed.Topic, history.PartitionChange{Leader: 2})
		s.changes(signed.Topic, history.PartitionChange{Leader: 1})
		return s.violation(judge.KindLockBroken)
	}},
	{"KAFKA-16588", "3.7.2", "3.8.0", func(s *signStory) judge.Violation {
		s.Run.ScenarioYAML = "settings: {log.segment.delete.delay.ms: " + either(s, "0}", "100}")
		return s.violation(judge.KindStopHung)
	}},
	{"half-loaded-group", "3.9.2", "4.0.0", func(s *signStory) judge.Violation {
		s.changes(judge.OffsetsLog, history.PartitionChange{Leader: 1})
		s.Now += either(s, 0, 10*judgetest.Second)
		s.changes(judge.OffsetsLog, history.PartitionChange{Leader: 2})
		s.observed = []judge.Circumstance{judge.WrongOnce}
		return s.violation(judge.KindOffsetLost)
	}},
}

func TestABugIsNamedOnlyByItsSignAndInItsReleases(t *testing.T) {
	for _, c := range signCases {
		t.Run(c.id, func(t *testing.T) {
			check := func(what string, server history.Server, near bool, want string) {
				s := &signStory{Story: judgetest.NewStory(), near: near}
				s.Run.Server, s.Run.Nodes = &server, 3
				found, of := c.story(s), judgetest.Alone(&s.Run)
				for _, circumstance := range s.observed {
					of.Observe(circumstance, found)
				}
				v := judgetest.Feed(&finding{judgetest.AnyChecker("any", of), found}, s.Story)
				if got := v.Violations[0].Facts.KnownFlaw; got != want {
					t.Errorf("%s is named %q, want %q", what, got, want)
				}
			}
			check("its sign", history.Server{MetadataLog: true, Version: c.has}, false, c.id)
			check("the nearest other violation", history.Server{MetadataLog: true, Version: c.has}, true, "")
			check("another server's", history.Server{Software: "Other", Version: c.has}, false, "")
			if c.lacks != "" {
				check("another release's", history.Server{MetadataLog: true, Version: c.lacks}, false, "")
			}
		})
	}
}
