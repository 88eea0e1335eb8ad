package keyed

import (
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/gen"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

const (
	// The keys in use move on, so most keys soon have their last value, which must stay for ever.
	keysInUse, batchesOfKey = 5, 3
	// disorder is how far back a timestamp may lie, so that they do not rise with the offsets.
	disorder = 1500 // ms
	// remembered is how many of a producer's last batches a leader recognises. Kafka keeps only one
	// of them across a restart.
	remembered = 5
)

// draw makes a batch without a producer.
func (c *keyedClient) draw(p *part) *history.KeyedWriteOp {
	c.batches++
	p.batches++
	w := &history.KeyedWriteOp{TopicPartition: p.TopicPartition, Batch: c.batches, Producer: history.ProducerEpoch{ID: -1}, Offset: -1}
	for range c.Rand.Between(1, 4) {
		key := p.batches/batchesOfKey + int32(c.Rand.Intn(keysInUse))
		if c.Rand.OneIn(10) { // its last value may lie in a segment that is clean
			key = int32(c.Rand.Intn(int(key) + 1))
		}
		w.Records = append(w.Records, history.KeyedRecord{Key: key, Tombstone: c.Rand.OneIn(5), Time: c.Now()/1e6 - int64(c.Rand.Intn(disorder))})
	}
	return w
}

// produce sends batches for different partitions in one request, and returns the error of each.
// The transactional id is nil outside a transaction.
func (c *keyedClient) produce(node int32, id *string, batches []*history.KeyedWriteOp) []error {
	wait, newest := c.RandomTimeout(), int16(12)
	if id != nil {
		newest = 11 // later ones belong to the newer protocol of transactions
	}
	req := request.InVersion(c.Version(kmsg.Produce, 3, newest), request.EmptyProduce())
	req.TransactionID, req.TimeoutMillis = id, c.ServerTimeout(wait)
	var ops []*history.Operation
	for _, b := range batches {
		attempt, op := *b, lane.Begin(c, c.Name, node)
		attempt.LeaderEpoch, op.Tagged = c.leaders[b.Partition].LeaderEpoch, history.Tag(&attempt)
		request.AddToProduce(req, b.TopicPartition, encode(b, !c.Real))
		ops = append(ops, op)
		defer lane.End(c, op)
	}
	resp, lost := client.Send[kmsg.ProduceResponse](c.Client, node, req, wait)
	errs := make([]error, len(ops))
	for i, op := range ops {
		if errs[i] = lost; lost != nil {
			protocol.Settle(op, lane.Lost(lost), lost)
		} else {
			errs[i] = c.produced(op, resp)
		}
		if errs[i] != nil && batches[i].Invalid == "" {
			c.distrust()
		}
	}
	return errs
}

func (c *keyedClient) produced(op *history.Operation, resp *kmsg.ProduceResponse) error {
	w := op.Payload().(*history.KeyedWriteOp)
	written, ok := request.ReadProduce(resp).Of(w.TopicPartition)
	if !ok {
		protocol.Settle(op, history.Unknown, protocol.ErrNotAnswered)
		return protocol.ErrNotAnswered
	}
	w.Code = written.ErrorCode
	err := client.CodeError(w.Code)
	protocol.Settle(op, protocol.ProduceOutcome(w.Code), err)
	if err == nil {
		p := c.parts[w.Partition]
		w.Offset, p.high = written.BaseOffset, max(p.high, written.BaseOffset+int64(len(w.Records)))
	}
	return err
}

// writePlain sends each batch once. A few must be refused, and leave the others of their request
// unharmed.
func (c *keyedClient) writePlain() {
	flaws := []string{tooLarge, damaged}
	if c.config.Policy != policyDelete {
		flaws = append(flaws, keyless)
	}
	for c.Rest(c.config.Every) {
		node, parts := c.some()
		var batches []*history.KeyedWriteOp
		for _, p := range parts {
			w := c.draw(p)
			if c.Rand.OneIn(20) {
				w.Invalid = gen.Pick(c.Rand, flaws...)
			}
			if c.config.Aged && c.Rand.OneIn(8) {
				c.age(w)
			}
			batches = append(batches, w)
		}
		if batches != nil {
			c.produce(node, nil, batches)
		}
	}
}

// stream is a producer's batches to one partition, in one epoch.
type stream struct {
	history.ProducerEpoch
	next    int32
	pending *history.KeyedWriteOp   // it is sent until it is acknowledged
	acked   []*history.KeyedWriteOp // the last few
}

func (s *stream) batch(c *keyedClient, p *part) *history.KeyedWriteOp {
	if s.pending == nil {
		s.pending = c.draw(p)
		s.pending.Producer, s.pending.Sequence = s.ProducerEpoch, s.next
		s.next += int32(len(s.pending.Records))
	}
	return s.pending
}

func (s *stream) acknowledged() {
	s.acked, s.pending = append(s.acked[max(0, len(s.acked)+1-remembered):], s.pending), nil
}

// writeIdempotent also sends acknowledged batches again, as if their responses had been lost. At
// times it pauses, so that compaction and DeleteRecords reach its last batches.
func (c *keyedClient) writeIdempotent() {
	var streams []stream
	for c.Rest(c.config.Every) && (!c.Rand.OneIn(30) || c.Rest(2*c.config.Segment)) {
		if streams == nil {
			streams = c.newStreams()
			continue
		}
		node, parts := c.some()
		var batches []*history.KeyedWriteOp
		for _, p := range parts {
			s := &streams[p.Partition]
			switch again := s.pending == nil && s.acked != nil && c.Rand.OneIn(4); {
			case again && c.Foreign:
				batches = append(batches, s.acked[len(s.acked)-1])
			case again:
				batches = append(batches, gen.Pick(c.Rand, s.acked...))
			default:
				batches = append(batches, s.batch(c, p))
			}
		}
		if batches == nil {
			continue
		}
		for i, err := range c.produce(node, nil, batches) {
			switch s := &streams[batches[i].Partition]; {
			case batches[i] != s.pending:
			case err == nil:
				s.acknowledged()
			case client.Is(err, kerr.OutOfOrderSequenceNumber, kerr.UnknownProducerID, kerr.InvalidProducerEpoch) && s.Epoch < math.MaxInt16-1:
				*s = stream{ProducerEpoch: history.ProducerEpoch{ID: s.ID, Epoch: s.Epoch + 1}} // as Java's producer does (KIP-360)
			}
		}
	}
}

// newStreams returns nil if it gets no producer id.
func (c *keyedClient) newStreams() []stream {
	req := request.InVersion(c.Version(kmsg.InitProducerID, 0, 4), request.InitIdempotent())
	resp, err := client.Send[kmsg.InitProducerIDResponse](c.Client, c.AnyNode(), req, c.ShortTimeout())
	if err != nil || resp.ErrorCode != protocol.CodeNone {
		return nil
	}
	return c.streamsOf(request.ReadInitProducerID(resp))
}

func (c *keyedClient) streamsOf(p history.ProducerEpoch) []stream {
	return slices.Repeat([]stream{{ProducerEpoch: p}}, len(c.parts))
}

const (
	transactionTimeout = 20 * time.Second
	// writeTries is how often a transaction sends a batch before it is given up.
	writeTries = 4
)

// writeTransactions gets a new epoch after each error, and in the end.
func (c *keyedClient) writeTransactions() {
	if !c.Transacts() {
		c.LeaveOut("transactions", "the workload keyed has no transactions: the server does not know their requests")
		return
	}
	p := client.NewProducer(c.Client, c.name)
	fence := func() bool { return c.FindCoordinator(&p.Coordinator) && p.InitUpTo(transactionTimeout) == nil }
	for c.Rest(c.config.Every) {
		if fence() {
			for streams := c.streamsOf(p.ProducerEpoch); c.transact(p, streams) && c.Rest(c.config.Every); {
			}
		}
	}
	op := lane.Begin(c, c.Name, -1)
	c.retry(func() bool {
		fenced := fence()
		if fenced {
			c.Succeed(op, &history.KeyedEndOp{Topic: c.name})
		}
		return fenced
	})
}

// transact reports whether the transaction has surely ended.
func (c *keyedClient) transact(p *client.Producer, streams []stream) bool {
	c.txns++
	var added []int32
	for range c.Rand.Between(1, 3) {
		to := gen.Pick(c.Rand, c.parts...)
		if !slices.Contains(added, to.Partition) {
			if added = append(added, to.Partition); p.Add(c.name, []int32{to.Partition}) != nil {
				return false
			}
		}
		if !c.writeInTransaction(p, &streams[to.Partition], to) {
			return false
		}
		c.Rest(c.config.Every / 2)
	}
	if c.Rand.OneIn(8) { // it stays open while its segment closes
		c.Rest(2 * c.config.Segment)
	}
	if c.Rand.OneIn(12) { // the next epoch aborts it
		return false
	}
	end, op := &history.KeyedEndOp{Topic: c.name, Txn: c.txns, Commit: c.Rand.OneIn(2)}, lane.Begin(c, c.Name, p.Node)
	op.Tagged = history.Tag(end)
	defer lane.End(c, op)
	err := p.End(end.Commit)
	if err != nil {
		protocol.Settle(op, lane.Lost(err), err)
		return false
	}
	protocol.Settle(op, history.OK, nil)
	return true
}

func (c *keyedClient) writeInTransaction(p *client.Producer, s *stream, to *part) bool {
	w := s.batch(c, to)
	w.Txn = c.txns
	for range writeTries {
		if node, known := c.leaderOf(to); known && c.produce(node, &p.Key, []*history.KeyedWriteOp{w})[0] == nil {
			s.acknowledged()
			return true
		}
		c.Rest(c.config.Every)
	}
	return false
}
