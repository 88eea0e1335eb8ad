package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// ListOffsets asks the partitions' leader for the first offset at or after a timestamp.
//
// Version 2 has the isolation level (KIP-98), 4 the leader epoch (KIP-320), 7 MaxTimestamp
// (KIP-734), and 8 EarliestLocal (KIP-405). Version 10 has a timeout, here Kafka's 30 seconds.
func ListOffsets(timestamp int64, partitions ...history.TopicPartition) *kmsg.ListOffsetsRequest {
	req := kmsg.NewPtrListOffsetsRequest()
	req.TimeoutMillis = 30_000
	for _, p := range partitions {
		AddToListOffsets(req, p, timestamp)
	}
	return req
}

// Timestamps that stand for a place in the log.
const (
	Latest        = -1 // the high watermark, or with ReadCommitted the last stable offset
	Earliest      = -2 // the log start offset
	MaxTimestamp  = -3 // the record with the highest timestamp
	EarliestLocal = -4 // the first offset on the broker's own disk
)

// AddToListOffsets adds a partition with a timestamp of its own. It returns the new entry, in which
// the caller may set CurrentLeaderEpoch.
func AddToListOffsets(
	req *kmsg.ListOffsetsRequest, p history.TopicPartition, timestamp int64,
) *kmsg.ListOffsetsRequestTopicPartition {
	if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != p.Topic {
		req.Topics = append(req.Topics, kmsg.ListOffsetsRequestTopic{Topic: p.Topic})
	}
	entry := kmsg.NewListOffsetsRequestTopicPartition()
	entry.Partition, entry.Timestamp = p.Partition, timestamp
	topic := &req.Topics[len(req.Topics)-1]
	topic.Partitions = append(topic.Partitions, entry)
	return &topic.Partitions[len(topic.Partitions)-1]
}

// ReadListOffsets lists each partition's error code and offset.
func ReadListOffsets(resp kmsg.Response) PartitionResults[kmsg.ListOffsetsResponseTopicPartition] {
	var all PartitionResults[kmsg.ListOffsetsResponseTopicPartition]
	for _, t := range orEmpty[kmsg.ListOffsetsResponse](resp).Topics {
		for _, p := range t.Partitions {
			all.add(t.Topic, p.Partition, p)
		}
	}
	return all
}
