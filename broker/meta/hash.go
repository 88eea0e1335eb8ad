package meta

import (
	"encoding/binary"
	"hash/crc32"
	"hash/fnv"

	"soak/history"
)

// chain folds an applied command and what it did into the state's chained hash: two nodes with the same chain at an
// index made the same changes all the way.
func (s *State) chain(c *Command, r *Result) {
	w := codec{buf: make([]byte, 0, 96)}
	w.buf = binary.BigEndian.AppendUint64(w.buf, s.Chain)
	kind, key, refused := c.Kind(), c.Do.Key(), string(r.Refused)
	w.fields(&s.Index, &kind, &key, &refused)
	for i := range r.Changes {
		ch := &r.Changes[i]
		w.fields(&ch.Topic, &ch.Partition, &ch.Leader, &ch.LeaderEpoch, &ch.PartitionEpoch, &ch.ISR, &ch.Replicas)
	}
	if _, ok := c.Do.(*NewProducerID); ok {
		id := uint64(r.ProducerID)
		w.u64(&id)
	}
	h := fnv.New64a()
	h.Write(w.buf)
	s.Chain = h.Sum64()
}

// Hash is computed afresh from the whole canonical state; the chain is part of it.
func (s *State) Hash() uint64 {
	h := fnv.New64a()
	h.Write(s.encode())
	return h.Sum64()
}

// FieldHashes tell where two states with different hashes differ.
func (s *State) FieldHashes() history.FieldHashes {
	var brokers, topics, configs, replicas, isrs, leaders, leaderEpochs, partitionEpochs, next codec
	pointers(&brokers, &s.Brokers, 4, (*Broker).code)
	for _, t := range s.Topics {
		count := int32(len(t.Partitions))
		topics.fields(&t.Name, &t.ID, &count)
		configs.fields(&t.Configs)
		for _, p := range t.Partitions {
			replicas.fields(&p.Replicas)
			isrs.fields(&p.ISR)
			leaders.i32(&p.Leader)
			leaderEpochs.i32(&p.LeaderEpoch)
			partitionEpochs.i32(&p.PartitionEpoch)
		}
	}
	next.u64(&s.NextProducerID)
	sum := func(c codec) uint32 { return crc32.ChecksumIEEE(c.buf) }
	return history.FieldHashes{
		Brokers: sum(brokers), Topics: sum(topics), Configs: sum(configs), Replicas: sum(replicas), ISRs: sum(isrs),
		Leaders: sum(leaders), LeaderEpochs: sum(leaderEpochs), PartitionEpochs: sum(partitionEpochs), NextProducerID: sum(next),
	}
}

// encode writes the whole state in its canonical order: what is hashed.
func (s *State) encode() []byte {
	w := codec{buf: make([]byte, 0, 4096)}
	s.code(&w)
	return w.buf
}

func (s *State) code(c *codec) {
	c.version("state ")
	c.fields(&s.Index, &s.Chain)
	pointers(c, &s.Brokers, 4, (*Broker).code)
	pointers(c, &s.Topics, 1+len(TopicID{})+2, (*Topic).code)
	c.fields(&s.NextProducerID)
}

func (b *Broker) code(c *codec) { c.fields(&b.ID, &b.Boot, &b.Host, &b.Port) }
func (k *Config) code(c *codec) { c.fields(&k.Key, &k.Value) }

func (t *Topic) code(c *codec) {
	c.fields(&t.Name, &t.ID, &t.Configs)
	pointers(c, &t.Partitions, 5, (*Partition).code)
}

func (p *Partition) code(c *codec) {
	if c.marks {
		p.codeMarked(c)
	} else {
		c.fields(&p.Replicas)
	}
	c.fields(&p.ISR, &p.Leader, &p.LeaderEpoch, &p.PartitionEpoch)
}
