package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/protocol/describegroups"
)

func (s *segment) consume(ctx context.Context, m *member) error {
	r := kafka.NewReader(kafka.ReaderConfig{
		Brokers: s.addrs, GroupID: m.group, Topic: m.topic, Dialer: &kafka.Dialer{ClientID: m.name, Timeout: 10 * time.Second},
		GroupBalancers: []kafka.GroupBalancer{kafka.RangeGroupBalancer{}}, SessionTimeout: m.session, RebalanceTimeout: m.session,
		HeartbeatInterval: 500 * time.Millisecond, JoinGroupBackoff: 500 * time.Millisecond, MaxWait: time.Second,
		CommitInterval: 100 * time.Millisecond,
	})
	defer r.Close()
	for ctx.Err() == nil {
		// The reader gets over errors by itself, and repeats a commit that failed.
		if message, err := r.FetchMessage(ctx); err == nil {
			m.add("seen", string(message.Value))
			if err := r.CommitMessages(ctx, message); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *segment) committed(ctx context.Context, group string) (list []string, err error) {
	r, err := s.client.OffsetFetch(ctx, &kafka.OffsetFetchRequest{GroupID: group})
	if err != nil {
		return nil, err
	}
	for _, partitions := range r.Topics {
		for _, p := range partitions {
			list, err = append(list, fmt.Sprintf("%d=%d", p.Partition, p.CommittedOffset)), errors.Join(err, p.Error)
		}
	}
	return list, errors.Join(err, r.Error)
}

// describeGroup asks twice, because Client.DescribeGroups leaves out the assignor.
func (s *segment) describeGroup(ctx context.Context, group string) ([]string, error) {
	raw, err := s.client.Transport.RoundTrip(ctx, s.client.Addr, &describegroups.Request{Groups: []string{group}})
	if err != nil {
		return nil, err
	}
	r, err := s.client.DescribeGroups(ctx, &kafka.DescribeGroupsRequest{GroupIDs: []string{group}})
	if err != nil {
		return nil, err
	}
	g := r.Groups[0]
	list := []string{"state=" + g.GroupState, "assignor=" + raw.(*describegroups.Response).Groups[0].ProtocolData}
	for _, m := range g.Members {
		owned := 0
		for _, t := range m.MemberAssignments.Topics {
			owned += len(t.Partitions)
		}
		list = append(list, fmt.Sprintf("%s=%d", m.ClientID, owned))
	}
	return list, g.Error
}

func (s *segment) listGroups(ctx context.Context) (list []string, err error) {
	r, err := s.client.ListGroups(ctx, &kafka.ListGroupsRequest{})
	if err != nil {
		return nil, err
	}
	for _, g := range r.Groups {
		list = append(list, g.GroupID)
	}
	return list, r.Error
}

func (s *segment) deleteGroup(ctx context.Context, group string) error {
	r, err := s.client.DeleteGroups(ctx, &kafka.DeleteGroupsRequest{GroupIDs: []string{group}})
	if err != nil {
		return err
	}
	return r.Errors[group]
}
