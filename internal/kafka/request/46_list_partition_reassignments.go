package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// ListPartitionReassignments asks the controller for all moves of replicas that are in progress
// (KIP-455). Only KRaft brokers forward the request.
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
