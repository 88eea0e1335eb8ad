package situation

import (
	"cmp"
	"fmt"
	"iter"
	"slices"

	"soak/history"
)

// incarnation is a topic from its creation to its deletion. Its first partition stands for it.
type incarnation struct {
	name             string
	created, deleted int64
	replicas         []int32
	inSync           map[int32]int64 // when each replica was last reported in the ISR
	before           *incarnation    // of the same name
}

// topics follows the creation and deletion of all topics.
type topics struct {
	newest    map[string]*incarnation
	recreated []*incarnation
}

func (t *topics) change(at int64, c *history.PartitionChange) {
	if c.Partition != 0 {
		return
	}
	now := t.newest[c.Topic]
	if c.Gone {
		if now != nil {
			now.deleted = at
		}
		return
	}
	if now == nil || now.deleted != 0 {
		now = &incarnation{name: c.Topic, created: at, replicas: c.Replicas, inSync: map[int32]int64{}, before: now}
		if t.newest == nil {
			t.newest = map[string]*incarnation{}
		}
		if t.newest[c.Topic] = now; now.before != nil {
			t.recreated = append(t.recreated, now)
		}
	}
	for _, id := range c.ISR {
		now.inSync[id] = at
	}
}

// missed yields the topics that were created again during a fault, each with a node of the fault
// that is to hold it and still has the old one on its disk.
func (t *Timeline) missed(f *history.Fault) iter.Seq2[*incarnation, int32] {
	return func(yield func(*incarnation, int32) bool) {
		w, ok := t.away(f)
		for _, topic := range t.topics.recreated {
			if !ok || !w.Has(topic.created) {
				continue
			}
			old := topic.before
			for old != nil && old.created > f.Asked {
				old = old.before
			}
			if old == nil || !w.Has(old.deleted) {
				continue
			}
			for _, id := range f.Nodes {
				if slices.Contains(old.replicas, id) && slices.Contains(topic.replicas, id) && !yield(topic, id) {
					return
				}
			}
		}
	}
}

func (t *Timeline) topicRecreated(f *history.Fault) (string, bool) {
	for topic, node := range t.missed(f) {
		return fmt.Sprintf("%s was deleted and created again while n%d was unavailable", topic.name, node), true
	}
	return "", false
}

func (t *Timeline) recreatedRejoin(f *history.Fault) (string, bool) {
	for topic, node := range t.missed(f) {
		hadTime := cmp.Or(topic.deleted, t.Now)-f.Healed > int64(t.Bounds.InSync)
		if f.Healed != 0 && (topic.inSync[node] > f.HealAsked || hadTime) {
			return fmt.Sprintf("n%d came back to %s, which was deleted and created again in its absence", node, topic.name), true
		}
	}
	return "", false
}
