package share

import (
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/gen"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

// transactionTimeout is what the transactions ask for first.
const transactionTimeout = 20 * time.Second

func (g *group) batch(p *part, records int) *history.ShareWriteOp {
	w := &history.ShareWriteOp{TopicPartition: p.TopicPartition, First: g.records + 1, Count: int32(records), Offset: -1}
	g.records += uint32(records)
	return w
}

// draw makes a batch for any partition that takes records.
func (c shareClient) draw() *history.ShareWriteOp {
	ready := slices.DeleteFunc(slices.Clone(c.parts), func(p *part) bool { return p.held })
	return c.batch(gen.Pick(c.Rand, ready...), c.Rand.Between(1, 5))
}

// encode gives each record its number as its value.
func (g *group) encode(w *history.ShareWriteOp, s protocol.Sequence, millis int64) []byte {
	b := request.Batch{By: history.ProducerEpoch{ID: s.Producer, Epoch: s.Epoch}, Sequence: s.First, Transactional: w.Txn != 0, Millis: millis}
	for i := range uint32(w.Count) {
		number := strconv.AppendUint(nil, uint64(w.First+i), 10)
		record := kmsg.Record{Key: number, Value: number, Headers: []kmsg.Header{{Key: "number", Value: number}}}
		if g.setup.Overwritten(w.First + i) {
			record.Key = []byte("again")
		}
		b.Records = append(b.Records, record)
	}
	return b.Encode()
}

// write sends a batch once, and reports whether it was acknowledged. The transactional id is nil
// outside a transaction.
func (c shareClient) write(w *history.ShareWriteOp, id *string, s protocol.Sequence) bool {
	p := c.parts[w.Partition]
	if !p.Known {
		return false
	}
	op, wait := lane.Begin(c, c.Name, p.Node), c.RandomTimeout()
	op.Tagged = history.Tag(w)
	defer lane.End(c, op)
	req := request.Produce(w.TopicPartition, c.encode(w, s, op.Invoke/1e6))
	req.Version, req.TransactionID, req.TimeoutMillis = c.Version(kmsg.Produce, 3, 11), id, c.ServerTimeout(wait)
	c.expect(w, !w.Probe) // a member may finish them before the response is here
	resp, err := c.Ask(op.Node, req, wait)
	switch a, ok := request.ReadProduce(resp).Sole(); {
	case err != nil:
		protocol.Settle(op, lane.Lost(err), err)
	case !ok:
		protocol.Settle(op, history.Unknown, protocol.ErrNotAnswered)
	default:
		protocol.Settle(op, protocol.ProduceOutcome(a.ErrorCode), client.CodeError(a.ErrorCode))
		if op.Outcome == history.OK {
			w.Offset = a.BaseOffset
			if !w.Probe {
				p.stirred = c.Now()
			}
			return true
		}
	}
	c.expect(w, false)
	return false
}

// expect says whether the keeper must wait for the records of a batch.
func (g *group) expect(w *history.ShareWriteOp, due bool) {
	open := g.parts[w.Partition].open
	for n := w.First; n < w.First+uint32(w.Count); n++ {
		if delete(open, n); due && !g.setup.Overwritten(n) {
			open[n] = true
		}
	}
}

func (c shareClient) writePlain() {
	for c.Rest(c.config.Every) {
		w := c.draw()
		isStored := c.write(w, nil, client.Plain)
		mayTrim := isStored && c.config.Trimmed && w.Partition == 0
		if mayTrim && c.consumed() && c.Rand.OneIn(8) {
			c.trim(w.Offset + int64(c.Rand.Intn(int(w.Count)+1)))
		}
	}
}

// trim deletes the first partition's records before an offset, which may lie inside a batch.
func (c shareClient) trim(offset int64) {
	p, step := c.parts[0], c.step(history.ShareTrim, 0)
	step.Offset = offset
	op, wait := lane.Begin(c, c.Name, p.Node), c.ShortTimeout()
	op.Tagged = history.Tag(step)
	defer lane.End(c, op)
	clear(p.open)
	req := request.DeleteRecords(c.ServerTimeout(wait), history.PartitionOffset{TopicPartition: p.TopicPartition, Offset: offset})
	req.Version = c.Version(kmsg.DeleteRecords, 0, 2)
	resp, err := c.Ask(op.Node, req, wait)
	if err == nil {
		err = client.CodeError(request.Code(resp))
	}
	if err != nil {
		protocol.Settle(op, history.Unknown, err)
		return
	}
	protocol.Settle(op, history.OK, nil)
}

// writeTransactions gives each transaction an epoch of its own. That aborts what the one before has
// left open, and no late request can tear the next (KAFKA-17754).
func (c shareClient) writeTransactions() {
	if !c.await(c.consumed) {
		return
	}
	p := client.NewProducer(c.Client, c.name)
	fence := func() bool { return c.FindCoordinator(&p.Coordinator) && p.InitUpTo(transactionTimeout) == nil }
	for c.Rest(c.config.Every) {
		if fence() {
			c.transact(p)
		}
	}
	const tries = 3 // then the timeout ends it
	for try := 0; try < tries && !fence(); try++ {
		c.Sleep(poll)
	}
}

func (c shareClient) transact(p *client.Producer) {
	c.txns++
	end := c.step(history.ShareAbort, 0)
	end.Txn = c.txns
	batches, whole := c.fill(p, end.Txn)
	if whole && c.Rand.OneIn(2) {
		end.Step = history.ShareCommit
	}
	op := lane.Begin(c, c.Name, p.Node)
	op.Tagged = history.Tag(end)
	defer lane.End(c, op)
	if !whole {
		op.Error = "it is left to the next epoch"
	} else if err := p.End(end.Step == history.ShareCommit); err != nil {
		protocol.Settle(op, history.Unknown, err)
	} else {
		protocol.Settle(op, history.OK, nil)
	}
	for _, w := range batches {
		if c.parts[w.Partition].stirred = c.Now(); end.Step != history.ShareCommit || op.Outcome != history.OK {
			c.expect(w, false)
		}
	}
}

// fill writes a transaction's batches. It pauses after each, so that plain ones lie between them.
func (c shareClient) fill(p *client.Producer, txn uint32) (batches []*history.ShareWriteOp, whole bool) {
	next := map[int32]int32{} // sequences, by partition
	for range c.Rand.Between(1, 3) {
		w := c.draw()
		w.Txn, batches = txn, append(batches, w)
		if next[w.Partition] == 0 && p.Add(c.name, []int32{w.Partition}) != nil ||
			!c.write(w, &p.Key, protocol.Sequence{Producer: p.ID, Epoch: p.Epoch, First: next[w.Partition]}) {
			return batches, false
		}
		next[w.Partition] += w.Count
		c.Rest(c.config.Every)
	}
	return batches, true
}
