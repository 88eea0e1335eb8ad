package request

import "github.com/twmb/franz-go/pkg/kmsg"

// DescribeQuorum lists the voters and observers of the KRaft metadata log (KIP-595). Brokers
// forward it to the quorum's leader.
//
//   - v1: each replica has the time of its last fetch (KIP-836).

// MetadataTopic is the name of the KRaft metadata log. It has only partition 0.
const MetadataTopic = "__cluster_metadata"

// DescribeQuorum asks for the quorum of the metadata log.
func DescribeQuorum() *kmsg.DescribeQuorumRequest {
	return &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{{
		Topic:      MetadataTopic,
		Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{Partition: 0}},
	}}}
}
