package search_test

import (
	"cmp"
	"context"
	"maps"
	"regexp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
	"soak/protocol/search"
)

// withNewGroups is the reference broker with a coordinator of KIP-848 before it. That has one flaw,
// or none. It does not mix protocols.
type withNewGroups struct {
	search.Cluster
	flaw    string
	topics  map[string]kmsg.CreateTopicsResponseTopic
	groups  map[string]map[string]*fakeMember // by member id
	loading map[string]bool                   // groups

	describesTwice bool // it may come with another flaw

	shareGroups map[string]*fakeShareGroup // nil: it has none
	shareDelay  time.Duration              // from a share member's join until it gets partitions
}

type fakePartition struct {
	topic [16]byte
	index int32
}

type fakeMember struct {
	id, instance, regex string
	epoch               int32
	topics              []string
	assigned, revoking  []fakePartition
}

func newWithNewGroups(reference search.Cluster, flaw string) *withNewGroups {
	return &withNewGroups{
		Cluster:        reference,
		flaw:           flaw,
		topics:         map[string]kmsg.CreateTopicsResponseTopic{},
		groups:         map[string]map[string]*fakeMember{},
		loading:        map[string]bool{},
		describesTwice: flaw == "describes groups twice",
	}
}

func (c *withNewGroups) Start(ctx context.Context) error {
	if c.flaw == "drops members at a restart" {
		clear(c.groups)
	}
	for name, members := range c.groups {
		c.loading[name] = len(members) > 0 && c.flaw == "never loads a group"
	}
	return c.Cluster.Start(ctx)
}

func (c *withNewGroups) Dial(ctx context.Context, broker int32) (search.Conn, error) {
	conn, err := c.Cluster.Dial(ctx, broker)
	return &newGroupsConn{Conn: conn, cluster: c}, err
}

type newGroupsConn struct {
	search.Conn
	cluster  *withNewGroups
	request  kmsg.Request
	response kmsg.Response // nil: the reference broker responds
}

func (c *newGroupsConn) Send(req kmsg.Request) error {
	c.request, c.response = req, req.ResponseKind()
	if c.cluster.serves(req, c.response) {
		return nil
	}
	c.response = nil
	if commit, isCommit := req.(*kmsg.OffsetCommitRequest); isCommit && c.cluster.groups[commit.Group] != nil {
		alone := *commit
		alone.MemberID, alone.Generation = "", -1
		req = &alone
	}
	return c.Conn.Send(req)
}

func (c *newGroupsConn) Await(ctx context.Context, patience time.Duration) (kmsg.Response, error) {
	if c.response != nil {
		return c.response, nil
	}
	resp, err := c.Conn.Await(ctx, patience)
	if err == nil && request.Code(resp) == 0 {
		c.cluster.overhear(c.request, resp)
	}
	return resp, err
}

// overhear follows the topics, and advertises the coordinator's requests.
func (c *withNewGroups) overhear(req kmsg.Request, resp kmsg.Response) {
	switch resp := resp.(type) {
	case *kmsg.ApiVersionsResponse:
		keys := []kmsg.Key{kmsg.ConsumerGroupHeartbeat, kmsg.ConsumerGroupDescribe}
		if c.shareGroups != nil {
			keys = append(keys, kmsg.ShareGroupHeartbeat, kmsg.ShareGroupDescribe)
		}
		for _, key := range keys {
			resp.ApiKeys = append(resp.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: int16(key), MaxVersion: 1})
		}
	case *kmsg.CreateTopicsResponse:
		for _, t := range resp.Topics {
			c.topics[t.Topic] = t
		}
	case *kmsg.DeleteTopicsResponse:
		for _, t := range resp.Topics {
			delete(c.topics, request.Text(t.Topic))
		}
	case *kmsg.CreatePartitionsResponse:
		for _, t := range req.(*kmsg.CreatePartitionsRequest).Topics {
			if grown := c.topics[t.Topic]; c.flaw != "misses new partitions" {
				grown.NumPartitions = t.Count
				c.topics[t.Topic] = grown
			}
		}
	}
}

func (c *withNewGroups) serves(req kmsg.Request, resp kmsg.Response) bool {
	switch req := req.(type) {
	case *kmsg.ConsumerGroupHeartbeatRequest:
		resp := resp.(*kmsg.ConsumerGroupHeartbeatResponse)
		if refusal := c.heartbeat(req, resp); refusal != nil {
			resp.ErrorCode = refusal.Code
		}
		return true
	case *kmsg.ConsumerGroupDescribeRequest:
		c.describe(req, resp.(*kmsg.ConsumerGroupDescribeResponse))
		return true
	case *kmsg.ShareGroupHeartbeatRequest:
		c.shareHeartbeat(req, resp.(*kmsg.ShareGroupHeartbeatResponse))
		return true
	case *kmsg.ShareGroupDescribeRequest:
		c.describeShares(req, resp.(*kmsg.ShareGroupDescribeResponse))
		return true
	case *kmsg.JoinGroupRequest:
		var subscribed kmsg.ConsumerMemberMetadata
		resp.(*kmsg.JoinGroupResponse).ErrorCode = kerr.InconsistentGroupProtocol.Code
		isOfConsumer := req.ProtocolType == "consumer" && len(req.Protocols) == 1
		return isOfConsumer && subscribed.ReadFrom(req.Protocols[0].Metadata) == nil && subscribed.UserData == nil
	case *kmsg.DeleteGroupsRequest:
		if len(req.Groups) == 0 || len(c.groups[req.Groups[0]]) == 0 {
			return false
		}
		refused := kmsg.DeleteGroupsResponseGroup{Group: req.Groups[0], ErrorCode: kerr.NonEmptyGroup.Code}
		resp.(*kmsg.DeleteGroupsResponse).Groups = []kmsg.DeleteGroupsResponseGroup{refused}
		return true
	case *kmsg.OffsetCommitRequest:
		m := c.groups[req.Group][req.MemberID]
		if c.groups[req.Group] == nil || m != nil && m.epoch == req.Generation || c.flaw == "lets anybody commit" {
			return false
		}
		refused := []kmsg.OffsetCommitResponseTopicPartition{{ErrorCode: kerr.StaleMemberEpoch.Code}}
		resp.(*kmsg.OffsetCommitResponse).Topics = []kmsg.OffsetCommitResponseTopic{{Topic: req.Topics[0].Topic, Partitions: refused}}
		return true
	}
	return false
}

func (c *withNewGroups) heartbeat(req *kmsg.ConsumerGroupHeartbeatRequest, resp *kmsg.ConsumerGroupHeartbeatResponse) *kerr.Error {
	if c.groups[req.Group] == nil {
		c.groups[req.Group] = map[string]*fakeMember{}
	}
	group := c.groups[req.Group]
	m := group[req.MemberID]
	switch {
	case c.loading[req.Group]:
		return kerr.CoordinatorLoadInProgress
	case req.MemberEpoch == 0 && m != nil && m.epoch > 1 && c.flaw == "fences for good":
		return kerr.FencedMemberEpoch
	case req.MemberEpoch == 0:
		if m = c.join(group, req); m == nil {
			return kerr.UnreleasedInstanceID
		}
	case m == nil, m.epoch > 1 && c.flaw == "forgets members":
		return kerr.UnknownMemberID
	case req.MemberEpoch == -1 && c.flaw == "times out on leaving":
		return kerr.RequestTimedOut
	case req.MemberEpoch == -1 && c.flaw == "answers a leave late":
		delete(group, m.id)
		return kerr.CoordinatorNotAvailable
	case req.MemberEpoch == -1:
		delete(group, m.id)
		return nil
	case req.MemberEpoch == -2:
		m.epoch, m.revoking = -2, nil
		return nil
	case req.MemberEpoch != m.epoch && c.flaw != "takes any epoch":
		return kerr.FencedMemberEpoch
	}
	if req.SubscribedTopicNames != nil {
		m.topics = req.SubscribedTopicNames
	}
	if req.SubscribedTopicRegex != nil && (c.flaw != "keeps a regex" || m.regex == "") {
		m.regex = *req.SubscribedTopicRegex
	}
	c.reconcile(group, m, req)
	resp.MemberEpoch, resp.Assignment = m.epoch, &kmsg.ConsumerGroupHeartbeatResponseAssignment{}
	for _, p := range m.assigned {
		topic := kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{TopicID: p.topic, Partitions: []int32{p.index}}
		resp.Assignment.Topics = append(resp.Assignment.Topics, topic)
	}
	return nil
}

// join returns nil if another member has the instance id.
func (c *withNewGroups) join(group map[string]*fakeMember, req *kmsg.ConsumerGroupHeartbeatRequest) *fakeMember {
	m := cmp.Or(group[req.MemberID], &fakeMember{instance: request.Text(req.InstanceID)})
	for _, other := range group {
		if m.instance != "" && other.instance == m.instance {
			if other.epoch != -2 && other != m {
				return nil
			}
			delete(group, other.id)
			m = other
			break
		}
	}
	m.id, m.epoch, m.revoking = req.MemberID, max(m.epoch, 1), nil
	group[m.id] = m
	return m
}

// target deals each topic's partitions among its subscribers, in the order of their identities.
func (c *withNewGroups) target(group map[string]*fakeMember, m *fakeMember) (partitions []fakePartition) {
	identity := func(m *fakeMember) string {
		if c.flaw == "moves on a return" {
			return m.id[len(m.id)-1:] + m.id
		}
		return cmp.Or(m.instance, m.id)
	}
	for _, name := range slices.Sorted(maps.Keys(c.topics)) {
		subscribers := slices.DeleteFunc(slices.Collect(maps.Values(group)), func(other *fakeMember) bool {
			matches := other.regex != "" && regexp.MustCompile("^("+other.regex+")$").MatchString(name)
			return !matches && !slices.Contains(other.topics, name)
		})
		slices.SortFunc(subscribers, func(a, b *fakeMember) int { return cmp.Compare(identity(a), identity(b)) })
		for index := range c.topics[name].NumPartitions {
			if len(subscribers) > 0 && subscribers[int(index)%len(subscribers)] == m {
				partitions = append(partitions, fakePartition{c.topics[name].TopicID, index})
			}
		}
	}
	return partitions
}

func (c *withNewGroups) reconcile(group map[string]*fakeMember, m *fakeMember, req *kmsg.ConsumerGroupHeartbeatRequest) {
	if req.Topics != nil {
		m.revoking = slices.DeleteFunc(m.revoking, func(p fakePartition) bool {
			return !slices.ContainsFunc(req.Topics, func(t kmsg.ConsumerGroupHeartbeatRequestTopic) bool {
				return t.TopicID == p.topic && slices.Contains(t.Partitions, p.index)
			})
		})
	}
	next := slices.DeleteFunc(c.target(group, m), func(p fakePartition) bool {
		for _, other := range group {
			revokes := slices.Contains(other.revoking, p) && c.flaw != "does not wait for a revocation"
			if other != m && (revokes || slices.Contains(other.assigned, p)) {
				return true
			}
		}
		return false
	})
	for _, p := range m.assigned {
		if !slices.Contains(next, p) {
			m.revoking = append(m.revoking, p)
		}
	}
	if !slices.Equal(next, m.assigned) {
		m.epoch++
	}
	m.assigned = next
}

func (c *withNewGroups) describe(req *kmsg.ConsumerGroupDescribeRequest, resp *kmsg.ConsumerGroupDescribeResponse) {
	for _, name := range req.Groups {
		described := kmsg.ConsumerGroupDescribeResponseGroup{Group: name, State: "Stable"}
		if c.flaw == "spells states in capitals" {
			described.State = "STABLE"
		}
		for _, m := range c.groups[name] {
			member := kmsg.ConsumerGroupDescribeResponseGroupMember{MemberID: m.id, MemberEpoch: m.epoch}
			member.InstanceID, member.SubscribedTopics, member.SubscribedTopicRegex = &m.instance, m.topics, &m.regex
			for _, p := range m.assigned {
				topic := kmsg.AssignmentTopicPartition{TopicID: p.topic, Partitions: []int32{p.index}}
				member.Assignment.TopicPartitions = append(member.Assignment.TopicPartitions, topic)
			}
			if c.flaw == "describes no instance id" {
				member.InstanceID = nil
			}
			described.Members = append(described.Members, member)
		}
		resp.Groups = append(resp.Groups, described)
	}
	if c.describesTwice && len(req.Groups) > 1 {
		resp.Groups = slices.Repeat(resp.Groups, 2)
	}
}
