package profiles

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"soak/history"
)

const (
	kafkaOffsetCopies   = "offsets.topic.replication.factor"
	kafkaInternalCopies = 3 // the default for each of Kafka's own topics
)

// scaled is the minimum of in-sync replicas with which so many nodes spare as many as the user's
// replicas do. It never falls to 1 for that, which would lose records that the user's keeps.
func scaled(least, replicas, nodes int) int {
	return min(max(least-max(replicas-nodes, 0), min(least, 2)), nodes)
}

// MinISROn is MinISR for the topics of a cluster of so many nodes. It is for before On.
func (l *Laid) MinISROn(nodes int) int {
	return scaled(l.MinISR(), l.governed(l.spec.MinISR)[0], nodes)
}

// governed are the replicas of the topics that a minimum is for; nil for another setting.
func (l *Laid) governed(key string) []int {
	internal := func(key string) int { return cmp.Or(l.number(key), kafkaInternalCopies) }
	switch topic, own := strings.CutSuffix(key, ".min.isr"); {
	case own:
		return []int{internal(topic + ".replication.factor")}
	case key != l.spec.MinISR:
		return nil
	case !l.counts(kafkaOffsetCopies):
		return []int{l.Replication()}
	}
	return []int{cmp.Or(l.Replication(), internal(kafkaOffsetCopies)), internal(kafkaOffsetCopies)}
}

// scale lowers the counts of replicas to a cluster of so many nodes, and the minimums with them.
func (l *Laid) scale(nodes int) {
	tested := map[string]int{}
	for _, key := range l.spec.Copies {
		n, governed := l.number(key), l.governed(key)
		if governed == nil || n == 0 {
			tested[key] = min(n, nodes)
			continue
		}
		for _, replicas := range governed { // one that spares no broker must not come to spare one
			tested[key] = max(tested[key], scaled(n, replicas, nodes))
			if replicas-n > nodes-scaled(n, replicas, nodes) {
				l.fitting = max(l.fitting, replicas)
			}
		}
	}
	for _, key := range l.spec.Copies {
		if n, text := l.number(key), strconv.Itoa(tested[key]); n != tested[key] {
			l.Changed = append(l.Changed, fmt.Sprintf("%s %d to %s", key, n, text))
			l.differ(history.SettingDifference{Kind: history.SettingReplaced, Key: key, Wanted: strconv.Itoa(n), Tested: text})
			l.values[key], l.Taken[key] = text, text
		}
	}
}
