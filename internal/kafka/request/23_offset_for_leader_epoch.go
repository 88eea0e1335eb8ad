package request

import "github.com/twmb/franz-go/pkg/kmsg"

// OffsetForLeaderEpoch asks the leader of a topic's partitions where leader epochs end (KIP-101).
// A consumer finds by it that the log was truncated.
//
// Version 2 has the current leader epoch (KIP-320), and 3 the replica ID, here a consumer's.
func OffsetForLeaderEpoch(topic string, queries ...EpochQuery) *kmsg.OffsetForLeaderEpochRequest {
	const consumer = -1
	topics := []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: topic, Partitions: queries}}
	return &kmsg.OffsetForLeaderEpochRequest{ReplicaID: consumer, Topics: topics}
}

// EpochQuery asks where LeaderEpoch ends in a Partition. The leader must be in CurrentLeaderEpoch,
// unless that is -1.
type EpochQuery = kmsg.OffsetForLeaderEpochRequestTopicPartition

// ReadOffsetForLeaderEpoch lists each partition's error code, epoch and end offset.
func ReadOffsetForLeaderEpoch(
	resp kmsg.Response,
) PartitionResults[kmsg.OffsetForLeaderEpochResponseTopicPartition] {
	var all PartitionResults[kmsg.OffsetForLeaderEpochResponseTopicPartition]
	for _, t := range orEmpty[kmsg.OffsetForLeaderEpochResponse](resp).Topics {
		for _, p := range t.Partitions {
			all.add(t.Topic, p.Partition, p)
		}
	}
	return all
}
