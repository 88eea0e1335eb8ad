package state

import (
	"slices"

	"soak/history"
)

// maxPartitions bounds the memory of a Cluster that follows all topics.
const maxPartitions = 100_000

// Cluster keeps the newest state of the nodes and of some partitions. Its memory does not grow with
// the run. Run loops wait by it, so its ISRs are [Partition.AsListed].
type Cluster struct {
	Nodes

	// Partitions are those that it follows, in a fixed order. Only the Cluster changes the list.
	Partitions []history.TopicPartition

	// AllTopics makes it also follow each partition in the metadata log, until that is deleted.
	AllTopics bool

	newest map[history.TopicPartition]*Partition // nil until the first state has come
	reader Reader
}

// Change is a partition's new state, with the one before. Old is nil for the first state.
type Change struct{ Old, New *Partition }

// ShrinksISR reports whether the ISR has become smaller.
func (c Change) ShrinksISR() bool { return c.Old != nil && len(c.New.ISR) < len(c.Old.ISR) }

// NewCluster follows these partitions.
func NewCluster(partitions []history.TopicPartition) *Cluster {
	c := &Cluster{Partitions: partitions, newest: map[history.TopicPartition]*Partition{}}
	for _, id := range partitions {
		c.newest[id] = nil
	}
	return c
}

// Follows reports whether a partition is one of c.Partitions.
func (c *Cluster) Follows(id history.TopicPartition) bool {
	_, followed := c.newest[id]
	return followed
}

// Of returns the newest state of a partition, or nil if none is known.
func (c *Cluster) Of(id history.TopicPartition) *Partition { return c.newest[id] }

// Read takes the next event, and returns what it changes in the partitions that c follows.
func (c *Cluster) Read(e *history.Event) []Change {
	c.Nodes.Read(e)
	var changes []Change
	for _, next := range c.newStates(e) {
		next = next.AsListed()
		id := next.ID()
		if c.AllTopics && next.Poll == nil {
			c.followWhileItExists(next)
		}
		if c.Follows(id) {
			changes = append(changes, Change{Old: c.newest[id], New: &next})
			c.newest[id] = &next
		}
	}
	return changes
}

// newStates returns the states in an event, without those that another node has reported before.
//
// For fixed partitions, the partition epoch tells new from old. So a change counts even if a faster
// node has skipped its entry with a snapshot. If topics come and go, their epochs begin again, and
// the entry's index must decide.
func (c *Cluster) newStates(e *history.Event) []Partition {
	entry, isEntry := e.Body.(*history.Apply)
	if c.AllTopics || !isEntry {
		states, _ := c.reader.Read(e)
		return states
	}
	if entry.Outcome != history.Applied {
		return nil
	}
	return slices.DeleteFunc(Logged(entry, e.Time, e.Time), func(next Partition) bool {
		old := c.newest[next.ID()]
		return old != nil && next.PartitionEpoch <= old.PartitionEpoch
	})
}

// followWhileItExists adds a new partition to c.Partitions, and removes a deleted one.
func (c *Cluster) followWhileItExists(p Partition) {
	id := p.ID()
	switch {
	case p.Gone:
		delete(c.newest, id)
		c.Partitions = slices.DeleteFunc(c.Partitions, func(x history.TopicPartition) bool { return x == id })
	case !c.Follows(id) && len(c.newest) < maxPartitions:
		c.newest[id] = nil
		c.Partitions = append(c.Partitions, id)
	}
}
