package groups

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// evict removes the members that did not leave: static ones, and crashed ones whose session lasts.
// A group with members cannot be deleted. If this fails, their sessions end by themselves.
func (g *group) evict(ctx context.Context, client kmsg.Requestor) {
	if g.flavour == KIP848 {
		evictKIP848(ctx, client, g.name)
	} else {
		evictClassic(ctx, client, g.name)
	}
}

func evictClassic(ctx context.Context, client kmsg.Requestor, group string) {
	describe := kmsg.NewPtrDescribeGroupsRequest()
	describe.Groups = []string{group}
	resp, err := describe.RequestWith(ctx, client)
	if err != nil {
		return
	}
	for _, g := range resp.Groups {
		for _, m := range g.Members { // one at a time, as before version 3
			req := kmsg.NewPtrLeaveGroupRequest()
			req.Group, req.MemberID = group, m.MemberID
			req.Members = []kmsg.LeaveGroupRequestMember{{MemberID: m.MemberID, InstanceID: m.InstanceID}}
			_, _ = req.RequestWith(ctx, client)
		}
	}
}

func evictKIP848(ctx context.Context, client kmsg.Requestor, group string) {
	describe := kmsg.NewPtrConsumerGroupDescribeRequest()
	describe.Groups = []string{group}
	resp, err := describe.RequestWith(ctx, client)
	if err != nil {
		return
	}
	for _, g := range resp.Groups {
		for _, m := range g.Members {
			_, _ = dismiss(ctx, client, group, m.MemberID)
		}
	}
}

// dismiss leaves a KIP-848 group in a member's name.
func dismiss(ctx context.Context, client kmsg.Requestor, group, member string) (code int16, err error) {
	req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	req.Group, req.MemberID, req.MemberEpoch = group, member, -1
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return 0, err
	}
	return resp.ErrorCode, nil
}
