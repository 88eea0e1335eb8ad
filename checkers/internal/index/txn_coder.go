package index

import "soak/history"

// byNumber codes an operation of a book.
func byNumber(c *coder, op *history.Operation) *history.Operation {
	op = c.transactional(op)
	n := int64(TxnOf(op).Number)
	c.holds.Cover(n, n+1)
	return op
}

// byTime codes an operation that is found by its time.
func byTime(c *coder, op *history.Operation) *history.Operation {
	op = c.transactional(op)
	c.holds.Cover(op.Invoke, op.Complete+1)
	return op
}

// transactional codes an operation about a transaction. One that is read may be kept.
func (c *coder) transactional(op *history.Operation) *history.Operation {
	var kind history.PayloadKind
	if c.reads {
		op, c.ids = &history.Operation{Tagged: &history.Tagged{}}, true
	} else {
		kind = op.Tagged.Payload.PayloadKind()
	}
	name(c, &kind)
	c.head(op)
	switch kind {
	case history.KindTransaction:
		c.transaction(payload[history.TransactionOp](c, op), op.Invoke)
	case history.KindTxnRequest:
		c.request(payload[history.TxnRequestOp](c, op))
	case history.KindOffsetCommit:
		c.offsetCommit(payload[history.OffsetCommitOp](c, op))
	case history.KindTxnRead:
		c.txnRead(payload[history.TxnReadOp](c, op))
	}
	return op
}

// payload is that of the operation. If the coder reads, it is a new one.
func payload[T any, P interface {
	*T
	history.Payload
}](c *coder, op *history.Operation) P {
	if c.reads {
		op.Tagged.Payload = P(new(T))
	}
	return op.Tagged.Payload.(P)
}

func (c *coder) txnID(id *history.TxnID) {
	number(c, &id.Producer)
	number(c, &id.Number)
}

func (c *coder) topicPartition(p *history.TopicPartition) {
	name(c, &p.Topic)
	number(c, &p.Partition)
}

func (c *coder) partitionOffset(p *history.PartitionOffset) {
	c.topicPartition(&p.TopicPartition)
	number(c, &p.Offset)
}

func (c *coder) producerEpoch(p *history.ProducerEpoch) {
	number(c, &p.ID)
	number(c, &p.Epoch)
}

func (c *coder) attempt(a *history.Attempt) {
	name(c, &a.Request)
	number(c, &a.Version)
	number(c, &a.Code)
	name(c, &a.Fate)
	number(c, &a.Delivered)
}

func (c *coder) transaction(t *history.TransactionOp, began int64) {
	c.txnID(&t.Txn)
	name(c, &t.TransactionalID)
	elements(c, &t.Writes, func(w *history.TxnWrite) {
		c.topicPartition(&w.TopicPartition)
		number(c, &w.Index)
		number(c, &w.Count)
		name(c, &w.Outcome)
	})
	name(c, &t.Compression)
	number(c, &t.Timeout)
	name(c, &t.Result)
	c.after(began, &t.CommitAsked)
	c.flag(&t.Fenced)
	c.flag(&t.Abandoned)
	name(c, &t.Group)
	elements(c, &t.Offsets, c.partitionOffset)
}

func (c *coder) request(r *history.TxnRequestOp) {
	c.attempt(&r.Attempt)
	name(c, &r.TransactionalID)
	c.txnID(&r.Txn)
	c.producerEpoch(&r.Sent)
	granted := r.Granted != nil
	if c.flag(&granted); granted {
		if c.reads {
			r.Granted = new(history.ProducerEpoch)
		}
		c.producerEpoch(r.Granted)
	}
	c.flag(&r.Commit)
	elements(c, &r.Partitions, c.topicPartition)
}

func (c *coder) offsetCommit(o *history.OffsetCommitOp) {
	c.attempt(&o.Attempt)
	name(c, &o.Group)
	name(c, &o.Member)
	name(c, &o.Instance)
	number(c, &o.Generation)
	elements(c, &o.Offsets, func(g *history.GroupOffset) {
		c.partitionOffset(&g.PartitionOffset)
		c.text(&g.Metadata)
		name(c, &g.Outcome)
	})
	c.txnID(&o.Txn)
}

// txnRead codes what a book keeps of a read.
func (c *coder) txnRead(r *history.TxnReadOp) {
	c.topicPartition(&r.TopicPartition)
	c.flag(&r.Final)
	elements(c, &r.Spans, func(s *history.TxnSpan) {
		number(c, &s.Offset)
		number(c, &s.Count)
		c.txnID(&s.Txn)
		number(c, &s.Index)
		c.producerEpoch(&s.Producer)
		number(c, &s.Source)
	})
}
