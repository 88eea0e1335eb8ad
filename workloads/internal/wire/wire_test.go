package wire

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/tap"
	"soak/workloads/connect"
	"soak/workloads/workload"
)

const addr = "broker:9092"

// bench is a line to a broker that gives the answers that a test prescribes.
type bench struct {
	workload.Connector
	t       *testing.T
	tap     *tap.Tap
	line    *Line
	answers chan kmsg.Response // nil ends the connection
	ops     chan *history.Operation
	got     atomic.Int64 // requests that reached the broker
}

func run(t *testing.T, test func(*bench)) {
	synctest.Test(t, func(t *testing.T) {
		b := &bench{t: t, tap: tap.New(1), answers: make(chan kmsg.Response, 1), ops: make(chan *history.Operation, 100)}
		env := &workload.Env{Connector: b, Now: func() int64 { return time.Now().UnixNano() }, Record: func(op *history.Operation) {
			op.ID = "test"
			if err := op.Validate(); err != nil {
				t.Error(err)
			}
			b.ops <- op
		}}
		b.line = NewSite(env).Line("client")
		defer b.line.Cut()
		test(b)
	})
}

func (b *bench) Access() (map[int32]string, connect.Access) {
	return map[int32]string{2: addr}, connect.Access{Dial: b.tap.Dial(func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		go b.serve(server)
		return client, nil
	})}
}

func (b *bench) serve(c net.Conn) {
	defer c.Close()
	var size uint32
	if binary.Read(c, binary.BigEndian, &size) != nil {
		return
	}
	request := make([]byte, size)
	_, _ = io.ReadFull(c, request)
	b.got.Add(1)
	if resp := <-b.answers; resp != nil {
		body := request[4:8:8]
		if resp.IsFlexible() && resp.Key() != int16(kmsg.ApiVersions) {
			body = append(body, 0)
		}
		body = resp.AppendTo(body)
		_, _ = c.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
	}
}

// ask sends a request on a new connection, and returns what was recorded of it, nil if nothing.
func (b *bench) ask(req kmsg.Request, resp kmsg.Response) *history.Operation {
	if resp != nil {
		resp.SetVersion(req.GetVersion())
	}
	b.answers <- resp
	c, err := b.line.Dial(b.t.Context(), "tcp", addr)
	if err != nil {
		b.t.Fatal(err)
	}
	_, _ = c.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID("c")).AppendRequest(nil, req, 1))
	_, _ = io.ReadAll(c)
	time.Sleep(time.Minute) // for a late request
	select {
	case op := <-b.ops:
		return op
	default:
		return nil
	}
}

func commitOf(codes ...int16) (*kmsg.OffsetCommitRequest, *kmsg.OffsetCommitResponse) {
	req := &kmsg.OffsetCommitRequest{Version: 8, Group: "g", Generation: 3, MemberID: "m", Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "t"}}}
	resp := &kmsg.OffsetCommitResponse{Topics: []kmsg.OffsetCommitResponseTopic{{Topic: "t"}}}
	for i, code := range codes {
		req.Topics[0].Partitions = append(req.Topics[0].Partitions, kmsg.OffsetCommitRequestTopicPartition{Partition: int32(i), Offset: 20})
		resp.Topics[0].Partitions = append(resp.Topics[0].Partitions, kmsg.OffsetCommitResponseTopicPartition{Partition: int32(i), ErrorCode: code})
	}
	return req, resp
}

// Kafka has applied commits that it answered with COORDINATOR_NOT_AVAILABLE.
func TestOnlyASureRefusalIsAFailedCommit(t *testing.T) {
	run(t, func(b *bench) {
		for _, tc := range []struct {
			codes []int16
			whole history.Outcome
			each  []history.Outcome
		}{
			{[]int16{0}, history.OK, []history.Outcome{history.OK}},
			{[]int16{kerr.IllegalGeneration.Code}, history.Failed, []history.Outcome{history.Failed}},
			{[]int16{kerr.CoordinatorNotAvailable.Code}, history.Unknown, []history.Outcome{history.Unknown}},
			{[]int16{kerr.NotCoordinator.Code}, history.Unknown, []history.Outcome{history.Unknown}},
			{[]int16{0, kerr.StaleMemberEpoch.Code}, history.Unknown, []history.Outcome{history.OK, history.Failed}},
		} {
			op := b.ask(commitOf(tc.codes...))
			var each []history.Outcome
			for _, o := range op.Payload().(*history.OffsetCommitOp).Offsets {
				each = append(each, o.Outcome)
			}
			if op.Outcome != tc.whole || !cmp.Equal(each, tc.each) || op.Node != 2 {
				b.t.Errorf("codes %v: %s %v at n%d", tc.codes, op.Outcome, each, op.Node)
			}
		}
		req, _ := commitOf(0)
		if op := b.ask(req, nil); op.Outcome != history.Unknown || op.Payload().(*history.OffsetCommitOp).Offsets[0].Outcome != history.Unknown {
			b.t.Errorf("without an answer: %+v", op)
		}
	})
}

func TestAttemptsHaveTheBrokersOutcomeWhateverTheClientSaw(t *testing.T) {
	for fate, want := range map[history.Fate]history.Outcome{history.FateLate: history.OK, history.FateAnswerDropped: history.OK, history.FateDropped: history.Failed} {
		run(t, func(b *bench) {
			b.tap.Begin(tap.Rule{Fate: fate, Key: int16(kmsg.OffsetCommit), By: time.Second})
			op := b.ask(commitOf(0))
			a := op.Attempt()
			if op.Outcome != want || a.Fate != fate || (a.Delivered == op.Invoke+1e9) != (fate == history.FateLate) {
				b.t.Errorf("%s: %s, %+v", fate, op.Outcome, a)
			}
		})
	}
}

func TestARefusedRetrySaysNothingOfATransaction(t *testing.T) {
	fenced := &kmsg.EndTxnResponse{ErrorCode: kerr.ProducerFenced.Code}
	type attempt struct {
		commit bool
		answer kmsg.Response
	}
	for i, tc := range []struct {
		attempts []attempt
		want     history.TxnResult
	}{
		{nil, history.TxnAborted},
		{[]attempt{{false, nil}}, history.TxnAborted},
		{[]attempt{{true, fenced}}, history.TxnUnknown},
		{[]attempt{{true, nil}, {false, &kmsg.EndTxnResponse{}}}, history.TxnUnknown},
		{[]attempt{{true, &kmsg.EndTxnResponse{}}, {true, fenced}}, history.TxnCommitted},
	} {
		run(t, func(b *bench) {
			id := history.TxnID{Producer: 1, Number: 9}
			txn := b.line.Begin(id)
			for _, a := range tc.attempts {
				if p := b.ask(&kmsg.EndTxnRequest{Version: 4, Commit: a.commit}, a.answer).Payload().(*history.TxnRequestOp); p.Txn != id || p.Version != 4 {
					b.t.Errorf("case %d: %+v", i, p)
				}
			}
			var op history.TransactionOp
			if txn.Settle(&op); op.Result != tc.want {
				b.t.Errorf("case %d: %s, want %s", i, op.Result, tc.want)
			}
		})
	}
}

func TestALineKnowsTheFinalizedTransactionProtocol(t *testing.T) {
	run(t, func(b *bench) {
		if b.line.CurrentTransactions() {
			b.t.Error("current before any answer")
		}
		for _, level := range []int16{0, 2, 1} {
			b.ask(&kmsg.ApiVersionsRequest{Version: 3}, &kmsg.ApiVersionsResponse{
				FinalizedFeatures: []kmsg.ApiVersionsResponseFinalizedFeature{{Name: "transaction.version", MaxVersionLevel: level}},
			})
			b.ask(&kmsg.ApiVersionsRequest{Version: 3}, nil) // no answer changes nothing
			if got := b.line.CurrentTransactions(); got != (level == 2) {
				b.t.Errorf("level %d: current is %t", level, got)
			}
		}
	})
}

func TestAssignmentsByTopicIDAreNamed(t *testing.T) {
	run(t, func(b *bench) {
		id := [16]byte{1}
		b.ask(&kmsg.MetadataRequest{Version: 12}, &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{{Topic: kmsg.StringPtr("orders"), TopicID: id}}})
		beat := func(sent, answered int32, given ...int32) *history.Operation {
			resp := &kmsg.ConsumerGroupHeartbeatResponse{MemberEpoch: answered}
			if given != nil {
				resp.Assignment = &kmsg.ConsumerGroupHeartbeatResponseAssignment{Topics: []kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{{TopicID: id, Partitions: given}}}
			}
			return b.ask(&kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: "g", MemberID: "m", MemberEpoch: sent}, resp)
		}
		has := func(op *history.Operation, epoch int32, want ...int32) {
			b.t.Helper()
			var partitions []history.TopicPartition
			for _, n := range want {
				partitions = append(partitions, history.TopicPartition{Topic: "orders", Partition: n})
			}
			if p := op.Payload().(*history.AssignmentOp); p.Generation != epoch || !cmp.Equal(p.Partitions, partitions) {
				b.t.Errorf("%+v, want %v at epoch %d", p, want, epoch)
			}
		}
		has(beat(0, 1, 4, 5), 1, 4, 5)
		if op := beat(1, 1); op != nil {
			b.t.Errorf("a heartbeat without news is recorded: %+v", op)
		}
		has(beat(1, 2), 2, 4, 5)
		has(beat(0, 3), 3)
	})
}

// An old broker fills the partitions of a failed fetch with -1, which would read as a lost commit.
func TestAFailedFetchHasNoOffsets(t *testing.T) {
	run(t, func(b *bench) {
		for code, want := range map[int16]int{0: 1, kerr.NotCoordinator.Code: 0} {
			op := b.ask(&kmsg.OffsetFetchRequest{Version: 7, Group: "g", RequireStable: true}, &kmsg.OffsetFetchResponse{
				ErrorCode: code, Topics: []kmsg.OffsetFetchResponseTopic{{Topic: "t", Partitions: []kmsg.OffsetFetchResponseTopicPartition{{Offset: -1}}}},
			})
			if p := op.Payload().(*history.OffsetFetchOp); len(p.Offsets) != want || !p.Stable || p.Group != "g" {
				b.t.Errorf("code %d: %+v", code, p)
			}
		}
	})
}

func TestAFrozenLineHoldsRequestsAndACutOneLosesThem(t *testing.T) {
	for _, cut := range []bool{false, true} {
		run(t, func(b *bench) {
			c, _ := b.line.Dial(b.t.Context(), "tcp", addr)
			thaw := b.line.Freeze()
			b.answers <- nil
			go c.Write(kmsg.NewRequestFormatter().AppendRequest(nil, &kmsg.LeaveGroupRequest{Group: "g"}, 1))
			if synctest.Wait(); b.got.Load() != 0 {
				b.t.Error("a frozen line sends")
			}
			if cut {
				b.line.Cut()
			}
			thaw()
			if synctest.Wait(); (b.got.Load() == 0) != cut {
				b.t.Errorf("cut %t: the broker got %d requests", cut, b.got.Load())
			}
		})
	}
}
