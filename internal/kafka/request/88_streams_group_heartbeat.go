package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// StreamsGroupHeartbeat is ConsumerGroupHeartbeat for the groups of Kafka Streams (KIP-1071). It
// has no topology, so a member cannot join by it.
func StreamsGroupHeartbeat(member history.Membership) *kmsg.StreamsGroupHeartbeatRequest {
	req := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	req.Group, req.MemberEpoch = member.Group, member.Generation
	req.MemberID, req.InstanceID = member.Member, nullIfEmpty(member.Instance)
	return req
}
