package inspect

import (
	"cmp"
	"fmt"
	"slices"
)

// Reassignment is what kafka-reassign-partitions.sh reads with --reassignment-json-file.
type Reassignment struct {
	Version    int    `json:"version"`
	Partitions []Move `json:"partitions"`
}

// Move names the brokers that a partition shall have.
type Move struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Replicas  []int32 `json:"replicas"`
}

const enoughReplicas = 3

// moreReplicas says how topics get three replicas.
func (c *cluster) moreReplicas() (fix string, commands []string) {
	up, away := len(c.brokers), c.away()
	switch {
	case up >= enoughReplicas:
		return c.reassign("Give each partition three replicas.")
	case up+len(away) >= enoughReplicas:
		return "Start " + brokers(away) + " first. Then Soak can write a file that gives each partition three replicas.", nil
	}
	return fmt.Sprintf("Run three brokers or more: %d up now. Then give each partition three replicas.", up), nil
}

// moves gives three replicas to partitions that have fewer, and a second rack to those that are all in
// one. Replicas that exist stay where they are, as far as that is possible.
func (c *cluster) moves() Reassignment {
	r := Reassignment{Version: 1, Partitions: []Move{}}
	if len(c.brokers) < enoughReplicas {
		return r
	}
	m := mover{brokers: c.brokers, load: map[int32]int{}, racks: c.racks()}
	for _, t := range c.topics {
		for _, p := range t.partitions {
			for _, id := range p.replicas {
				m.load[id]++
			}
		}
	}
	for _, t := range c.topics {
		for _, p := range t.partitions {
			_, moving := c.moving[t.at(p.id)]
			// If reassignments could not be listed, any replica out of sync may belong to one.
			mayBeMoving := c.moving == nil && len(p.isr) < len(p.replicas)
			if moving || mayBeMoving || len(p.replicas) == 0 {
				continue
			}
			replicas := slices.Clone(p.replicas)
			if len(replicas) >= enoughReplicas && m.racks.same(replicas) {
				replicas = replicas[:len(replicas)-1]
				if m.racks.count() >= enoughReplicas { // one in each rack, or the next finding follows
					replicas = replicas[:len(replicas)-1]
				}
			} else if rack := c.crowded(&t, &p, m.racks); rack != "" {
				replicas = m.racks.spread(replicas, rack)
			}
			for len(replicas) < max(enoughReplicas, len(p.replicas)) {
				replicas = append(replicas, m.next(replicas))
			}
			if !slices.Equal(replicas, p.replicas) {
				r.Partitions = append(r.Partitions, Move{t.name, p.id, replicas})
			}
		}
	}
	return r
}

// racks are the racks of the brokers that are up; none if all are in the same one.
type racks map[int32]string

func (c *cluster) racks() racks {
	of, names := racks{}, map[string]bool{}
	for _, b := range c.brokers {
		if b.Rack != "" {
			of[b.ID], names[b.Rack] = b.Rack, true
		}
	}
	if len(names) < 2 {
		return nil
	}
	return of
}

// same reports whether replicas are known to be in one rack, while there are others.
func (r racks) same(replicas []int32) bool {
	first, known := r[replicas[0]]
	return known && !slices.ContainsFunc(replicas, func(id int32) bool { return r[id] != first })
}

// mover chooses brokers for new replicas.
type mover struct {
	brokers []Broker
	racks   racks
	load    map[int32]int // replicas by broker, new ones included
}

// next is the broker for one more replica: in a rack that has none, and with the fewest replicas.
func (m *mover) next(replicas []int32) int32 {
	taken := func(b Broker) int {
		n := 0
		for _, id := range replicas {
			if m.racks[id] == m.racks[b.ID] {
				n++
			}
		}
		return n
	}
	free := slices.DeleteFunc(slices.Clone(m.brokers), func(b Broker) bool { return slices.Contains(replicas, b.ID) })
	best := slices.MinFunc(free, func(a, b Broker) int {
		return cmp.Or(taken(a)-taken(b), m.load[a.ID]-m.load[b.ID], cmp.Compare(a.ID, b.ID))
	})
	m.load[best.ID]++
	return best.ID
}
