package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// options are for clients that find new leaders soon.
func (f *franz) options(more ...kgo.Opt) []kgo.Opt {
	return append([]kgo.Opt{
		kgo.SeedBrokers(f.addrs...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(250 * time.Millisecond),
		kgo.FetchMaxWait(100 * time.Millisecond), kgo.HeartbeatInterval(500 * time.Millisecond),
	}, more...)
}

// renewAdmin forgets all coordinators. kadm keeps asking one that refuses its connections.
func (f *franz) renewAdmin() error {
	c, err := kgo.NewClient(f.options()...)
	if err != nil {
		return err
	}
	f.admin.Close()
	f.admin = kadm.NewClient(c)
	return nil
}

func (f *franz) consume(ctx context.Context, m *member) error {
	balancer := kgo.RangeBalancer()
	if m.assignor == "cooperative" {
		balancer = kgo.CooperativeStickyBalancer()
	}
	revoked := func(_ context.Context, _ *kgo.Client, topics map[string][]int32) {
		for _, p := range topics[m.topic] {
			m.add("revoked", fmt.Sprint(p))
		}
	}
	options := f.options(kgo.ClientID(m.name), kgo.ConsumerGroup(m.group), kgo.ConsumeTopics(m.topic), kgo.Balancers(balancer),
		kgo.SessionTimeout(m.session), kgo.DisableAutoCommit(), kgo.OnPartitionsRevoked(revoked), kgo.OnPartitionsLost(revoked))
	if m.instance != "" {
		options = append(options, kgo.InstanceID(m.instance))
	}
	c, err := kgo.NewClient(options...)
	if err != nil {
		return err
	}
	defer c.Close()
	for ctx.Err() == nil {
		round, cancel := context.WithTimeout(ctx, time.Second) // a commit that failed is due again
		fetches := c.PollFetches(round)
		cancel()
		if err := fetches.Err(); errors.Is(err, kerr.FencedInstanceID) {
			return err
		}
		fetches.EachRecord(func(r *kgo.Record) { m.add("seen", string(r.Value)) })
		if err := c.CommitUncommittedOffsets(ctx); err != nil {
			fmt.Fprintln(os.Stderr, "the next round commits again:", err)
		}
	}
	return nil
}

func (f *franz) committed(ctx context.Context, group string) (list []string, err error) {
	offsets, err := f.admin.FetchOffsets(kadm.RequireStable(ctx), group)
	offsets.Each(func(o kadm.OffsetResponse) { list = append(list, fmt.Sprintf("%d=%d", o.Partition, o.At)) })
	return list, errors.Join(err, offsets.Error())
}

func (f *franz) describeGroup(ctx context.Context, group string) ([]string, error) {
	all, err := f.admin.DescribeGroups(ctx, group)
	g := all[group]
	list := []string{"state=" + g.State, "assignor=" + g.Protocol}
	for _, m := range g.Members {
		name, owned := m.ClientID, 0
		if m.InstanceID != nil {
			name = *m.InstanceID
		}
		if assigned, is := m.Assigned.AsConsumer(); is {
			for _, t := range assigned.Topics {
				owned += len(t.Partitions)
			}
		}
		list = append(list, fmt.Sprintf("%s=%d", name, owned))
	}
	return list, errors.Join(err, g.Err)
}

func (f *franz) listGroups(ctx context.Context) ([]string, error) {
	all, err := f.admin.ListGroups(ctx)
	return all.Groups(), err
}

func (f *franz) deleteGroup(ctx context.Context, group string) error {
	r, err := f.admin.DeleteGroup(ctx, group)
	return errors.Join(err, r.Err)
}
