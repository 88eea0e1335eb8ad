package extremes

import (
	"context"
	"crypto/rand"
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/extreme"
	"soak/internal/kafka/request"
)

// oddEndings give groups and transactional ids lawful names that a server may not expect.
var oddEndings = []string{" ä:/../%s\t", strings.Repeat("x", 1000)}

// groupOffset is an offset that a group has committed.
type groupOffset struct {
	group string
	history.PartitionOffset
	metadata string
	remark   string // for a finding: how it was committed
}

func newGroupOffset(group string, l *writtenTopic) groupOffset {
	const offset = 1
	position := history.PartitionOffset{TopicPartition: l.TopicPartition, Offset: offset}
	return groupOffset{group: group, PartitionOffset: position}
}

// useOffsets commits for new groups: a plain one, oddly named ones, and with metadata around each
// limit.
func (c *loadClient) useOffsets(ctx context.Context) error {
	l, err := c.createTopic(ctx, c.nodes.Brokers())
	if err != nil {
		return err
	}
	plain := newGroupOffset(c.newName("g"), l)
	if err := c.commit(ctx, request.NonMember(plain.group), plain); err != nil {
		return err
	}
	var odd []groupOffset
	for _, ending := range oddEndings {
		odd = append(odd, newGroupOffset(c.newName("g")+ending, l))
	}
	for _, size := range c.sizesAroundLimits() {
		o := newGroupOffset(c.newName("g"), l)
		o.metadata = strings.Repeat("m", min(size, math.MaxInt16))
		odd = append(odd, o)
	}
	for _, o := range odd {
		if err := mayFail(c.commit(ctx, request.NonMember(o.group), o)); err != nil {
			return err
		}
	}
	return nil
}

// commit stores an offset, which must then stay.
func (c *loadClient) commit(ctx context.Context, by history.Membership, o groupOffset) error {
	req := request.OffsetCommit(by, &o.metadata, o.PartitionOffset)
	if err := c.tell(ctx, c.coordinatorOf(request.OfGroup, o.group), req); err != nil {
		return err
	}
	return c.keepOffset(ctx, o)
}

func (c *loadClient) keepOffset(ctx context.Context, o groupOffset) error {
	return c.keep(ctx, "old offsets", func(c *loadClient, ctx context.Context) error {
		req := request.OffsetFetch(o.group, true, o.TopicPartition)
		resp, err := c.ask(ctx, c.coordinatorOf(request.OfGroup, o.group), req)
		if err != nil {
			return err
		}
		got := kmsg.OffsetFetchResponseGroupTopicPartition{Offset: -1}
		if topics := request.ReadOffsetFetch(resp).Topics; len(topics) > 0 && len(topics[0].Partitions) > 0 {
			got = topics[0].Partitions[0]
		}
		switch {
		case got.Offset < 0 && c.givesUp(extreme.KeepsOffsets):
			return nil
		case got.Offset != o.Offset:
			s := lostData.seen("offsets", "a committed offset is read as %d%s", got.Offset, o.remark)
			return s.titled("a committed offset is lost").in("Offset")
		case o.metadata != "" && (got.Metadata == nil || *got.Metadata != o.metadata):
			return wrongData.seen("offsets", "a committed offset has other metadata").in("Metadata")
		}
		return nil
	})
}

// useClassicGroup takes one member through a classic group's life.
func (c *loadClient) useClassicGroup(ctx context.Context, group string) error {
	const session = 45 * time.Second // the default of Kafka's clients
	l, err := c.createTopic(ctx, c.nodes.Brokers())
	if err != nil {
		return err
	}
	member := history.Membership{Group: group}
	coordinator := c.coordinatorOf(request.OfGroup, member.Group)
	assignor := "range"
	join := func() (kmsg.Response, error) {
		req := request.JoinGroup(member, session, time.Second, request.Subscribe(assignor, l.Topic))
		return c.ask(ctx, coordinator, req)
	}
	resp, err := join()
	if errors.Is(err, kerr.MemberIDRequired) {
		member.Member = request.ReadJoinGroup(resp, member.Group).Member
		resp, err = join()
	}
	joined, err := request.As[*kmsg.JoinGroupResponse](resp, err)
	if err != nil {
		return err
	}
	member = request.ReadJoinGroup(joined, member.Group)
	sync := request.SyncGroup(member, &assignor, request.AssignNothing(joined)...)
	if err := c.tell(ctx, coordinator, sync); err != nil {
		return err
	}
	if err := c.commit(ctx, member, newGroupOffset(member.Group, l)); err != nil {
		return err
	}
	pause(ctx)
	if err := c.tell(ctx, coordinator, request.Heartbeat(member)); err != nil {
		return err
	}
	if err := c.tell(ctx, coordinator, request.DescribeGroups(member.Group)); err != nil {
		return err
	}
	return c.tell(ctx, coordinator, request.LeaveGroup(member))
}

// errUnassigned is a member that has no partition yet.
var errUnassigned = notYet("the member gets no partition")

// newMemberID has the form that Kafka's clients give theirs.
func newMemberID() string {
	const length = 22
	return rand.Text()[:length]
}

// lapsedMembership are the errors of a member whose session has ended, as it may on a busy machine.
var lapsedMembership = []error{
	kerr.UnknownMemberID, kerr.FencedMemberEpoch, kerr.StaleMemberEpoch, kerr.IllegalGeneration,
	kerr.RebalanceInProgress,
}

// asNewMembers runs a member's script again, like a real client, if its session has ended.
func (c *loadClient) asNewMembers(ctx context.Context, script func() error) error {
	var err error
	_ = c.retry(ctx, func() error { // err has the reason
		err = script()
		if slices.ContainsFunc(lapsedMembership, func(lapsed error) bool { return errors.Is(err, lapsed) }) {
			return notYetError{err}
		}
		return nil
	})
	return err
}

// useConsumerGroup takes one member through the life of a group of KIP-848.
func (c *loadClient) useConsumerGroup(ctx context.Context, group string) error {
	l, err := c.createTopic(ctx, c.nodes.Brokers())
	if err != nil {
		return err
	}
	member := history.Membership{Group: group, Member: newMemberID()}
	coordinator := c.coordinatorOf(request.OfGroup, group)
	err = c.retry(ctx, func() error {
		req := request.ConsumerGroupHeartbeat(member)
		if member.Generation == 0 {
			req.RebalanceTimeoutMillis = serverWaitMillis
			req.SubscribedTopicNames = []string{l.Topic}
			req.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
		}
		resp, err := request.As[*kmsg.ConsumerGroupHeartbeatResponse](c.ask(ctx, coordinator, req))
		if err != nil {
			return err
		}
		member.Generation = resp.MemberEpoch
		if resp.Assignment == nil || len(resp.Assignment.Topics) == 0 {
			return errUnassigned
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := c.commit(ctx, member, newGroupOffset(group, l)); err != nil {
		return err
	}
	if err := c.tell(ctx, coordinator, request.ConsumerGroupDescribe(group)); err != nil {
		return err
	}
	member.Generation = request.LeaveEpoch
	return mayFail(c.tell(ctx, coordinator, request.ConsumerGroupHeartbeat(member)))
}

// useShareGroup has one member of a share group acquire a record, and accept it.
func (c *loadClient) useShareGroup(ctx context.Context, group string) error {
	l, err := c.createTopic(ctx, c.nodes.Brokers())
	if err != nil {
		return err
	}
	session := request.ShareSession{Group: group, MemberID: newMemberID()}
	coordinator := c.coordinatorOf(request.OfGroup, group)
	var epoch int32
	var topicID [16]byte
	err = c.retry(ctx, func() error {
		req := request.ShareGroupHeartbeat(group, session.MemberID, epoch, l.Topic)
		resp, err := request.As[*kmsg.ShareGroupHeartbeatResponse](c.ask(ctx, coordinator, req))
		if err != nil {
			return err
		}
		epoch = resp.MemberEpoch
		if resp.Assignment == nil || len(resp.Assignment.TopicPartitions) == 0 {
			return errUnassigned
		}
		topicID = resp.Assignment.TopicPartitions[0].TopicID
		return nil
	})
	if err != nil {
		return err
	}
	if err := c.retry(ctx, func() error { return c.acceptOne(ctx, l, session, topicID) }); err != nil {
		return err
	}
	leave := request.ShareGroupHeartbeat(group, session.MemberID, request.LeaveEpoch)
	return mayFail(c.tell(ctx, coordinator, leave))
}

// acceptOne writes a record, opens a share session, and accepts what that acquires. A new group may
// begin at the log's end, so the first try may acquire nothing.
func (c *loadClient) acceptOne(
	ctx context.Context, l *writtenTopic, session request.ShareSession, topicID [16]byte,
) error {
	const accept, closing, mostRecords, waitMillis = 1, -1, 10, 500
	if err := c.write(ctx, l, smallBatch); err != nil {
		return err
	}
	leader, err := c.leaderOf(l.TopicPartition)(ctx)
	if err != nil {
		return err
	}
	req := request.ShareFetch(session, topicID, request.SharePartition{})
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes = waitMillis, 1, mostBatch
	req.MaxRecords, req.BatchSize = mostRecords, mostRecords
	resp, err := request.As[*kmsg.ShareFetchResponse](c.send(ctx, leader, req))
	if err != nil {
		return err
	}
	var accepted request.SharePartition
	for _, topic := range resp.Topics {
		for _, partition := range topic.Partitions {
			for _, acquired := range partition.AcquiredRecords {
				accepted.AcknowledgementBatches = append(accepted.AcknowledgementBatches, request.AcknowledgementBatch{
					FirstOffset:      acquired.FirstOffset,
					LastOffset:       acquired.LastOffset,
					AcknowledgeTypes: []int8{accept},
				})
			}
		}
	}
	if accepted.AcknowledgementBatches == nil {
		return notYet("ShareFetch acquires no record")
	}
	session.Epoch = closing
	_, err = c.send(ctx, leader, request.ShareAcknowledge(session, topicID, accepted))
	if errors.Is(err, kerr.InvalidRecordState) { // the lock has expired
		return notYetError{err}
	}
	return err
}
