package protocolrules

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

// The member epochs that ask for something.
const (
	joinEpoch        = 0
	leaveEpoch       = -1
	staticLeaveEpoch = -2
)

// rebalanceMillis outlasts a sequence, so that a member may take its time to revoke.
const rebalanceMillis = 290_000

// sentHeartbeat is a ConsumerGroupHeartbeat or a ShareGroupHeartbeat. What is nil has not changed.
type sentHeartbeat struct {
	key                 kmsg.Key
	protocol            groupProtocol
	at                  time.Time
	group, id, instance string
	epoch               int32
	topics              []string
	regex, assignor     *string
	owned               partitionSet
}

func readHeartbeat(sent kmsg.Request, at time.Time) sentHeartbeat {
	h := sentHeartbeat{key: kmsg.Key(sent.Key()), at: at}
	if req, isShare := sent.(*kmsg.ShareGroupHeartbeatRequest); isShare {
		h.protocol = shareProtocol
		h.group = req.GroupID
		h.id, h.epoch = req.MemberID, req.MemberEpoch
		h.topics = req.SubscribedTopicNames
		return h
	}
	req := sent.(*kmsg.ConsumerGroupHeartbeatRequest)
	h.group = req.Group
	h.id, h.epoch = req.MemberID, req.MemberEpoch
	h.instance = request.Text(req.InstanceID)
	h.topics, h.regex, h.assignor = req.SubscribedTopicNames, req.SubscribedTopicRegex, req.ServerAssignor
	if req.Topics != nil {
		h.owned = partitionSet{}
	}
	for _, topic := range req.Topics {
		h.owned.add(topic.TopicID, topic.Partitions)
	}
	return h
}

// readHeartbeatResponse returns a nil assignment if the response has none.
func readHeartbeatResponse(resp kmsg.Response) (epoch int32, assignment partitionSet) {
	assignment = partitionSet{}
	if share, isShare := resp.(*kmsg.ShareGroupHeartbeatResponse); isShare {
		if share.Assignment == nil {
			return share.MemberEpoch, nil
		}
		for _, topic := range share.Assignment.TopicPartitions {
			assignment.add(topic.TopicID, topic.Partitions)
		}
		return share.MemberEpoch, assignment
	}
	consumer := resp.(*kmsg.ConsumerGroupHeartbeatResponse)
	if consumer.Assignment == nil {
		return consumer.MemberEpoch, nil
	}
	for _, topic := range consumer.Assignment.Topics {
		assignment.add(topic.TopicID, topic.Partitions)
	}
	return consumer.MemberEpoch, assignment
}

func heartbeatInterval(resp kmsg.Response) time.Duration {
	if share, isShare := resp.(*kmsg.ShareGroupHeartbeatResponse); isShare {
		return time.Duration(share.HeartbeatIntervalMillis) * time.Millisecond
	}
	return time.Duration(resp.(*kmsg.ConsumerGroupHeartbeatResponse).HeartbeatIntervalMillis) * time.Millisecond
}

// givenMemberID is empty unless the coordinator names the member, as it may before KIP-1082.
func givenMemberID(resp kmsg.Response) string {
	consumer, isConsumer := resp.(*kmsg.ConsumerGroupHeartbeatResponse)
	if !isConsumer || consumer.Version > 0 {
		return ""
	}
	return request.Text(consumer.MemberID)
}

// after is the subscription once the server has taken a heartbeat.
func (s subscription) after(h sentHeartbeat) subscription {
	if h.topics != nil {
		s.topics = slices.Compact(slices.Sorted(slices.Values(h.topics)))
	}
	if h.regex != nil {
		s.regex = *h.regex
	}
	if h.assignor != nil {
		s.assignor = *h.assignor
	}
	return s
}

func (g *Groups) observeHeartbeat(m *groupMember, h sentHeartbeat, resp kmsg.Response) *Breach {
	isAnother := m.id != h.id || m.group != h.group || m.instance != h.instance
	if m.state != Outside && isAnother { // no client changes these while it is a member
		return Undecided
	}
	code := request.Code(resp)
	cannotMigrate := isAmong(code, lackOfMigration...) && g.group(h.group).hadClassic && h.epoch == joinEpoch
	if cannotMigrate {
		return Undecided
	}
	isForgotten := m.mayBeForgotten && h.epoch > joinEpoch && isAmong(code, ofForgottenMembers...)
	if breach := g.expectationOf(m, h).judge(h.key, code); breach != nil && !isForgotten {
		if breach != Undecided {
			breach.evenIfForgotten = h.epoch == joinEpoch && breach.Kind == Refused
		}
		return breach
	}
	if m.mayBeForgotten && (code != 0 || h.epoch == joinEpoch) { // it may come back as a new member
		g.group(h.group).settled = nil
	}
	switch {
	case code != 0 && m.state == Inside:
		m.state = Fenced
		m.assigned, m.held = nil, nil
	case code != 0:
	case h.epoch == staticLeaveEpoch && m.state != Outside:
		m.state = Away
		m.assigned, m.held = nil, nil
		m.heard = h.at
	case h.epoch < joinEpoch:
		m.leave()
		g.group(h.group).settled = nil
	default:
		return g.learnHeartbeat(m, h, resp)
	}
	return nil
}

// ofForgottenMembers make a client join again.
var ofForgottenMembers = []*kerr.Error{kerr.UnknownMemberID, kerr.FencedMemberEpoch, kerr.GroupIDNotFound}

// lackOfMigration are the errors of a server that does not mix protocols in one group.
var lackOfMigration = []*kerr.Error{kerr.GroupIDNotFound, kerr.InconsistentGroupProtocol, kerr.UnsupportedVersion}

func (g *Groups) expectationOf(m *groupMember, h sentHeartbeat) expectation {
	switch {
	case h.epoch == joinEpoch:
		return g.expectationOfJoin(m, h)
	case h.epoch == leaveEpoch && m.state == Inside:
		return mustAccept("leave", "a member that leaves")
	case h.epoch == staticLeaveEpoch && m.state == Inside && m.instance != "":
		return mustAccept("leave", "a static member that leaves for a while")
	case h.epoch < joinEpoch:
		return eitherWay
	case m.state == Outside || m.state == Away:
		return mustRefuse("former-member", "a member that has left, or has never joined,")
	case h.epoch > m.epoch:
		return mustRefuse("later-epoch", "a member with an epoch that it was not given")
	case h.epoch == m.epoch && m.state == Inside:
		return mustAccept("member", "a member with its current epoch")
	}
	return eitherWay // an earlier epoch may be the retry after a lost response
}

func (g *Groups) expectationOfJoin(m *groupMember, h sentHeartbeat) expectation {
	subscribes := len(h.topics) > 0 || request.Text(h.regex) != ""
	ownsNothing := h.protocol == shareProtocol || h.owned != nil && len(h.owned) == 0
	otherType := g.group(h.group).isShare != (h.protocol == shareProtocol) && len(g.membersOf(h.group)) > 0
	holder := g.holderOf(h.group, h.instance)
	switch {
	case !subscribes || !ownsNothing || otherType:
		return eitherWay
	case holder != nil && holder.state == Away:
		return mustAccept("return", "a static member that returns")
	case holder == m:
		return mustAccept("static-rejoin", "a static member that joins again with epoch 0")
	case m.state != Outside:
		return mustAccept("rejoin", "a member that joins again with epoch 0")
	case holder == nil:
		return mustAccept("join", "a new member")
	case holder.state == Inside && holder.protocol == consumerProtocol:
		return mustRefuse("taken-instance", "a new member with the instance id of a live one")
	}
	return eitherWay
}

// learnHeartbeat takes a join or a heartbeat that the server has accepted.
func (g *Groups) learnHeartbeat(m *groupMember, h sentHeartbeat, resp kmsg.Response) *Breach {
	epoch, assignment := readHeartbeatResponse(resp)
	if h.epoch == joinEpoch {
		h.id = cmp.Or(givenMemberID(resp), h.id)
		g.learnJoin(m, h)
	} else if epoch < m.epoch {
		return wrongValue(h.key.Name()+".MemberEpoch:lower", interrupted,
			"%s lowers the epoch of a member from %d to %d", h.key.Name(), m.epoch, epoch)
	}
	state := g.group(h.group)
	if now := m.after(h); !now.equal(m.subscription) {
		m.subscription = now
		state.settled = nil
	}
	for _, topic := range m.topics {
		state.everSubscribed[topic] = true
	}
	state.hadRegex = state.hadRegex || m.regex != ""
	m.state, m.epoch = Inside, epoch
	m.heard, m.interval, m.mayBeForgotten = h.at, heartbeatInterval(resp), false
	if h.owned != nil {
		maps.DeleteFunc(m.held, func(p topicPartition, _ bool) bool { return !h.owned[p] && !m.assigned[p] })
	}
	if assignment == nil {
		return nil
	}
	if m.protocol == shareProtocol { // it has nothing to revoke
		m.held = nil
	}
	return g.assign(m, assignment)
}

func (g *Groups) learnJoin(m *groupMember, h sentHeartbeat) {
	state, holder := g.group(h.group), g.holderOf(h.group, h.instance)
	state.isShare = h.protocol == shareProtocol
	if holder == nil || holder.state != Away {
		state.settled = nil
	}
	if m.state == Outside {
		m.subscription = subscription{}
	}
	if holder != nil && holder.mayBeForgotten {
		state.settled = nil
	}
	if holder != nil {
		m.subscription = holder.subscription // the server keeps what the request leaves out
		holder.leave()
	}
	m.group, m.id, m.instance = h.group, h.id, h.instance
	m.protocol = h.protocol
	m.assigned, m.held = nil, nil
}

// heartbeatRequest is what a client sends next. It reports all of its assignment as owned.
func (m *groupMember) heartbeatRequest() kmsg.Request {
	joins := m.state != Inside || m.epoch == joinEpoch
	membership := history.Membership{Group: m.group, Member: m.id, Instance: m.instance, Generation: m.epoch}
	var topics []string
	if joins {
		membership.Generation = joinEpoch
		topics = append([]string{}, m.topics...)
	}
	if m.protocol == shareProtocol {
		req := request.ShareGroupHeartbeat(m.group, m.id, membership.Generation)
		req.SubscribedTopicNames = topics
		return req
	}
	req := request.ConsumerGroupHeartbeat(membership)
	req.InstanceID = nullIfEmpty(m.instance)
	req.Topics = m.owned()
	if joins {
		req.RebalanceTimeoutMillis = rebalanceMillis
		req.SubscribedTopicNames = topics
		req.SubscribedTopicRegex = nullIfEmpty(m.regex)
		req.ServerAssignor = nullIfEmpty(m.assignor)
		req.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	}
	return req
}

func (m *groupMember) leaveRequest() kmsg.Request {
	membership := history.Membership{Group: m.group, Member: m.id, Instance: m.instance, Generation: leaveEpoch}
	switch m.protocol {
	case classicProtocol:
		return request.LeaveGroup(membership)
	case shareProtocol:
		return request.ShareGroupHeartbeat(m.group, m.id, leaveEpoch)
	default:
		return request.ConsumerGroupHeartbeat(membership)
	}
}

func nullIfEmpty(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}
