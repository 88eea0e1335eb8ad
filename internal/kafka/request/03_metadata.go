package request

import (
	"iter"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// Metadata asks for the brokers, and for the leaders, replicas and ISRs of these topics, which may
// be none. Any broker responds from its own cache, which may be stale.
//
// In version 0, no topics means all. Version 4 can forbid auto-creation, as this request does;
// older ones may create the topics. Version 7 has leader epochs (KIP-320), and 10 topic IDs
// (KIP-516).
func Metadata(topics ...string) *kmsg.MetadataRequest {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = make([]kmsg.MetadataRequestTopic, len(topics)) // nil would mean all
	for i, name := range topics {
		req.Topics[i].Topic = &name
	}
	return req
}

// MetadataOfAll asks for the brokers and for all topics that the user may describe.
func MetadataOfAll() *kmsg.MetadataRequest { return kmsg.NewPtrMetadataRequest() }

// BrokerIDs lists the live brokers, in the order of the response.
func BrokerIDs(resp *kmsg.MetadataResponse) []int32 {
	var ids []int32
	for _, b := range resp.Brokers {
		ids = append(ids, b.NodeID)
	}
	return ids
}

// BrokerAddress returns the host:port that a broker advertises.
func BrokerAddress(b kmsg.MetadataResponseBroker) string {
	port := strconv.Itoa(int(b.Port))
	if strings.Contains(b.Host, ":") { // IPv6; net.JoinHostPort is not for pure packages
		return "[" + b.Host + "]:" + port
	}
	return b.Host + ":" + port
}

// TopicMetadata finds a topic in a response. It returns nil if the response does not name the
// topic. The caller must check the topic's error code.
func TopicMetadata(resp *kmsg.MetadataResponse, name string) *kmsg.MetadataResponseTopic {
	for i, t := range resp.Topics {
		if t.Topic != nil && *t.Topic == name {
			return &resp.Topics[i]
		}
	}
	return nil
}

// PartitionMetadata iterates over all partitions in a response, whatever their error codes. It
// skips topics without a name.
func PartitionMetadata(
	resp *kmsg.MetadataResponse,
) iter.Seq2[history.TopicPartition, kmsg.MetadataResponseTopicPartition] {
	return func(yield func(history.TopicPartition, kmsg.MetadataResponseTopicPartition) bool) {
		for _, t := range resp.Topics {
			if t.Topic == nil {
				continue
			}
			for _, p := range t.Partitions {
				if !yield(history.TopicPartition{Topic: *t.Topic, Partition: p.Partition}, p) {
					return
				}
			}
		}
	}
}
