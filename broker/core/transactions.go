package core

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/internal/group"
	"soak/broker/internal/txn"
)

// Requests about transactions go to their coordinator, broker/internal/txn.

// The versions with which the current protocol begins (KIP-890).
const (
	produceEnlists      = 12
	offsetCommitEnlists = 5
	endBumps            = 5
)

// The versions that know TRANSACTION_ABORTABLE.
const (
	produceAbortable      = 11
	offsetCommitAbortable = 4
)

// dispatchTransaction reports whether the request is about transactions.
func (n *Node) dispatchTransaction(rq *request) bool {
	switch req := rq.Req.(type) {
	case *kmsg.AddPartitionsToTxnRequest:
		n.onAddPartitions(rq, req)
	case *kmsg.AddOffsetsToTxnRequest:
		n.onAddOffsets(rq, req)
	case *kmsg.TxnOffsetCommitRequest:
		n.onTxnOffsetCommit(rq, req)
	case *kmsg.EndTxnRequest:
		n.onEndTxn(rq, req)
	case *kmsg.DescribeTransactionsRequest:
		n.onDescribeTransactions(rq, req)
	case *kmsg.ListTransactionsRequest:
		n.onListTransactions(rq, req)
	case *kmsg.DescribeProducersRequest:
		n.onDescribeProducers(rq, req)
	default:
		return false
	}
	return true
}

// fencedFor is the code for a client that may not know PRODUCER_FENCED (KIP-588).
func fencedFor(known bool, code int16) int16 {
	if code == errProducerFenced && !known {
		return errInvalidProducerEpoch
	}
	return code
}

// transactionsFor is an id's coordinator, or nil: then refuse was called.
func (n *Node) transactionsFor(id string, refuse func(code int16)) *txn.Coordinator {
	s, code := n.shardOf(TransactionsTopic, id)
	if id == "" {
		code = errInvalidRequest
	}
	if code != errNone {
		refuse(code)
		return nil
	}
	return s.transactions
}

func (n *Node) onInitTransactions(rq *request, req *kmsg.InitProducerIDRequest) {
	answer := func(p txn.Producer, code int16) {
		n.reply(rq, &kmsg.InitProducerIDResponse{ProducerID: p.ID, ProducerEpoch: p.Epoch, ErrorCode: fencedFor(req.Version >= 4, code)})
	}
	was := txn.Nobody
	if req.Version >= 3 {
		was = txn.Producer{ID: req.ProducerID, Epoch: req.ProducerEpoch}
	}
	if c := n.transactionsFor(*req.TransactionalID, func(code int16) { answer(txn.Nobody, code) }); c != nil {
		c.Init(*req.TransactionalID, req.TransactionTimeoutMillis, was, answer)
	}
}

// onAddPartitions adds all of a request's partitions, or none.
func (n *Node) onAddPartitions(rq *request, req *kmsg.AddPartitionsToTxnRequest) {
	var parts []PartitionID
	wrong := false
	resp := req.ResponseKind().(*kmsg.AddPartitionsToTxnResponse)
	for _, t := range req.Topics {
		at := kmsg.AddPartitionsToTxnResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			a := kmsg.AddPartitionsToTxnResponseTopicPartition{Partition: p}
			id, exists := n.topicID(t.Topic, p)
			switch {
			case internalTopic(t.Topic):
				a.ErrorCode, wrong = errTopicAuthorization, true
			case !exists:
				a.ErrorCode, wrong = errUnknownTopicOrPartition, true
			}
			add(&parts, PartitionID{Topic: id, Partition: p})
			add(&at.Partitions, a)
		}
		add(&resp.Topics, at)
	}
	answer := func(code int16) {
		for _, t := range resp.Topics {
			for i := range t.Partitions {
				if a := &t.Partitions[i]; a.ErrorCode == errNone {
					a.ErrorCode = fencedFor(req.Version >= 2, code)
				}
			}
		}
		n.reply(rq, resp)
	}
	if wrong {
		answer(errNotAttempted)
	} else if c := n.transactionsFor(req.TransactionalID, answer); c != nil {
		c.Enlist(req.TransactionalID, txn.Producer{ID: req.ProducerID, Epoch: req.ProducerEpoch}, parts, func(_ int32, code int16) { answer(code) })
	}
}

func (n *Node) onAddOffsets(rq *request, req *kmsg.AddOffsetsToTxnRequest) {
	answer := func(code int16) {
		n.reply(rq, &kmsg.AddOffsetsToTxnResponse{ErrorCode: fencedFor(req.Version >= 2, code)})
	}
	if c := n.transactionsFor(req.TransactionalID, answer); c != nil {
		part, _ := n.journalOf(GroupsTopic, req.Group) // created before the transactions' own
		c.Enlist(req.TransactionalID, txn.Producer{ID: req.ProducerID, Epoch: req.ProducerEpoch}, []PartitionID{part}, func(_ int32, code int16) { answer(code) })
	}
}

// onTxnOffsetCommit is a write to the group's journal, and is checked like one to any partition.
func (n *Node) onTxnOffsetCommit(rq *request, req *kmsg.TxnOffsetCommitRequest) {
	if n.groupsFor(rq, req.Group) == nil {
		return
	}
	part, _ := n.journalOf(GroupsTopic, req.Group)
	p := txn.Producer{ID: req.ProducerID, Epoch: req.ProducerEpoch}
	n.askCoordinator(req.TransactionalID, p, part, req.Version >= offsetCommitEnlists, func(number int32, code int16) {
		if code != errNone {
			n.reply(rq, group.Refuse(req, writeRefused(code, errCoordinatorLoading, req.Version >= offsetCommitAbortable)))
		} else if c := n.groupsFor(rq, req.Group); c != nil {
			c.CommitInTransaction(req, number, replier[*kmsg.TxnOffsetCommitResponse](n, rq))
		}
	})
}

func (n *Node) onEndTxn(rq *request, req *kmsg.EndTxnRequest) {
	answer := func(p txn.Producer, code int16) {
		n.reply(rq, &kmsg.EndTxnResponse{ProducerID: p.ID, ProducerEpoch: p.Epoch, ErrorCode: fencedFor(req.Version >= 2, code)})
	}
	plain := func(code int16) { answer(txn.Nobody, code) }
	p := txn.Producer{ID: req.ProducerID, Epoch: req.ProducerEpoch}
	switch c := n.transactionsFor(req.TransactionalID, plain); {
	case c == nil:
	case req.Version >= endBumps:
		c.EndAndBump(req.TransactionalID, p, req.Commit, answer)
	default:
		c.End(req.TransactionalID, p, req.Commit, plain)
	}
}

func (n *Node) onDescribeTransactions(rq *request, req *kmsg.DescribeTransactionsRequest) {
	resp := req.ResponseKind().(*kmsg.DescribeTransactionsResponse)
	resp.TransactionStates = make([]kmsg.DescribeTransactionsResponseTransactionState, len(req.TransactionalIDs))
	one, asked := gather(len(req.TransactionalIDs), func() { n.reply(rq, resp) }), askedFor{}
	for i, id := range req.TransactionalIDs {
		done := func(a kmsg.DescribeTransactionsResponseTransactionState) {
			resp.TransactionStates[i] = a
			one()
		}
		if s, code := n.shardOnce(asked, TransactionsTopic, id); code == errNone {
			s.transactions.Describe(id, done)
		} else {
			done(kmsg.DescribeTransactionsResponseTransactionState{TransactionalID: id, ErrorCode: code})
		}
	}
}

func (n *Node) onListTransactions(rq *request, req *kmsg.ListTransactionsRequest) {
	resp := req.ResponseKind().(*kmsg.ListTransactionsResponse)
	shards, code := n.shardsOf(TransactionsTopic)
	if resp.ErrorCode = code; code == errNone {
		resp.UnknownStateFilters = txn.UnknownStates(req.StateFilters)
		for _, s := range shards {
			resp.TransactionStates = append(resp.TransactionStates, s.transactions.List(req)...)
		}
	}
	n.reply(rq, resp)
}
