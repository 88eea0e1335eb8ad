package search_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/testkit/longtest"
	"soak/protocol/search"
)

const outwait = "wait until the time-outs of 6 s have passed"

// rewritten changes requests before the broker gets them.
type rewritten struct {
	search.Cluster
	change func(kmsg.Request)
}

func (c rewritten) Dial(ctx context.Context, broker int32) (search.Conn, error) {
	conn, err := c.Cluster.Dial(ctx, broker)
	return rewrittenConn{conn, c.change}, err
}

type rewrittenConn struct {
	search.Conn
	change func(kmsg.Request)
}

func (c rewrittenConn) Send(req kmsg.Request) error {
	c.change(req)
	return c.Conn.Send(req)
}

func TestTimersThatNeverEndAreFound(t *testing.T) {
	longtest.Medium(t)
	const brief, late = 6000, 60_000
	for name, change := range map[string]func(kmsg.Request){
		"session": func(req kmsg.Request) {
			if r, is := req.(*kmsg.JoinGroupRequest); is && r.SessionTimeoutMillis == brief {
				r.SessionTimeoutMillis = late
			}
		},
		"transaction": func(req kmsg.Request) {
			if r, is := req.(*kmsg.InitProducerIDRequest); is && r.TransactionTimeoutMillis == brief {
				r.TransactionTimeoutMillis = late
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			o := options(t, field(kmsg.DescribeTransactions, "TimeoutMillis", func(n int64) int64 {
				if n == late {
					return brief
				}
				return n
			}))
			o.Server, o.Sequences, o.FailFast = rewritten{o.Server, change}, 50, true
			if found := harmful(run(t, o)); len(found) == 0 || !slices.Contains(found[0].Steps, outwait) {
				t.Errorf("want a finding after a wait, got %+v", found)
			}
		})
	}
}

func TestASessionThatEndsOnASlowServerAccusesNobody(t *testing.T) {
	briefJoin := strings.Replace(join, "{", "{SessionTimeoutMillis: 6000, ", 1)
	slow := func(c *tampered, req kmsg.Request, _ kmsg.Response) error {
		if req.Key() == int16(kmsg.DescribeCluster) {
			c.Sleep(t.Context(), 7*time.Second)
		}
		return nil
	}
	o := options(t, slow)
	o.Steps = []string{briefJoin, `DescribeCluster v0 {}`, heartbeat}
	if r := run(t, o); len(harmful(r)) > 0 || r.Open != 1 {
		t.Errorf("%d open; found %+v", r.Open, r.Findings)
	}
}
