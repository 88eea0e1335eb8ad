package search_test

import (
	"context"
	"strings"
	"testing"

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
