package timeouts

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

const (
	// shortestSession is the least that Kafka takes by default. A refused one is doubled.
	shortestSession, longestSession = 6 * time.Second, time.Minute
	// overstay is more than the checker responses allows a coordinator for ending a session.
	overstay = 6 * time.Second
	// impatience is how long a member waits that dies in its JoinGroup.
	impatience = 500 * time.Millisecond
	assignor   = "range"
)

// groupState is what a member has done when it stops taking part.
type groupState struct {
	name  string
	steps []func(*member) error
	// beats: its heartbeats go on, so the rebalance timeout must remove it, and not its session's.
	beats bool
}

func groupStates() []groupState {
	type steps = []func(*member) error
	joined := steps{(*member).join}
	rebalancing := steps{(*member).join, (*member).sync, (*member).startRebalance}
	return []groupState{
		{name: "a member that only has its id", steps: steps{(*member).askForID}},
		{name: "a silent member before SyncGroup", steps: joined},
		{name: "a living member before SyncGroup", steps: joined, beats: true},
		{name: "a silent member of a stable group", steps: steps{(*member).join, (*member).sync}},
		{name: "a silent member in a rebalance", steps: rebalancing},
		{name: "a living member in a rebalance", steps: rebalancing, beats: true},
	}
}

// member is one member after the other of a group that has no other client.
type member struct {
	*client.Client
	coordinator router.Coordinator
	self        history.Membership
	joined      *kmsg.JoinGroupResponse
	session     time.Duration
}

func (s *settings) memberLanes(team *client.Team) (lanes []lane.Lane) {
	for i, state := range groupStates() {
		name := fmt.Sprint("timeouts-member-", i+1)
		lanes = append(lanes, team.Lane(name, func(c *client.Client) {
			m := &member{Client: c, coordinator: router.Coordinator{Key: c.Prefix + name}, session: shortestSession}
			for round := i; m.session <= longestSession; round++ {
				err := m.leaveToTimeOut(state, round%2 == 1)
				m.coordinator.Known = err == nil
				if client.Is(err, kerr.InvalidSessionTimeout) {
					m.session *= 2
				} else if errors.Is(err, client.ErrUnserved) || !c.Rest(s.Every) {
					return
				}
			}
			c.LeaveOut("groups", "%s is left out: the server refuses all usual sessions (group.min.session.timeout.ms)", name)
		}))
	}
	return lanes
}

// leaveToTimeOut reaches a state, and outwaits both timeouts. Then the member comes back under its
// old id, and a successor must get the group.
func (m *member) leaveToTimeOut(state groupState, static bool) error {
	m.self = history.Membership{Group: m.coordinator.Key}
	if static && m.Version(kmsg.JoinGroup, firstStaticJoin, newestJoin) >= 0 {
		m.self.Instance = m.Name
	}
	if !m.FindCoordinator(&m.coordinator) {
		return protocol.ErrNotAnswered
	}
	for _, next := range state.steps {
		if err := next(m); err != nil {
			return err
		}
	}
	left := lane.Begin(m, m.Name, m.coordinator.Node)
	for until := m.Now() + int64(m.session+overstay); m.Now() < until; {
		if !lane.Rest(m, lookPause) {
			return nil
		}
		if state.beats {
			m.heartbeat()
		}
	}
	recordTimeout(m.Client, left, state.name)
	if m.self.Generation > 0 {
		m.heartbeat()
	}
	m.self.Member = ""
	if err := m.join(); err != nil {
		return err
	}
	return cmp.Or(m.sync(), m.leave())
}

// The versions of JoinGroup, and of the other requests, that have an instance id.
const firstStaticJoin, firstStatic, newestJoin = 5, 3, 9

// version draws one that has the member's instance id, if it has any.
func (m *member) version(key kmsg.Key, withInstance, newest int16) int16 {
	if m.self.Instance == "" {
		return m.Version(key, 1, newest)
	}
	return m.Version(key, withInstance, newest)
}

// joinRequest has a rebalance timeout that ends after the session, and within the overstay.
func (m *member) joinRequest(as history.Membership, version int16) *kmsg.JoinGroupRequest {
	subscription := request.Subscribe(assignor, m.Topics[0].Name)
	return request.InVersion(version, request.JoinGroup(as, m.session, m.session+overstay/3, subscription))
}

// sendJoin sends one JoinGroup. It waits for longer than the checker responses lets a node take.
func (m *member) sendJoin(version int16) (err error) {
	const margin = 20 * time.Second
	m.joined, err = client.Send[kmsg.JoinGroupResponse](m, m.coordinator.Node, m.joinRequest(m.self, version), m.session+margin)
	m.self.Member, m.self.Generation = m.joined.MemberID, m.joined.Generation
	return cmp.Or(err, client.CodeError(m.joined.ErrorCode))
}

func (m *member) join() error {
	version := m.version(kmsg.JoinGroup, firstStaticJoin, newestJoin)
	err := m.sendJoin(version)
	if client.Is(err, kerr.MemberIDRequired) {
		return m.sendJoin(version)
	}
	return err
}

// askForID stops after the first half of a join (KIP-394), which only dynamic members have.
func (m *member) askForID() error {
	const firstWithInvitation = 4
	m.self.Instance = ""
	err := m.sendJoin(m.Version(kmsg.JoinGroup, firstWithInvitation, newestJoin))
	if client.Is(err, kerr.MemberIDRequired) {
		m.self.Generation = 0
		return nil
	}
	return err
}

// startRebalance has a second member join, whose connection ends while it waits for the first.
func (m *member) startRebalance() error {
	const lastWithoutInvitation = 3
	req := m.joinRequest(history.Membership{Group: m.self.Group}, m.Version(kmsg.JoinGroup, 1, lastWithoutInvitation))
	resp, err := m.Ask(m.coordinator.Node, req, impatience)
	if err == nil || lane.Lost(err) == history.Failed {
		return cmp.Or(request.Err(resp, err), protocol.ErrNotAnswered)
	}
	return nil
}

func (m *member) sync() error {
	req := request.SyncGroup(m.self, new(assignor), request.AssignNothing(m.joined)...)
	return m.send(request.InVersion(m.version(kmsg.SyncGroup, firstStatic, 5), req))
}

// heartbeat leaves the response to the checker.
func (m *member) heartbeat() {
	_ = m.send(request.InVersion(m.version(kmsg.Heartbeat, firstStatic, 4), request.Heartbeat(m.self)))
}

func (m *member) leave() error {
	return m.send(request.InVersion(m.version(kmsg.LeaveGroup, firstStatic, 5), request.LeaveGroup(m.self)))
}

func (m *member) send(req kmsg.Request) error {
	return request.Err(m.Ask(m.coordinator.Node, req, patience))
}
