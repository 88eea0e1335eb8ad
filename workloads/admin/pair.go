package admin

import (
	"cmp"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/gen"
	"soak/workloads/internal/client"
)

// subscriber is one of two members of a group, which change their subscriptions. It takes two,
// since a leader's JoinGroup starts a rebalance whatever it says. They record no operations: the
// checker responses judges their requests.
type subscriber struct {
	*group
	subscription kmsg.ConsumerMemberMetadata
	assignors    []string
	synced       bool
	sessions     []time.Duration // those that the server has not refused; it asks for the first
}

// usualSessions are tried in turn. The checker knows a subscriber's session, so any will do.
var usualSessions = []time.Duration{
	longSession, 5 * time.Minute, time.Minute, 45 * time.Second, 30 * time.Second, 20 * time.Second,
	10 * time.Second, 6 * time.Second, 3 * time.Second, time.Second,
}

// subscribe is the lane of a member, which may be a static one.
func (c *adminClient) subscribe(static bool) {
	if !c.Serves(kmsg.FindCoordinator, kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.LeaveGroup) {
		return
	}
	c.name = c.Prefix + "admin.pair"
	s := &subscriber{
		group:        &group{adminClient: c, Coordinator: router.Coordinator{Key: c.name}},
		subscription: kmsg.ConsumerMemberMetadata{Topics: []string{c.base}}, assignors: []string{"range"},
		sessions: usualSessions,
	}
	if static {
		s.instance = c.Name
	}
	for len(s.sessions) > 0 && s.Rest(s.every) {
		switch {
		case !s.FindCoordinator(&s.Coordinator):
		case !s.synced:
			s.answered(s.enter())
		case s.Rand.OneIn(8):
			s.resubscribe()
			s.answered(s.enter())
		default:
			resp, err := client.Send[kmsg.HeartbeatResponse](s.Client, s.Node, s.heartbeatRequest(), s.RandomTimeout())
			s.answered(cmp.Or(err, client.CodeError(resp.ErrorCode)))
		}
	}
	if len(s.sessions) == 0 {
		c.LeaveOut("groups", "%s is left out: the server refuses all usual sessions (group.min.session.timeout.ms, group.max.session.timeout.ms)", c.Name)
	}
	if s.member != "" && s.Known { // or the other would wait for it
		_, _ = s.Ask(s.Node, s.leaveRequest(), s.ShortTimeout())
	}
}

// resubscribe changes one thing that a JoinGroup says, or nothing.
func (s *subscriber) resubscribe() {
	switch s.Rand.Intn(4) {
	case 0:
		s.subscription.Topics = []string{s.base, fmt.Sprint(s.base, s.fresh())}
	case 1:
		s.subscription.UserData = fmt.Append(nil, s.fresh())
	case 2:
		s.assignors = gen.Pick(s.Rand, []string{"range"}, []string{"range", "roundrobin"}, []string{"roundrobin", "range"})
	}
}

func (s *subscriber) answered(err error) {
	if client.Is(err, kerr.UnknownMemberID, kerr.FencedInstanceID) {
		s.member = ""
	}
	if client.Is(err, kerr.InconsistentGroupProtocol) { // Kafka loads only the chosen assignor
		s.assignors = []string{"range", "roundrobin"}
	}
	if client.Is(err, kerr.InvalidSessionTimeout) {
		s.sessions = s.sessions[1:]
	}
	s.synced = s.failed(err, kerr.RebalanceInProgress) == nil
}

// enter joins and syncs. The leader assigns no partitions.
func (s *subscriber) enter() error {
	joined, err := s.sendJoin(s.joinRequest(s.sessions[0], s.subscription, s.assignors...))
	if err != nil {
		return err
	}
	s.member, s.generation = joined.MemberID, joined.Generation
	sync := s.syncRequest(joined.Protocol)
	sync.GroupAssignment = request.AssignNothing(joined)
	resp, err := client.Send[kmsg.SyncGroupResponse](s.Client, s.Node, sync, rebalance+s.RandomTimeout())
	return cmp.Or(err, client.CodeError(resp.ErrorCode))
}
