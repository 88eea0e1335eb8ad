package request

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// Fetch reads up to maxBytes of records from the partitions that AddToFetch adds. It is a
// consumer's request that reads uncommitted, does not wait, and opens no fetch session.
//
// Version 4 has the isolation level (KIP-98), 7 fetch sessions (KIP-227), and 9 the leader epoch
// (KIP-320). Version 13 names topics by ID (KIP-516): the caller sets each TopicID.
func Fetch(maxBytes int32) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.MaxBytes = maxBytes
	return req
}

// ReadCommitted is the IsolationLevel of Fetch and ListOffsets that stops at open transactions.
const ReadCommitted int8 = 1

// AnyReplica is the ReplicaID of Fetch and ListOffsets that followers serve too. Kafka calls it
// the debugging consumer.
const AnyReplica int32 = -2

// AddToFetch asks for up to maxBytes of a partition, from an offset on. It returns the new entry,
// in which the caller may set CurrentLeaderEpoch.
func AddToFetch(
	req *kmsg.FetchRequest, p history.TopicPartition, offset int64, maxBytes int32,
) *kmsg.FetchRequestTopicPartition {
	if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != p.Topic {
		// A consumer truncates Topics and fills the request again, so reuse the memory behind it.
		req.Topics = slices.Grow(req.Topics, 1)[:n+1]
		req.Topics[n] = kmsg.FetchRequestTopic{Topic: p.Topic, Partitions: req.Topics[n].Partitions[:0]}
	}
	entry := kmsg.NewFetchRequestTopicPartition()
	entry.Partition = p.Partition
	entry.FetchOffset = offset
	entry.PartitionMaxBytes = maxBytes
	topic := &req.Topics[len(req.Topics)-1]
	topic.Partitions = append(topic.Partitions, entry)
	return &topic.Partitions[len(topic.Partitions)-1]
}

// ReadFetch lists each partition's records. It ignores the error code of the whole response.
func ReadFetch(resp kmsg.Response) PartitionResults[kmsg.FetchResponseTopicPartition] {
	var all PartitionResults[kmsg.FetchResponseTopicPartition]
	for _, t := range orEmpty[kmsg.FetchResponse](resp).Topics {
		for _, p := range t.Partitions {
			all.add(t.Topic, p.Partition, p)
		}
	}
	return all
}
