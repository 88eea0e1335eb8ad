package exchange

import (
	"fmt"
	"slices"
	"time"

	"soak/history"
	"soak/history/traffic"
)

// forgetAfter is how long a topic, a partition or a producer is remembered at least.
const forgetAfter = int64(10 * time.Minute)

// memory is what successes have shown. They are not kept, so an error carries it along.
type memory struct {
	topics     recent[[16]byte, string]
	partitions recent[history.TopicPartition, partition]
	producers  recent[producerKey, producer]
	aged       int64
}

func newMemory() (m memory) {
	m.age()
	return m
}

func (m *memory) age() {
	m.topics.age()
	m.partitions.age()
	m.producers.age()
}

func (m *memory) forget(now int64) {
	if now-m.aged >= forgetAfter {
		m.age()
		m.aged = now
	}
}

// recent forgets what was not used for two ages.
type recent[K comparable, V any] struct{ young, old map[K]*V }

func (r *recent[K, V]) age() { r.old, r.young = r.young, map[K]*V{} }

func (r *recent[K, V]) of(key K) *V {
	v := r.young[key]
	if v == nil {
		if v = r.old[key]; v == nil {
			v = new(V)
		}
		r.young[key] = v
	}
	return v
}

func (m *memory) learn(id [16]byte, name string) {
	if id != ([16]byte{}) && name != "" {
		*m.topics.of(id) = name
	}
}

func (m *memory) nameOf(id [16]byte) string {
	if name := *m.topics.of(id); name != "" {
		return name
	}
	return fmt.Sprintf("%x", id)
}

type partition struct {
	committed traffic.Known
	samples   []sample // of the last interval
	advances  []advance
}

// source is what one sample stands for. Were it the whole partition, the leader's successes would
// hide those of a node that must not serve.
type source struct {
	node, epoch    int32
	write, replica bool
}

type sample struct {
	source
	at int64
}

// maxSamples bounds those of a partition in one interval.
const maxSamples = 16

// sample reports whether a success is to be kept, and notes it then.
func (p *partition) sample(of source, now, interval int64) bool {
	p.samples = slices.DeleteFunc(p.samples, func(s sample) bool { return now-s.at >= interval })
	if len(p.samples) == maxSamples || slices.ContainsFunc(p.samples, func(s sample) bool { return s.source == of }) {
		return false
	}
	p.samples = append(p.samples, sample{of, now})
	return true
}

// advance is a batch that a consumer got beyond the limit which the response showed.
type advance struct {
	conn       uint64
	at, offset int64
	epoch      int32
	stable     bool
}

// advance keeps the newest few, since a connection may end before its next fetch.
func (p *partition) advance(a advance) {
	const kept = 8
	if p.advances = append(p.advances, a); len(p.advances) > kept {
		p.advances = slices.Delete(p.advances, 0, 1)
	}
}

func (p *partition) commit(k *call, end int64) {
	if p != nil && end >= p.committed.Offset {
		p.committed = traffic.Known{Node: k.Node, Sent: k.Sent, Ended: k.Ended, Offset: end}
	}
}

type producerKey struct {
	id int64
	in *partition
}

// inFlight is how many batches of a producer a broker remembers.
const inFlight = 5

// producer is an idempotent producer in one partition, in its highest epoch.
type producer struct {
	epoch int16
	acked traffic.Known
	conn  uint64      // that had the acknowledgement
	sent  []sentBatch // those with the highest sequences, ascending
}

type sentBatch struct {
	sequence int32
	again    bool
}

// send returns what was acknowledged before a batch.
func (p *producer) send(b *traffic.Batch) traffic.Known {
	switch {
	case b.Producer.Epoch < p.epoch:
		return traffic.Known{}
	case b.Producer.Epoch > p.epoch:
		*p = producer{epoch: b.Producer.Epoch, sent: p.sent[:0]}
	}
	if i, again := slices.BinarySearchFunc(p.sent, b.Sequence, func(s sentBatch, n int32) int { return traffic.CompareSequences(s.sequence, n) }); again {
		p.sent[i].again = true
	} else if p.sent = slices.Insert(p.sent, i, sentBatch{sequence: b.Sequence}); len(p.sent) > inFlight {
		p.sent = slices.Delete(p.sent, 0, 1)
	}
	return p.acked
}

func (p *producer) acknowledge(k *call, b *traffic.Batch, offset int64) {
	if p == nil || b.Producer.Epoch != p.epoch {
		return
	}
	next := traffic.NextSequence(b.Sequence, b.Records)
	if p.acked.Ended == 0 || traffic.CompareSequences(next, p.acked.Sequence) > 0 {
		p.conn, p.acked = k.Conn, traffic.Known{Node: k.Node, Sent: k.Sent, Ended: k.Ended, Offset: offset, Sequence: next}
	}
}

// refuse notes what became of the batches that were in flight before one on its connection.
func (p *producer) refuse(k *call, it *traffic.Item) {
	if p != nil && p.epoch == it.Batch.Producer.Epoch && p.conn == k.Conn {
		it.Known = p.acked
	}
}

// describe adds what the producer has sent behind a batch.
func (p *producer) describe(b *traffic.Batch) {
	b.Superseded = p.epoch > b.Producer.Epoch
	for _, s := range p.sent {
		b.Once = b.Once || s == sentBatch{sequence: b.Sequence} && !b.Superseded
		if traffic.CompareSequences(s.sequence, b.Sequence) > 0 {
			b.Later++
		}
	}
}
