package attempt

import (
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// Txn is what the wire has shown of a transaction. A library's own result does not suffice: it
// reports a successful abort after a commit whose outcome is unknown.
type Txn struct {
	id        history.TxnID
	asked     atomic.Int64
	committed atomic.Bool
	current   atomic.Bool
	offsets   atomic.Pointer[[]history.PartitionOffset]
}

// Begin says that the client's next requests belong to this transaction.
func (l *Log) Begin(id history.TxnID) *Txn {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.txn = &Txn{id: id}
	return l.txn
}

func (l *Log) openTxn() *Txn {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.txn == nil {
		return new(Txn)
	}
	return l.txn
}

// IsCurrent reports whether its writes have used the current protocol, which adds partitions by
// itself.
func (t *Txn) IsCurrent() bool { return t.current.Load() }

// Settle fills in the transaction's result. Its client must send nothing more for it.
func (t *Txn) Settle(op *history.TransactionOp) {
	op.CommitAsked = t.asked.Load()
	switch {
	case t.committed.Load():
		op.Result = history.TxnCommitted
	case op.CommitAsked == 0:
		op.Result = history.TxnAborted
	default:
		op.Result = history.TxnUnknown
	}
	if offsets := t.offsets.Load(); offsets != nil {
		op.Offsets = *offsets
	}
}

func (x *exchange) txnRequest(id string, producer int64, epoch int16) *history.TxnRequestOp {
	return &history.TxnRequestOp{TransactionalID: id, Txn: x.txn.id, Sent: history.ProducerEpoch{ID: producer, Epoch: epoch}}
}

func (x *exchange) initProducer(req *kmsg.InitProducerIDRequest, resp *kmsg.InitProducerIDResponse) {
	if req.TransactionalID == nil {
		return
	}
	p := x.txnRequest(*req.TransactionalID, req.ProducerID, req.ProducerEpoch)
	if x.outcome(resp.ErrorCode) == history.OK {
		p.Granted = &history.ProducerEpoch{ID: resp.ProducerID, Epoch: resp.ProducerEpoch}
	}
	x.record(history.RequestInitProducerID, p, resp.ErrorCode)
}

func (x *exchange) addPartitions(req *kmsg.AddPartitionsToTxnRequest, resp *kmsg.AddPartitionsToTxnResponse) {
	p := x.txnRequest(req.TransactionalID, req.ProducerID, req.ProducerEpoch)
	for _, t := range req.Topics {
		p.Partitions = append(p.Partitions, partitions(t.Topic, t.Partitions)...)
	}
	var all []int16
	for _, t := range resp.Topics {
		for _, part := range t.Partitions {
			all = append(all, part.ErrorCode)
		}
	}
	x.record(history.RequestAddPartitions, p, all...)
}

func (x *exchange) addOffsets(req *kmsg.AddOffsetsToTxnRequest, resp *kmsg.AddOffsetsToTxnResponse) {
	x.record(history.RequestAddOffsets, x.txnRequest(req.TransactionalID, req.ProducerID, req.ProducerEpoch), resp.ErrorCode)
}

func (x *exchange) produce(req *kmsg.ProduceRequest, resp *kmsg.ProduceResponse) {
	if req.TransactionID == nil {
		return
	}
	const firstCurrentProduce = 12
	x.txn.current.Store(req.Version >= firstCurrentProduce)
	p := x.txnRequest(*req.TransactionID, -1, -1)
	for _, t := range req.Topics {
		for _, part := range t.Partitions {
			p.Partitions = append(p.Partitions, history.TopicPartition{Topic: x.site.topic(t.Topic, t.TopicID), Partition: part.Partition})
			var batch kmsg.RecordBatch
			if batch.UnsafeReadFrom(part.Records) == nil {
				p.Sent = history.ProducerEpoch{ID: batch.ProducerID, Epoch: batch.ProducerEpoch}
			}
		}
	}
	var all []int16
	for _, t := range resp.Topics {
		for _, part := range t.Partitions {
			all = append(all, part.ErrorCode)
		}
	}
	x.record(history.RequestProduce, p, all...)
}

func (x *exchange) endTxn(req *kmsg.EndTxnRequest, resp *kmsg.EndTxnResponse) {
	p := x.txnRequest(req.TransactionalID, req.ProducerID, req.ProducerEpoch)
	p.Commit = req.Commit
	if x.Fate == history.FateLate && req.Version >= 5 {
		x.site.warned.Do(func() {
			x.site.note("the late requests were EndTxn v%d; --client-protocol 3.9 tests clients that send an older version", req.Version)
		})
	}
	if x.outcome(resp.ErrorCode) == history.OK {
		if req.Commit {
			x.txn.committed.Store(true)
		}
		if req.Version >= 5 && resp.ProducerID >= 0 {
			p.Granted = &history.ProducerEpoch{ID: resp.ProducerID, Epoch: resp.ProducerEpoch}
		}
	}
	x.record(history.RequestEndTxn, p, resp.ErrorCode)
}
