package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/ctxtime"
	"soak/internal/tap"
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

	polled   []history.PartitionOffset
	polledAt time.Time
}

func newAdmin(env Env, clientID string) (*admin, error) {
	a := &admin{options: slices.Clip(append(append([]kgo.Opt{tap.FranzDialer(nil)}, env.Options...),
		kgo.SeedBrokers(env.Brokers...), kgo.ClientID(clientID), kgo.DisableClientMetrics(), kgo.MetadataMinAge(adminAgain),
		kgo.RetryBackoffFn(func(int) time.Duration { return adminAgain }),
	))}
	var err error
	if a.client, err = kgo.NewClient(a.options...); err != nil {
		return nil, fmt.Errorf("making a client: %w", err)
	}
	a.Client = kadm.NewClient(a.client)
	return a, nil
}

// retry repeats a step until it succeeds.
func retry(ctx context.Context, doing string, step func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, adminWithin)
	defer cancel()
	for {
		round, cancel := context.WithTimeout(ctx, adminRound)
		err := step(round)
		cancel()
		if err == nil {
			return nil
		}
		if ctxtime.Sleep(ctx, adminAgain) != nil {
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
	return names, retry(ctx, "listing the topics", func(ctx context.Context) error {
		m, err := a.Metadata(ctx)
		for name, t := range m.Topics {
			names[t.ID] = name
		}
		return err
	})
}

// commits returns the committed offsets of some topics. Of several groups, the lowest counts.
func (a *admin) commits(ctx context.Context, groups, topics []string) (all []history.PartitionOffset, err error) {
	err = retry(ctx, "fetching the application's offsets", func(ctx context.Context) error {
		all, err = a.fetchCommits(ctx, groups, topics)
		return err
	})
	return all, err
}

// polledCommits is commits for a loop. It asks seldom, and keeps the last answer if that fails.
func (a *admin) polledCommits(ctx context.Context, groups, topics []string) []history.PartitionOffset {
	if time.Since(a.polledAt) > pollEvery {
		ctx, cancel := context.WithTimeout(ctx, adminRound)
		defer cancel()
		if all, err := a.fetchCommits(ctx, groups, topics); err == nil {
			a.polled = all
		}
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
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Offset, b.Offset))
	})
	return slices.CompactFunc(all, func(a, b history.PartitionOffset) bool { return a.TopicPartition == b.TopicPartition }), nil
}

// evict removes all members of the groups, and counts them.
func (a *admin) evict(ctx context.Context, groups []string) (evicted int, err error) {
	for _, group := range groups {
		if err := retry(ctx, "removing the dead members of the group "+group, func(ctx context.Context) error {
			members, err := a.members(ctx, group)
			if err != nil || len(members) == 0 {
				return err
			}
			evicted += len(members)
			leave := kmsg.NewPtrLeaveGroupRequest()
			leave.Group, leave.Members, leave.MemberID = group, members, members[0].MemberID
			if _, err := leave.RequestWith(ctx, a.client); err != nil {
				return err
			}
			if members, err = a.members(ctx, group); len(members) > 0 {
				return errors.New("it still has members")
			}
			return err
		}); err != nil {
			return evicted, err
		}
	}
	return evicted, nil
}

// members lists those of a classic group, or of one of KIP-848.
func (a *admin) members(ctx context.Context, group string) (all []kmsg.LeaveGroupRequestMember, err error) {
	classic, err := a.DescribeGroups(ctx, group)
	if err = cmp.Or(err, classic[group].Err); err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return nil, err
	}
	for _, m := range classic[group].Members {
		all = append(all, kmsg.LeaveGroupRequestMember{MemberID: m.MemberID, InstanceID: m.InstanceID})
	}
	if err == nil && classic[group].State != "Dead" {
		return all, nil
	}
	newer, _ := a.DescribeConsumerGroups(ctx, group) // not every server knows the request
	for _, m := range newer[group].Members {
		all = append(all, kmsg.LeaveGroupRequestMember{MemberID: m.MemberID, InstanceID: m.InstanceID})
	}
	return all, nil
}

// fence ends the open transactions of these ids, as their next producers would.
func (a *admin) fence(ctx context.Context, ids []string) error {
	for _, id := range ids {
		if err := retry(ctx, "fencing the transactional id "+id, func(ctx context.Context) error {
			req := kmsg.NewPtrInitProducerIDRequest()
			req.TransactionalID, req.TransactionTimeoutMillis = &id, int32(adminRound.Milliseconds())
			resp, err := req.RequestWith(ctx, a.client)
			if err != nil {
				return err
			}
			return kerr.ErrorForCode(resp.ErrorCode)
		}); err != nil {
			return err
		}
	}
	return nil
}

func (a *admin) coordinator(ctx context.Context, group string) (node int32, err error) {
	err = retry(ctx, "finding the coordinator of the group "+group, func(ctx context.Context) error {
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

// healthy waits until all replicas are in sync, and has the preferred ones lead again.
func (a *admin) healthy(ctx context.Context) error {
	return retry(ctx, "waiting for the cluster to recover", func(ctx context.Context) error {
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
