package attached

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// listGroups returns the groups of runs that the user may see, by the run's id. After an error it
// still has those of the brokers that answered.
func (n naming) listGroups(ctx context.Context, client *kgo.Client) (found map[string][]kmsg.ListGroupsResponseGroup, failed error) {
	found = map[string][]kmsg.ListGroupsResponseGroup{}
	for _, shard := range client.RequestSharded(ctx, kmsg.NewPtrListGroupsRequest()) {
		resp, _ := shard.Resp.(*kmsg.ListGroupsResponse)
		if shard.Err == nil {
			shard.Err = kerr.ErrorForCode(resp.ErrorCode)
		}
		if shard.Err != nil {
			failed = fmt.Errorf("listing the groups: %w", shard.Err)
			continue
		}
		for _, g := range resp.Groups {
			if run := n.runOf(g.Group); run != "" {
				found[run] = append(found[run], g)
			}
		}
	}
	return found, failed
}

// removeGroup tries once to delete a group. Kafka deletes only an empty one, and a crashed member
// stays until its session expires, so members are made to leave.
func removeGroup(ctx context.Context, client *kgo.Client, group string) error {
	err := deleteGroup(ctx, client, group)
	if errors.Is(err, kerr.NonEmptyGroup) {
		dismissClassic(ctx, client, group)
		dismissConsumers(ctx, client, group)
		err = deleteGroup(ctx, client, group)
	}
	if err != nil {
		return fmt.Errorf("deleting the group %s: %w", group, err)
	}
	return nil
}

func deleteGroup(ctx context.Context, client *kgo.Client, group string) error {
	req := kmsg.NewPtrDeleteGroupsRequest()
	req.Groups = []string{group}
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	for _, g := range resp.Groups {
		if g.ErrorCode != kerr.GroupIDNotFound.Code {
			err = kerr.ErrorForCode(g.ErrorCode)
		}
	}
	return err
}

// dismissClassic has the members of a classic group leave, static ones too. The next deletion shows
// what came of it.
func dismissClassic(ctx context.Context, client *kgo.Client, group string) {
	describe := kmsg.NewPtrDescribeGroupsRequest()
	describe.Groups = []string{group}
	resp, err := describe.RequestWith(ctx, client)
	if err != nil || len(resp.Groups) != 1 || len(resp.Groups[0].Members) == 0 {
		return
	}
	leave := kmsg.NewPtrLeaveGroupRequest()
	leave.Group = group
	for _, m := range resp.Groups[0].Members {
		leave.Members = append(leave.Members, kmsg.LeaveGroupRequestMember{MemberID: m.MemberID, InstanceID: m.InstanceID})
	}
	_, _ = leave.RequestWith(ctx, client)
}

// leaveForGood is the epoch by which a member of a KIP-848 group leaves, even a static one.
const leaveForGood = -1

// dismissConsumers does the same for a group of KIP-848.
func dismissConsumers(ctx context.Context, client *kgo.Client, group string) {
	describe := kmsg.NewPtrConsumerGroupDescribeRequest()
	describe.Groups = []string{group}
	resp, err := describe.RequestWith(ctx, client)
	if err != nil || len(resp.Groups) != 1 {
		return
	}
	for _, m := range resp.Groups[0].Members {
		leave := kmsg.NewPtrConsumerGroupHeartbeatRequest()
		leave.Group, leave.MemberID, leave.InstanceID, leave.MemberEpoch = group, m.MemberID, m.InstanceID, leaveForGood
		_, _ = leave.RequestWith(ctx, client)
	}
}

// shareSettings are those that the workload share gives its group. Kafka keeps them when the group
// is deleted.
var shareSettings = []string{"share.auto.offset.reset", "share.isolation.level"}

// removeShareGroup tries once. The settings go first, as only their group leads to them.
func removeShareGroup(ctx context.Context, client *kgo.Client, group string) error {
	settings := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: group}
	for _, name := range shareSettings {
		settings.Configs = append(settings.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Op: kmsg.IncrementalAlterConfigOpDelete})
	}
	req := kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{settings}}
	resp, err := req.RequestWith(ctx, client)
	if err == nil && len(resp.Resources) == 1 {
		err = kerr.ErrorForCode(resp.Resources[0].ErrorCode)
	}
	if err != nil {
		return fmt.Errorf("deleting the settings of the group %s: %w", group, err)
	}
	dismissSharers(ctx, client, group)
	return removeGroup(ctx, client, group)
}

// dismissSharers has the members of a share group leave.
func dismissSharers(ctx context.Context, client *kgo.Client, group string) {
	describe := kmsg.NewPtrShareGroupDescribeRequest()
	describe.GroupIDs = []string{group}
	resp, err := describe.RequestWith(ctx, client)
	if err != nil || len(resp.Groups) != 1 {
		return
	}
	for _, m := range resp.Groups[0].Members {
		leave := kmsg.NewPtrShareGroupHeartbeatRequest()
		leave.GroupID, leave.MemberID, leave.MemberEpoch = group, m.MemberID, leaveForGood
		_, _ = leave.RequestWith(ctx, client)
	}
}
