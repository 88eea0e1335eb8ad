package request

import "github.com/twmb/franz-go/pkg/kmsg"

// ShareGroupDescribe is DescribeGroups for share groups (KIP-932).
func ShareGroupDescribe(groups ...string) *kmsg.ShareGroupDescribeRequest {
	return &kmsg.ShareGroupDescribeRequest{GroupIDs: groups}
}
