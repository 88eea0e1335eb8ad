package attached

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

// listGroups returns the groups of runs that the user may see, by the run's id. After an error it
// still has those of the brokers that answered.
func (n naming) listGroups(ctx context.Context, client *kgo.Client) (found map[string][]kmsg.ListGroupsResponseGroup, failed error) {
	found = map[string][]kmsg.ListGroupsResponseGroup{}
	for _, shard := range client.RequestSharded(ctx, request.ListGroups()) {
		if err := request.Err(shard.Resp, shard.Err); err != nil {
			failed = fmt.Errorf("listing the groups: %w", err)
			continue
		}
		for _, g := range shard.Resp.(*kmsg.ListGroupsResponse).Groups {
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
		dismiss(ctx, client, group, request.DescribeGroups(group))
		dismiss(ctx, client, group, request.ConsumerGroupDescribe(group))
		err = deleteGroup(ctx, client, group)
	}
	if err != nil {
		return fmt.Errorf("deleting the group %s: %w", group, err)
	}
	return nil
}

func deleteGroup(ctx context.Context, client *kgo.Client, group string) error {
	err := request.Err(client.Request(ctx, request.DeleteGroups(group)))
	if errors.Is(err, kerr.GroupIDNotFound) {
		return nil
	}
	return err
}

// dismiss has the members leave that a description of the group lists, static ones too. The next
// deletion shows what came of it.
func dismiss(ctx context.Context, client *kgo.Client, group string, describe kmsg.Request) {
	if resp, err := client.Request(ctx, describe); err == nil {
		for _, leave := range leaving(group, resp) {
			_, _ = client.Request(ctx, leave)
		}
	}
}

// leaving are the requests by which the members of a classic, a KIP-848 or a share group leave.
func leaving(group string, described kmsg.Response) (all []kmsg.Request) {
	if d, is := described.(*kmsg.DescribeGroupsResponse); is && len(d.Groups) == 1 && len(d.Groups[0].Members) > 0 {
		leave := request.LeaveGroup(history.Membership{Group: group})
		leave.Members = nil // the described ones replace it, with their instance ids as they came
		for _, m := range d.Groups[0].Members {
			leave.Members = append(leave.Members, kmsg.LeaveGroupRequestMember{MemberID: m.MemberID, InstanceID: m.InstanceID})
		}
		all = append(all, leave)
	}
	if d, is := described.(*kmsg.ConsumerGroupDescribeResponse); is && len(d.Groups) == 1 {
		for _, m := range d.Groups[0].Members {
			leave := request.ConsumerGroupHeartbeat(history.Membership{Group: group, Member: m.MemberID})
			leave.InstanceID, leave.MemberEpoch = m.InstanceID, request.LeaveEpoch
			all = append(all, leave)
		}
	}
	if d, is := described.(*kmsg.ShareGroupDescribeResponse); is && len(d.Groups) == 1 {
		for _, m := range d.Groups[0].Members {
			all = append(all, request.ShareGroupHeartbeat(group, m.MemberID, request.LeaveEpoch))
		}
	}
	return all
}

// shareSettings are those that the workload share gives its group. Kafka keeps them when the group
// is deleted.
var shareSettings = []string{"share.auto.offset.reset", "share.isolation.level", "consumer.session.timeout.ms"}

// removeShareGroup tries once. The settings go first, as only their group leads to them.
func removeShareGroup(ctx context.Context, client *kgo.Client, group string) error {
	var deletions []request.ConfigChange
	for _, name := range shareSettings {
		deletions = append(deletions, request.SetConfig(name, ""))
	}
	req := request.IncrementalAlterConfigs(kmsg.ConfigResourceTypeGroupConfig, group, deletions...)
	if err := request.Err(client.Request(ctx, req)); err != nil {
		return fmt.Errorf("deleting the settings of the group %s: %w", group, err)
	}
	dismiss(ctx, client, group, request.ShareGroupDescribe(group))
	return removeGroup(ctx, client, group)
}
