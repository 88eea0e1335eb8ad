package attached

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// electionGrace is how long a partition may lack a leader while enough of its in-sync replicas are
// up. A new ZooKeeper controller announces the live brokers first, and elects leaders after that.
const electionGrace = 10 * time.Second

// harmWatch finds partitions that take no writes although that was not announced.
type harmWatch struct {
	expected map[string]bool      // topics that were announced
	electing map[string]time.Time // since when partitions wait for a leader
}

// endangered names such a partition, "" if there is none.
func (w *harmWatch) endangered(s *State, broken []int32, now time.Time) (first string) {
	electing := map[string]time.Time{}
	for i := range s.Topics {
		t := &s.Topics[i]
		if t.Own() || w.expected[t.Name] {
			continue
		}
		for j := range t.Partitions {
			p := &t.Partitions[j]
			if p.Leader >= 0 && len(p.ISR) >= t.needs(p) {
				continue
			}
			name := fmt.Sprintf("%s-%d", t.Name, p.ID)
			if s.survivors(p, broken) >= t.needs(p) {
				electing[name] = cmp.Or(w.electing[name], now)
				if now.Sub(electing[name]) < electionGrace {
					continue
				}
			}
			first = cmp.Or(first, name)
		}
	}
	w.electing = electing
	return first
}

// survivors counts the in-sync replicas on brokers that are up.
func (s *State) survivors(p *PartitionState, broken []int32) (n int) {
	for _, id := range p.ISR {
		if slices.Contains(s.live, id) && !slices.Contains(broken, id) {
			n++
		}
	}
	return n
}
