package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// SyncGroup follows JoinGroup, and returns the member's assignment. The group's leader sends the
// assignments of all members, and the others send none.
//
// Version 3 has the instance ID (KIP-345). Version 5 repeats the assignor's name (KIP-559).
func SyncGroup(
	member history.Membership, assignor *string, assignments ...kmsg.SyncGroupRequestGroupAssignment,
) *kmsg.SyncGroupRequest {
	return &kmsg.SyncGroupRequest{
		Group:           member.Group,
		Generation:      member.Generation,
		MemberID:        member.Member,
		InstanceID:      nullIfEmpty(member.Instance),
		ProtocolType:    new(consumerProtocol),
		Protocol:        assignor,
		GroupAssignment: assignments,
	}
}

// Assign encodes the assignment of one member.
func Assign(
	memberID string, assignment kmsg.ConsumerMemberAssignment,
) kmsg.SyncGroupRequestGroupAssignment {
	return kmsg.SyncGroupRequestGroupAssignment{
		MemberID:         memberID,
		MemberAssignment: assignment.AppendTo(nil),
	}
}

// AssignNothing gives no partition to each member that the response lists. Only the response to
// the group's leader lists any.
func AssignNothing(joined *kmsg.JoinGroupResponse) []kmsg.SyncGroupRequestGroupAssignment {
	var assignments []kmsg.SyncGroupRequestGroupAssignment
	for _, m := range joined.Members {
		assignments = append(assignments, Assign(m.MemberID, kmsg.ConsumerMemberAssignment{}))
	}
	return assignments
}
