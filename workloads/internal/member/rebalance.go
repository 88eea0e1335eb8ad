package member

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/workload"
)

// rebalance blocks until the member is in a generation, and has no reason to leave it.
func (m *Member) rebalance() {
	for failures := 0; m.need != needNothing; {
		m.beating = false
		if m.need >= needDrop || !m.cooperative() {
			m.owned, m.generation = nil, -1
		}
		if m.need == needNewID {
			m.id = ""
		}
		m.need = needJoin
		if code := m.enter(); code != 0 && code != kerr.MemberIDRequired.Code {
			m.need = max(needJoin, needOf(code))
			m.client.PauseAfter(failures)
			failures++
		}
	}
}

func (m *Member) cooperative() bool { return m.config.Protocol == history.ProtocolCooperative }

// enter joins and syncs once. It returns the error code that has ended this early.
func (m *Member) enter() int16 {
	c := &m.config
	joined := m.client.RetryAtCoordinator(m.key(), m.joinRequest(), c.RebalanceTimeout).(*kmsg.JoinGroupResponse)
	if joined.ErrorCode == 0 || joined.ErrorCode == kerr.MemberIDRequired.Code {
		m.id = joined.MemberID
	}
	if joined.ErrorCode != 0 {
		return joined.ErrorCode
	}
	req := request.SyncGroup(m.Membership(), joined.Protocol)
	req.Generation = joined.Generation
	if joined.LeaderID == m.id && !joined.SkipAssignment {
		req.GroupAssignment = assign(workload.Partitions(c.Topics...), joined.Members, m.rand.Intn(len(joined.Members)+1))
	}
	m.env.Sleep(m.thinking())
	synced := m.client.RetryAtCoordinator(m.key(), req, c.RebalanceTimeout).(*kmsg.SyncGroupResponse)
	if synced.ErrorCode == 0 {
		m.generation, m.beating, m.need = joined.Generation, true, needNothing
		m.accept(decodeAssignment(synced.MemberAssignment))
	}
	return synced.ErrorCode
}

// thinking is the time between a join and its sync. It shuffles the order of the members' syncs,
// and is sometimes long enough for a fault or another member to come between.
func (m *Member) thinking() time.Duration {
	longest := 5 * time.Millisecond
	if m.rand.Intn(8) == 0 {
		longest = m.config.Session / 4
	}
	return time.Duration(m.rand.Intn(int(longest)))
}

func (m *Member) joinRequest() *kmsg.JoinGroupRequest {
	c := &m.config
	name, subscription := "roundrobin", kmsg.ConsumerMemberMetadata{Topics: workload.TopicNames(c.Topics...)}
	if m.cooperative() {
		var owned []history.TopicPartition
		for _, p := range m.owned {
			owned = append(owned, p.TopicPartition)
		}
		name, subscription.Version, subscription.Generation = "cooperative-sticky", 2, m.generation
		for _, t := range byTopic(owned) {
			subscription.OwnedPartitions = append(subscription.OwnedPartitions, kmsg.ConsumerMemberMetadataOwnedPartition(t))
		}
	}
	protocol := kmsg.JoinGroupRequestProtocol{Name: name, Metadata: subscription.AppendTo(nil)}
	return request.JoinGroup(m.Membership(), c.Session, c.RebalanceTimeout, protocol)
}

// accept takes an assignment. A cooperative member that gives partitions up joins again, so that
// the leader can hand them on.
func (m *Member) accept(assigned []history.TopicPartition) {
	before := m.owned
	if slices.ContainsFunc(before, func(p *partition) bool { return !slices.Contains(assigned, p.TopicPartition) }) {
		m.need = needJoin
	}
	m.owned = nil
	for _, p := range assigned {
		if i := slices.IndexFunc(before, func(old *partition) bool { return old.TopicPartition == p }); i >= 0 {
			m.owned = append(m.owned, before[i])
		} else {
			m.owned = append(m.owned, m.newPartition(p))
		}
	}
}
