package request

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// JoinGroup enters a consumer into a classic group. The coordinator responds when all members have
// joined, or after the rebalance timeout. A new member's ID is empty.
//
// Version 1 has the rebalance timeout (KIP-62). From version 4 on, a new member first gets
// MEMBER_ID_REQUIRED with an ID, and joins again (KIP-394). Version 5 has static members (KIP-345).
func JoinGroup(
	member history.Membership, session, rebalance time.Duration,
	protocols ...kmsg.JoinGroupRequestProtocol,
) *kmsg.JoinGroupRequest {
	return &kmsg.JoinGroupRequest{
		Group:                  member.Group,
		MemberID:               member.Member,
		InstanceID:             nullIfEmpty(member.Instance),
		SessionTimeoutMillis:   int32(session.Milliseconds()),
		RebalanceTimeoutMillis: int32(rebalance.Milliseconds()),
		ProtocolType:           consumerProtocol,
		Protocols:              protocols,
	}
}

const consumerProtocol = "consumer"

// Subscribe is the protocol of a consumer that offers an assignor, such as "range", for topics.
func Subscribe(assignor string, topics ...string) kmsg.JoinGroupRequestProtocol {
	return JoinProtocol(assignor, kmsg.ConsumerMemberMetadata{Topics: topics})
}

// JoinProtocol is Subscribe for a subscription that has more than topics.
func JoinProtocol(
	assignor string, subscription kmsg.ConsumerMemberMetadata,
) kmsg.JoinGroupRequestProtocol {
	return kmsg.JoinGroupRequestProtocol{Name: assignor, Metadata: subscription.AppendTo(nil)}
}

// ReadJoinGroup returns the member ID and the generation that a dynamic member was given.
func ReadJoinGroup(resp kmsg.Response, group string) history.Membership {
	joined := orEmpty[kmsg.JoinGroupResponse](resp)
	return history.Membership{Group: group, Member: joined.MemberID, Generation: joined.Generation}
}

// Member names a member as requests and responses do: the instance ID of a dynamic member is nil.
func Member(group, memberID string, instanceID *string) history.Membership {
	return history.Membership{Group: group, Member: memberID, Instance: Text(instanceID)}
}
