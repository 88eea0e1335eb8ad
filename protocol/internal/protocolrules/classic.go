package protocolrules

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

// classicState is that of an eager consumer of the classic protocol. Its JoinGroup and SyncGroup
// may wait for other members, so it takes one step at a time.
type classicState struct {
	join       *kmsg.JoinGroupRequest
	pending    PendingRequest // nil: it waits for no response
	mustRejoin bool
	hasSynced  bool // with its present id
}

func (c *classicState) abandon() {
	if c.pending != nil {
		c.pending.Close()
		c.pending = nil
	}
}

// JoinClassic starts a classic member, or changes its subscription. It goes as far as it can
// without the other members.
func (g *Groups) JoinClassic(member string, join *kmsg.JoinGroupRequest) *Breach {
	m, instance := g.member(member), request.Text(join.InstanceID)
	var subscribed kmsg.ConsumerMemberMetadata
	isConsumer := len(join.Protocols) == 1 && subscribed.ReadFrom(join.Protocols[0].Metadata) == nil
	isAnother := m.state != Outside && (m.group != join.Group || m.instance != instance)
	if !isConsumer || isAnother || g.group(join.Group).isShare {
		return Undecided
	}
	if m.state == Outside {
		if holder := g.holderOf(join.Group, instance); holder != nil {
			holder.leave()
		}
		*m = groupMember{name: member, group: join.Group, instance: instance, protocol: classicProtocol}
	}
	m.state = Inside
	m.topics = slices.Sorted(slices.Values(subscribed.Topics))
	m.classic.join, m.classic.mustRejoin = join, true
	state := g.group(m.group)
	state.hadClassic, state.settled = true, nil
	return g.unlessLapsed(g.advanceClassic(m))
}

// advanceClassic has a member act until it waits for a response, or its heartbeat succeeds.
func (g *Groups) advanceClassic(m *groupMember) *Breach {
	const mostRequests = 8 // of two rebalances
	for range mostRequests {
		c := &m.classic
		if c.pending == nil && c.mustRejoin {
			g.sendJoin(m)
		} else if c.pending == nil {
			c.pending = g.coordinator.Begin(m.group, request.Heartbeat(m.membership()))
		}
		if c.pending == nil {
			return Undecided
		}
		resp, ended := c.pending.Poll()
		if !ended {
			return nil
		}
		c.pending = nil
		if breach := g.learnClassic(m, resp); breach != nil {
			return breach
		}
		if _, isHeartbeat := resp.(*kmsg.HeartbeatResponse); isHeartbeat && !c.mustRejoin {
			return nil
		}
	}
	return nil
}

func (m *groupMember) membership() history.Membership {
	return history.Membership{Group: m.group, Member: m.id, Instance: m.instance, Generation: m.epoch}
}

// sendJoin first gives up all partitions, as an eager consumer does.
func (g *Groups) sendJoin(m *groupMember) {
	m.assigned, m.held = nil, nil
	join := *m.classic.join
	join.MemberID = m.id
	m.classic.mustRejoin = false
	m.classic.pending = g.coordinator.Begin(m.group, &join)
}

// rejoinErrors only make a classic member join again.
var rejoinErrors = []*kerr.Error{
	kerr.RebalanceInProgress, kerr.IllegalGeneration, kerr.MemberIDRequired,
	kerr.NotCoordinator, kerr.CoordinatorNotAvailable, kerr.CoordinatorLoadInProgress,
}

func (g *Groups) learnClassic(m *groupMember, resp kmsg.Response) *Breach {
	if resp == nil {
		return Undecided
	}
	code := request.Code(resp)
	joined, isJoin := resp.(*kmsg.JoinGroupResponse)
	if isJoin && (code == 0 || code == kerr.MemberIDRequired.Code) {
		m.id = joined.MemberID
	}
	if code == 0 {
		m.mayBeForgotten = false
	}
	switch {
	case isAmong(code, rejoinErrors...):
		m.classic.mustRejoin = true
	case code == kerr.UnknownMemberID.Code && !m.classic.hasSynced: // a migration may drop a newcomer
		m.id, m.classic.mustRejoin = "", true
	case isAmong(code, lackOfMigration...) && !m.classic.hasSynced:
		return Undecided
	case code != 0:
		return mustAccept("classic-member", "a classic member beside newer ones").judge(kmsg.Key(resp.Key()), code)
	case isJoin:
		m.epoch = joined.Generation
		sync := request.SyncGroup(m.membership(), joined.Protocol, g.assignAsLeader(joined)...)
		m.classic.pending = g.coordinator.Begin(m.group, sync)
	default:
		if synced, isSync := resp.(*kmsg.SyncGroupResponse); isSync {
			m.classic.hasSynced = true
			return g.assign(m, g.readAssignment(synced.MemberAssignment))
		}
	}
	return nil
}

// assignAsLeader deals each topic's partitions among its subscribers. Only the response to the
// leader of a classic group lists members.
func (g *Groups) assignAsLeader(joined *kmsg.JoinGroupResponse) []kmsg.SyncGroupRequestGroupAssignment {
	dealt := make([]kmsg.ConsumerMemberAssignment, len(joined.Members))
	for _, topic := range slices.Sorted(maps.Keys(g.topics)) {
		var subscribers []int
		for i, other := range joined.Members {
			var subscribed kmsg.ConsumerMemberMetadata
			if subscribed.ReadFrom(other.ProtocolMetadata) == nil && slices.Contains(subscribed.Topics, topic) {
				subscribers = append(subscribers, i)
			}
		}
		for turn, i := range subscribers {
			share := kmsg.ConsumerMemberAssignmentTopic{Topic: topic}
			for index := turn; index < g.topics[topic].Partitions; index += len(subscribers) {
				share.Partitions = append(share.Partitions, int32(index))
			}
			if share.Partitions != nil {
				dealt[i].Topics = append(dealt[i].Topics, share)
			}
		}
	}
	var assignments []kmsg.SyncGroupRequestGroupAssignment
	for i, other := range joined.Members {
		if !joined.SkipAssignment {
			assignments = append(assignments, request.Assign(other.MemberID, dealt[i]))
		}
	}
	return assignments
}

// readAssignment leaves out topics that do not exist, as a consumer reads nothing of them.
func (g *Groups) readAssignment(encoded []byte) partitionSet {
	var assignment kmsg.ConsumerMemberAssignment
	_ = assignment.ReadFrom(encoded) // no bytes are no partitions, and Settle shows what is missing
	partitions := partitionSet{}
	for _, assigned := range assignment.Topics {
		if topic, exists := g.topics[assigned.Topic]; exists {
			partitions.add(topic.ID, assigned.Partitions)
		}
	}
	return partitions
}

func (g *Groups) observeClassicLeave(m *groupMember, resp kmsg.Response) *Breach {
	if m.state == Outside {
		return nil
	}
	if m.protocol != classicProtocol || !m.classic.hasSynced || m.classic.pending != nil {
		return Undecided // its last JoinGroup may still arrive
	}
	m.leave()
	return mustAccept("classic-leave", "a classic member beside newer ones").judge(kmsg.LeaveGroup, request.Code(resp))
}

// IsBusy reports whether a classic member is within a rebalance.
func (g *Groups) IsBusy(member string) bool {
	c := g.member(member).classic
	return c.pending != nil || !c.hasSynced
}
