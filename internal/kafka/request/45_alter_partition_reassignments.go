package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// AlterPartitionReassignments asks the controller to move each partition to its target replicas
// (KIP-455). A nil target cancels the move. The response comes before the data has moved.
func AlterPartitionReassignments(
	timeoutMillis int32, partitions []history.TopicPartition,
	targets map[history.TopicPartition][]int32,
) *kmsg.AlterPartitionAssignmentsRequest {
	req := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	req.TimeoutMillis = timeoutMillis
	for _, t := range numbersByTopic(partitions) {
		topic := kmsg.AlterPartitionAssignmentsRequestTopic{Topic: t.Topic}
		for _, number := range t.Partitions {
			move := kmsg.AlterPartitionAssignmentsRequestTopicPartition{Partition: number}
			move.Replicas = targets[history.TopicPartition{Topic: t.Topic, Partition: number}]
			topic.Partitions = append(topic.Partitions, move)
		}
		req.Topics = append(req.Topics, topic)
	}
	return req
}
