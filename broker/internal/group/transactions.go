package group

import "github.com/twmb/franz-go/pkg/kmsg"

// producer is a producer id that has sent offsets in transactions. Those are numbered from 1, and
// the transaction coordinator ends each before the next begins.
type producer struct {
	id      int64
	ended   int32 // the last transaction that has ended
	open    int32 // the transaction of the pending offsets
	used    int64
	pending map[string]*offset // by key
	bytes   int                // of pending
}

// producer returns a producer, which it makes if there is none. It does not write it.
func (c *Coordinator) producer(id int64) *producer {
	p := c.producers[id]
	if p == nil {
		p = &producer{id: id, pending: map[string]*offset{}}
		c.producers[id] = p
	}
	return p
}

// CommitInTransaction answers a TxnOffsetCommit that the transaction coordinator has found to be of
// the producer's transaction number. That may have ended since.
func (c *Coordinator) CommitInTransaction(req *kmsg.TxnOffsetCommitRequest, number int32, done func(*kmsg.TxnOffsetCommitResponse)) {
	if turnedAway(c, req, validGroupID(req.Group), done) {
		return
	}
	defer c.finish()
	if p := c.producers[req.ProducerID]; p != nil && (number <= p.ended || number < p.open) {
		code := errInvalidTxnState
		if req.Version >= 5 {
			code = errInvalidProducerEpoch
		}
		refuse(c, req, code, done)
		return
	}
	p := c.producer(req.ProducerID)
	if number != p.open {
		c.settle(p, false) // offsets whose end never came must not share this transaction's
		p.open, p.used = number, c.host.Now()
		c.write(p.entry())
	}
	q := commit{group: req.Group, generation: -1, producer: p, noGroup: errIllegalGeneration}
	if req.Version >= 3 {
		q.member, q.instance, q.generation = req.MemberID, req.InstanceID, req.Generation
	}
	for _, t := range req.Topics {
		for _, part := range t.Partitions {
			q.offsets = append(q.offsets, &offset{
				topic: t.Topic, partition: part.Partition, offset: part.Offset, leaderEpoch: part.LeaderEpoch, metadata: orEmpty(part.Metadata), retention: -1,
			})
		}
	}
	reply(c, req, txnCommitAnswer(req, c.commit(q)), done)
}

// EndTransaction commits or aborts the offsets of a transaction, all in one Append. With false it
// must be asked again.
func (c *Coordinator) EndTransaction(producerID int64, number int32, commit bool, done func(ok bool)) {
	if p := c.producers[producerID]; p == nil || number > p.ended {
		if !c.host.Writable() {
			done(false)
			return
		}
		p = c.producer(producerID)
		if number >= p.open {
			c.settle(p, commit && number == p.open)
		}
		p.ended, p.used = number, c.host.Now()
		c.write(p.entry())
	}
	c.answer(done)
	c.finish()
}

// settle ends a producer's pending offsets. As in Kafka, none replaces a commit that was appended
// after it.
func (c *Coordinator) settle(p *producer, commit bool) {
	for _, o := range inOrder(p.pending) {
		c.drop(o)
		g := c.groups[o.group]
		if old := g.offsets[o.place()]; commit && (old == nil || old.order < o.order) {
			o.producer = nil
			c.keep(g, o)
			c.write(o.entry())
		}
	}
}
