package request

import "github.com/twmb/franz-go/pkg/kmsg"

// CreatePartitions adds partitions to topics (KIP-195). It is for the controller, which responds
// with INVALID_PARTITIONS if a topic has that many already.

// CreatePartitions grows a topic to a total number of partitions.
func CreatePartitions(timeoutMillis int32, topic string, total int32) *kmsg.CreatePartitionsRequest {
	return &kmsg.CreatePartitionsRequest{
		TimeoutMillis: timeoutMillis,
		Topics:        []kmsg.CreatePartitionsRequestTopic{{Topic: topic, Count: total}},
	}
}
