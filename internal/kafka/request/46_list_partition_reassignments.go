package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// ListPartitionReassignments lists the moves of replicas that are in progress (KIP-455). It is for
// the controller; only KRaft brokers forward it.

// ListPartitionReassignments asks for the moves of all topics.
func ListPartitionReassignments(timeoutMillis int32) *kmsg.ListPartitionReassignmentsRequest {
	return &kmsg.ListPartitionReassignmentsRequest{TimeoutMillis: timeoutMillis}
}

// Reassignment is a partition's move: its replicas, and which of them are coming and going.
type Reassignment = kmsg.ListPartitionReassignmentsResponseTopicPartition

// Reassignments returns the moves in a response.
func Reassignments(
	resp *kmsg.ListPartitionReassignmentsResponse,
) map[history.TopicPartition]Reassignment {
	moves := map[history.TopicPartition]Reassignment{}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			moves[history.TopicPartition{Topic: t.Topic, Partition: p.Partition}] = p
		}
	}
	return moves
}
