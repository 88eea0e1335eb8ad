package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// OffsetDelete asks a group's coordinator to delete the committed offset of a partition (KIP-496).
// It refuses while a member subscribes to the topic.
func OffsetDelete(group string, p history.TopicPartition) *kmsg.OffsetDeleteRequest {
	partitions := []kmsg.OffsetDeleteRequestTopicPartition{{Partition: p.Partition}}
	topics := []kmsg.OffsetDeleteRequestTopic{{Topic: p.Topic, Partitions: partitions}}
	return &kmsg.OffsetDeleteRequest{Group: group, Topics: topics}
}
