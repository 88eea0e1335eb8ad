package request

import "github.com/twmb/franz-go/pkg/kmsg"

// CreatePartitions asks the controller to grow a topic to a total number of partitions (KIP-195). A
// topic that has so many already gets INVALID_PARTITIONS.
func CreatePartitions(timeoutMillis int32, topic string, total int32) *kmsg.CreatePartitionsRequest {
	return &kmsg.CreatePartitionsRequest{
		TimeoutMillis: timeoutMillis,
		Topics:        []kmsg.CreatePartitionsRequestTopic{{Topic: topic, Count: total}},
	}
}
