package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// ConsumerGroupHeartbeat is the one request by which a member of a KIP-848 group joins, stays and
// leaves. The member's Generation is its epoch. Version 1 came with Kafka 4.0.
func ConsumerGroupHeartbeat(member history.Membership) *kmsg.ConsumerGroupHeartbeatRequest {
	req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	req.Group, req.MemberEpoch = member.Group, member.Generation
	req.MemberID, req.InstanceID = member.Member, nullIfEmpty(member.Instance)
	return req
}

// LeaveEpoch is the member epoch by which a member of a consumer, share or streams group leaves.
const LeaveEpoch = -1
