package actor

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/internal/client"
)

// bench is a client of two nodes, whose answers a test gives.
type bench struct {
	*Stage
	client *Client
	opened uint64
	sent   []sent
	ops    []*history.Operation
}

type sent struct {
	conn       uint64
	node, corr int32
	req        kmsg.Request
}

func newBench(t *testing.T, version int16) *bench {
	b := new(bench)
	b.Stage = NewStage(1, Config{Nodes: []int32{1, 2}, Version: func(int16) (int16, bool) { return version, true }}, b)
	b.client = b.Env("test").Client("c")
	t.Cleanup(func() {
		if b.End(b.now); len(b.tasks) > 0 || len(b.conns) > 0 {
			t.Errorf("%d tasks and %d connections are left", len(b.tasks), len(b.conns))
		}
	})
	return b
}

func (b *bench) Open() uint64                 { b.opened++; return b.opened }
func (b *bench) Close(uint64)                 {}
func (b *bench) Record(op *history.Operation) { b.ops = append(b.ops, op) }
func (b *bench) Send(_ string, conn uint64, node, corr int32, req kmsg.Request) {
	b.sent = append(b.sent, sent{conn, node, corr, req})
}

func (b *bench) do(f func()) { b.Go(f); b.Tick(b.now) }

// last lets time pass until there are so many requests, and returns the last.
func (b *bench) last(count int) sent {
	for len(b.sent) < count && b.Wake() != 0 {
		b.Tick(b.Wake())
	}
	return b.sent[count-1]
}

func (b *bench) answer(s sent, resp kmsg.Response) {
	resp.SetVersion(s.req.GetVersion())
	b.Answer(b.now, s.conn, s.corr, resp)
}

func TestEachAttemptIsRecordedOnce(t *testing.T) {
	hit := func(b *bench, s sent, fate history.Fate) {
		b.Befall(b.now, s.conn, s.corr, fate, b.now+1)
		b.Closed(b.now, s.conn)
	}
	for name, tc := range map[string]struct {
		then func(*bench, sent)
		want string // whether the client got an answer, the transaction's result, and the records
	}{
		"answered":  {func(b *bench, s sent) { b.answer(s, new(kmsg.EndTxnResponse)) }, "true committed [ok]"},
		"closed":    {func(b *bench, s sent) { b.Closed(b.now, s.conn) }, "false unknown [unknown]"},
		"refused":   {func(b *bench, s sent) { b.Refused(b.now, s.conn) }, "false unknown []"},
		"cut":       {func(b *bench, s sent) { b.client.Cut(); b.answer(s, new(kmsg.EndTxnResponse)) }, "false unknown [unknown]"},
		"timed out": {func(b *bench, s sent) { b.Tick(b.Wake()); b.answer(s, new(kmsg.EndTxnResponse)) }, "false unknown [unknown]"},
		"dropped":   {func(b *bench, s sent) { hit(b, s, history.FateDropped) }, "false unknown [failed]"},
		"late":      {func(b *bench, s sent) { hit(b, s, history.FateLate); b.answer(s, new(kmsg.EndTxnResponse)) }, "false committed [ok]"},
		"lost late": {func(b *bench, s sent) { hit(b, s, history.FateLate) }, "false unknown [unknown]"},
	} {
		b := newBench(t, 4)
		txn, answered := b.client.Begin(history.TxnID{Producer: 1, Number: 1}), false
		b.do(func() {
			_, err := b.client.Send(1, &kmsg.EndTxnRequest{Commit: true}, 0)
			answered = err == nil
		})
		tc.then(b, b.last(1))
		b.End(b.now + int64(time.Minute))
		var op history.TransactionOp
		txn.Settle(&op)
		var outcomes []history.Outcome
		for _, op := range b.ops {
			outcomes = append(outcomes, op.Outcome)
		}
		if got := fmt.Sprintf("%v %s %v", answered, op.Result, outcomes); got != tc.want {
			t.Errorf("%s: %s, want %s", name, got, tc.want)
		}
	}
}

func TestARetryFollowsTheCoordinator(t *testing.T) {
	b := newBench(t, 3)
	var code int16
	b.do(func() {
		code = client.MainCode(b.client.RetryAtCoordinator(Transactional("t"), new(kmsg.EndTxnRequest), 0))
	})
	var nodes []int32
	for i, resp := range []kmsg.Response{
		&kmsg.FindCoordinatorResponse{NodeID: 1},
		&kmsg.EndTxnResponse{ErrorCode: kerr.ConcurrentTransactions.Code},
		&kmsg.EndTxnResponse{ErrorCode: kerr.NotCoordinator.Code},
		&kmsg.FindCoordinatorResponse{NodeID: 2},
		&kmsg.EndTxnResponse{ErrorCode: kerr.ProducerFenced.Code},
	} {
		s := b.last(i + 1)
		if s.req.Key() != resp.Key() {
			t.Fatalf("request %d is a %T", i+1, s.req)
		}
		if _, ends := s.req.(*kmsg.EndTxnRequest); ends {
			nodes = append(nodes, s.node)
		}
		b.answer(s, resp)
	}
	if fmt.Sprint(nodes) != "[1 1 2]" || code != kerr.ProducerFenced.Code {
		t.Errorf("asked %v, and ended with code %d", nodes, code)
	}
}

func TestAnOlderVersionCarriesNoNewerField(t *testing.T) {
	b := newBench(t, 6)
	b.do(func() { _, _ = b.client.Send(1, &kmsg.OffsetFetchRequest{Group: "g", RequireStable: true}, 0) })
	if got := b.last(1).req.(*kmsg.OffsetFetchRequest); got.Group != "g" || got.RequireStable {
		t.Errorf("%+v", got)
	}
}

func TestAFrozenClientNeitherSendsNorReads(t *testing.T) {
	b := newBench(t, 3)
	answers := 0
	ask := func() {
		if _, err := b.client.Send(1, new(kmsg.HeartbeatRequest), 0); err == nil {
			answers++
		}
	}
	b.do(ask)
	b.client.Freeze()
	b.answer(b.last(1), new(kmsg.HeartbeatResponse))
	if b.do(ask); answers != 0 || len(b.sent) != 1 {
		t.Fatalf("frozen: %d answers, %d requests", answers, len(b.sent))
	}
	if b.do(b.client.Thaw); answers != 1 || len(b.sent) != 2 {
		t.Errorf("thawed: %d answers, %d requests", answers, len(b.sent))
	}
}
