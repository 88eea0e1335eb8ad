package transition

import (
	"slices"

	"soak/history"
	"soak/internal/kafka/state"
)

// partition is the recent past of a record partition, or of a coordinator's.
type partition struct {
	isr    []int32
	leader int32   // the last one that it had
	former int32   // the leader before that; 0: none
	since  int64   // when the former one was replaced
	joined []int32 // replicas that have joined the ISR since then
}

// change takes a partition's next state.
func (w *Watcher) change(c state.Partition) {
	coordinates := c.Topic == state.OffsetsTopic || c.Topic == state.TransactionsTopic
	if !coordinates && !slices.Contains(w.topics, c.Topic) {
		return
	}
	id := c.ID()
	p := w.partitions[id]
	if p == nil {
		w.partitions[id] = &partition{isr: c.ISR, leader: c.Leader}
		return
	}
	see := func(name history.Transition, node int32, since int64) {
		w.infer(Sighting{Name: name, Node: node, Topic: c.Topic, Partition: c.Partition, Since: since})
	}
	moved := c.Leader > 0 && c.Leader != p.leader
	if coordinates {
		if moved {
			p.leader = c.Leader
			see(history.CoordinatorLoading, c.Leader, 0)
		}
		return
	}
	for _, node := range c.ISR {
		if slices.Contains(p.isr, node) {
			continue
		}
		see(history.ISRJoined, node, 0)
		if !slices.Contains(p.joined, node) {
			p.joined = append(p.joined, node)
		}
	}
	if len(c.ISR) < len(p.isr) && c.Leader > 0 {
		see(history.ISRShrunk, c.Leader, 0)
	}
	p.isr = c.ISR
	if !moved {
		return
	}
	see(history.BecameLeader, c.Leader, 0)
	if c.Leader == p.former && p.missedBySome(c.Replicas) {
		see(history.LeaderReturned, c.Leader, p.since)
	}
	p.former, p.leader, p.since, p.joined = p.leader, c.Leader, w.now, nil
}

// missedBySome reports whether a replica is out of the ISR and has not joined it under the leader.
func (p *partition) missedBySome(replicas []int32) bool {
	return slices.ContainsFunc(replicas, func(id int32) bool {
		return id != p.leader && !slices.Contains(p.isr, id) && !slices.Contains(p.joined, id)
	})
}
