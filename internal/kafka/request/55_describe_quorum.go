package request

import "github.com/twmb/franz-go/pkg/kmsg"

// DescribeQuorum asks for the voters and observers of the KRaft metadata log (KIP-595). Brokers
// forward it to the quorum's leader. Version 1 returns the time of each last fetch (KIP-836).
func DescribeQuorum() *kmsg.DescribeQuorumRequest {
	return &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{{
		Topic:      MetadataTopic,
		Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{Partition: 0}},
	}}}
}

// MetadataTopic is the name of the KRaft metadata log. It has only partition 0.
const MetadataTopic = "__cluster_metadata"
