package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// AlterPartitionReassignments starts or cancels moves of replicas (KIP-455). It is for the
// controller, which responds before the data has moved. kmsg calls it AlterPartitionAssignments.

// AlterPartitionReassignments moves each partition to its target replicas. A nil target cancels
// the partition's move.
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
