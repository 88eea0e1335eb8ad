package request

import "github.com/twmb/franz-go/pkg/kmsg"

// ShareGroupHeartbeat is the one request by which a member of a share group joins, stays and leaves
// (KIP-932). Without topics, the subscription stays as it is. Version 1 came with Kafka 4.1.
func ShareGroupHeartbeat(
	group, memberID string, epoch int32, topics ...string,
) *kmsg.ShareGroupHeartbeatRequest {
	return &kmsg.ShareGroupHeartbeatRequest{
		GroupID:              group,
		MemberID:             memberID,
		MemberEpoch:          epoch,
		SubscribedTopicNames: topics,
	}
}
