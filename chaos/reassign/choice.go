package reassign

import (
	"maps"
	"slices"

	"soak/history"
	"soak/internal/kafka/state"
	"soak/workloads/gen"
)

// Bounds of what one fault moves. Each round copies all of it, and a long run has large logs.
const (
	mostPartitions = 24
	mostInternal   = 2 // of each internal topic
	mostBytes      = 128 << 20
)

// fewestReplicas is how far a partition is shrunk at most. With one, a single fault could lose
// records that the scenario's replicas would have kept.
const fewestReplicas = 2

// internalTopics hold the state of groups and transactions. Their coordinators move with them.
var internalTopics = []string{"__consumer_offsets", "__transaction_state"}

// choose draws the partitions of a fault from those at rest: those with a replica on a target, or
// any if the targets have none.
func choose(s *sight, topics []string, targets []int32, sizes map[history.TopicPartition]int64, rand *gen.Rand) []history.TopicPartition {
	all := slices.DeleteFunc(slices.SortedFunc(maps.Keys(s.partitions), state.ComparePartitions), func(p history.TopicPartition) bool {
		ours := topics == nil || slices.Contains(topics, p.Topic) || slices.Contains(internalTopics, p.Topic)
		return !ours || s.partitions[p].moving() || len(s.partitions[p].replicas) == 0
	})
	on := slices.DeleteFunc(slices.Clone(all), func(p history.TopicPartition) bool {
		return len(without(targets, s.partitions[p].replicas)) == len(targets)
	})
	if len(on) == 0 {
		on = all
	}
	var chosen []history.TopicPartition
	var bytes int64
	ofTopic := map[string]int{}
	for _, p := range shuffled(on, rand) {
		switch {
		case len(chosen) == mostPartitions, len(chosen) > 0 && bytes+sizes[p] > mostBytes:
		case slices.Contains(internalTopics, p.Topic) && ofTopic[p.Topic] == mostInternal:
		default:
			chosen, bytes = append(chosen, p), bytes+sizes[p]
			ofTopic[p.Topic]++
		}
	}
	slices.SortFunc(chosen, state.ComparePartitions)
	return chosen
}

// away draws replicas for a partition that is at home. Mostly they are without a target. A first
// replica that is new or another makes the leader move.
func away(home, targets, brokers []int32, least int, rand *gen.Rand) []int32 {
	leaving := without(home, without(home, targets))
	if len(leaving) == 0 {
		leaving = home
	}
	staying := without(home, shuffled(leaving, rand)[:1])
	spare := shuffled(without(brokers, home), rand)
	options := [][]int32{slices.Concat(home[1:], home[:1])}
	if len(staying) >= max(least, fewestReplicas) {
		options = append(options, staying, staying, staying, shuffled(staying, rand), shuffled(staying, rand))
	}
	if len(spare) > 0 {
		first, last := slices.Concat(spare[:1], staying), slices.Concat(staying, spare[:1])
		asManyAsPossible := slices.Concat(spare, staying)[:len(home)]
		options = append(options, first, first, first, last, last, asManyAsPossible, slices.Concat(spare[:1], home))
	}
	if len(home) == 1 && len(options) > 1 {
		options = options[1:] // one replica has no other order
	}
	return options[rand.Intn(len(options))]
}

func shuffled[T any](list []T, rand *gen.Rand) []T {
	out := slices.Clone(list)
	for i := len(out) - 1; i > 0; i-- {
		j := rand.Intn(i + 1)
		out[i], out[j] = out[j], out[i]
	}
	return out
}
