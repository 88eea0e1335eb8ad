package extremes

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

// transactionTimeout outlasts the retries of all steps, and is below Kafka's default limit.
const transactionTimeout = 10 * time.Minute

// olderVersions are the last ones of the transaction protocol before KIP-890.
var olderVersions = map[kmsg.Key]int16{kmsg.Produce: 11, kmsg.TxnOffsetCommit: 4, kmsg.EndTxn: 4}

// transactionalProducer writes to one partition.
type transactionalProducer struct {
	*loadClient
	*writtenTopic
	id       string
	by       history.ProducerEpoch
	sequence int32
	newer    bool // it speaks the protocol of KIP-890
}

func (c *loadClient) useOlderTransactions(ctx context.Context) error {
	return c.useTransactions(ctx, false)
}
func (c *loadClient) useNewerTransactions(ctx context.Context) error {
	return c.useTransactions(ctx, true)
}

// useTransactions aborts one transaction and commits a slow one, with an offset of a new group.
func (c *loadClient) useTransactions(ctx context.Context, newer bool) error {
	l, err := c.createTopic(ctx, c.nodes.Brokers())
	if err != nil {
		return err
	}
	p := &transactionalProducer{
		loadClient:   c,
		writtenTopic: l,
		id:           c.newName("txn") + oddEndings[0],
		newer:        newer,
	}
	resp, err := c.ask(ctx, p.coordinator(), request.InitProducerID(p.id, transactionTimeout))
	if err != nil {
		return err
	}
	p.by = request.ReadInitProducerID(resp)

	aborted, err := p.writeOne(ctx)
	if err != nil {
		return err
	}
	aborted.mustStay, aborted.aborted = false, true
	if err := p.end(ctx, false); err != nil {
		return err
	}

	if _, err := p.writeOne(ctx); err != nil {
		return err
	}
	offset := newGroupOffset(c.newName("g"), l)
	offset.remark = "; a slow transaction has committed it for a new group"
	if err := p.addOffset(ctx, offset); err != nil {
		return err
	}
	pause(ctx)
	if err := p.end(ctx, true); err != nil {
		return err
	}
	if err := c.keepOffset(ctx, offset); err != nil {
		return err
	}
	return c.keepRecords(ctx, l)
}

func (p *transactionalProducer) coordinator() brokerFinder {
	return p.coordinatorOf(request.OfTransaction, p.id)
}

// inProtocol limits a request to the versions of the producer's protocol.
func (p *transactionalProducer) inProtocol(req kmsg.Request) kmsg.Request {
	if !p.newer {
		req.SetVersion(olderVersions[kmsg.Key(req.Key())])
	}
	return req
}

func (p *transactionalProducer) writeOne(ctx context.Context) (*sentRecord, error) {
	batch, sent := p.newBatch(smallBatch, p.by)
	return sent, p.writeInTransaction(ctx, batch, sent)
}

func (p *transactionalProducer) writeInTransaction(ctx context.Context, batch request.Batch, sent *sentRecord) error {
	if !p.newer {
		err := p.tell(ctx, p.coordinator(), request.AddPartitionsToTxn(p.id, p.by, p.Topic, p.Partition))
		if err != nil {
			return err
		}
	}
	batch.Transactional, batch.Sequence = true, p.sequence
	p.sequence++
	req := produceRequest(p.writtenTopic, batch)
	req.TransactionID = &p.id
	p.inProtocol(req)
	return p.produce(ctx, p.writtenTopic, req, sent)
}

func (p *transactionalProducer) addOffset(ctx context.Context, o groupOffset) error {
	if !p.newer {
		if err := p.tell(ctx, p.coordinator(), request.AddOffsetsToTxn(p.id, p.by, o.group)); err != nil {
			return err
		}
	}
	req := request.TxnOffsetCommit(p.id, p.by, request.NonMember(o.group), nil, o.PartitionOffset)
	return p.tell(ctx, p.coordinatorOf(request.OfGroup, o.group), p.inProtocol(req))
}

func (p *transactionalProducer) end(ctx context.Context, commit bool) error {
	req := p.inProtocol(request.EndTxn(p.id, p.by, commit))
	resp, err := request.As[*kmsg.EndTxnResponse](p.ask(ctx, p.coordinator(), req))
	if err == nil && p.newer {
		p.by = history.ProducerEpoch{ID: resp.ProducerID, Epoch: resp.ProducerEpoch}
		p.sequence = 0
	}
	return err
}
