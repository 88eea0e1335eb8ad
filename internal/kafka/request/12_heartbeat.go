package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// Heartbeat keeps a member of a classic group alive. The response's error code says when it must
// join again. Version 3 has the instance ID (KIP-345).
func Heartbeat(member history.Membership) *kmsg.HeartbeatRequest {
	return &kmsg.HeartbeatRequest{
		Group:      member.Group,
		Generation: member.Generation,
		MemberID:   member.Member,
		InstanceID: nullIfEmpty(member.Instance),
	}
}
