package situation

import (
	"fmt"
	"slices"

	"soak/chaos"
	"soak/history"
)

// lossyReplicaFirst: f took the other replicas away, and still keeps them away when the last one
// is back from a power loss.
func (t *Timeline) lossyReplicaFirst(f *history.Fault) (string, bool) {
	away, _ := t.away(f)
	for _, loss := range t.Faults {
		if !chaos.KindOf(loss.Kind).CutsPower() || loss.Healed == 0 || away.To-loss.Healed < int64(electionGrace) {
			continue
		}
		sentence, ok := t.inEveryTopic(func(p Partition) (string, bool) {
			s, ok := t.takenBy(loss, p)
			outcome := "was not elected"
			if t.stateAt(p, away.To).leader == s.node {
				outcome = "led again"
			}
			return fmt.Sprintf("%s, then lost its power; it came back first, and %s", s, outcome), ok && slices.Contains(s.others, f)
		})
		if ok {
			return sentence, true
		}
	}
	return "", false
}
