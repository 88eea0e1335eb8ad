package gen

import (
	"fmt"
	"strconv"

	"soak/history"
)

// Topic is a record topic to produce to, or to drain.
type Topic struct {
	Name       string
	Partitions int32
	// Idle is how long each partition rests from one write to the next, in ns; 0: it is written to all the time. Bugs hide where the next
	// write does not come soon: a forgotten wake-up, a replica that never learned of its role.
	Idle int64
	// Assigned are the replicas of each partition, for the drain; nil: every partition is on all nodes.
	Assigned [][]int32
}

// ProduceConfig configures NewProduce. All fields are required but those of idempotence.
type ProduceConfig struct {
	Topics    []Topic
	Rate      int // records a second over all producers
	Producers int
	Batch     int   // records of one operation
	Start     int64 // Unix ns, when the first operation is due

	// Idempotent producers are all but every fourth, which stays plain.
	Idempotent bool
	// Lifetime of an idempotent producer in ns, 0: as long as the run. Then it comes back as a new incarnation, with sequences from 0.
	Lifetime int64
	// WeakAcks are those of all producers but the first of every four; nil: all have acks=all.
	WeakAcks *int16
}

const (
	// An operation to a partition without a leader stays under way for its whole time-out of 3 s. The bound per partition keeps
	// such a partition from using up its producer's own bound, so that the others go on.
	inFlightPerPartition = 4
	inFlightPerProducer  = 32

	acksAll = -1
)

// Produce generates the produce workload: producers, each over all partitions in turn, with dense sequences from 0 per
// producer and partition, at a fixed rate. When a bound of operations under way is reached, a slot
// is missed; no error stops it or is retried (a retried batch would be the same record twice);
// idempotent producers' clients may send again what is not answered.
type Produce struct {
	c          ProduceConfig
	pace       pace
	partitions []producePartition // those that rest come last
	busy       int                // how many do not
	idle       []idleTopic
	producers  []producer
	slot       int64 // slots so far: the producer's turn
	underWay   map[string]produceSlot
	eased      bool
	easedSlots int64 // that were due while it was eased

	libraryIDs, pipelinedIDs idTrial
}

type producePartition struct {
	topic     string
	partition int32
	acked     int64
	backoff   backoff
}

// idleTopic has its partitions written to in turn, each once in a topic's time of rest.
type idleTopic struct {
	pace
	first, count int // of partitions
	turn         int
}

type producer struct {
	name        string
	prefix      string // of its operations' ids
	incarnation uint32
	down        bool
	idempotent  bool
	born        int64 // Unix ns
	turn        int   // partition's turn
	ops         uint64
	seq         []uint64 // next, by partition
	inFlight    []int    // by partition
	total       int
}

type produceSlot struct{ producer, partition int }

// NewProduce checks the configuration.
func NewProduce(c ProduceConfig) (*Produce, error) {
	p := &Produce{c: c, underWay: map[string]produceSlot{}}
	for _, t := range c.Topics {
		if t.Idle == 0 {
			p.add(t)
		}
	}
	p.busy = len(p.partitions)
	if c.Rate < 1 || c.Producers < 1 || c.Batch < 1 || p.busy == 0 {
		return nil, fmt.Errorf("produce workload: %d records a second from %d producers in batches of %d to %d partitions: all must be at least 1",
			c.Rate, c.Producers, c.Batch, p.busy)
	}
	for _, t := range c.Topics {
		if t.Idle > 0 && t.Partitions > 0 {
			period := max(1, t.Idle/int64(t.Partitions))
			p.idle = append(p.idle, idleTopic{pace: pace{period: period, next: c.Start + period}, first: len(p.partitions), count: int(t.Partitions)})
			p.add(t)
		}
	}
	p.pace = pace{period: max(1, int64(c.Batch)*1_000_000_000/int64(c.Rate)), next: c.Start}
	p.producers = make([]producer, c.Producers)
	for i := range p.producers {
		p.producers[i] = producer{
			name: producerName(i), prefix: fmt.Sprintf("p%d.", i+1),
			incarnation: 1, idempotent: c.Idempotent && i%4 != 3,
			born: c.Start - int64(i)*c.Lifetime/int64(c.Producers), // so that they do not all go at once
			// Producers start at different partitions, so that one partition's batches come from all of them, spread in time.
			turn:     i * p.busy / c.Producers,
			seq:      make([]uint64, len(p.partitions)),
			inFlight: make([]int, len(p.partitions)),
		}
	}
	return p, nil
}

func (p *Produce) add(t Topic) {
	for i := range t.Partitions {
		p.partitions = append(p.partitions, producePartition{topic: t.Name, partition: i, acked: -1})
	}
}

// Next is what is due now, and when to ask again.
func (p *Produce) Next(now int64) (ops []*history.Operation, wake int64) {
	serve, _ := p.pace.due(now)
	for range serve {
		if p.skipsSlot() {
			continue
		}
		if op := p.one(now); op != nil {
			ops = append(ops, op)
		}
	}
	wake = p.pace.next
	for i := range p.idle {
		ops = p.idle[i].write(p, now, ops)
		wake = min(wake, p.idle[i].next)
	}
	return ops, wake
}

// easedShare is of how many slots an eased load serves one.
const easedShare = 5

// Ease lowers the rate while a run only waits, or restores it. The slots between are not missed.
func (p *Produce) Ease(eased bool) { p.eased = eased }

// skipsSlot counts a slot of an eased load, and reports whether it stays empty.
func (p *Produce) skipsSlot() bool {
	if !p.eased {
		return false
	}
	p.easedSlots++
	return p.easedSlots%easedShare != 0
}

// write has two producers write to the partition whose turn it is, at one instant: no later write helps either of them. A bound of
// operations under way holds here as well, and a write that it prevents is not missed load: the partition rests.
func (t *idleTopic) write(p *Produce, now int64, ops []*history.Operation) []*history.Operation {
	serve, late := t.due(now)
	t.turn += int(late)
	for range serve {
		at := t.first + t.turn%t.count
		for k := range min(2, len(p.producers)) {
			if op := p.send((t.turn+k)%len(p.producers), at, now); op != nil {
				ops = append(ops, op)
			}
		}
		t.turn++
	}
	return ops
}

// one fills a slot, or answers nil when a bound is reached. The turns move on either way.
func (p *Produce) one(now int64) *history.Operation {
	id := int(p.slot % int64(len(p.producers)))
	p.slot++
	who := &p.producers[id]
	at := who.turn
	who.turn = (who.turn + 1) % p.busy
	return p.send(id, at, now)
}

// send has a producer write to a partition, or answers nil when a bound is reached.
func (p *Produce) send(id, at int, now int64) *history.Operation {
	who := &p.producers[id]
	if who.down || who.total >= inFlightPerProducer || who.inFlight[at] >= inFlightPerPartition || p.partitions[at].backoff.holds(now) {
		return nil
	}
	if who.idempotent && p.c.Lifetime > 0 && now-who.born >= p.c.Lifetime {
		who.incarnation++
		who.born = now
		clear(who.seq)
	}
	p.fallBack(id)
	part := &p.partitions[at]
	op := &history.Operation{
		ID:     who.prefix + strconv.FormatUint(who.ops, 10),
		Client: who.name,
		Invoke: now,
		Produce: &history.ProduceOp{
			Topic: part.topic, Partition: part.partition,
			Producer: uint32(id + 1), Incarnation: who.incarnation,
			FirstSeq: who.seq[at], Count: int32(p.c.Batch),
			Acked: part.acked, Acks: acksAll, Idempotent: who.idempotent,
		},
	}
	if p.c.WeakAcks != nil && id%4 != 0 {
		op.Produce.Acks = *p.c.WeakAcks
	}
	who.ops++
	who.seq[at] += uint64(p.c.Batch)
	who.inFlight[at]++
	who.total++
	part.backoff.inFlight++
	p.underWay[op.ID] = produceSlot{producer: id, partition: at}
	return op
}

func producerName(id int) string { return fmt.Sprintf("%s-%d", ProducerClient, id+1) }

// Crash has the producers that are meant be down: they ask for nothing until Restart, and then are new incarnations, whose sequences begin
// anew. Operations under way come back by Done as always.
func (p *Produce) Crash(who string) {
	for i := range p.producers {
		if one := &p.producers[i]; !one.down && Meant(who, producerName(i)) {
			one.down = true
			one.incarnation++
			clear(one.seq)
		}
	}
}

// Restart has the producers that are meant go on.
func (p *Produce) Restart(who string) {
	for i := range p.producers {
		if Meant(who, producerName(i)) {
			p.producers[i].down = false
		}
	}
}

// Done takes an operation back. One that is not under way is ignored.
func (p *Produce) Done(_ int64, op *history.Operation) {
	slot, ok := p.underWay[op.ID]
	if !ok {
		return
	}
	delete(p.underWay, op.ID)
	who := &p.producers[slot.producer]
	who.inFlight[slot.partition]--
	who.total--
	p.partitions[slot.partition].backoff.done(op)
	if q := op.Produce; q != nil && q.Idempotent {
		p.trialOf(q.Producer, q.Incarnation).see(op)
	}
	if op.Produce == nil || op.Outcome != history.OK {
		return
	}
	part := &p.partitions[slot.partition]
	for _, offset := range op.Produce.Offsets {
		part.acked = max(part.acked, offset)
	}
}

// InFlight is how many operations are under way.
func (p *Produce) InFlight() int { return len(p.underWay) }

// Pipelined reports whether an incarnation of an idempotent producer sends the next batches while an
// earlier one waits to be sent again. One in three does, so that each producer has its turn. A broker
// must refuse those batches until the earlier one has come.
func Pipelined(producer, incarnation uint32) bool { return (producer+incarnation)%3 == 0 }
