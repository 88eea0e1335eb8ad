package workloads

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/concurrent"
	"soak/workloads/gen"
	"soak/workloads/protocol"
)

// plain has a producer's records sent, each once, in as many batches as they need. It is ok if all were
// acknowledged, failed if surely none was appended, and otherwise unknown.
func (p *producers) plain(ctx context.Context, op *history.Operation) {
	all := op.Produce
	l := p.lane(laneKey{all.Producer, history.TopicPartition{Topic: all.Topic, Partition: all.Partition}})
	var offsets []int64
	for rest := *all; rest.Count > 0; {
		some := rest
		some.Count = min(rest.Count, p.cfg.recordsInBatch())
		part := *op
		part.Produce, part.Throttle = &some, 0
		part, sent := l.do(ctx, part)
		if !sent.IsZero() {
			all.NoteWait(sent.UnixNano(), time.Now().UnixNano())
		}
		op.Node, op.Outcome, op.Error = part.Node, part.Outcome, part.Error
		op.Throttle += part.Throttle
		if op.Outcome != history.OK {
			if len(offsets) > 0 {
				protocol.Settle(op, history.Unknown, fmt.Errorf("%d of %d records were acknowledged: %s", len(offsets), all.Count, part.Error))
			}
			return
		}
		offsets = append(offsets, part.Produce.Offsets...)
		rest.FirstSeq += uint64(some.Count)
		rest.Count -= some.Count
	}
	all.Offsets = offsets
}

// lane is a plain producer's way to one partition. It has one request under way; the operations
// that come meanwhile go together into the next.
type lane struct {
	of *producers
	at history.TopicPartition

	mu      sync.Mutex
	waiting []*waiter
	busy    bool      // run is under way
	held    time.Time // end of the last wait for a quota
}

type laneKey struct {
	producer uint32
	history.TopicPartition
}

// waiter is an operation whose records fit into one batch. It is a copy: the caller may give it up.
type waiter struct {
	op   history.Operation
	over chan struct{}
	came time.Time
	sent time.Time // zero: no leader was known
}

func (p *producers) lane(k laneKey) *lane {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.lanes[k]
	if l == nil {
		l = &lane{of: p, at: k.TopicPartition}
		p.lanes[k] = l
	}
	return l
}

// do carries an operation out, or as much of it as ctx allows. sent is zero unless its request was
// sent and has ended.
func (l *lane) do(ctx context.Context, op history.Operation) (_ history.Operation, sent time.Time) {
	w := &waiter{op: op, over: make(chan struct{}), came: time.Now()}
	l.mu.Lock()
	l.waiting = append(l.waiting, w)
	if !l.busy {
		l.busy = true
		l.of.senders.Go(l.run)
	}
	l.mu.Unlock()
	select {
	case <-w.over:
		return w.op, w.sent
	case <-ctx.Done():
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	op.Throttle = l.heldFor(w)
	if at := slices.Index(l.waiting, w); at >= 0 {
		l.waiting = slices.Delete(l.waiting, at, at+1)
		why := errors.New("the requests before it were not answered")
		if time.Now().Before(l.held) {
			why = errThrottled
		}
		protocol.Settle(&op, history.Failed, fmt.Errorf("%w: %w", errNotSent, why))
	} else {
		protocol.Settle(&op, history.Unknown, errors.New("not acknowledged in time"))
	}
	return op, time.Time{}
}

// heldFor is how long a quota keeps an operation waiting, in ns. The lock is held.
func (l *lane) heldFor(w *waiter) int64 { return int64(max(l.held.Sub(w.came), 0)) }

// obey waits as the partition's leader has asked. It stops early if another node takes over.
func (l *lane) obey() {
	clients := l.of.clients
	led, known := clients.leaders.of(l.at)
	wait := l.of.plainWaits.of(led.node)
	if !known || wait.remaining() == 0 {
		return
	}
	l.holdUntil(wait.until)
	for wait.remaining() > 0 && concurrent.Sleep(clients.life, min(wait.remaining(), metadataAge)) == nil {
		if now, known := clients.leaders.of(l.at); known && now.node != led.node {
			l.holdUntil(time.Now())
			return
		}
	}
}

func (l *lane) holdUntil(end time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.held = end
}

// run sends what waits until nothing does.
func (l *lane) run() {
	for {
		l.obey()
		l.mu.Lock()
		var ops []*history.Operation
		records := int32(0)
		for _, w := range l.waiting {
			if records += w.op.Produce.Count; records > l.of.cfg.recordsInBatch() {
				break
			}
			w.op.Throttle = l.heldFor(w)
			ops = append(ops, &w.op)
		}
		sent := l.waiting[:len(ops)]
		l.waiting = slices.Clone(l.waiting[len(ops):])
		l.busy = len(ops) > 0
		l.mu.Unlock()
		if len(ops) == 0 {
			return
		}
		at := l.send(ops)
		for _, w := range sent {
			w.sent = at
			close(w.over)
		}
	}
}

// send sends operations as one batch to the partition's leader, and settles them. It returns when
// that was.
func (l *lane) send(ops []*history.Operation) (sent time.Time) {
	clients := l.of.clients
	var resp kmsg.Response
	led, err := clients.leaders.find(clients.life, l.at)
	if err == nil {
		sent = time.Now()
		resp, err = clients.library.produce(led.node, ops)
	}
	wait := throttleOf(resp)
	l.of.plainWaits.add(led.node, wait)
	for _, op := range ops {
		op.Throttle += int64(wait)
		op.Node = led.node
		protocol.Settle(op, lostOutcome(err), err)
	}
	if err == nil && protocol.StaleLeader(protocol.AnswerTogether(ops, resp)) {
		clients.leaders.distrust(l.at, led.node)
	}
	return sent
}

// askAlone sends a request to a node on a connection that nobody else uses meanwhile. A broker
// answers each connection in order, so a slow partition would hold up the others on it.
func (p *producers) askAlone(node int32, req kmsg.Request) (kmsg.Response, error) {
	link := spareKey{node: node, acks: -1}
	if write, isWrite := req.(*kmsg.ProduceRequest); isWrite {
		link.acks = write.Acks
	}
	client, err := p.borrow(link)
	if err != nil {
		return nil, err
	}
	resp, err := p.clients.ask(p.clients.life, client, node, req, p.cfg.Timeout)
	if wait := throttleOf(resp); wait > 0 { // the broker reads nothing from it meanwhile
		time.AfterFunc(wait, func() { p.giveBack(link, client) })
	} else {
		p.giveBack(link, client)
	}
	return resp, err
}

// spareKey has the acks too, as franz-go gives every Produce request those of its client.
type spareKey struct {
	node int32
	acks int16
}

var requiredAcks = map[int16]kgo.Acks{-1: kgo.AllISRAcks(), 0: kgo.NoAck(), 1: kgo.LeaderAck()}

func (p *producers) borrow(link spareKey) (*kgo.Client, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	spare := p.spare[link]
	last := len(spare) - 1
	switch {
	case p.closed:
		return nil, errClosed
	case last < 0:
		return p.clients.client(kgo.RequiredAcks(requiredAcks[link.acks]), kgo.DisableIdempotentWrite())
	}
	p.spare[link] = spare[:last]
	return spare[last], nil
}

func (p *producers) giveBack(link spareKey, client *kgo.Client) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		client.Close()
		return
	}
	p.spare[link] = append(p.spare[link], client)
}

// recordsInBatch is how many records fit into one batch. Each takes up to 12 bytes beside its value.
func (c *Config) recordsInBatch() int32 {
	const header, around = 61, 12
	return int32(max(1, (gen.MaxBatch-header)/(c.Shape.RecordBytes(max(c.ValueBytes, gen.HeaderSize))+around)))
}
