package workloads

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/kafka/operror"
	"soak/internal/kafka/request"
	"soak/workloads/protocol"
)

// Pipelined producers are idempotent producers that do not wait for a batch without an answer. They
// send the next one to the leader of that time, as Java's producer does. A broker must refuse it
// until the first has come. franz-go's own producer waits, so it never finds a broker that takes it.

// oneBatch reports whether an operation's records fit into one batch, as pipelined producers send
// them. franz-go splits what is larger.
func (c *Config) oneBatch() bool { return max(c.Batch, 1) <= int(c.recordsInBatch()) }

// idPause is how long a producer that gave up its id sends nothing. Records sent with the old id may
// still be appended, in any order, so no operation with the new id may overlap theirs.
const idPause = 200 * time.Millisecond

var (
	errNoID      = errors.New("the producer has " + operror.IDAbandoned + " its id, and has no other yet")
	errNotInTime = errors.New("before anything was sent: no producer id, or " + operror.NoLeader + " of the partition, was to be had in time")
)

// pipeline is a producer with one id.
type pipeline struct {
	life   context.Context // ends when the id is given up
	giveUp context.CancelFunc
	asking chan struct{} // holds a token while the id is asked for
	id     int64         // -1: not given yet; its user holds the token

	mu    sync.Mutex
	users int       // operations under way
	left  time.Time // when the last one ended
	parts map[history.TopicPartition]*pipelinedPart
}

// pipelinedPart is what a producer has under way in a partition.
type pipelinedPart struct {
	next  int32
	under []int32 // sequences of batches that are not acknowledged, in order
	known bool    // the broker has acknowledged a batch, so it knows which sequence comes next
}

// join takes part in a producer's pipeline. An error says that it can send nothing now.
func (p *producers) join(k producerKey) (*pipeline, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	x := p.pipelines[k]
	if x == nil || x.rested() {
		for old := range p.pipelines {
			if old.producer == k.producer && old.incarnation < k.incarnation {
				delete(p.pipelines, old)
			}
		}
		x = &pipeline{asking: make(chan struct{}, 1), id: -1, parts: map[history.TopicPartition]*pipelinedPart{}}
		x.life, x.giveUp = context.WithCancel(p.clients.life)
		p.pipelines[k] = x
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.life.Err() != nil {
		return nil, errNoID
	}
	x.users++
	return x, nil
}

func (x *pipeline) leave() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.users--
	x.left = time.Now()
}

// rested reports whether the id was given up, and all operations ended long enough ago for another.
func (x *pipeline) rested() bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.life.Err() != nil && x.users == 0 && time.Since(x.left) >= idPause
}

// begin gives the next batch of a partition its sequence.
func (x *pipeline) begin(at history.TopicPartition, records int32) (sequence int32) {
	x.mu.Lock()
	defer x.mu.Unlock()
	part := x.parts[at]
	if part == nil {
		part = &pipelinedPart{}
		x.parts[at] = part
	}
	sequence = part.next
	part.next = int32((int64(sequence) + int64(records)) & math.MaxInt32)
	part.under = append(part.under, sequence)
	return sequence
}

// turn reports whether all batches of the partition before this one are acknowledged, and whether the
// broker knows the producer there.
func (x *pipeline) turn(at history.TopicPartition, sequence int32) (first, known bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	part := x.parts[at]
	return part.under[0] == sequence, part.known
}

func (x *pipeline) acked(at history.TopicPartition, sequence int32) {
	x.mu.Lock()
	defer x.mu.Unlock()
	part := x.parts[at]
	part.known = true
	part.under = slices.DeleteFunc(part.under, func(s int32) bool { return s == sequence })
}

// producerID asks for the id, if nobody has.
func (x *pipeline) producerID(ctx context.Context, from *kgo.Client) (int64, error) {
	select {
	case x.asking <- struct{}{}:
		defer func() { <-x.asking }()
	case <-ctx.Done():
		return -1, ctx.Err()
	}
	if x.id >= 0 {
		return x.id, nil
	}
	resp, err := request.InitIdempotent().RequestWith(ctx, from)
	if err != nil {
		return -1, err
	}
	if resp.ErrorCode != protocol.CodeNone {
		return -1, &protocol.BrokerError{Code: resp.ErrorCode}
	}
	x.id = resp.ProducerID
	return x.id, nil
}

// pipe sends an operation of a pipelined producer, in its turn. It joins the producer before it
// waits: an operation that began before an id was given up must not be sent with the next one.
func (p *producers) pipe(ctx context.Context, k producerKey, op *history.Operation) {
	q := op.Produce
	b := pipelinedBatch{op: op, clients: p.clients, at: history.TopicPartition{Topic: q.Topic, Partition: q.Partition}, made: time.Now().UnixNano()}
	var idle error
	if b.pipeline, idle = p.join(k); idle == nil {
		defer b.leave()
	}
	t, err := p.pass(ctx, k, q)
	if err == nil {
		if err = idle; err == nil {
			b.sequence = b.begin(b.at, q.Count)
		}
		t.leave(q.FirstSeq + uint64(q.Count))
	}
	if err != nil {
		protocol.Settle(op, history.Failed, err)
		return
	}
	waited := p.pipelinedWaits.meter()
	b.do(ctx)
	if led, known := p.clients.leaders.of(b.at); known {
		op.Throttle = int64(waited(led.node))
	}
}

// pipelinedBatch is the batch of one operation.
type pipelinedBatch struct {
	*pipeline
	op       *history.Operation
	clients  *Clients
	at       history.TopicPartition
	sequence int32
	made     int64 // its timestamp
	sent     bool  // to a broker, whose id may be 0
}

// do sends an operation's batch until it is acknowledged, or its time is over. Then the id is given
// up, because nothing can be appended behind a batch that never comes.
func (b *pipelinedBatch) do(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(b.life, cancel)()
	protocol.Settle(b.op, history.Failed, errNotInTime)
	for !b.attempt(ctx) && concurrent.Sleep(ctx, b.backoff()) == nil {
	}
	if b.op.Outcome == history.OK {
		b.acked(b.at, b.sequence)
		return
	}
	b.giveUp()
	if b.sent {
		b.op.Outcome = history.Unknown // an earlier attempt may have been appended
	}
}

// backoff is how long the batch waits before it is sent again. The first one under way waits longest,
// so that those behind it overtake it.
func (b *pipelinedBatch) backoff() time.Duration {
	if first, _ := b.turn(b.at, b.sequence); first {
		return 2 * sendBackoff
	}
	return sendBackoff
}

// attempt sends the batch once. It reports whether that was the last time.
func (b *pipelinedBatch) attempt(ctx context.Context) (last bool) {
	first, known := b.turn(b.at, b.sequence)
	cfg := &b.clients.cfg
	if cfg.FirstAlone && !first && !known {
		return false
	}
	waits := &b.clients.producers.pipelinedWaits
	if led, known := b.clients.leaders.of(b.at); known && concurrent.Sleep(ctx, waits.of(led.node).remaining()) != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, cfg.Timeout)
	defer cancel()
	id, err := b.producerID(ctx, b.clients.shared)
	if refused, is := errors.AsType[*protocol.BrokerError](err); is {
		protocol.Settle(b.op, history.Failed, protocol.IDRefused(refused.Code))
		return !kerr.IsRetriable(kerr.ErrorForCode(refused.Code))
	}
	if err != nil {
		return false
	}
	led, err := b.clients.leaders.find(ctx, b.at)
	if err != nil {
		return false
	}
	b.op.Produce.Retried = b.sent
	b.op.Node, b.sent = led.node, true
	values := cfg.values()
	req := protocol.IdempotentProduceRequest(b.op, &values, b.made, cfg.Timeout, protocol.Sequence{Producer: id, First: b.sequence})
	resp, err := b.clients.ask(ctx, b.clients.shared, led.node, req, cfg.Timeout)
	if err != nil {
		protocol.Settle(b.op, history.Unknown, err)
		return false
	}
	waits.add(led.node, throttleOf(resp))
	again, sequence := protocol.RetryProduce(protocol.ProduceAnswer(b.op, resp))
	return !again && (first || !sequence)
}
