package workload

import "soak/history"

// TopicNames lists the names of the topics.
func TopicNames(topics ...history.TopicInfo) (names []string) {
	for _, t := range topics {
		names = append(names, t.Name)
	}
	return names
}

// Partitions lists all partitions of the topics, in order.
func Partitions(topics ...history.TopicInfo) (all []history.TopicPartition) {
	for _, t := range topics {
		for n := range t.Partitions {
			all = append(all, history.TopicPartition{Topic: t.Name, Partition: n})
		}
	}
	return all
}
