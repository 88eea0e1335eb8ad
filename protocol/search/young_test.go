package search_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/testkit/longtest"
	"soak/protocol/search"
)

func TestACoordinatorIsReachedAtItsAddress(t *testing.T) {
	o := options(t, field(kmsg.FindCoordinator, "NodeID", always(0)))
	o.Exact = false
	o.Steps = of(create, commit, strings.Replace(commit, "$g1", "$g2", 1), join, describe, `FindCoordinator v3 {CoordinatorKey: $g1}`)
	if r := run(t, o); len(r.Findings) != 1 || r.Findings[0].Signature != "FindCoordinator.NodeID" || r.Open > 0 {
		t.Errorf("got %+v", r.Findings)
	}
}

func TestATitleNamesTheRequestThatIgnoredValidateOnly(t *testing.T) {
	o := options(t, nil)
	o.Server = ignoresValidateOnly{o.Server}
	o.Steps = of(strings.Replace(create, "]}", "], ValidateOnly: true}", 1), metadata)
	const want = "Metadata finds a topic or partition that should not exist, after CreateTopics with ValidateOnly"
	if found := harmful(run(t, o)); len(found) == 0 || found[0].Sentence != want {
		t.Errorf("got %+v", found)
	}
}

func TestASlowEarlyResponseIsNotComparedWithALaterOne(t *testing.T) {
	o := options(t, nil)
	o.Server = holdsNoJoin{o.Server, map[string]bool{}}
	const first = `JoinGroup v3 as m1 {Group: $g1, ProtocolType: "connect", Protocols: [{Name: "range"}]}`
	again := strings.Replace(first, "$g1,", "$g1, MemberID: $member(m1),", 1)
	o.Steps = of(first, strings.Replace(first, "m1", "m2", 1), again)
	if found := run(t, o).Findings; len(found) != 1 || found[0].Signature != "JoinGroup.Response" {
		t.Errorf("got %+v", found)
	}
}

func TestASearchNamesASlowEarlyResponse(t *testing.T) {
	longtest.Medium(t)
	o := options(t, nil)
	o.Server = holdsNoJoin{o.Server, map[string]bool{}}
	o.Sequences, o.Restarts, o.Outages = 60, false, false
	var signatures []string
	for _, f := range harmful(run(t, o)) {
		signatures = append(signatures, f.Signature)
	}
	if !slices.Equal(signatures, []string{"JoinGroup.Response"}) {
		t.Errorf("got %v", signatures)
	}
}

// holdsNoJoin responds to a JoinGroup without waiting for other members, but takes 100 ms for that.
type holdsNoJoin struct {
	search.Cluster
	hasMember map[string]bool // by group
}

func (c holdsNoJoin) Dial(ctx context.Context, broker int32) (search.Conn, error) {
	dial := func() (search.Conn, error) { return c.Cluster.Dial(ctx, broker) }
	conn, err := dial()
	return &hastyConn{Conn: conn, cluster: c, dial: dial}, err
}

type hastyConn struct {
	search.Conn
	cluster holdsNoJoin
	dial    func() (search.Conn, error)
	request kmsg.Request
	due     time.Time
	isHeld  bool // by the broker behind it
}

func (c *hastyConn) Send(req kmsg.Request) error {
	c.request, c.due, c.isHeld = req, c.cluster.Now().Add(100*time.Millisecond), false
	return c.Conn.Send(req)
}

func (c *hastyConn) Await(ctx context.Context, patience time.Duration) (kmsg.Response, error) {
	join, isJoin := c.request.(*kmsg.JoinGroupRequest)
	if !isJoin {
		return c.Conn.Await(ctx, patience)
	}
	if !c.cluster.hasMember[join.Group] {
		resp, err := c.Conn.Await(ctx, patience)
		c.cluster.hasMember[join.Group] = err == nil && resp.(*kmsg.JoinGroupResponse).ErrorCode == 0
		return resp, err
	}
	if !c.isHeld {
		resp, err := c.Conn.Await(ctx, 20*time.Millisecond)
		if c.isHeld = errors.Is(err, search.ErrWaiting); !c.isHeld {
			return resp, err
		}
	}
	if patience < c.due.Sub(c.cluster.Now()) {
		return nil, search.ErrWaiting
	}
	c.Close() // the broker's own response must not reach the next request
	var err error
	c.Conn, err = c.dial()
	return join.ResponseKind(), err
}

type ignoresValidateOnly struct{ search.Cluster }

func (c ignoresValidateOnly) Dial(ctx context.Context, broker int32) (search.Conn, error) {
	conn, err := c.Cluster.Dial(ctx, broker)
	return creatingConn{conn}, err
}

type creatingConn struct{ search.Conn }

func (c creatingConn) Send(req kmsg.Request) error {
	if create, is := req.(*kmsg.CreateTopicsRequest); is {
		sent := *create
		sent.ValidateOnly = false
		req = &sent
	}
	return c.Conn.Send(req)
}
