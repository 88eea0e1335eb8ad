package search_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/concurrent"
	"soak/protocol/search"
	"soak/protocol/searched"
)

// standIn is the reference broker as real nodes, in the time of a synctest bubble.
type standIn struct {
	// swallows gets each request first, and says whether it gets no response. changes gets each
	// response. Both may be nil.
	swallows func(*standIn, kmsg.Request) bool
	changes  func(*standIn, kmsg.Response)
	starved  bool

	mu        sync.Mutex
	broker    *searched.Virtual
	started   time.Time
	restarts  int // since the nodes were new
	isStopped bool
}

// tick is how often the broker's clock catches up.
const tick = 50 * time.Millisecond

// searchStandIn searches a stand-in of one broker.
func searchStandIn(t *testing.T, n *standIn, o search.Options) (report *search.Report) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		shape := searched.Shape{Brokers: 1, Seed: 1, Now: time.Now()}
		second, err := searched.Embedded(shape)
		if err != nil {
			t.Fatal(err)
		}
		if n.broker, err = searched.Embedded(shape); err != nil {
			t.Fatal(err)
		}
		time.Sleep(n.broker.Now().Sub(shape.Now))
		n.started = time.Now()
		o.Server, o.Second, o.Replicas, o.Restarts, o.Seed = n, second, 1, true, 1
		report = run(t, o)
	})
	return report
}

// locked lets the broker catch up first.
func (n *standIn) locked(do func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.broker.Sleep(context.Background(), time.Since(n.broker.Now()))
	do()
}

func (n *standIn) Brokers() []int32 { return n.broker.Brokers() }
func (n *standIn) Virtual() bool    { return false }
func (n *standIn) Now() time.Time   { return time.Now() }
func (n *standIn) Crashed() error   { return nil }

func (n *standIn) Sleep(ctx context.Context, d time.Duration) { _ = concurrent.Sleep(ctx, d) }

func (n *standIn) WatchStarvation() func() bool  { return func() bool { return n.starved } }
func (n *standIn) FirstNewLine(time.Time) string { return "n1: ERROR unknown topic" }

func (n *standIn) DumpThreads(context.Context) []string {
	return []string{"threads of n1: 2 of 9 threads are blocked in Log.read", "threads of n2: deadlock in Log.roll"}
}

// inItsTime waits for the time that the broker has spent.
func (n *standIn) inItsTime(do func() error) (err error) {
	var done time.Time
	n.locked(func() {
		err = do()
		done = n.broker.Now()
	})
	time.Sleep(time.Until(done))
	return err
}

func (n *standIn) Stop(ctx context.Context, kill bool, brokers ...int32) error {
	return n.inItsTime(func() error { return n.broker.Stop(ctx, kill, brokers...) })
}

func (n *standIn) Start(ctx context.Context) error {
	return n.inItsTime(func() error {
		n.restarts++
		n.isStopped, n.started = false, time.Now()
		return n.broker.Start(ctx)
	})
}

func (n *standIn) Renew(ctx context.Context) error {
	return n.inItsTime(func() error {
		n.restarts, n.isStopped, n.started = 0, false, time.Now()
		return n.broker.Renew(ctx)
	})
}

func (n *standIn) Dial(ctx context.Context, broker int32) (_ search.Conn, err error) {
	c := &standInConn{nodes: n}
	n.locked(func() { c.inner, err = n.broker.Dial(ctx, broker) })
	return c, err
}

// withoutZstd offers only older versions of Produce: that codec cannot be used in a bubble.
func withoutZstd(offer *kmsg.ApiVersionsResponse) {
	for i, api := range offer.ApiKeys {
		if api.ApiKey == int16(kmsg.Produce) {
			offer.ApiKeys[i].MaxVersion = 6
		}
	}
}

type standInConn struct {
	nodes *standIn
	inner search.Conn
}

func (c *standInConn) Close() { c.nodes.locked(c.inner.Close) }

func (c *standInConn) Send(req kmsg.Request) (err error) {
	c.nodes.locked(func() {
		if n := c.nodes; n.swallows == nil || !n.swallows(n, req) {
			err = c.inner.Send(req)
		}
	})
	return err
}

func (c *standInConn) Await(ctx context.Context, patience time.Duration) (resp kmsg.Response, err error) {
	for end := time.Now().Add(patience); concurrent.Sleep(ctx, min(tick, patience)) == nil; {
		c.nodes.locked(func() {
			resp, err = c.inner.Await(ctx, 0)
			if offer, is := resp.(*kmsg.ApiVersionsResponse); is {
				withoutZstd(offer)
			}
			if err == nil && c.nodes.changes != nil {
				c.nodes.changes(c.nodes, resp)
			}
		})
		if !errors.Is(err, search.ErrWaiting) || !time.Now().Before(end) {
			return resp, err
		}
	}
	return nil, search.ErrWaiting
}
