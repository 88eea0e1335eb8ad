package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// DescribeProducers asks a replica for the producers that it knows in some partitions, with their
// sequences and open transactions (KIP-664).
func DescribeProducers(partitions ...history.TopicPartition) *kmsg.DescribeProducersRequest {
	req := kmsg.NewPtrDescribeProducersRequest()
	for _, t := range numbersByTopic(partitions) {
		req.Topics = append(req.Topics, kmsg.DescribeProducersRequestTopic(t))
	}
	return req
}

// ReadDescribeProducers lists each partition's error code and producers.
func ReadDescribeProducers(
	resp kmsg.Response,
) PartitionResults[kmsg.DescribeProducersResponseTopicPartition] {
	var all PartitionResults[kmsg.DescribeProducersResponseTopicPartition]
	for _, t := range orEmpty[kmsg.DescribeProducersResponse](resp).Topics {
		for _, p := range t.Partitions {
			all.add(t.Topic, p.Partition, p)
		}
	}
	return all
}
