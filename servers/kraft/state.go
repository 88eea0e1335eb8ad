package kraft

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kbin"

	"soak/history"
)

// Types of metadata records that matter here. Kafka defines them in
// metadata/src/main/resources/common/metadata.
const (
	topicRecord           = 2
	partitionRecord       = 3
	partitionChangeRecord = 5
	removeTopicRecord     = 9
)

// Commands of the changes.
const (
	createTopic    = "create_topic"
	deleteTopic    = "delete_topic"
	alterPartition = "alter_partition"
)

// leaderKept in a partition change says that its leader stays, with its epoch.
const leaderKept = -2

type topicID = [16]byte

type partitionID struct {
	topic  topicID
	number int32
}

// state is what the log has said so far.
type state struct {
	names      map[topicID]string
	partitions map[partitionID]*partition
	fenced     map[int32]bool
}

// partition is its present state. Where the ISR is empty, an eligible replica may lead, and where there
// is none either, the last one that led.
type partition struct {
	history.PartitionChange
	eligible, last []int32
}

// now is the partition for the world.
func (p *partition) now() history.PartitionChange {
	c := p.PartitionChange
	c.Eligible = sorted(slices.Concat(p.eligible, p.last))
	return c
}

func newState() *state {
	return &state{names: map[topicID]string{}, partitions: map[partitionID]*partition{}, fenced: map[int32]bool{}}
}

// change is what one record did to a topic. The zero value did nothing.
type change struct {
	command string
	topic   topicID
	name    string
	after   []history.PartitionChange
}

// apply takes the next record of the log.
func (s *state) apply(value []byte) (change, error) {
	b := kbin.Reader{Src: value}
	frame, kind, version := b.Uvarint(), b.Uvarint(), b.Uvarint()
	if !b.Ok() || frame != 1 {
		return change{}, fmt.Errorf("a metadata record of %d bytes with the unknown frame %d", len(value), frame)
	}
	var c change
	switch kind {
	case topicRecord:
		name := b.CompactString()
		c = change{command: createTopic, topic: b.Uuid(), name: name}
		if b.Ok() {
			s.names[c.topic] = name
		}
	case partitionRecord:
		c = s.create(&b, version)
	case partitionChangeRecord:
		c = s.alter(&b)
	case removeTopicRecord:
		c = s.remove(b.Uuid())
	case registerBrokerRecord, unregisterBrokerRecord, fenceBrokerRecord, unfenceBrokerRecord, registrationChangeRecord:
		// The partitions do not depend on these. After one that cannot be read, no broker is known
		// to be fenced.
		if s.fence(kind, &b); !b.Ok() {
			clear(s.fenced)
		}
		return change{}, nil
	}
	if !b.Ok() {
		return change{}, fmt.Errorf("a metadata record of type %d, version %d, ends too early", kind, version)
	}
	if c.command != deleteTopic {
		s.noteFenced(c.after)
	}
	return c, nil
}

func (s *state) create(b *kbin.Reader, version uint32) change {
	id := partitionID{number: b.Int32()}
	id.topic = b.Uuid()
	p := &partition{PartitionChange: history.PartitionChange{Topic: s.names[id.topic], Partition: id.number, Replicas: ids(b), ISR: sorted(ids(b))}}
	p.Removing, p.Adding = ids(b), ids(b)
	p.Leader, p.LeaderEpoch, p.PartitionEpoch = b.Int32(), b.Int32(), b.Int32()
	if version > 0 {
		b.Span(16 * max(0, int(b.CompactArrayLen()))) // directories
	}
	tags(b, func(tag uint32, b *kbin.Reader) {
		switch tag { // 0: an unclean leader recovers
		case 1:
			p.eligible = ids(b)
		case 2:
			p.last = ids(b)
		}
	})
	if !b.Ok() {
		return change{}
	}
	s.partitions[id] = p
	return change{command: createTopic, topic: id.topic, name: p.Topic, after: []history.PartitionChange{p.now()}}
}

// alter takes a change of a partition. All that did not change is left out of the record.
func (s *state) alter(b *kbin.Reader) change {
	id := partitionID{number: b.Int32()}
	id.topic = b.Uuid()
	old := s.partitions[id]
	if old == nil {
		return change{}
	}
	p := *old
	p.PartitionEpoch++
	tags(b, func(tag uint32, b *kbin.Reader) {
		switch tag {
		case 0:
			p.ISR = sorted(ids(b))
		case 1:
			if leader := b.Int32(); leader != leaderKept {
				p.Leader = leader
				p.LeaderEpoch++
			}
		case 2:
			p.Replicas = ids(b)
		case 3:
			p.Removing = ids(b)
		case 4:
			p.Adding = ids(b)
		case 6:
			p.eligible = ids(b)
		case 7:
			p.last = ids(b)
		}
	})
	if !b.Ok() {
		return change{}
	}
	s.partitions[id] = &p
	return change{command: alterPartition, topic: id.topic, name: p.Topic, after: []history.PartitionChange{p.now()}}
}

func (s *state) remove(topic topicID) change {
	c := change{command: deleteTopic, topic: topic, name: s.names[topic]}
	for id, p := range s.partitions {
		if id.topic == topic {
			gone := p.now()
			gone.Gone = true
			c.after = append(c.after, gone)
			delete(s.partitions, id)
		}
	}
	slices.SortFunc(c.after, func(a, b history.PartitionChange) int { return cmp.Compare(a.Partition, b.Partition) })
	delete(s.names, topic)
	return c
}

// ids reads a list of nodes.
func ids(b *kbin.Reader) []int32 {
	var out []int32
	for n := b.CompactArrayLen(); n > 0 && b.Ok(); n-- {
		out = append(out, b.Int32())
	}
	return out
}

func sorted(ids []int32) []int32 {
	slices.Sort(ids)
	return ids
}

// tags reads the fields that a record need not have.
func tags(b *kbin.Reader, each func(tag uint32, b *kbin.Reader)) {
	for n := b.Uvarint(); n > 0 && b.Ok(); n-- {
		tag := b.Uvarint()
		field := kbin.Reader{Src: b.Span(int(b.Uvarint()))}
		each(tag, &field)
		if !field.Ok() {
			b.Span(len(b.Src) + 1) // the record is damaged, too
		}
	}
}
