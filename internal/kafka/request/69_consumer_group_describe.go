package request

import "github.com/twmb/franz-go/pkg/kmsg"

// ConsumerGroupDescribe is DescribeGroups for the groups of KIP-848.
func ConsumerGroupDescribe(groups ...string) *kmsg.ConsumerGroupDescribeRequest {
	return &kmsg.ConsumerGroupDescribeRequest{Groups: groups}
}
