package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// Produce appends an encoded Batch to a partition, with acks=all. It goes to the leader, which
// waits for its followers for TimeoutMillis: the caller sets that.
//
// Version 3 has record batches and the transactional ID (KIP-98). In version 12 the write adds the
// partition to the transaction (KIP-890). Version 13 names topics by ID (KIP-516).
func Produce(to history.TopicPartition, batch []byte) *kmsg.ProduceRequest {
	req := EmptyProduce()
	AddToProduce(req, to, batch)
	return req
}

// EmptyProduce is Produce without a partition, for AddToProduce to fill.
func EmptyProduce() *kmsg.ProduceRequest {
	const allReplicas = -1
	return &kmsg.ProduceRequest{Acks: allReplicas}
}

// AddToProduce adds a partition's batch to the request.
func AddToProduce(req *kmsg.ProduceRequest, p history.TopicPartition, batch []byte) {
	if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != p.Topic {
		req.Topics = append(req.Topics, kmsg.ProduceRequestTopic{Topic: p.Topic})
	}
	entry := kmsg.ProduceRequestTopicPartition{Partition: p.Partition, Records: batch}
	topic := &req.Topics[len(req.Topics)-1]
	topic.Partitions = append(topic.Partitions, entry)
}

// ReadProduce lists each partition's error code and base offset.
func ReadProduce(resp kmsg.Response) PartitionResults[kmsg.ProduceResponseTopicPartition] {
	var all PartitionResults[kmsg.ProduceResponseTopicPartition]
	for _, t := range orEmpty[kmsg.ProduceResponse](resp).Topics {
		for _, p := range t.Partitions {
			all.add(t.Topic, p.Partition, p)
		}
	}
	return all
}
