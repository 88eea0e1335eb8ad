package timeouts

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/internal/client"
	"soak/workloads/internal/groupinfo"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

const (
	// sessionKey is the server's setting, as a KIP-848 member cannot choose its session.
	sessionKey     = "consumer.session.timeout.ms"
	defaultSession = 45 * time.Second
	// A member that keeps beating meets the short rebalance timeout. A silent one has the long one.
	shortRebalance, longRebalance = 3 * time.Second, 5 * time.Minute
	// beatPause is well below the shortest session that a profile sets.
	beatPause = 500 * time.Millisecond
	// staticLeaveEpoch says that a static member will be back within its session.
	staticLeaveEpoch = -2
)

var errNotAssigned = errors.New("the assignment has not changed")

// consumerState is what a member of a KIP-848 group has done when it stops taking part.
type consumerState struct {
	name   string
	steps  []func(*consumer) error
	static bool // else every second member is
	beats  bool // its heartbeats go on, so the rebalance timeout must remove it
}

func consumerStates() []consumerState {
	type steps = []func(*consumer) error
	join, settle := (*consumer).join, (*consumer).settle
	revoking := steps{join, settle, (*consumer).unsubscribe}
	return []consumerState{
		{name: "a silent KIP-848 member that has just joined", steps: steps{join}},
		{name: "a silent KIP-848 member that has joined beside another", steps: steps{join, settle, join}},
		{name: "a silent KIP-848 member of a stable group", steps: steps{join, settle}},
		{name: "a silent KIP-848 member that must revoke partitions", steps: revoking},
		{name: "a living KIP-848 member that must revoke partitions", steps: revoking, beats: true},
		{name: "a static KIP-848 member that has left", steps: steps{join, settle, (*consumer).leaveStatically}, static: true},
	}
}

type topicPartitions = kmsg.ConsumerGroupHeartbeatRequestTopic

// consumer is one member after the other of a KIP-848 group that has no other client.
type consumer struct {
	*client.Client
	state       consumerState
	coordinator router.Coordinator
	static      bool
	joins       int

	self            history.Membership
	topics          []string
	assigned, owned []topicPartitions
}

// consumerLanes end at once if the server lacks the protocol. Their pairs are then not counted.
func (s *settings) consumerLanes(team *client.Team) (lanes []lane.Lane) {
	for i, state := range consumerStates() {
		name := fmt.Sprint("timeouts-kip-848-", i+1)
		lanes = append(lanes, team.Lane(name, func(c *client.Client) {
			m := &consumer{Client: c, state: state, coordinator: router.Coordinator{Key: c.Prefix + name}}
			for round := i; m.heartbeatVersion() >= 0; round++ {
				m.static = state.static || round%2 == 1
				err := m.leaveToTimeOut()
				m.coordinator.Known = err == nil
				if client.Is(err, kerr.UnsupportedVersion) || !c.Rest(s.Every) {
					return
				}
			}
		}))
	}
	return lanes
}

// leaveToTimeOut reaches the state, outwaits its timeout, and comes back. Then a successor joins.
func (m *consumer) leaveToTimeOut() error {
	if !m.FindCoordinator(&m.coordinator) {
		return protocol.ErrNotAnswered
	}
	timeout, isKnown := m.timeout()
	for _, next := range m.state.steps {
		if err := next(m); err != nil {
			return err
		}
	}
	left := lane.Begin(m, m.Name, m.coordinator.Node)
	err := m.outwait(timeout + overstay)
	if m.LoadOver() {
		return nil
	}
	wasRemoved := client.Is(err, kerr.UnknownMemberID, kerr.FencedMemberEpoch, kerr.GroupIDNotFound)
	if err != nil && !wasRemoved {
		return err
	}
	pair := &history.Pair{Subject: m.state.name, Event: history.MetTimeout}
	if isKnown {
		pair.Overdue = &history.OverdueMember{Member: m.self.Member, TimeoutMillis: int32(timeout.Milliseconds())}
	}
	if isKnown || wasRemoved {
		m.Succeed(left, pair)
	}
	return m.replace()
}

// timeout is the one that the state must meet. A server that hides its session gets the default.
func (m *consumer) timeout() (_ time.Duration, isKnown bool) {
	if m.state.beats {
		return shortRebalance, true
	}
	req := request.DescribeConfigs(kmsg.ConfigResourceTypeGroupConfig, []string{sessionKey}, m.coordinator.Key)
	req.Version = m.Version(kmsg.DescribeConfigs, 1, 4)
	resp, _ := client.Send[kmsg.DescribeConfigsResponse](m, m.coordinator.Node, req, patience) // then it has no value
	millis, err := strconv.ParseInt(request.ConfigsOf(resp).Value(sessionKey), 10, 32)
	if err != nil || millis <= 0 {
		return defaultSession, false
	}
	return time.Duration(millis) * time.Millisecond, true
}

// outwait returns the error of the first heartbeat that fails, at the latest after d.
func (m *consumer) outwait(d time.Duration) error {
	for until := m.Now() + int64(d); m.Now() < until; {
		if !lane.Rest(m, beatPause) {
			return nil
		}
		if !m.state.beats {
			continue
		}
		if err := m.heartbeat(); err != nil {
			return err
		}
	}
	if m.self.Generation == staticLeaveEpoch { // it has no epoch to come back with
		return nil
	}
	return m.heartbeat()
}

// replace lets a successor take the partitions, and leave.
func (m *consumer) replace() error {
	if err := m.join(); err != nil {
		return err
	}
	err := m.settle()
	m.self.Generation = request.LeaveEpoch
	return cmp.Or(err, m.heartbeat())
}

// join takes new ids, as some releases of Kafka refuse a fenced member that keeps them.
func (m *consumer) join() error {
	m.joins++
	m.self = history.Membership{Group: m.coordinator.Key, Member: fmt.Sprint(m.Name, "-", m.joins)}
	if m.static {
		m.self.Instance = m.self.Member
	}
	m.topics, m.assigned, m.owned = []string{m.Topics[0].Name}, nil, nil
	return m.heartbeat()
}

// settle waits for partitions, and acknowledges them.
func (m *consumer) settle() error {
	if err := m.beatUntil(func() bool { return len(m.assigned) > 0 }); err != nil {
		return err
	}
	m.owned = m.assigned
	return m.heartbeat()
}

// unsubscribe has the coordinator ask for all partitions back. The member keeps them.
func (m *consumer) unsubscribe() error {
	m.topics = []string{}
	return m.beatUntil(func() bool { return len(m.assigned) == 0 })
}

func (m *consumer) leaveStatically() error {
	m.self.Generation = staticLeaveEpoch
	return m.heartbeat()
}

func (m *consumer) beatUntil(isDone func() bool) error {
	for deadline := m.Now() + int64(patience); !isDone(); {
		if m.Now() > deadline || !lane.Rest(m, beatPause) {
			return errNotAssigned
		}
		if err := m.heartbeat(); err != nil {
			return err
		}
	}
	return nil
}

func (m *consumer) heartbeatVersion() int16 {
	return m.Version(kmsg.ConsumerGroupHeartbeat, groupinfo.StableHeartbeat, groupinfo.StableHeartbeat)
}

// heartbeat names the member's whole state, unless the member leaves.
func (m *consumer) heartbeat() error {
	req := request.InVersion(m.heartbeatVersion(), request.ConsumerGroupHeartbeat(m.self))
	isLeaving := m.self.Generation < 0
	if !isLeaving {
		req.SubscribedTopicNames = m.topics
		req.Topics = append([]topicPartitions{}, m.owned...) // null would mean "unchanged"
		req.RebalanceTimeoutMillis = int32(longRebalance.Milliseconds())
		if m.state.beats {
			req.RebalanceTimeoutMillis = int32(shortRebalance.Milliseconds())
		}
	}
	resp, err := client.Send[kmsg.ConsumerGroupHeartbeatResponse](m, m.coordinator.Node, req, patience)
	if err = cmp.Or(err, client.CodeError(resp.ErrorCode)); err != nil || isLeaving {
		return err
	}
	m.self.Generation = resp.MemberEpoch
	if resp.Assignment == nil {
		return nil
	}
	m.assigned = nil
	for _, t := range resp.Assignment.Topics {
		if len(t.Partitions) > 0 {
			m.assigned = append(m.assigned, topicPartitions{TopicID: t.TopicID, Partitions: t.Partitions})
		}
	}
	return nil
}
