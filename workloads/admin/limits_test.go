package admin

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
)

// strict is a server with upper bounds for timeouts. It takes no session below 30 s.
type strict struct {
	stubborn
	longest        time.Duration
	taken, refused int
	notes          []string
}

func (s *strict) Note(format string, args ...any) {
	s.notes = append(s.notes, fmt.Sprintf(format, args...))
}

func (s *strict) LeaveOut(_, format string, args ...any) { s.Note(format, args...) }

func (s *strict) code(millis int32, shortest time.Duration, refusal *kerr.Error) int16 {
	if asked := time.Duration(millis) * time.Millisecond; asked < shortest || asked > s.longest {
		s.refused++
		return refusal.Code
	}
	s.taken++
	return 0
}

func (s *strict) Ask(node int32, req kmsg.Request, wait time.Duration) (kmsg.Response, error) {
	resp, err := s.stubborn.Ask(node, req, wait)
	switch r := resp.(type) {
	case *kmsg.FindCoordinatorResponse:
		r.NodeID, r.Coordinators = 1, []kmsg.FindCoordinatorResponseCoordinator{{Key: req.(*kmsg.FindCoordinatorRequest).CoordinatorKey, NodeID: 1}}
	case *kmsg.JoinGroupResponse:
		r.ErrorCode = s.code(req.(*kmsg.JoinGroupRequest).SessionTimeoutMillis, 30*time.Second, kerr.InvalidSessionTimeout)
	case *kmsg.InitProducerIDResponse:
		r.ErrorCode = s.code(req.(*kmsg.InitProducerIDRequest).TransactionTimeoutMillis, 0, kerr.InvalidTransactionTimeout)
	case *kmsg.DescribeTransactionsResponse:
		r.TransactionStates = make([]kmsg.DescribeTransactionsResponseTransactionState, 1)
	}
	return resp, err
}

func TestARefusedTimeoutIsAdaptedOrNotedOnce(t *testing.T) {
	subscribes := func(c *adminClient) { c.subscribe(false) }
	joins := func(c *adminClient) {
		for range 3 {
			(&group{adminClient: c}).join()
		}
	}
	inits := func(c *adminClient) {
		p := client.NewProducer(c.Client, "id")
		for range 3 {
			_ = p.InitUpTo(20 * time.Second) // the server counts what it takes
		}
	}
	for name, c := range map[string]struct {
		run     func(*adminClient)
		longest time.Duration
		taken   bool
		refused int
		note    string
	}{
		"a subscriber adapts":            {subscribes, 45 * time.Second, true, 3, ""},
		"a subscriber finds no session":  {subscribes, 0, false, len(usualSessions), "group.min.session.timeout.ms"},
		"a described member is let in":   {joins, time.Hour, true, 0, ""},
		"a described member is left out": {joins, 45 * time.Second, false, 1, "group.max.session.timeout.ms"},
		"a described id is left out":     {(*adminClient).keepTransactions, 5 * time.Second, false, 1, "transaction.max.timeout.ms"},
		"a producer keeps its timeout":   {inits, time.Minute, true, 0, ""},
		"a producer adapts":              {inits, 5 * time.Second, true, 2, "have a timeout of 5s"},
		"a producer finds no timeout":    {inits, 0, false, 8, "are not tested"},
	} {
		s, team := &strict{longest: c.longest}, &client.Team{Site: lane.Site{Seed: 1, Nodes: []int32{1}, Foreign: true}}
		team.Lane("admin", func(v *client.Client) {
			c.run(&adminClient{Client: v, every: time.Second, object: history.AdminGroup, noMembers: new(bool)})
		}).Run(s)
		if s.taken > 0 != c.taken || s.refused != c.refused || len(s.notes) != min(len(c.note), 1) || !strings.Contains(strings.Join(s.notes, ""), c.note) {
			t.Errorf("%s: %d taken, %d refused, notes %q", name, s.taken, s.refused, s.notes)
		}
	}
}
