package situation

import (
	"fmt"
	"slices"

	"soak/history"
	"soak/internal/text/english"
)

// adding are the replicas that a partition has gained, until they are in sync for the first time.
// Brokers' answers show that as well as a metadata log does.
func (s leaderState) adding(replicas, isr []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(replicas), func(id int32) bool {
		return slices.Contains(isr, id) || slices.Contains(s.replicas, id) && !slices.Contains(s.added, id)
	})
}

// moveDisturbed: f kept a replica's node away while the partition was gaining one.
func (t *Timeline) moveDisturbed(f *history.Fault) (string, bool) {
	w, ok := t.away(f)
	if !ok {
		return "", false
	}
	for _, topic := range t.Topics {
		for n := range topic.Partitions {
			p := Partition{topic.Name, n}
			for i, s := range t.states[p] {
				over := i+1 < len(t.states[p]) && t.states[p][i+1].since <= w.From
				hit := slices.ContainsFunc(f.Nodes, func(id int32) bool { return slices.Contains(s.replicas, id) })
				moving := len(s.added) > 0 && !over && s.since <= w.To
				if moving && hit {
					return fmt.Sprintf("%s was moving to %s while %s was unavailable", p, english.Nodes(s.added, ", "), english.Nodes(f.Nodes, ", ")), true
				}
			}
		}
	}
	return "", false
}
