package core

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/internal/txn"
	"soak/broker/partlog/batch"
	"soak/broker/partlog/batch/batchtest"
)

// txnClient is a transactional producer that writes to partition 0 of orders.
type txnClient struct {
	txn.Producer
	c        *testCluster
	id       string
	current  bool // speaks the current protocol
	sequence int32
}

// bothProtocols runs a test with a cluster that has the topic orders, and a producer.
func bothProtocols(t *testing.T, test func(t *testing.T, c *testCluster, p *txnClient)) {
	for name, current := range map[string]bool{"current": true, "older": false} {
		t.Run(name, func(t *testing.T) {
			c, _ := newTopicCluster(t, nil)
			test(t, c, newTxnClient(c, "tx", current, time.Minute))
		})
	}
}

// coordinatorOf asks the controller, which is up.
func coordinatorOf(c *testCluster, keyType int8, key string) (node int32) {
	c.t.Helper()
	c.until(20*time.Second, "a coordinator of "+key, func() bool {
		if c.leader() == 0 {
			return false
		}
		r := call[*kmsg.FindCoordinatorResponse](c, c.leader(), &kmsg.FindCoordinatorRequest{Version: 3, CoordinatorType: keyType, CoordinatorKey: key})
		node = r.NodeID
		return r.ErrorCode == errNone && c.nodes[node].core != nil
	})
	return node
}

// persist repeats an attempt while its code asks for that.
func persist(c *testCluster, attempt func() int16) (code int16) {
	c.t.Helper()
	const errConcurrent = 51
	c.until(30*time.Second, "a final answer", func() bool {
		code = attempt()
		return code != errCoordinatorLoading && code != errCoordinatorUnavailable && code != errNotCoordinator && code != errConcurrent
	})
	return code
}

func newTxnClient(c *testCluster, id string, current bool, timeout time.Duration) *txnClient {
	c.t.Helper()
	p := &txnClient{c: c, id: id, current: current}
	p.must("InitProducerId", persist(c, func() int16 {
		req := &kmsg.InitProducerIDRequest{Version: 4, TransactionalID: &id, TransactionTimeoutMillis: int32(timeout.Milliseconds()), ProducerID: -1, ProducerEpoch: -1}
		r := call[*kmsg.InitProducerIDResponse](c, p.coordinator(), req)
		p.Producer = txn.Producer{ID: r.ProducerID, Epoch: r.ProducerEpoch}
		return r.ErrorCode
	}))
	return p
}

func (p *txnClient) coordinator() int32 { return coordinatorOf(p.c, 1, p.id) }

func (p *txnClient) must(what string, code int16) {
	p.c.t.Helper()
	if code != errNone {
		p.c.t.Fatalf("%s of %s: code %d", what, p.id, code)
	}
}

func (p *txnClient) enlist() {
	p.c.t.Helper()
	if p.current {
		return
	}
	p.must("AddPartitionsToTxn", persist(p.c, func() int16 {
		req := &kmsg.AddPartitionsToTxnRequest{
			Version: 3, TransactionalID: p.id, ProducerID: p.ID, ProducerEpoch: p.Epoch,
			Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "orders", Partitions: []int32{0}}},
		}
		return call[*kmsg.AddPartitionsToTxnResponse](p.c, p.coordinator(), req).Topics[0].Partitions[0].ErrorCode
	}))
}

// request is the producer's next write.
func (p *txnClient) request(value string) *kmsg.ProduceRequest {
	req := idempotentRequest(p.ID, p.Epoch, p.sequence, -1, value)
	req.Version, req.TransactionID = 9, &p.id
	if p.current {
		req.Version = produceEnlists
	}
	batchtest.InTransaction(req.Topics[0].Partitions[0].Records)
	return req
}

func sendWrite(c *testCluster, req *kmsg.ProduceRequest) kmsg.ProduceResponseTopicPartition {
	c.t.Helper()
	return call[*kmsg.ProduceResponse](c, leads(c, "orders"), req).Topics[0].Partitions[0]
}

// write returns the record's offset.
func (p *txnClient) write(value string) int64 {
	p.c.t.Helper()
	p.enlist()
	a := sendWrite(p.c, p.request(value))
	p.must("Produce", a.ErrorCode)
	p.sequence++
	return a.BaseOffset
}

func (p *txnClient) end(commit bool) int16 {
	p.c.t.Helper()
	req := &kmsg.EndTxnRequest{Version: 4, TransactionalID: p.id, ProducerID: p.ID, ProducerEpoch: p.Epoch, Commit: commit}
	if p.current {
		req.Version = endBumps
	}
	return persist(p.c, func() int16 {
		r := call[*kmsg.EndTxnResponse](p.c, p.coordinator(), req)
		if p.current && r.ErrorCode == errNone {
			p.Producer, p.sequence = txn.Producer{ID: r.ProducerID, Epoch: r.ProducerEpoch}, 0
		}
		return r.ErrorCode
	})
}

// readStable reads as a read_committed consumer does, and returns the offsets of what it keeps.
func readStable(c *testCluster, from int64) (offsets []int64, stable int64) {
	c.t.Helper()
	req := fetchRequest("orders", -1, from, 0)
	req.IsolationLevel = readCommitted
	a := call[*kmsg.FetchResponse](c, leads(c, "orders"), req).Topics[0].Partitions[0]
	hs, err := batch.Validate(a.RecordBatches, 0)
	if err != nil || a.ErrorCode != errNone {
		c.t.Fatalf("read_committed from %d: code %d, %v", from, a.ErrorCode, err)
	}
	aborting, pending := map[int64]bool{}, a.AbortedTransactions
	for _, h := range hs {
		for _, t := range takeOut(&pending, func(t kmsg.FetchResponseTopicPartitionAbortedTransaction) bool { return t.FirstOffset <= h.BaseOffset }) {
			aborting[t.ProducerID] = true
		}
		if h.Control() {
			delete(aborting, h.ProducerID)
		} else if !aborting[h.ProducerID] {
			offsets = append(offsets, h.BaseOffset)
		}
	}
	return offsets, a.LastStableOffset
}
