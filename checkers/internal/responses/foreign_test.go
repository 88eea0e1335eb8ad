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

// onServer is a story on a server that Soak has started, after it has warmed up.
func onServer(server history.Server) story {
	s := newStory()
	if s.Run.Driver, s.Run.Server = "process", &server; !server.MetadataLog {
		s.Events = nil
	}
	s.wait(60)
	s.asks(kmsg.Produce, nil, write, orders)
	return s
}

func onKafka() story { return onServer(history.Server{MetadataLog: true}) }

func (s story) mismatches(key kmsg.Key, kind traffic.MismatchKind) {
	s.asks(key, nil, traffic.Exchange{Mismatches: []traffic.Mismatch{{Kind: kind, Topic: "orders", What: "is odd"}}})
}

const oneUntold = "the evidence cannot tell for 1 more"

func TestOnlyTheReferenceBrokerShowsTheMarksOfItsRead(t *testing.T) {
	s := newStory()
	s.mismatches(kmsg.Fetch, traffic.BeyondMarks)
	s.mismatches(kmsg.Fetch, traffic.Uncommitted)
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "is odd", judge.KindWrongResponse)

	for _, s := range []story{onKafka(), onServer(history.Server{}), onServer(history.Server{Gateway: true})} {
		s.mismatches(kmsg.Fetch, traffic.BeyondMarks)
		judgetest.Wants(t, s.Verdict(Responses), judge.Holds, oneUntold)
		s.mismatches(kmsg.Fetch, traffic.Uncommitted)
		judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "is odd", judge.KindWrongResponse)
	}
}

// Each response is a violation as it stands. With the doubt, it is not judged.
func TestWhatOtherServersAreNotAccusedOf(t *testing.T) {
	killed := func(s story) { s.fault(chaos.Kill, 2) }
	behindGateway := func() story { return onServer(history.Server{Gateway: true}) }
	attached := func() story {
		s := onServer(history.Server{})
		s.Run.Server, s.Run.Attached = nil, &history.Attached{BrokenBy: "kubernetes"}
		return s
	}
	var known traffic.Known
	var later int
	shows := func(s story) {
		known, later = traffic.Known{Node: 1, Sent: s.Now, Ended: s.Now, Offset: 9, Sequence: 4}, 0
		s.wait(10)
	}
	movesAwayAndBack := func(s story) {
		for i, replicas := range [][]int32{{2, 3}, {2, 3, 1}} {
			s.Index++
			s.Event(2, &history.Apply{Index: s.Index, Outcome: history.Applied, Changes: []history.PartitionChange{
				{Topic: "orders", Leader: 2, LeaderEpoch: int32(1 + i), ISR: []int32{2, 3}, Replicas: replicas},
			}})
			s.wait(10)
		}
	}
	outOfRange := func(s story) {
		s.asks(kmsg.Fetch, kerr.OffsetOutOfRange, traffic.Exchange{}, traffic.Item{Topic: "orders", Asked: 7, Known: known})
	}
	for name, c := range map[string]struct {
		on                  func() story
		before, doubt, errs func(story)
		kind                string
	}{
		"metadata of two images": {onKafka, nil, killed, func(s story) { s.mismatches(kmsg.Metadata, traffic.WrongFields) }, judge.KindWrongResponse},
		"a code that is passed on": {
			onKafka, nil, killed, func(s story) { s.asks(kmsg.InitProducerID, kerr.StaleBrokerEpoch, traffic.Exchange{}) }, judge.KindUnlisted,
		},
		"a topic that is deleted": {
			onKafka, nil, func(s story) { s.asks(kmsg.DeleteTopics, nil, traffic.Exchange{}, orders) },
			func(s story) { s.asks(kmsg.Fetch, kerr.UnknownServerError, traffic.Exchange{}, orders) }, judge.KindFatalError,
		},
		"a broker that lags": {
			onKafka, nil, func(s story) { s.commit(1, 1, []int32{1, 2, 3}, 2); s.wait(20) },
			func(s story) { s.asks(kmsg.Produce, kerr.NotLeaderForPartition, write, orders) }, judge.KindGroundless,
		},
		"a replica that begins anew": {onKafka, shows, movesAwayAndBack, outOfRange, judge.KindFatalError},
		"a batch before the last": {
			onKafka, shows, func(story) { later = 1 },
			func(s story) {
				s.asks(kmsg.Produce, kerr.OutOfOrderSequenceNumber, write, traffic.Item{Topic: "orders", Batch: traffic.Batch{Sequence: 4, Later: later}, Known: known})
			}, judge.KindFatalError,
		},
		"another node behind the gateway": {
			behindGateway, func(s story) { s.inits(1) }, killed,
			func(s story) { s.asks(kmsg.AddOffsetsToTxn, kerr.ProducerFenced, producer) }, judge.KindFatalError,
		},
		"faults that Soak does not know": {
			attached, story.joins, func(s story) { s.Run.Attached.BrokenBy = "" },
			func(s story) { s.asks(kmsg.Heartbeat, kerr.UnknownMemberID, fromM) }, judge.KindFatalError,
		},
	} {
		t.Run(name, func(t *testing.T) {
			tell := func(steps ...func(story)) judge.Verdict {
				s := c.on()
				for _, step := range steps {
					if step != nil {
						step(s)
					}
				}
				return s.Verdict(Responses)
			}
			judgetest.Wants(t, tell(c.before, c.errs), judge.Violated, "n1", c.kind)
			judgetest.Wants(t, tell(c.before, c.doubt, c.errs), judge.Holds, oneUntold)
		})
	}
}

func TestACommitInFlightIsUnstableOnOtherServers(t *testing.T) {
	tell := func(s story, committer string, after int64) judge.Verdict {
		s.asks(kmsg.OffsetCommit, nil, traffic.Exchange{Group: committer, Generation: -1}, orders)
		s.Now += after
		s.asks(kmsg.OffsetFetch, kerr.UnstableOffsetCommit, traffic.Exchange{Version: 7, Group: "g", Stable: true}, orders)
		return s.Verdict(Responses)
	}
	const why = "no transaction had ever sent offsets"
	judgetest.Wants(t, tell(onKafka(), "g", 0), judge.Holds, "")
	judgetest.Wants(t, tell(onKafka(), "g", 2*second), judge.Violated, why, judge.KindGroundless)
	judgetest.Wants(t, tell(onKafka(), "other", 0), judge.Violated, why, judge.KindGroundless)
	judgetest.Wants(t, tell(newStory(), "g", 0), judge.Violated, why, judge.KindGroundless)
}

// A leader that was cut off does not know what its successor acknowledged. If the entry that
// deposed it is read late, it only seems to have led.
func TestALogThatIsReadLateAccusesNoDeposedLeader(t *testing.T) {
	tell := func(shownByPredecessor bool) judge.Verdict {
		s := onKafka()
		if shownByPredecessor {
			s.commit(2, 1, []int32{1, 2, 3}, 2)
		}
		known := traffic.Known{Node: 2, Sent: s.Now, Ended: s.Now, Offset: 9}
		if shownByPredecessor {
			s.commit(1, 2, []int32{1, 2, 3}, 2)
		}
		s.wait(10)
		s.asks(kmsg.Fetch, kerr.OffsetOutOfRange, traffic.Exchange{}, traffic.Item{Topic: "orders", Asked: 7, Known: known})
		s.wait(20)
		s.commit(2, 3, []int32{2, 3}, 2)
		return s.Verdict(Responses)
	}
	judgetest.Wants(t, tell(false), judge.Holds, oneUntold)
	judgetest.Wants(t, tell(true), judge.Violated, "lies in its log", judge.KindFatalError)
}

func TestADisturbedCoordinatorMayCallAStateInvalid(t *testing.T) {
	refused := func(exact, fault bool) judge.Verdict {
		s := onServer(history.Server{Exact: exact})
		if s.inits(1); fault {
			s.fault(chaos.Pause, 2)
		}
		s.asks(kmsg.AddOffsetsToTxn, kerr.InvalidTxnState, producer)
		return s.Verdict(Responses)
	}
	judgetest.WantsExcused(t, refused(false, true), judge.Holds, "fatal-error by unsteady-cluster")
	judgetest.Wants(t, refused(false, false), judge.Violated, "INVALID_TXN_STATE", judge.KindFatalError)
	judgetest.Wants(t, refused(true, true), judge.Violated, "INVALID_TXN_STATE", judge.KindFatalError)
}

func TestAFaultExcusesNothingThatABrokerKnowsByItself(t *testing.T) {
	s := onKafka()
	s.fault(chaos.Kill, 2)
	s.asks(kmsg.Metadata, kerr.NotController, traffic.Exchange{}, traffic.Item{Topic: "orders", Partition: -1})
	judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "")
	s.asks(kmsg.Metadata, kerr.NotLeaderForPartition, traffic.Exchange{}, orders)
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "never gives", judge.KindUnlisted)

	for _, what := range []string{"a leader outside the ISR", "an ISR that is no subset of its replicas"} {
		s = onKafka()
		s.fault(chaos.Kill, 2)
		s.asks(kmsg.Metadata, nil, traffic.Exchange{Mismatches: []traffic.Mismatch{{Kind: traffic.WrongFields, Topic: "orders", What: what}}})
		judgetest.Wants(t, s.Verdict(Responses), judge.Violated, what, judge.KindWrongResponse)
	}
}

func TestKafkaMustTellAFencedWriterThatItIsFenced(t *testing.T) {
	writes := func(code *kerr.Error, endsItself bool, fault string) judge.Verdict {
		s := onKafka()
		s.inits(1)
		s.asks(kmsg.AddPartitionsToTxn, nil, producer, orders)
		if endsItself {
			s.asks(kmsg.EndTxn, nil, producer)
		}
		s.fault(fault, 2)
		s.inits(2)
		s.asks(kmsg.Produce, code, producer, orders)
		return s.Verdict(Responses)
	}
	judgetest.Wants(t, writes(kerr.InvalidTxnState, false, chaos.MessageDelay), judge.Violated, "at most fenced", judge.KindFatalError)
	judgetest.Wants(t, writes(kerr.InvalidTxnState, true, chaos.MessageDelay), judge.Holds, "")
	judgetest.WantsExcused(t, writes(kerr.InvalidTxnState, false, chaos.Pause), judge.Holds, "fatal-error by unsteady-cluster")
	judgetest.Wants(t, writes(kerr.InvalidProducerEpoch, false, chaos.MessageDelay), judge.Holds, "")
}

func TestOnlyATransactionalIDHasATimeoutToRefuse(t *testing.T) {
	for id, isViolation := range map[string]bool{"": true, "t": false} {
		s := onServer(history.Server{}) // whose settings are unknown
		s.asks(kmsg.InitProducerID, kerr.InvalidTransactionTimeout, traffic.Exchange{TransactionalID: id})
		if v := s.Verdict(Responses); (v.Outcome == judge.Violated) != isViolation {
			t.Errorf("with the id %q: %s: %s", id, v.Outcome, v.Reason)
		}
	}
}
