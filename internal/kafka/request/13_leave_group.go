package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// LeaveGroup removes members from a group, without waiting for their sessions to end.
//
// Versions before 3 remove only the first member, and have no instance ID (KIP-345).
func LeaveGroup(first history.Membership, others ...history.Membership) *kmsg.LeaveGroupRequest {
	req := &kmsg.LeaveGroupRequest{Group: first.Group, MemberID: first.Member}
	for _, m := range append([]history.Membership{first}, others...) {
		entry := kmsg.LeaveGroupRequestMember{MemberID: m.Member, InstanceID: nullIfEmpty(m.Instance)}
		req.Members = append(req.Members, entry)
	}
	return req
}
