package request

import "github.com/twmb/franz-go/pkg/kmsg"

// DescribeGroups asks a coordinator for the state and the members of classic groups. An unknown
// group is "Dead" before version 6, and GROUP_ID_NOT_FOUND from then on (KIP-1043).
func DescribeGroups(groups ...string) *kmsg.DescribeGroupsRequest {
	return &kmsg.DescribeGroupsRequest{Groups: groups}
}
