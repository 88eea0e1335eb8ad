package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// topicPartitions is a topic with some of its partitions. It converts to each kmsg type that has
// these fields.
type topicPartitions struct {
	Topic       string
	Partitions  []int32
	UnknownTags kmsg.Tags
}

// numbersByTopic groups partitions by topic. Topics keep the order of their first appearance.
func numbersByTopic(partitions []history.TopicPartition) []topicPartitions {
	var topics []topicPartitions
	index := map[string]int{}
	for _, p := range partitions {
		i, seen := index[p.Topic]
		if !seen {
			i = len(topics)
			index[p.Topic] = i
			topics = append(topics, topicPartitions{Topic: p.Topic})
		}
		topics[i].Partitions = append(topics[i].Partitions, p.Partition)
	}
	return topics
}
