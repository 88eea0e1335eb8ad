package situation

import (
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/text/english"
)

func (t *Timeline) failover(f *history.Fault) (string, bool) {
	w, ok := t.away(f)
	if !ok {
		return "", false
	}
	w.From = f.Asked // a node that stops in order hands over before it is gone
	for _, topic := range t.Topics {
		for n := range topic.Partitions {
			p := Partition{topic.Name, n}
			old := t.stateAt(p, f.Asked).leader
			if !slices.Contains(f.Nodes, old) {
				continue
			}
			for _, s := range t.states[p] {
				if w.Has(s.since) && s.leader >= 0 && !slices.Contains(f.Nodes, s.leader) {
					return fmt.Sprintf("n%d took over %s from n%d", s.leader, p, old), true
				}
			}
		}
	}
	return "", false
}

func (t *Timeline) raftFailover(f *history.Fault) (string, bool) {
	w, ok := t.away(f)
	if !ok || !f.OnRaftLeader {
		return "", false
	}
	w.From = f.Asked
	for _, e := range t.elections {
		if w.Has(e.time) && !slices.Contains(f.Nodes, e.node) {
			return fmt.Sprintf("n%d became active controller without %s", e.node, english.Nodes(f.Nodes, ", ")), true
		}
	}
	return "", false
}

// longOutage is a fault by which the checker progress can judge.
func (t *Timeline) longOutage(f *history.Fault) (string, bool) {
	w, ok := t.away(f)
	if !ok || !slices.Contains(chaos.Simple(), f.Kind) || !history.Minority(f.Nodes, t.Nodes, t.Controllers) {
		return "", false
	}
	for _, other := range t.Faults {
		if other != f && other.Asked != 0 && other.Hinders(history.PlainWrite()...) && (other.Healed == 0 || other.Healed > f.Asked) {
			w.To = min(w.To, other.Asked)
		}
	}
	lasted := time.Duration(w.Length())
	return fmt.Sprintf("%s stayed unavailable for %s", english.Nodes(f.Nodes, ", "), lasted.Round(time.Second)), lasted >= t.Bounds.Outage
}
