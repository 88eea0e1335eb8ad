package workloads

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/concurrent"
	"soak/workloads/protocol"
)

// Times of the consumers.
const (
	readWait     = 500 * time.Millisecond // how long a fetch waits for something to read
	fetchPause   = 100 * time.Millisecond // for how long a node is left alone that was lost
	fetchSpacing = 5 * time.Millisecond   // least time from one fetch of a node to the next, which bounds what reading costs
)

// Read has n consumers read these topics, each partition from offset 0 on and by one of them; where there are more consumers than partitions,
// some are read twice. Each consumer has one connection to each node, with one fetch under way at most, which names the leader epochs that it
// goes by. What they are given goes to sink as finished operations of kind Consume, from several goroutines, those of one partition and consumer in
// their order; now is the clock of their times. sink must return fast.
//
// After each change of a partition's leader, the consumer also asks the new one for the old leader
// epoch, once. The answer must be a refusal; see protocol.StaleFetch.
//
// Read returns when ctx has ended and no call of sink is under way any more; answers to fetches under way are dropped then.
func (c *Clients) Read(ctx context.Context, topics []history.TopicInfo, n int, now func() int64, sink func(*history.Operation)) {
	var parts []history.TopicPartition
	for _, t := range topics {
		c.leaders.want(t.Name)
		for p := range t.Partitions {
			parts = append(parts, history.TopicPartition{Topic: t.Name, Partition: p})
		}
	}
	if len(parts) == 0 || n <= 0 {
		<-ctx.Done()
		return
	}
	var running sync.WaitGroup
	for i := range n {
		x := &consumer{c: c, now: now, sink: sink, id: i + 1}
		for j := i % len(parts); j < len(parts); j += n {
			x.parts = append(x.parts, &consumed{TopicPartition: parts[j], read: protocol.NewReading(parts[j].Topic, parts[j].Partition)})
		}
		client, err := c.client()
		if err != nil { // New has made one, with the same options
			panic(err)
		}
		defer client.Close()
		running.Go(func() { x.run(ctx, client) })
	}
	running.Wait()
}

// consumer reads some partitions.
type consumer struct {
	c    *Clients
	now  func() int64
	sink func(*history.Operation)
	id   int

	mu    sync.Mutex
	made  int // operations
	parts []*consumed
}

// run starts a lane to each node that comes to lead a partition. Brokers may join during a run.
func (x *consumer) run(ctx context.Context, client *kgo.Client) {
	var lanes sync.WaitGroup
	defer lanes.Wait()
	for started := map[int32]bool{}; ctx.Err() == nil; {
		changed := x.c.leaders.next()
		for _, p := range x.parts {
			led, known := x.c.leaders.of(p.TopicPartition)
			if !known || started[led.node] {
				continue
			}
			if _, listed := x.c.leaders.advertised(led.node); listed || slices.Contains(x.c.nodes, led.node) {
				started[led.node] = true
				lanes.Go(func() { (&fetchLane{of: x, node: led.node, client: client}).run(ctx) })
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// consumed is a partition as one consumer reads it. read belongs to the lane that has asked for it.
type consumed struct {
	history.TopicPartition
	read  protocol.Reading
	asked bool // in a fetch under way; under consumer.mu
}

// fetchLane is one consumer's way to one node.
type fetchLane struct {
	of     *consumer
	node   int32
	client *kgo.Client
	asks   []fetchAsk
	stale  []protocol.StaleFetch // what fetchStale asks

	throttled bool // the node has throttled a fetch
	turn      int  // fetches since then
}

// fetchAsk is what a fetch under way asks of one partition.
type fetchAsk struct {
	of    *consumed
	epoch int32
	acked int64 // highest offset known acknowledged when it was sent, -1 none
}

func (l *fetchLane) run(ctx context.Context) {
	for ctx.Err() == nil {
		changed := l.of.c.leaders.next()
		if !l.take() {
			select {
			case <-changed:
			case <-ctx.Done():
			}
			continue
		}
		begun := time.Now()
		wait := fetchPause
		if l.fetch(ctx) && l.fetchStale(ctx) {
			wait = fetchSpacing - time.Since(begun)
		}
		if wait > 0 {
			_ = concurrent.Sleep(ctx, wait)
		}
	}
}

// take chooses what to ask the node for: all partitions that it leads and that no fetch under way asks for.
func (l *fetchLane) take() bool {
	l.of.mu.Lock()
	defer l.of.mu.Unlock()
	l.asks = l.asks[:0]
	for _, p := range l.of.parts {
		led, known := l.of.c.leaders.of(p.TopicPartition)
		if known && led.node == l.node && !p.asked {
			p.asked = true
			l.asks = append(l.asks, fetchAsk{of: p, epoch: led.epoch})
		}
	}
	if l.throttled && len(l.asks) > 0 { // a small fetch serves only its first partitions
		l.turn++
		first := l.turn % len(l.asks)
		l.asks = slices.Concat(l.asks[first:], l.asks[:first])
	}
	return len(l.asks) > 0
}

// fetch asks the node once. False means that the node was lost.
func (l *fetchLane) fetch(ctx context.Context) bool {
	req := protocol.ConsumeRequest(readWait)
	for i := range l.asks {
		a := &l.asks[i]
		a.acked = l.of.c.acked.of(a.of.TopicPartition)
		protocol.AddPartition(req, a.of.Topic, a.of.Partition, a.epoch, a.of.read.Offset)
	}
	invoke := l.of.now()
	resp, err := l.ask(ctx, req)
	complete := l.of.now()
	if ctx.Err() != nil {
		return false
	}
	if err != nil {
		l.landed(func(fetchAsk) bool { return false })
		return false
	}
	if resp.ErrorCode != protocol.CodeNone { // it stands for every partition of the fetch
		refusal := &kmsg.FetchResponseTopicPartition{ErrorCode: resp.ErrorCode, HighWatermark: -1}
		l.landed(func(a fetchAsk) bool {
			if op, _ := a.of.read.Given(l.node, a.epoch, a.acked, refusal, l.of.c.cfg.RunHash); op != nil {
				l.of.give(op, invoke, complete)
			}
			return false
		})
		return false
	}
	wait, empty := throttleOf(resp), withheld(resp)
	l.stale = l.stale[:0]
	l.landed(func(a fetchAsk) bool {
		if empty {
			l.of.give(a.throttled(l.node, wait), invoke, complete)
			return true
		}
		rp := protocol.AnswerOf(resp, a.of.Topic, a.of.Partition)
		if rp == nil {
			return false
		}
		l.fillLogStart(ctx, a.of.TopicPartition, rp)
		op, trust := a.of.read.Given(l.node, a.epoch, a.acked, rp, l.of.c.cfg.RunHash)
		if op != nil {
			op.Throttle = int64(wait)
			l.of.give(op, invoke, complete)
		}
		if f, ok := a.of.read.TakeStale(); ok {
			l.stale = append(l.stale, f)
		}
		return trust
	})
	return l.obey(ctx, wait)
}

// throttled records a fetch that got only a wait. It shows no epoch and no high watermark.
func (a fetchAsk) throttled(node int32, wait time.Duration) *history.Operation {
	at := a.of.read.Offset
	return &history.Operation{
		Node: node, Outcome: history.OK, Throttle: int64(wait),
		Consume: &history.ConsumeOp{Topic: a.of.Topic, Partition: a.of.Partition, LeaderEpoch: -1, From: at, To: at, High: -1},
	}
}

// obey waits as a quota asks. The lower bound keeps short waits from flooding the history.
func (l *fetchLane) obey(ctx context.Context, wait time.Duration) bool {
	if wait == 0 {
		return true
	}
	l.throttled = true
	return concurrent.Sleep(ctx, max(wait, fetchPause)) == nil
}

// fetchStale asks the node for the old epochs of the partitions that it has just answered in a new
// one. It uses the same connection. False means that the node was lost.
func (l *fetchLane) fetchStale(ctx context.Context) bool {
	if len(l.stale) == 0 {
		return true
	}
	invoke := l.of.now()
	resp, err := l.ask(ctx, protocol.StaleRequest(l.stale))
	complete := l.of.now()
	if ctx.Err() != nil || err != nil {
		return false
	}
	for _, f := range l.stale {
		if op := f.Answer(l.node, resp); op != nil {
			l.of.give(op, invoke, complete)
		}
	}
	return l.obey(ctx, throttleOf(resp))
}

func (l *fetchLane) ask(ctx context.Context, req *kmsg.FetchRequest) (*kmsg.FetchResponse, error) {
	l.of.c.fetchSizes.limit(l.node, req)
	answer, err := l.of.c.ask(ctx, l.client, l.node, req, readWait+l.of.c.cfg.Timeout)
	if err != nil {
		return nil, err
	}
	l.of.c.fetchSizes.adapt(l.node, answer)
	return answer.(*kmsg.FetchResponse), nil
}

// landed has each partition of the fetch taken in by given, and lets go of it. Where that says
// false, the node is not to be asked again before the metadata is fresh. A partition may have moved
// to another lane meanwhile, which takes it with the next metadata.
func (l *fetchLane) landed(given func(fetchAsk) bool) {
	for _, a := range l.asks {
		if !given(a) {
			l.of.c.leaders.distrust(a.of.TopicPartition, l.node)
		}
		l.of.mu.Lock()
		a.of.asked = false
		l.of.mu.Unlock()
	}
}

// give hands an operation over with its name and times.
func (x *consumer) give(op *history.Operation, invoke, complete int64) {
	x.mu.Lock()
	op.ID = fmt.Sprintf("f%d.%d", x.id, x.made)
	x.made++
	x.mu.Unlock()
	op.Client, op.Invoke, op.Complete = fmt.Sprintf("consume-%d", x.id), invoke, complete
	x.sink(op)
}

// ackedOffsets knows the highest offset acknowledged in each partition. The zero value knows of none.
type ackedOffsets struct {
	mu    sync.Mutex
	above map[history.TopicPartition]int64 // the first offset above it
	last  map[history.TopicPartition]int64 // the same for the last write, which is lower after a loss
}

// see takes a produce operation that is over.
func (a *ackedOffsets) see(op *history.Operation) {
	p := op.Produce
	if op.Outcome != history.OK || len(p.Offsets) == 0 {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.above == nil {
		a.above, a.last = map[history.TopicPartition]int64{}, map[history.TopicPartition]int64{}
	}
	at := history.TopicPartition{Topic: p.Topic, Partition: p.Partition}
	a.above[at] = max(a.above[at], slices.Max(p.Offsets)+1)
	a.last[at] = slices.Max(p.Offsets) + 1
}

// lastEnd is the offset that follows the last acknowledged write; 0 if there is none.
func (a *ackedOffsets) lastEnd(at history.TopicPartition) int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.last[at]
}

// of is the highest offset known acknowledged in a partition, -1 if there is none.
func (a *ackedOffsets) of(at history.TopicPartition) int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.above[at] - 1
}
