package search_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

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
	o.Server = holdsNoJoin{o.Server}
	const first = `JoinGroup v3 as m1 {Group: $g1, ProtocolType: "connect", Protocols: [{Name: "range"}]}`
	again := strings.Replace(first, "$g1,", "$g1, MemberID: $member(m1),", 1)
	second := strings.Replace(first, "m1 {", "m2 {SessionTimeoutMillis: 23456, ", 1)
	o.Steps = of(first, second, again)
	if found := run(t, o).Findings; len(found) != 1 || found[0].Signature != "JoinGroup.Response" {
		t.Errorf("got %+v", found)
	}
}

// holdsNoJoin responds to the second member without waiting for the first, but takes 25 ms.
type holdsNoJoin struct{ search.Cluster }

func (c holdsNoJoin) Dial(ctx context.Context, broker int32) (search.Conn, error) {
	conn, err := c.Cluster.Dial(ctx, broker)
	return &hastyConn{Conn: conn, now: c.Now}, err
}

type hastyConn struct {
	search.Conn
	now     func() time.Time
	request kmsg.Request
	due     time.Time
}

func (c *hastyConn) Send(req kmsg.Request) error {
	c.request, c.due = req, c.now().Add(25*time.Millisecond)
	return c.Conn.Send(req)
}

func (c *hastyConn) Await(ctx context.Context, patience time.Duration) (kmsg.Response, error) {
	left := c.due.Sub(c.now())
	join, isJoin := c.request.(*kmsg.JoinGroupRequest)
	if !isJoin || join.SessionTimeoutMillis != 23456 || patience < left {
		return c.Conn.Await(ctx, patience)
	}
	return c.request.ResponseKind(), nil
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
