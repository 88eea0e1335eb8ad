package witness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/broker/meta"
)

// What raft's entries and snapshots make of a node's metadata.

// picture is a copy of the metadata at one raft index. Pictures share the topics that are equal.
type picture struct {
	index      uint64
	of         int32
	topics     []*meta.Topic // by name
	brokers    []meta.Broker
	producerID uint64
}

// picturesKept is how many entries a node may be behind, and still be compared.
const picturesKept = 4096

func sameTopic(a, b *meta.Topic) bool {
	return a.ID == b.ID && slices.Equal(a.Configs, b.Configs) && slices.EqualFunc(a.Partitions, b.Partitions, samePartition)
}

func samePartition(a, b *meta.Partition) bool {
	return a.Leader == b.Leader && a.LeaderEpoch == b.LeaderEpoch && a.PartitionEpoch == b.PartitionEpoch && slices.Equal(a.ISR, b.ISR) && slices.Equal(a.Replicas, b.Replicas)
}

// topic is nil if there is none. So may the picture be.
func (p *picture) topic(name string) *meta.Topic {
	if p == nil {
		return nil
	}
	if i, found := slices.BinarySearchFunc(p.topics, name, func(t *meta.Topic, name string) int { return cmp.Compare(t.Name, name) }); found {
		return p.topics[i]
	}
	return nil
}

func (n *Node) pictureOf(s *meta.State) *picture {
	p := &picture{index: s.Index, of: n.id, producerID: s.NextProducerID, topics: make([]*meta.Topic, len(s.Topics))}
	for _, b := range s.Brokers {
		p.brokers = append(p.brokers, *b)
	}
	for i, t := range s.Topics {
		if p.topics[i] = n.w.scribe.latest.topic(t.Name); p.topics[i] != nil && sameTopic(p.topics[i], t) {
			continue
		}
		p.topics[i] = &meta.Topic{Name: t.Name, ID: t.ID, Configs: slices.Clone(t.Configs)}
		for _, x := range t.Partitions {
			own := *x
			own.ISR, own.Replicas = slices.Clone(x.ISR), slices.Clone(x.Replicas)
			p.topics[i].Partitions = append(p.topics[i].Partitions, &own)
		}
	}
	return p
}

// compareMetadata holds a node's metadata to that of the first node that was at the same entry.
func (n *Node) compareMetadata(state *meta.State) {
	sc, from := n.w.scribe, n.notes.applied
	if state.Index == from {
		return
	}
	n.notes.applied = state.Index
	now, first := n.pictureOf(state), sc.pictures[state.Index]
	if first == nil {
		if !n.notes.deviates && (sc.latest == nil || now.index > sc.latest.index) {
			n.tellChanges(now)
			sc.advance(now)
			n.notes.restored = ""
		}
		return
	}
	topic, difference := now.differenceFrom(first)
	if difference != "" && !n.notes.deviates {
		did := cmp.Or(n.notes.restored, fmt.Sprintf("has applied raft entries %d to %d", from+1, now.index))
		n.step("metadata", "%s, and at entry %d %s", did, now.index, difference).onTopic(topic).though("the metadata of n%d at that entry %s", first.of, first.against(now, topic))
	}
	n.notes.deviates, n.notes.restored = difference != "", ""
}

func (s *scribe) advance(to *picture) {
	if s.latest != nil {
		for index := s.latest.index; index < to.index; index++ {
			delete(s.pictures, index-picturesKept)
		}
	}
	s.pictures[to.index], s.latest = to, to
}

// tellChanges tells what entries have done to the configs and the size of topics.
func (n *Node) tellChanges(now *picture) {
	for _, t := range now.topics {
		if was := n.w.scribe.latest.topic(t.Name); was != nil && was.ID == t.ID && (len(was.Partitions) != len(t.Partitions) || !slices.Equal(was.Configs, t.Configs)) {
			n.step("topic", "applies raft entry %d: topic %s now has %s. Before, it had %s", now.index, t.Name, topicWords(t, was), topicWords(was, t)).onTopic(t.Name).tell()
		}
	}
}

// differenceFrom words the first thing in which another picture differs, and names its topic.
func (p *picture) differenceFrom(other *picture) (topic, words string) {
	for _, list := range [][]*meta.Topic{p.topics, other.topics} {
		for _, t := range list {
			if a, b := p.topic(t.Name), other.topic(t.Name); a == nil || b == nil || a != b && !sameTopic(a, b) {
				return t.Name, p.against(other, t.Name)
			}
		}
	}
	if p.producerID != other.producerID || !slices.Equal(p.brokers, other.brokers) {
		return "", p.against(other, "")
	}
	return "", ""
}

// against words what a picture has of a topic, or else of the rest, where another differs.
func (p *picture) against(other *picture, topic string) string {
	switch t := p.topic(topic); {
	case t != nil:
		return fmt.Sprintf("has topic %s with %s", topic, topicWords(t, other.topic(topic)))
	case topic != "":
		return "has no topic " + topic
	case p.producerID != other.producerID:
		return fmt.Sprintf("has %d as the next producer id", p.producerID)
	}
	var boots []string
	for _, b := range p.brokers {
		boots = append(boots, fmt.Sprintf("n%d in boot %d at %s:%d", b.ID, b.Boot, b.Host, b.Port))
	}
	return "has the brokers " + strings.Join(boots, ", ")
}

// topicWords say what a topic has where another, which may be nil, differs.
func topicWords(t, other *meta.Topic) string {
	if other == nil || t.ID != other.ID {
		return fmt.Sprintf("the id %x", t.ID[:4])
	}
	var parts []string
	if len(t.Partitions) != len(other.Partitions) {
		parts = append(parts, fmt.Sprintf("%d partitions", len(t.Partitions)))
	}
	for _, c := range t.Configs {
		if !slices.Contains(other.Configs, c) {
			parts = append(parts, c.Key+"="+c.Value)
		}
	}
	for _, c := range other.Configs {
		if _, has := t.Config(c.Key); !has {
			parts = append(parts, "no "+c.Key)
		}
	}
	for i, p := range t.Partitions {
		if len(parts) == 0 && !samePartition(p, other.Partitions[i]) {
			parts = append(parts, fmt.Sprintf("partition %d led by n%d in leader epoch %d and partition epoch %d, the ISR %s and the replicas %s",
				i, p.Leader, p.LeaderEpoch, p.PartitionEpoch, nodeWords(p.ISR), nodeWords(p.Replicas)))
		}
	}
	return strings.Join(parts, ", ")
}
