package responses

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/api"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
	"soak/history/traffic"
)

func TestMain(m *testing.M) { judgetest.Main(m) }

func TestTheTableHasEveryRequestOfTheReferenceBroker(t *testing.T) {
	for _, v := range api.Versions {
		own := slices.ContainsFunc(table(), func(r row) bool { return len(r.requests) < len(ofAll) && slices.Contains(r.requests, kmsg.Key(v.Key)) })
		if !listed(traffic.Request(v.Key)) || !own {
			t.Errorf("%s has no errors of its own in the table", kmsg.NameForKey(v.Key))
		}
	}
}

// story is a simulated cluster in which n1 leads orders-0 and both coordinators' logs.
type story struct{ *judgetest.Story }

var topics = []string{"orders", judge.OffsetsLog, judge.TransactionsLog}

func newStory() story {
	s := story{judgetest.NewStory()}
	s.Run.Driver, s.Run.Nodes, s.Run.Contract.MinISR = "sim", 3, 2
	s.Run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 1}}
	s.Run.Phases = []history.Phase{{Name: "steady", Start: second, End: 1000 * second}}
	for node := range int32(3) {
		s.Event(node+1, &history.Started{})
	}
	s.commit(1, 0, []int32{1, 2, 3}, 1, 2, 3)
	s.wait(10)
	return s
}

func (s story) wait(seconds int64) { s.Now += seconds * second }

// commit gives all partitions a state, which some nodes apply.
func (s story) commit(leader, epoch int32, isr []int32, on ...int32) {
	s.Index++
	a := &history.Apply{Index: s.Index, Outcome: history.Applied}
	for _, topic := range topics {
		a.Changes = append(a.Changes, history.PartitionChange{Topic: topic, Leader: leader, LeaderEpoch: epoch, ISR: isr, Replicas: []int32{1, 2, 3}})
	}
	for _, node := range on {
		s.Event(node, a)
		for _, topic := range topics {
			role := map[bool]string{true: "leader", false: "follower"}[node == leader]
			s.Event(node, &history.Partition{Topic: topic, Role: role, LeaderEpoch: epoch, LogStart: 5, HighWatermark: 20, LogEnd: 20})
		}
	}
	s.Now += 10 * millisecond
}

// asks adds an exchange with n1, unless it names a node.
func (s story) asks(key kmsg.Key, code *kerr.Error, x traffic.Exchange, items ...traffic.Item) {
	x.Request, x.Items, x.Sent = traffic.Request(key), items, s.Tick()
	if s.Now += x.Waited; x.Node == 0 {
		x.Node = 1
	}
	if x.Ended = s.Tick(); x.Version == 0 {
		x.Version = 5
	}
	if code != nil && items != nil {
		items[0].Code = code.Code
	} else if code != nil {
		x.Code = code.Code
	}
	s.Traffic = append(s.Traffic, &traffic.Record{Exchange: &x})
}

var (
	orders   = traffic.Item{Topic: "orders", Batch: traffic.Batch{Producer: history.ProducerEpoch{ID: -1}}}
	write    = traffic.Exchange{Acks: -1, Timeout: 3000}
	producer = traffic.Exchange{TransactionalID: "t", Producer: history.ProducerEpoch{ID: 7, Epoch: 1}}
	fromM    = traffic.Exchange{Group: "g", Member: "m", Generation: 4}
)

func (s story) joins() {
	s.asks(kmsg.JoinGroup, nil, traffic.Exchange{Group: "g", Session: 6000, Timeout: 60_000, Joined: &traffic.Joined{Member: "m", Generation: 4, Members: []string{"m"}}})
	s.asks(kmsg.SyncGroup, nil, fromM)
}

func (s story) inits(epoch int16) {
	s.asks(kmsg.InitProducerID, nil, traffic.Exchange{TransactionalID: "t", Timeout: 10_000, Producer: history.ProducerEpoch{ID: -1}, Granted: &history.ProducerEpoch{ID: 7, Epoch: epoch}})
}

func (s story) fault(kind string, node int32) {
	s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: kind, Nodes: []int32{node}, Asked: s.Tick(), Effective: s.Tick()})
}

// Each error is a violation as it stands, also while another node is down. Its cause alone makes it
// none.
func TestEachErrorNeedsItsCause(t *testing.T) {
	moves := func(s story) { s.commit(2, 1, []int32{1, 2}, 1, 2) }
	waits := func(s story) { s.wait(11) }
	expires := func(code *kerr.Error) func(story) { return func(s story) { s.asks(kmsg.Heartbeat, code, fromM) } }
	fetches := func(code *kerr.Error) func(story) {
		return func(s story) {
			s.asks(kmsg.Fetch, code, traffic.Exchange{}, traffic.Item{Topic: "orders", Asked: 7, LeaderEpoch: new(int32(0))})
		}
	}
	ends := func(code *kerr.Error, version int16, commit bool) func(story) {
		return func(s story) {
			x := producer
			x.Version, x.Commit = version, commit
			s.asks(kmsg.EndTxn, code, x)
		}
	}
	sequence := func(s story) {
		it := traffic.Item{Topic: "orders", Batch: traffic.Batch{Sequence: 4}, Known: traffic.Known{Node: 2, Sent: s.Now, Ended: s.Now, Sequence: 4}}
		s.asks(kmsg.Produce, kerr.OutOfOrderSequenceNumber, write, it)
	}
	initialised := func(s story) { s.inits(1) }
	for name, c := range map[string]struct {
		before, cause, errs func(story)
		kind                string
	}{
		"not the leader": {nil, moves, func(s story) { s.asks(kmsg.Produce, kerr.NotLeaderForPartition, write, orders) }, judge.KindGroundless},
		"a restart":      {nil, func(s story) { s.Restart(1); s.Event(1, &history.Started{}) }, fetches(kerr.NotLeaderForPartition), judge.KindGroundless},
		"an old epoch":   {nil, moves, fetches(kerr.FencedLeaderEpoch), judge.KindGroundless},
		"a short ISR": {
			nil, func(s story) { s.commit(1, 0, []int32{1}, 1) },
			func(s story) { s.asks(kmsg.Produce, kerr.NotEnoughReplicas, write, orders) }, judge.KindGroundless,
		},
		"retention": {
			nil, func(s story) {
				s.Event(1, &history.Partition{Topic: "orders", Role: "leader", LogStart: 8, LogEnd: 20})
			},
			fetches(kerr.OffsetOutOfRange), judge.KindFatalError,
		},
		"a disk":           {nil, func(s story) { s.fault("read-error", 1) }, fetches(kerr.KafkaStorageError), judge.KindGroundless},
		"a deposed leader": {nil, func(s story) { s.commit(2, 1, []int32{2}, 2) }, sequence, judge.KindFatalError},
		"no coordinator":   {nil, moves, expires(kerr.NotCoordinator), judge.KindGroundless},
		"loading":          {nil, func(s story) { s.commit(1, 1, []int32{1, 2}, 1) }, expires(kerr.CoordinatorLoadInProgress), judge.KindGroundless},
		"a session":        {story.joins, waits, expires(kerr.UnknownMemberID), judge.KindFatalError},
		"a leave":          {story.joins, func(s story) { s.asks(kmsg.LeaveGroup, nil, fromM) }, expires(kerr.UnknownMemberID), judge.KindFatalError},
		"a lost join": {
			story.joins, func(s story) {
				s.asks(kmsg.JoinGroup, nil, traffic.Exchange{Group: "g", Member: "m", Ending: traffic.Broken})
			},
			expires(kerr.IllegalGeneration), judge.KindFatalError,
		},
		"a newcomer": {
			story.joins, func(s story) { s.asks(kmsg.JoinGroup, nil, traffic.Exchange{Group: "g", Ending: traffic.Broken}) },
			expires(kerr.RebalanceInProgress), judge.KindGroundless,
		},
		"a successor":  {initialised, func(s story) { s.inits(2) }, ends(kerr.ProducerFenced, 4, true), judge.KindFatalError},
		"a timeout":    {initialised, waits, ends(kerr.ProducerFenced, 4, true), judge.KindFatalError},
		"only a retry": {func(s story) { s.inits(1); ends(nil, 5, true)(s) }, ends(nil, 5, false), ends(kerr.ProducerFenced, 5, true), judge.KindFatalError},
		"an ended transaction does not time out": {
			func(s story) { s.inits(1); ends(nil, 5, true)(s) },
			func(s story) { s.asks(kmsg.AddOffsetsToTxn, nil, producer) },
			func(s story) { waits(s); ends(kerr.InvalidProducerIDMapping, 5, true)(s) }, judge.KindFatalError,
		},
		"a member epoch": {
			nil, func(s story) { s.asks(kmsg.ConsumerGroupHeartbeat, nil, fromM) },
			func(s story) { s.asks(kmsg.OffsetCommit, kerr.StaleMemberEpoch, fromM) }, judge.KindFatalError,
		},
		"an abort": {
			func(s story) { s.inits(1); s.asks(kmsg.AddPartitionsToTxn, nil, producer, orders) }, ends(nil, 4, false),
			ends(kerr.InvalidTxnState, 4, true), judge.KindFatalError,
		},
		"a pause": {
			nil, func(s story) { s.fault("pause", 1) },
			func(s story) {
				s.asks(kmsg.Heartbeat, nil, traffic.Exchange{Group: "g", Waited: 3 * second, Ending: traffic.Abandoned})
			}, KindNoResponse,
		},
		"a follower serves": {
			func(s story) { s.commit(2, 0, []int32{1, 2}, 1) }, func(s story) { s.commit(1, 0, []int32{1, 2}, 1) },
			fetches(nil), judge.KindWrongResponse,
		},
	} {
		t.Run(name, func(t *testing.T) {
			tell := func(steps ...func(story)) judge.Verdict {
				s := newStory()
				s.fault("kill", 3)
				s.asks(kmsg.ApiVersions, nil, traffic.Exchange{})
				for _, step := range steps {
					if step != nil {
						step(s)
					}
				}
				return s.Verdict(Responses)
			}
			judgetest.Wants(t, tell(c.before, c.errs), judge.Violated, "although", c.kind)
			judgetest.Wants(t, tell(c.before, c.cause, c.errs), judge.Holds, "had a reason")
		})
	}
}

func TestATimeoutTakesItsTime(t *testing.T) {
	s, x := newStory(), write
	s.fault("pause", 1)
	x.Waited = 3 * second
	s.asks(kmsg.Produce, kerr.RequestTimedOut, x, orders)
	judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "1 error had a reason")
	x.Waited = 2 * second
	s.asks(kmsg.Produce, kerr.RequestTimedOut, x, orders)
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "only 2.001s of its timeout of 3000 ms", judge.KindGroundless)
}

func TestAPassingErrorMustPass(t *testing.T) {
	s := newStory()
	for range 3 {
		s.asks(kmsg.AddOffsetsToTxn, kerr.ConcurrentTransactions, producer)
		s.wait(1)
	}
	judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "3 errors had a reason")
	s.asks(kmsg.AddOffsetsToTxn, kerr.ConcurrentTransactions, producer)
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "CONCURRENT_TRANSACTIONS", judge.KindEndless)
}

func TestALeaderIsListedOnceItHasRegistered(t *testing.T) {
	s := newStory()
	registers := func(node int32) {
		s.Index++
		s.Event(1, &history.Apply{Index: s.Index, Outcome: history.Applied, Command: "register_broker", Key: fmt.Sprintf("broker-%d", node)})
		s.wait(1)
	}
	unlisted := traffic.Exchange{Mismatches: []traffic.Mismatch{{Kind: traffic.WrongFields, Topic: "orders", What: "lacks the leader"}}}
	s.asks(kmsg.Produce, nil, write, orders)
	registers(2)
	s.asks(kmsg.Metadata, nil, unlisted)
	judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "the evidence cannot tell for 1 more")
	registers(1)
	judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "the evidence cannot tell for 1 more")
	s.asks(kmsg.Metadata, nil, unlisted)
	registers(1) // after a restart
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "lacks the leader", judge.KindWrongResponse)
}

func TestCodesOutsideTheTable(t *testing.T) {
	s := newStory()
	judgetest.Wants(t, s.Verdict(Responses), judge.NotApplicable, "not recorded")
	s.asks(kmsg.Heartbeat, kerr.NotLeaderForPartition, fromM)
	s.asks(kmsg.EndTxn, kerr.ProducerFenced, traffic.Exchange{Version: 1})
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "Kafka never gives that", judge.KindUnlisted, judge.KindUnlisted)
}

func TestWithoutEvidenceNobodyIsAccused(t *testing.T) {
	s := newStory()
	s.Run.Driver, s.Run.Attached, s.Events = "attached", &history.Attached{}, nil
	s.asks(kmsg.Produce, nil, write, orders)
	s.asks(kmsg.Produce, kerr.NotLeaderForPartition, write, orders)
	judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "the evidence cannot tell for 1 more")
	s.inits(1)
	s.asks(kmsg.AddOffsetsToTxn, kerr.ProducerFenced, producer)
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "nobody had asked for a newer one", judge.KindFatalError)
}

// An unclean election may lose a producer's batches. It does not make a leader deny its role.
func TestLostRecordsExcuseOnlyWhatRestsOnThem(t *testing.T) {
	s := newStory()
	s.Run.Contract.Unclean = true
	s.asks(kmsg.Produce, nil, write, orders)
	s.asks(kmsg.Produce, kerr.UnknownProducerID, write, traffic.Item{Topic: "orders", Batch: traffic.Batch{Sequence: 4}, Known: traffic.Known{Node: 1, Sent: s.Now, Ended: s.Now, Sequence: 4}})
	judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "excused: 1 × fatal-error")
	s.asks(kmsg.Produce, kerr.NotLeaderForPartition, write, orders)
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "it led orders-0 throughout", judge.KindGroundless)
}

// Simulated clocks drift without any fault.
func TestAnEventIsDatedByTheRunnersClock(t *testing.T) {
	s := newStory()
	s.asks(kmsg.Produce, kerr.NotLeaderForPartition, write, orders)
	lead := &traffic.Clock{Time: s.Now, Node: 1, Boot: 1, Seq: s.Seqs[judge.Boot{Node: 1, Number: 1}] + 1, Ahead: 10 * millisecond}
	s.Now += lead.Ahead
	s.commit(2, 1, []int32{1, 2}, 1)
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "it led orders-0 throughout", judge.KindGroundless)
	s.Traffic = append(s.Traffic, &traffic.Record{Clock: lead})
	judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "1 error had a reason")
}
