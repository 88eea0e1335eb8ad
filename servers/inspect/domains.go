package inspect

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

// Domain is a rack, broker or disk whose failure would do harm now. Partitions that are broken
// already are not counted.
type Domain struct {
	Kind string `json:"kind"` // rack, broker or disk
	Name string `json:"name"` // "a", "2", "/data/1 of broker 2"

	Lost      []string `json:"lost,omitempty"`      // partitions that have no replica in sync elsewhere
	Stopped   []string `json:"stopped,omitempty"`   // other partitions, which would refuse writes with acks=all
	Elections bool     `json:"elections,omitempty"` // the controllers would lose their majority
}

// String says what happens without it.
func (d Domain) String() string {
	var harms []string
	if len(d.Lost) > 0 {
		harms = append(harms, have(len(d.Lost), "partition", "loses its only in-sync replica", "lose their only in-sync replica"))
	}
	if len(d.Stopped) > 0 {
		harms = append(harms, have(len(d.Stopped), "partition", "refuses writes", "refuse writes"))
	}
	if d.Elections {
		harms = append(harms, "the controllers lose their majority")
	}
	return d.Kind + " " + d.Name + ": " + strings.Join(harms, ", ")
}

// needs is how many replicas of a partition must be in sync for a write with acks=all.
func (c *cluster) needs(t *topic, p *partition) int {
	n, _ := c.minISR(t)
	if !c.release.before(3, 7) {
		n = min(n, len(p.replicas)) // newer brokers never ask for more than there are
	}
	return max(1, n)
}

// without finds the harm of each domain. domainOf is that of a replica, "" for none.
func (c *cluster) without(kind string, domainOf func(history.TopicPartition, int32) string) map[string]*Domain {
	all := map[string]*Domain{}
	for i := range c.topics {
		t := &c.topics[i]
		needs := map[int]int{} // by the number of replicas: a topic has thousands of like partitions
		for j := range t.partitions {
			p, at := &t.partitions[j], t.at(t.partitions[j].id)
			if needs[len(p.replicas)] == 0 {
				needs[len(p.replicas)] = c.needs(t, p)
			}
			held := map[string]int{}
			for _, id := range p.isr {
				held[domainOf(at, id)]++
			}
			for name, n := range held {
				left, need := len(p.isr)-n, needs[len(p.replicas)]
				if name == "" || p.leader < 0 || left > 0 && (left >= need || len(p.isr) < need) {
					continue
				}
				if all[name] == nil {
					all[name] = &Domain{Kind: kind, Name: name}
				}
				if left == 0 {
					all[name].Lost = append(all[name].Lost, at.String())
				} else {
					all[name].Stopped = append(all[name].Stopped, at.String())
				}
			}
		}
	}
	return all
}

// losesQuorum lists the domains that hold more controllers than may fail, with those controllers.
func (c *cluster) losesQuorum(domainOf func(int32) string, late []int32) map[string][]int32 {
	if c.quorum == nil {
		return nil
	}
	held := map[string][]int32{}
	for _, id := range c.quorum.Voters {
		if name := domainOf(id); name != "" && !slices.Contains(late, id) {
			held[name] = append(held[name], id)
		}
	}
	maps.DeleteFunc(held, func(_ string, voters []int32) bool { return len(voters)+len(late) <= (len(c.quorum.Voters)-1)/2 })
	return held
}

// domains lists those that do harm: racks, then brokers, then disks.
func (c *cluster) domains() (all []Domain) {
	racks := c.racks()
	rackOf := func(id int32) string { return racks[id] }
	brokerOf := func(id int32) string {
		if !slices.ContainsFunc(c.brokers, func(b Broker) bool { return b.ID == id }) {
			return ""
		}
		return strconv.Itoa(int(id))
	}
	var late []int32
	if c.quorum != nil {
		late = c.quorum.Late
	}
	add := func(kind string, found map[string]*Domain, quorum map[string][]int32) {
		for name := range quorum {
			if found[name] == nil {
				found[name] = &Domain{Kind: kind, Name: name}
			}
			found[name].Elections = true
		}
		for _, name := range slices.SortedFunc(maps.Keys(found), byLength) {
			all = append(all, *found[name])
		}
	}
	add("rack", c.without("rack", func(_ history.TopicPartition, id int32) string { return rackOf(id) }), c.losesQuorum(rackOf, late))
	add("broker", c.without("broker", func(_ history.TopicPartition, id int32) string { return brokerOf(id) }), c.losesQuorum(brokerOf, late))
	add("disk", c.without("disk", func(p history.TopicPartition, id int32) string { return c.placed[id][p] }), nil)
	return all
}

// byLength puts broker 9 before broker 10.
func byLength(a, b string) int {
	if len(a) != len(b) {
		return len(a) - len(b)
	}
	return strings.Compare(a, b)
}

// askPlaces learns which disk holds each replica that its partition cannot spare. With one disk, a
// broker and its disk are the same domain.
func (l *looker) askPlaces(ctx context.Context) {
	disks := map[int32]int{}
	for _, d := range l.c.disks {
		disks[d.broker]++
	}
	needed := map[int32][]history.TopicPartition{}
	for i := range l.c.topics {
		t := &l.c.topics[i]
		for j := range t.partitions {
			p := &t.partitions[j]
			for _, id := range p.isr {
				if disks[id] > 1 && len(p.isr) <= l.c.needs(t, p) {
					needed[id] = append(needed[id], t.at(p.id))
				}
			}
		}
	}
	l.c.placed = map[int32]map[history.TopicPartition]string{}
	l.eachBroker(kmsg.DescribeLogDirs, func(broker int32) {
		if len(needed[broker]) == 0 {
			return
		}
		resp, err := request.DescribeLogDirs(needed[broker]...).RequestWith(ctx, l.broker(broker))
		if err != nil {
			l.gapOf("what each disk holds", err, seeCluster)
			return
		}
		placed := map[history.TopicPartition]string{}
		for _, r := range request.StoredReplicas(resp) {
			if !r.Future {
				placed[r.TopicPartition] = fmt.Sprintf("%s of broker %d", r.Dir, broker)
			}
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		l.c.placed[broker] = placed
	})
}
