package workloads

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/workloads/gen"
	"soak/workloads/protocol"
)

const (
	// deliveryTimeouts is for how many time-outs of one request an idempotent producer sends a record again.
	deliveryTimeouts = 3
	// fencedGrace bounds how long a producer that another has taken the place of may finish what it has under way, in time-outs of a request.
	fencedGrace = deliveryTimeouts + 1
)

// An idempotent producer has a franz-go client for each incarnation, so that each has a producer id of
// its own, up to five requests in flight to a broker, and one of the compressions. A record is sent
// again, with its sequence, until it is answered for good or its time is over.

// codecs are the compressions, one a producer in turn.
var codecs = []kgo.CompressionCodec{kgo.NoCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression(), kgo.GzipCompression()}

// client is the client of a producer; an error after close, for an incarnation that is over, or where franz-go refuses its configuration.
func (p *producers) client(k producerKey) (*kgo.Client, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.closed:
		return nil, errClosed
	case k.incarnation < p.newest[k.producer]:
		return nil, errSuperseded // its client may be ending: another beside it could overtake what that has under way
	}
	if c := p.idempotent[k]; c != nil {
		return c, nil
	}
	codec := codecs[int(k.producer)%len(codecs)]
	if asked := slices.Index(gen.Compressions, p.cfg.Shape.Compression); asked >= 0 {
		codec = protocol.Codecs[asked]
	}
	compressor, err := kgo.DefaultCompressor(codec)
	if err != nil {
		return nil, err
	}
	c, err := p.clients.client(
		kgo.ClientID(fmt.Sprintf("soak-produce-%d", k.producer)),
		kgo.WithCompressor(countingCompressor{compressor, &p.attempts}),
		p.attempts.dialLike(p.clients.shared),
		kgo.ProducerLinger(0),
		kgo.WithHooks(p.waitsOf(k.producer)),
		kgo.ProducerBatchMaxBytes(gen.MaxBatch+4), // franz-go also counts the four bytes before a batch
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProduceRequestTimeout(p.cfg.Timeout),
		kgo.RequestTimeoutOverhead(max(p.cfg.Timeout, 100*time.Millisecond)), // franz-go takes no less
		kgo.RecordDeliveryTimeout(max(time.Second, deliveryTimeouts*p.cfg.Timeout)),
		// Where the order cannot be kept the producer ends; sent on under a new id, a record could stand twice.
		kgo.StopProducerOnDataLossDetected(),
	)
	if err != nil {
		return nil, err
	}
	for old, x := range p.idempotent {
		if old.producer == k.producer && old.incarnation < k.incarnation {
			p.leave(old, x)
		}
	}
	p.idempotent[k] = c
	return c, nil
}

// waitsOf is what brokers have asked of a producer. The lock is held.
func (p *producers) waitsOf(producer uint32) *throttles {
	if p.idempotentWaits[producer] == nil {
		p.idempotentWaits[producer] = &throttles{}
	}
	return p.idempotentWaits[producer]
}

// leave has a client end when what it has under way is over, or its time is. The lock is held.
func (p *producers) leave(k producerKey, c *kgo.Client) {
	delete(p.idempotent, k)
	p.leaving.Go(func() {
		ctx, cancel := context.WithTimeout(context.Background(), fencedGrace*p.cfg.Timeout)
		defer cancel()
		_ = c.Flush(ctx) // what it does not send in time ends as unknown
		c.Close()
	})
}

// broken gives up a client that can send nothing any more; the next operation of its producer makes another, with a new id. What the old one has
// under way, in other partitions, ends first, as unknown: acknowledged later, it could stand behind what the new one sends.
func (p *producers) broken(k producerKey, c *kgo.Client) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.idempotent[k] == c {
		c.Close()
		delete(p.idempotent, k)
	}
}

// delivery is the records of one operation under way.
type delivery struct {
	mu      sync.Mutex
	records []valueHeader
	left    int
	offsets []int64
	err     error   // of the first record that had one
	led     leading // the partition's leader as the client knew it before the records were given to it, and at each acknowledgement; unknownLeader where it changed or was unknown
	over    chan struct{}
}

func (d *delivery) took(i int, r *kgo.Record, led leading, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if led != d.led {
		d.led = unknownLeader
	}
	if err != nil && d.err == nil {
		d.err = err
	}
	d.offsets[i] = r.Offset
	if d.left--; d.left == 0 {
		close(d.over)
	}
}

// deliver has an idempotent producer's client send an operation's records. It is ok if all were
// acknowledged, failed if none was given to the client, and otherwise unknown: what a client gave
// up may have been appended by an earlier attempt.
func (p *producers) deliver(ctx context.Context, k producerKey, op *history.Operation) {
	p.mu.Lock()
	waited := p.waitsOf(k.producer).meter()
	p.mu.Unlock()
	c, d, err := p.send(ctx, k, op)
	if err != nil {
		protocol.Settle(op, history.Failed, err)
		return
	}
	defer func() {
		if p.attempts.end(d.records, op.Produce); op.Outcome == history.OK {
			op.Produce.TrimWire()
		}
		// franz-go may have the response to its first write before it names any leader.
		led := knownLeader(c, op.Produce)
		if led != unknownLeader || op.Outcome == history.OK {
			op.Throttle = int64(waited(led.node))
		}
	}()
	op.Node = p.clients.recorded(unknownLeader.node)
	select {
	case <-d.over:
	case <-ctx.Done():
		protocol.Settle(op, history.Unknown, fmt.Errorf("not acknowledged in time: %w", ctx.Err()))
		return
	}
	// A batch goes to the partition's leader as the client knows it. Where that was one and the same all the time, the records went there.
	op.Node = p.clients.recorded(d.led.node)
	if code := refusalOfID(ctx, c, d.err); code != protocol.CodeNone {
		p.broken(k, c) // it would never ask again
		protocol.Settle(op, history.Unknown, protocol.IDRefused(code))
		return
	}
	if d.err != nil {
		if fatal(d.err) {
			p.broken(k, c)
		}
		protocol.Settle(op, history.Unknown, plain(d.err))
		return
	}
	op.Produce.Offsets = d.offsets
	protocol.Settle(op, history.OK, nil)
}

// refusalOfID returns the error code of a record if the client got it from InitProducerId, else 0.
// franz-go fails records with that code as if Produce had returned it.
func refusalOfID(ctx context.Context, c *kgo.Client, ofRecord error) int16 {
	refusal, hasCode := errors.AsType[*kerr.Error](ofRecord)
	if !hasCode || refusal.Retriable || fatal(ofRecord) {
		return protocol.CodeNone
	}
	if id, _, err := c.ProducerID(ctx); id >= 0 || !errors.Is(err, refusal) {
		return protocol.CodeNone
	}
	return refusal.Code
}

// send gives an operation's records to its producer's client when it is their turn, all or none.
func (p *producers) send(ctx context.Context, k producerKey, op *history.Operation) (*kgo.Client, *delivery, error) {
	q := op.Produce
	t, err := p.pass(ctx, k, q)
	if err != nil {
		return nil, nil, err
	}
	defer t.leave(q.FirstSeq + uint64(q.Count))
	c, err := p.client(k)
	if err != nil {
		return nil, nil, err
	}
	n := int(q.Count)
	d := &delivery{left: n, offsets: make([]int64, n), over: make(chan struct{}), led: knownLeader(c, q)}
	made := p.cfg.values()
	values := make([]byte, 0, n*p.cfg.ValueBytes)
	for i := range n {
		start := len(values)
		values = made.Append(values, op, i)
		d.records = append(d.records, p.attempts.begin(values[start:]))
		r := &kgo.Record{Topic: q.Topic, Partition: q.Partition, Key: made.Key(op, i), Value: values[start:len(values):len(values)]}
		// With the context of the client, not of the operation: a record that is given up breaks the sequence for those behind it.
		c.Produce(context.WithoutCancel(ctx), r, func(r *kgo.Record, err error) { d.took(i, r, knownLeader(c, q), err) })
	}
	return c, d, nil
}

// unknownLeader is not the zero value, because some clusters have a broker 0.
var unknownLeader = leading{node: -1}

// recorded is a node as operations name it. An unknown one is 0, unless that would blame a broker.
func (c *Clients) recorded(node int32) int32 {
	if _, hasZero := c.cfg.Addrs[0]; hasZero {
		return node
	}
	return max(node, 0)
}

// knownLeader is whom a client takes for the leader of an operation's partition.
func knownLeader(c *kgo.Client, q *history.ProduceOp) leading {
	node, epoch, err := c.PartitionLeader(q.Topic, q.Partition)
	if err != nil || node < 0 {
		return unknownLeader
	}
	return leading{node, epoch}
}

// fatal reports whether a producer can send nothing more after this error.
func fatal(err error) bool {
	for _, is := range []error{
		kerr.OutOfOrderSequenceNumber, kerr.UnknownProducerID, kerr.InvalidProducerEpoch, kerr.InvalidProducerIDMapping, kerr.ProducerFenced, kgo.ErrClientClosed,
	} {
		if errors.Is(err, is) {
			return true
		}
	}
	var lost *kgo.ErrDataLoss
	return errors.As(err, &lost)
}
