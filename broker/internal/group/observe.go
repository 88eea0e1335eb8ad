package group

import (
	"maps"
	"slices"

	"soak/history"
)

// Held is an offset that a coordinator holds for a group.
type Held struct {
	history.PartitionOffset
	Producer int64 // whose open transaction it is in; -1: it is committed
}

// Held lists a group's offsets of topics that exist, the committed ones first. It changes nothing.
func (c *Coordinator) Held(id string) (all []Held) {
	g := c.groups[id]
	if g == nil {
		return nil
	}
	offsets := inOrder(g.offsets)
	for _, at := range slices.Sorted(maps.Keys(g.pending)) {
		offsets = append(offsets, g.pending[at]...)
	}
	for _, o := range offsets {
		h := Held{history.PartitionOffset{TopicPartition: history.TopicPartition{Topic: o.topic, Partition: o.partition}, Offset: o.offset}, -1}
		if o.producer != nil {
			h.Producer = o.producer.id
		}
		if c.live(o) {
			all = append(all, h)
		}
	}
	return all
}
