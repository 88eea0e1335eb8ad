package app

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/kafka/request"
	"soak/internal/kafka/state"
	"soak/internal/kafka/tap"
	"soak/workloads/app/internal/traffic"
)

const (
	adminWithin = time.Minute // for a request with its retries: a node may be down
	adminRound  = 5 * time.Second
	adminAgain  = 100 * time.Millisecond
	pollEvery   = 500 * time.Millisecond
)

// admin sends the workload's own requests. One goroutine uses it.
type admin struct {
	*kadm.Client
	client  *kgo.Client
	options []kgo.Opt // of any client of the workload
	made    time.Time // the client

	polled   []history.PartitionOffset
	polledAt time.Time
}

func newAdmin(env Env, clientID string) (*admin, error) {
	a := &admin{options: slices.Clip(append(append([]kgo.Opt{tap.FranzDialer(nil)}, env.Options...),
		kgo.SeedBrokers(env.Brokers...), kgo.ClientID(clientID), kgo.DisableClientMetrics(), kgo.MetadataMinAge(adminAgain),
		kgo.RetryBackoffFn(func(int) time.Duration { return adminAgain }),
	))}
	if err := a.connect(); err != nil {
		return nil, fmt.Errorf("making a client: %w", err)
	}
	return a, nil
}

func (a *admin) connect() error {
	client, err := kgo.NewClient(a.options...)
	if err == nil {
		a.client, a.Client, a.made = client, kadm.NewClient(client), time.Now()
	}
	return err
}

func (a *admin) close() { a.client.Close() }

// round is one try of a step. After a failure the next has a new client: franz-go keeps asking a
// coordinator that it cannot dial.
func (a *admin) round(ctx context.Context, step func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, adminRound)
	defer cancel()
	err := step(ctx)
	if old := a.client; err != nil && time.Since(a.made) > time.Second && a.connect() == nil {
		old.Close()
	}
	return err
}

// retry repeats a step until it succeeds.
func (a *admin) retry(ctx context.Context, doing string, step func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, adminWithin)
	defer cancel()
	for {
		err := a.round(ctx, step)
		if err == nil {
			return nil
		}
		if concurrent.Sleep(ctx, adminAgain) != nil {
			return fmt.Errorf("%s: %w", doing, err)
		}
	}
}

// prepare has the cluster create its log of offsets, which would slow the application's start. It
// returns the topics' names by their ids.
func (a *admin) prepare(ctx context.Context) (map[[16]byte]string, error) {
	first, cancel := context.WithTimeout(ctx, 2*adminRound)
	defer cancel()
	_, _ = a.FetchOffsets(first, "soak-app") // a server without groups may still do
	names := map[[16]byte]string{}
	return names, a.retry(ctx, "listing the topics", func(ctx context.Context) error {
		m, err := a.Metadata(ctx)
		for name, t := range m.Topics {
			names[t.ID] = name
		}
		return err
	})
}

// topicName resolves the id by which the traffic names a topic that was created during the test.
// A name stays as it is.
func (a *admin) topicName(ctx context.Context, nameOrID string) string {
	name := nameOrID
	_ = a.retry(ctx, "listing the topics", func(ctx context.Context) error { // else its records count as missing
		m, err := a.Metadata(ctx)
		for _, t := range m.Topics {
			if hex.EncodeToString(t.ID[:]) == nameOrID {
				name = t.Topic
			}
		}
		return err
	})
	return name
}

// commits returns the committed offsets of some topics. Of several groups, the lowest counts.
func (a *admin) commits(ctx context.Context, groups, topics []string) (all []history.PartitionOffset, err error) {
	err = a.retry(ctx, "fetching the application's offsets", func(ctx context.Context) error {
		all, err = a.fetchCommits(ctx, groups, topics)
		return err
	})
	return all, err
}

// polledCommits is commits for a loop. It asks seldom, and keeps the last answer if that fails.
func (a *admin) polledCommits(ctx context.Context, groups, topics []string) []history.PartitionOffset {
	if time.Since(a.polledAt) > pollEvery {
		_ = a.round(ctx, func(ctx context.Context) error {
			all, err := a.fetchCommits(ctx, groups, topics)
			if err == nil {
				a.polled = all
			}
			return err
		})
		a.polledAt = time.Now()
	}
	return a.polled
}

func (a *admin) fetchCommits(ctx context.Context, groups, topics []string) (all []history.PartitionOffset, err error) {
	for _, group := range groups {
		offsets, err := a.FetchOffsets(ctx, group)
		if err = cmp.Or(err, offsets.Error()); err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
			return nil, err
		}
		offsets.Each(func(o kadm.OffsetResponse) {
			if o.At >= 0 && slices.Contains(topics, o.Topic) {
				all = append(all, history.PartitionOffset{TopicPartition: history.TopicPartition{Topic: o.Topic, Partition: o.Partition}, Offset: o.At})
			}
		})
	}
	slices.SortFunc(all, func(a, b history.PartitionOffset) int {
		return cmp.Or(state.ComparePartitions(a.TopicPartition, b.TopicPartition), cmp.Compare(a.Offset, b.Offset))
	})
	return slices.CompactFunc(all, func(a, b history.PartitionOffset) bool { return a.TopicPartition == b.TopicPartition }), nil
}

// evict removes those members of a classic group, or of one of KIP-848, that are dead. It counts
// them.
func (a *admin) evict(ctx context.Context, group string, dead func(id string) bool) (evicted int, err error) {
	find := func(ctx context.Context) ([]history.Membership, error) {
		all, err := a.members(ctx, group)
		return slices.DeleteFunc(all, func(m history.Membership) bool { return !dead(m.Member) }), err
	}
	err = a.retry(ctx, "removing the dead members of the group "+group, func(ctx context.Context) error {
		members, err := find(ctx)
		if err != nil || len(members) == 0 {
			return err
		}
		evicted += len(members)
		leave := request.LeaveGroup(members[0], members[1:]...)
		if _, err := leave.RequestWith(ctx, a.client); err != nil {
			return err
		}
		if members, err = find(ctx); len(members) > 0 {
			return errors.New("it still has members")
		}
		return err
	})
	return evicted, err
}

// leaveAs sends the last heartbeat of a dead member of a streams group or a share group. These
// know no LeaveGroup.
func (a *admin) leaveAs(ctx context.Context, m traffic.Member) error {
	var leave kmsg.Request = request.ShareGroupHeartbeat(m.Group, m.ID, request.LeaveEpoch)
	if m.Heartbeat != kmsg.ShareGroupHeartbeat {
		member := request.Member(m.Group, m.ID, m.Instance)
		member.Generation = request.LeaveEpoch
		leave = request.StreamsGroupHeartbeat(member)
	}
	return a.retry(ctx, "removing a dead member of the group "+m.Group, func(ctx context.Context) error {
		found := a.FindGroupCoordinators(ctx, m.Group)[m.Group]
		if found.Err != nil {
			return found.Err
		}
		resp, err := a.client.Broker(int(found.NodeID)).Request(ctx, leave)
		if err != nil {
			return err
		}
		if err := request.Err(resp, nil); kerr.IsRetriable(err) {
			return err
		}
		return nil // after any other error it has left already, or its session ends it
	})
}

// members lists those of a classic group, or of one of KIP-848.
func (a *admin) members(ctx context.Context, group string) (all []history.Membership, err error) {
	classic, err := a.DescribeGroups(ctx, group)
	if err = cmp.Or(err, classic[group].Err); err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return nil, err
	}
	for _, m := range classic[group].Members {
		all = append(all, request.Member(group, m.MemberID, m.InstanceID))
	}
	if err == nil && classic[group].State != "Dead" {
		return all, nil
	}
	newer, _ := a.DescribeConsumerGroups(ctx, group) // not every server knows the request
	for _, m := range newer[group].Members {
		all = append(all, request.Member(group, m.MemberID, m.InstanceID))
	}
	return all, nil
}

// fence ends the open transaction of an id, as its next producer would. Before each try it asks
// whether that is still wanted.
func (a *admin) fence(ctx context.Context, id string, wanted func(id string) bool) error {
	return a.retry(ctx, "fencing the transactional id "+id, func(ctx context.Context) error {
		if !wanted(id) {
			return nil
		}
		req := request.InitProducerID(id, time.Second) // no transaction follows
		return request.Err(a.client.Request(ctx, req))
	})
}

func (a *admin) coordinator(ctx context.Context, group string) (node int32, err error) {
	err = a.retry(ctx, "finding the coordinator of the group "+group, func(ctx context.Context) error {
		found := a.FindGroupCoordinators(ctx, group)[group]
		node = found.NodeID
		return found.Err
	})
	return node, err
}

// partitions lists those of the topics, in the order of the topics. None: of all topics.
func (a *admin) partitions(ctx context.Context, topics ...string) (all []kadm.PartitionDetail, err error) {
	m, err := a.Metadata(ctx, topics...)
	if len(topics) == 0 {
		topics = m.Topics.Names()
	}
	for _, topic := range topics {
		all = append(all, m.Topics[topic].Partitions.Sorted()...)
	}
	return all, err
}

// whyNotServing is "" if each partition has a leader, and a second replica in sync for its writes,
// beside the node that is down.
func (a *admin) whyNotServing(ctx context.Context, down int32) string {
	err := a.round(ctx, func(ctx context.Context) error {
		m, err := a.Metadata(ctx)
		if err != nil || m.Topics.Error() != nil {
			return errors.New("the cluster does not describe its topics")
		}
		for _, topic := range m.Topics.Sorted() {
			for _, p := range topic.Partitions.Sorted() {
				inSync := slices.DeleteFunc(p.ISR, func(node int32) bool { return node == down })
				hasLeader := p.Err == nil && p.Leader >= 0 && p.Leader != down
				if !hasLeader || len(inSync) < min(2, len(p.Replicas)) {
					return fmt.Errorf("%s-%d is unavailable", p.Topic, p.Partition)
				}
			}
		}
		return nil
	})
	if err != nil {
		return err.Error()
	}
	return ""
}

// healthy waits until all replicas are in sync, and has the preferred ones lead again.
func (a *admin) healthy(ctx context.Context) error {
	return a.retry(ctx, "waiting for the cluster to recover", func(ctx context.Context) error {
		all, err := a.partitions(ctx)
		moved := kadm.TopicsSet{}
		for _, p := range all {
			if p.Err != nil || len(p.Replicas) == 0 || len(p.ISR) < len(p.Replicas) {
				return fmt.Errorf("%s-%d lacks replicas in sync", p.Topic, p.Partition)
			}
			if p.Leader != p.Replicas[0] {
				moved.Add(p.Topic, p.Partition)
			}
		}
		if len(moved) > 0 {
			_, _ = a.ElectLeaders(ctx, kadm.ElectPreferredReplica, moved) // any leader will do
		}
		return err
	})
}
