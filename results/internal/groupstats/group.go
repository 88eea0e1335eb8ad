package groupstats

import (
	"cmp"

	"soak/history"
)

// Group is the figures of one consumer group.
type Group struct {
	Name string
	// These are of its first member: a group that is stuck gets members of another library.
	Library  history.Library
	Protocol history.GroupProtocol
	Static   bool
	Pipeline bool

	// Fed: records were acknowledged in its topics. If not, Stall and HighestLag say nothing.
	Fed        bool
	Stall      Stall // the longest
	HighestLag int64 // acknowledged records above the committed offsets, of all partitions together
	Rebalances int64 // generations, or member epochs, in which it was assigned, after the first
	Processed  int64 // records, each time that they were
	Twice      int64 // of those, the ones that had been processed before
}

// Stall is a time in which a partition had acknowledged records waiting, and none of them was
// delivered. The time before a group's first assignment is its start, and no stall, unless the
// group never got one.
type Stall struct {
	Partition history.TopicPartition
	From, To  int64 // Unix ns
}

// Length is in ns.
func (s Stall) Length() int64 { return s.To - s.From }

// longer orders equal stalls too, so that the result does not depend on the order of a map.
func longer(a, b Stall) Stall {
	if cmp.Or(cmp.Compare(b.Length(), a.Length()), cmp.Compare(a.From, b.From),
		cmp.Compare(a.Partition.Topic, b.Partition.Topic), cmp.Compare(a.Partition.Partition, b.Partition.Partition)) > 0 {
		return b
	}
	return a
}

type group struct {
	Group
	partitions  map[history.TopicPartition]*progress
	lag         int64
	generations history.Generations
	began       int64 // its first assignment; 0: none yet
	last        int64 // the last operation that concerned it
}

// progress is how far a group is in one partition.
type progress struct {
	end       int64 // behind the highest acknowledged offset
	committed int64
	delivered offsets
	waiting   int64 // since when records have been waiting; 0: none are
}

func (p *progress) lag() int64 { return max(p.end-p.committed, 0) }

func newGroup(op *history.Operation, m *history.MemberOp) *group {
	return &group{
		Group:      Group{Name: m.Group, Library: op.Library, Protocol: m.Protocol, Static: m.Instance != "", Pipeline: m.Pipeline},
		partitions: map[history.TopicPartition]*progress{},
	}
}

func (g *group) in(partition history.TopicPartition) *progress {
	p := g.partitions[partition]
	if p == nil {
		p = &progress{}
		g.partitions[partition] = p
	}
	return p
}

// written takes a higher end of a partition. A member may have processed the records before their
// producer got its answer.
func (g *group) written(partition history.TopicPartition, end, at int64) {
	p := g.in(partition)
	g.Fed = true
	g.lag -= p.lag()
	p.end = end
	g.lag += p.lag()
	if p.waiting == 0 && end > p.delivered.end() {
		p.waiting = at
	}
}

// committed takes a lower offset too: Kafka accepts it, and the lag then rises.
func (g *group) committed(o history.PartitionOffset) {
	p := g.in(o.TopicPartition)
	g.lag -= p.lag()
	p.committed = max(o.Offset, 0)
	g.lag += p.lag()
}

// assigned reports whether the assignment is the first sign of a rebalance.
func (g *group) assigned(generation int32, at int64) bool {
	g.began = cmp.Or(g.began, at)
	if !g.generations.Rebalanced(generation) {
		return false
	}
	g.Rebalances++
	return true
}

// delivered ends a stall only with a new record: a woken member may process old ones while the
// partition is stuck.
func (g *group) delivered(d *history.DeliveryOp, at int64) {
	p := g.in(d.TopicPartition)
	isNew := d.To > p.delivered.end()
	g.Processed += d.To - d.From
	g.Twice += p.delivered.add(d.From, d.To)
	if !isNew {
		return
	}
	g.Stall = g.longest(g.Stall, d.TopicPartition, at)
	if p.end > d.To {
		p.waiting = max(p.waiting, at)
	} else {
		p.waiting = 0
	}
}

// longest is the longer of a stall and the partition's wait up to an instant.
func (g *group) longest(so Stall, partition history.TopicPartition, to int64) Stall {
	waiting := g.partitions[partition].waiting
	if from := max(waiting, g.began); waiting != 0 && from < to {
		return longer(so, Stall{partition, from, to})
	}
	return so
}

func (g *group) figures() Group {
	out := g.Group
	for partition := range g.partitions {
		out.Stall = g.longest(out.Stall, partition, g.last)
	}
	return out
}
