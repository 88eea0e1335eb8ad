package responses

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
	"soak/history/traffic"
)

// What is found in a server without audit events and without a metadata log.

// blackBox is such a server, whose brokers say that n1 leads orders-0.
func blackBox() story {
	s := newStory()
	s.Run.Driver, s.Run.Server, s.Events = "docker", &history.Server{}, nil
	s.polled(1, 0, 1, 2, 3)
	s.wait(60)
	s.asks(kmsg.Produce, nil, write, orders)
	return s
}

func (s story) polled(leader, epoch int32, isr ...int32) {
	s.Event(0, &history.PartitionSeen{Topic: "orders", Leader: leader, LeaderEpoch: epoch, ISR: isr, Replicas: []int32{1, 2, 3}})
}

func to(node int32, x traffic.Exchange) traffic.Exchange {
	x.Node = node
	return x
}

func TestALoneReplicaMustNotAcknowledge(t *testing.T) {
	cutOff := func(s story, op *history.Operation) {
		s.Faults[0].Kind, s.Faults[0].Nodes, s.Faults, op.Client = chaos.Partition, []int32{1}, s.Faults[:1], "sticky-1"
	}
	for name, c := range map[string]struct {
		change   func(story, *history.Operation)
		kafka    bool
		violated bool
		excused  []string
	}{
		"both followers are unavailable": {change: func(story, *history.Operation) {}, violated: true},
		"the leader is cut off":          {change: cutOff, violated: true},
		"a companion that stores nothing": {violated: true, change: func(s story, _ *history.Operation) {
			s.Run.Server.Companions, s.Run.Server.SharedStorage = []string{"etcd"}, new(false)
		}},
		"the client port is open": {change: func(s story, op *history.Operation) { cutOff(s, op); s.Run.Driver = "process" }},
		"one follower is left":    {change: func(s story, _ *history.Operation) { s.Faults = s.Faults[:1] }},
		"a fault is unconfirmed":  {change: func(s story, _ *history.Operation) { s.Faults[1].Effective = 0 }},
		"a fault has lapsed":      {change: func(s story, op *history.Operation) { s.Faults[1].Lapsed = op.Invoke }},
		"it is being healed":      {change: func(s story, op *history.Operation) { s.Faults[1].HealAsked = op.Invoke }},
		"it was sent before":      {change: func(s story, op *history.Operation) { op.Invoke = s.Faults[1].Asked }},
		"acks=1":                  {change: func(_ story, op *history.Operation) { op.Produce.Acks = 1 }},
		"one replica suffices":    {change: func(s story, _ *history.Operation) { s.Run.RecordTopics[0].MinISR = 1 }},
		"its profile could not have the key": {
			change: func(s story, _ *history.Operation) { s.Run.Version = "0.4.0" }, excused: []string{"unreplicated-ack by shared-storage"},
		},
		"its profile could have the key":     {change: func(s story, _ *history.Operation) { s.Run.Version = "0.5.0" }, violated: true},
		"Kafka has never shared its storage": {kafka: true, change: func(s story, _ *history.Operation) { s.Run.Version = "0.4.0" }, violated: true},
		"shared storage": {
			change: func(s story, _ *history.Operation) { s.Run.Server.SharedStorage = new(true) }, excused: []string{"unreplicated-ack by shared-storage"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := blackBox()
			if c.kafka {
				s = onKafka()
			}
			s.fault(chaos.Kill, 2)
			s.fault(chaos.Pause, 3)
			op := s.Op(history.Operation{Node: 1, Produce: &history.ProduceOp{Topic: "orders", Count: 1, Acks: -1, Offsets: []int64{0}}})
			for _, f := range s.Faults {
				f.HealAsked, f.Healed = s.Tick(), s.Tick()
			}
			if c.change(s, op); c.violated {
				judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "needs 2 replicas", judge.KindUnreplicated)
			} else {
				judgetest.WantsExcused(t, s.Verdict(Responses), judge.Holds, c.excused...)
			}
		})
	}
}

func TestANewLeaderKnowsItsProducers(t *testing.T) {
	for _, topic := range []string{"orders", "of-another-workload"} {
		tell := func(before func(story), code *kerr.Error, b traffic.Batch) judge.Verdict {
			s := blackBox()
			before(s)
			s.asks(kmsg.Produce, nil, write, traffic.Item{Topic: topic})
			known := traffic.Known{Node: 1, Sent: s.Now, Ended: s.Now, Sequence: 4}
			s.fault(chaos.Kill, 1)
			s.wait(2)
			s.asks(kmsg.Produce, code, to(2, write), traffic.Item{Topic: topic, Batch: b, Known: known})
			s.polled(2, 1, 2, 3)
			return s.Verdict(Responses)
		}
		follows, cutOff := func(story) {}, func(s story) { s.fault(chaos.Partition, 2) }
		const why = "n1 had acknowledged"
		judgetest.Wants(t, tell(follows, kerr.OutOfOrderSequenceNumber, traffic.Batch{Sequence: 4}), judge.Violated, why, judge.KindFatalError)
		judgetest.WantsExcused(t, tell(cutOff, kerr.OutOfOrderSequenceNumber, traffic.Batch{Sequence: 4}), judge.Holds, "fatal-error by unseen-state")
		judgetest.WantsExcused(t, tell(follows, kerr.OutOfOrderSequenceNumber, traffic.Batch{Sequence: 6}), judge.Holds)
		judgetest.Wants(t, tell(follows, kerr.UnknownProducerID, traffic.Batch{Sequence: 6}), judge.Violated, why, judge.KindFatalError)
		judgetest.WantsExcused(t, tell(follows, kerr.OutOfOrderSequenceNumber, traffic.Batch{Sequence: 4, Later: 1}), judge.Holds, "fatal-error by servers-differ")
		judgetest.Wants(t, tell(follows, kerr.OutOfOrderSequenceNumber, traffic.Batch{Sequence: 4, Later: 1, Once: true}), judge.Violated, why, judge.KindFatalError)
	}
}

func TestAHealthyNodeMeetsNoUnknownError(t *testing.T) {
	tell := func(asked int32, paused ...int32) judge.Verdict {
		s := blackBox()
		for _, node := range paused {
			s.fault(chaos.Pause, node)
		}
		s.asks(kmsg.Produce, kerr.UnknownServerError, to(asked, write), orders)
		return s.Verdict(Responses)
	}
	judgetest.Wants(t, tell(1), judge.Violated, "UNKNOWN_SERVER_ERROR", judge.KindFatalError)
	judgetest.Wants(t, tell(2, 3), judge.Violated, "NOT_LEADER_OR_FOLLOWER was due", judge.KindFatalError)
	if due := tell(2, 3).Violations[0].Facts.Due; due != "NOT_LEADER_OR_FOLLOWER" {
		t.Errorf("by the facts, %q was due", due)
	}
	for _, v := range []judge.Verdict{tell(1, 1), tell(1, 2, 3), tell(2, 2)} {
		judgetest.WantsExcused(t, v, judge.Holds, "fatal-error by unsteady-cluster")
	}
}

func TestOnlyItsOwnFaultExcusesAnErrorThatClientsDoNotRetry(t *testing.T) {
	tell := func(s story, key kmsg.Key, code *kerr.Error, kind string, node int32) judge.Verdict {
		s.fault(kind, node)
		s.asks(key, code, write, orders)
		return s.Verdict(Responses)
	}
	for code, kind := range map[*kerr.Error]string{kerr.UnknownServerError: judge.KindFatalError, kerr.InvalidRequiredAcks: judge.KindUnlisted} {
		excused := kind + " by unsteady-cluster"
		judgetest.Wants(t, tell(blackBox(), kmsg.Produce, code, chaos.Kill, 3), judge.Violated, code.Message, kind)
		judgetest.Wants(t, tell(blackBox(), kmsg.Produce, code, chaos.Delay, 3), judge.Violated, code.Message, kind)
		judgetest.Wants(t, tell(blackBox(), kmsg.Produce, code, chaos.Stop, 1), judge.Violated, code.Message, kind)
		judgetest.WantsExcused(t, tell(blackBox(), kmsg.Produce, code, chaos.Delay, 1), judge.Holds, excused)
		judgetest.WantsExcused(t, tell(blackBox(), kmsg.CreatePartitions, code, chaos.Kill, 3), judge.Holds, excused)
	}
	retriable := tell(blackBox(), kmsg.Produce, kerr.BrokerNotAvailable, chaos.Kill, 3)
	judgetest.Wants(t, retriable, judge.Holds, "")
}

func TestOnlyTheWrongNodeDeniesARoleAgainAndAgain(t *testing.T) {
	for key, c := range map[kmsg.Key]struct {
		x    traffic.Exchange
		code *kerr.Error
	}{kmsg.OffsetCommit: {fromM, kerr.NotCoordinator}, kmsg.Produce: {write, kerr.NotLeaderForPartition}} {
		tell := func(refuser int32, times int) judge.Verdict {
			s, it := blackBox(), traffic.Item{Topic: "other"}
			s.asks(key, nil, c.x, it)
			for range times {
				s.asks(key, c.code, to(refuser, c.x), it)
				s.wait(2)
				s.asks(key, nil, c.x, it)
			}
			return s.Verdict(Responses)
		}
		judgetest.Wants(t, tell(2, 30), judge.Holds, "30 errors had a reason")
		judgetest.WantsExcused(t, tell(1, 2), judge.Holds, "groundless-error by unseen-state")
		judgetest.Wants(t, tell(1, 3), judge.Violated, "it alone served", judge.KindGroundless)
	}
}

func TestASettingExcusesOnlyItsCodes(t *testing.T) {
	tell := func(s story, code *kerr.Error) judge.Verdict {
		s.asks(kmsg.Produce, code, traffic.Exchange{Version: 9, Acks: -1}, orders)
		return s.Verdict(Responses)
	}
	with := func(name string) story {
		return onServer(history.Server{MetadataLog: true, Config: "server.properties", Settings: map[string]string{name: "1"}})
	}
	attached := func() story {
		s := blackBox()
		s.Run.Server, s.Run.Attached = nil, &history.Attached{}
		return s
	}
	const strict = "log.message.timestamp.before.max.ms"
	for _, v := range []judge.Verdict{tell(with(strict), kerr.InvalidTimestamp), tell(blackBox(), kerr.InvalidTimestamp), tell(attached(), kerr.TopicAuthorizationFailed)} {
		judgetest.WantsExcused(t, v, judge.Holds, "fatal-error by setting")
	}
	judgetest.Wants(t, tell(with("num.io.threads"), kerr.InvalidTimestamp), judge.Violated, "well-formed", judge.KindFatalError)
	judgetest.Wants(t, tell(with(strict), kerr.CorruptMessage), judge.Violated, "well-formed", judge.KindGroundless)
	judgetest.Wants(t, tell(attached(), kerr.CorruptMessage), judge.Violated, "well-formed", judge.KindGroundless)
	// It has taken such a write before, and nobody changes its ACLs.
	judgetest.Wants(t, tell(blackBox(), kerr.TopicAuthorizationFailed), judge.Violated, "no ACL", judge.KindFatalError)
}

func TestOtherClientsExcuseOnlyWhatTheyCanCause(t *testing.T) {
	s := onKafka()
	s.asks(kmsg.DeleteGroups, kerr.NonEmptyGroup, traffic.Exchange{}, traffic.Item{Key: "g", Partition: -1})
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "nobody had ever joined", judge.KindFatalError)
	s.Run.Steered = true
	judgetest.WantsExcused(t, s.Verdict(Responses), judge.Holds, "fatal-error by other-clients")
}

func TestItDoesNotHoldIfFewErrorsWereJudged(t *testing.T) {
	s := blackBox()
	for range manyUntold {
		s.asks(kmsg.CreateTopics, kerr.ThrottlingQuotaExceeded, traffic.Exchange{}, orders)
	}
	judgetest.Wants(t, s.Verdict(Responses), judge.NotApplicable, "only 0 of 20 errors could be judged; most often not judged: THROTTLING_QUOTA_EXCEEDED")
	for range manyUntold {
		s.asks(kmsg.Produce, kerr.NotLeaderForPartition, to(2, write), orders)
	}
	judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "20 errors had a reason")
}

func TestOnlyAnExactServerMustAwaitATimeout(t *testing.T) {
	s, x := blackBox(), write
	x.Waited = 2 * second
	s.asks(kmsg.Produce, kerr.RequestTimedOut, x, orders)
	judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "")
	s.Run.Server.Exact = true
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "of its timeout of 3000 ms", judge.KindGroundless)
}

func TestAWriteTimesOutWhileOtherNodesAreDown(t *testing.T) {
	for name, c := range map[string]struct {
		kind            string
		node            int32
		seconds         int64
		exact, violated bool
	}{
		"it never does":       {chaos.Kill, 2, 15, true, true},
		"it is a little late": {chaos.Kill, 2, 12, true, false},
		"its node is paused":  {chaos.Pause, 1, 15, true, false},
		"its node is killed":  {chaos.Kill, 1, 15, true, false},
		"it is not exact":     {chaos.Kill, 2, 15, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			s, x := blackBox(), write
			s.Run.Server.Exact, x.Waited, x.Ending = c.exact, c.seconds*second, traffic.Abandoned
			s.fault(c.kind, c.node)
			if s.asks(kmsg.Produce, nil, x, orders); c.violated {
				judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "had to answer after 3s", KindNoResponse)
			} else {
				judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "")
			}
		})
	}
}

func TestANodeThatHasNotServedSinceItsStartMayKeepAWriteWaiting(t *testing.T) {
	s, x := blackBox(), write
	s.Run.Server.Exact, x.Waited, x.Ending = true, 15*second, traffic.Abandoned
	s.fault(chaos.Kill, 2)
	s.fault(chaos.Kill, 1)
	s.Faults[1].HealAsked, s.Faults[1].Healed = s.Tick(), s.Tick()
	s.asks(kmsg.Produce, nil, x, orders)
	judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "")
	s.asks(kmsg.Produce, nil, write, orders)
	s.asks(kmsg.Produce, nil, x, orders)
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "had to answer", KindNoResponse)
}

func TestNoFaultExplainsTheCodeOfAnotherRole(t *testing.T) {
	inTransaction := write
	inTransaction.TransactionalID = "t"
	for name, c := range map[string]struct {
		key             kmsg.Key
		code            *kerr.Error
		x               traffic.Exchange
		exact, violated bool
	}{
		"a leader is no coordinator":      {kmsg.DeleteRecords, kerr.NotCoordinator, write, true, true},
		"a coordinator is no leader":      {kmsg.Heartbeat, kerr.NotLeaderForPartition, fromM, true, true},
		"a producer needs no controller":  {kmsg.InitProducerID, kerr.NotController, write, true, true},
		"a request has become invalid":    {kmsg.EndTxn, kerr.InvalidRequest, producer, true, true},
		"a leader has asked another node": {kmsg.Produce, kerr.NotCoordinator, inTransaction, true, false},
		"the server is not exact":         {kmsg.DeleteRecords, kerr.NotCoordinator, write, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := blackBox()
			s.Run.Server.Exact = c.exact
			s.fault(chaos.Partition, 1)
			if s.asks(c.key, c.code, c.x); c.violated {
				judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "Kafka never gives that", judge.KindUnlisted)
			} else if v := s.Verdict(Responses); v.Outcome != judge.Holds {
				t.Errorf("%s: %s", v.Outcome, v.Reason)
			}
		})
	}
}
