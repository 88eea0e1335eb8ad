package bursts

import (
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/internal/client"
)

// The bursts of groups and of producer ids.

// The kinds of name. A group with members refuses the commits of others, so groups have kinds.
const (
	offsetsGroup    = "offsets"
	membersGroup    = "members"
	newGroup        = "new" // another one in each volley, for all clients
	transactionalID = "producer"
)

const (
	sessionTimeout, rebalanceTimeout = 10 * time.Second, 6 * time.Second
	// rebalanceWait outlasts both, as a member may wait for one that has lost its connection.
	rebalanceWait = 15 * time.Second
)

var (
	offsetRequests = []requestSender{
		(*burstsClient).commit, (*burstsClient).fetchOffsets, (*burstsClient).askForCoordinator, describeGroup(offsetsGroup), (*burstsClient).listGroups,
	}

	// A server that adds entries to a new group is the most likely to race, but only once a group.
	ofFirstCommits = family{locate: findCoordinator(newGroup), bursts: []requestSender{(*burstsClient).commitOwnPartition}, repeats: 1, volleys: 48}

	ofOffsets = family{locate: findCoordinator(offsetsGroup), bursts: offsetRequests, repeats: repeats, mixed: offsetRequests}
	ofMembers = family{
		locate: findCoordinator(membersGroup), bursts: []requestSender{(*burstsClient).joinAndLeave},
		repeats: 1, mixed: []requestSender{describeGroup(membersGroup), (*burstsClient).listGroups},
	}
	ofProducerIDs = family{
		locate: (*burstsClient).pickNode, bursts: []requestSender{(*burstsClient).initProducer},
		repeats: repeats / 2, mixed: []requestSender{(*burstsClient).initProducer},
	}
	ofTransactionalIDs = family{
		locate: findCoordinator(transactionalID), bursts: []requestSender{(*burstsClient).initTransactional},
		repeats: repeats / 2, mixed: []requestSender{(*burstsClient).initTransactional},
	}
)

func findCoordinator(kind string) func(*burstsClient) bool {
	return func(c *burstsClient) bool {
		coordinator := &router.Coordinator{Key: c.nameOf(kind), Transactional: kind == transactionalID}
		if coordinator.Transactional && !c.Transacts() {
			return false
		}
		found := c.FindCoordinator(coordinator)
		c.node = coordinator.Node
		return found
	}
}

func (c *burstsClient) pickNode() bool {
	c.node = c.Nodes[int(c.object())%len(c.Nodes)]
	return true
}

func (c *burstsClient) askForCoordinator() error {
	req := request.FindCoordinator(request.OfGroup, c.nameOf(offsetsGroup))
	req.Version = c.Version(kmsg.FindCoordinator, 0, 4)
	return c.send(req)
}

// commitRequest has all partitions, as that of a consumer does.
func (c *burstsClient) commitRequest(by history.Membership) *kmsg.OffsetCommitRequest {
	req := request.InVersion(c.Version(kmsg.OffsetCommit, 2, 8), request.OffsetCommit(by, nil))
	for n, offset := range c.written {
		request.AddToOffsetCommit(req, history.TopicPartition{Topic: c.topic, Partition: int32(n)}, offset)
	}
	return req
}

func (c *burstsClient) commit() error {
	return c.send(c.commitRequest(request.NonMember(c.nameOf(offsetsGroup))))
}

// commitOwnPartition is what the members of a group do.
func (c *burstsClient) commitOwnPartition() error {
	req := c.commitRequest(request.NonMember(c.nameOf(newGroup)))
	req.Topics[0].Partitions = req.Topics[0].Partitions[c.index : c.index+1]
	return c.send(req)
}

func (c *burstsClient) fetchOffsets() error {
	req := request.OffsetFetch(c.nameOf(offsetsGroup), false, c.partition())
	req.Version = c.Version(kmsg.OffsetFetch, 1, 8)
	return c.send(req)
}

func describeGroup(kind string) requestSender {
	return func(c *burstsClient) error {
		return c.send(request.InVersion(c.Version(kmsg.DescribeGroups, 0, 5), request.DescribeGroups(c.nameOf(kind))))
	}
}

func (c *burstsClient) listGroups() error {
	return c.send(request.InVersion(c.Version(kmsg.ListGroups, 0, 4), request.ListGroups()))
}

// joinAndLeave is the short life of a member. It leaves at the first error code, and does not
// join again: the others come and go too, so the group need never settle.
func (c *burstsClient) joinAndLeave() error {
	group := c.nameOf(membersGroup)
	joined, err := c.join(group, "")
	if joined.ErrorCode == kerr.MemberIDRequired.Code {
		joined, err = c.join(group, joined.MemberID)
	}
	if err != nil || joined.ErrorCode != 0 {
		return err
	}
	member := request.ReadJoinGroup(joined, group)
	sync := request.SyncGroup(member, new(assignor), request.AssignNothing(joined)...)
	sync.Version = c.Version(kmsg.SyncGroup, 0, 5)
	err = request.Err(c.Ask(c.node, sync, rebalanceWait))
	for i := 0; i < repeats/2 && err == nil; i++ {
		commit := c.commitRequest(member)
		heartbeat := request.InVersion(c.Version(kmsg.Heartbeat, 0, 4), request.Heartbeat(member))
		err = request.Err(c.Ask(c.node, heartbeat, timeout))
		if err == nil {
			err = c.send(commit)
		}
	}
	return c.send(request.InVersion(c.Version(kmsg.LeaveGroup, 0, 5), request.LeaveGroup(member)))
}

const assignor = "range"

func (c *burstsClient) join(group, member string) (*kmsg.JoinGroupResponse, error) {
	by := history.Membership{Group: group, Member: member}
	req := request.JoinGroup(by, sessionTimeout, rebalanceTimeout, request.Subscribe(assignor, c.topic))
	req.Version = c.Version(kmsg.JoinGroup, 2, 9)
	return client.Send[kmsg.JoinGroupResponse](c.Client, c.node, req, rebalanceWait)
}

func (c *burstsClient) initWith(id string) error {
	req := request.InitProducerID(id, client.ShortestTimeout)
	req.Version = c.Version(kmsg.InitProducerID, 0, 4)
	return c.send(req)
}

func (c *burstsClient) initProducer() error { return c.initWith("") }

func (c *burstsClient) initTransactional() error { return c.initWith(c.nameOf(transactionalID)) }
