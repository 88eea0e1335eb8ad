package search

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// separation sends each change for the controller alone. Sequences play side by side, so a server
// that deadlocks between such a change and another request would stop again and again.
type separation struct {
	isOn atomic.Bool
	// isAmongChanges lets other requests pass. A race between two changes, such as one that loses a
	// topic, would make fixed tests depend on each other.
	isAmongChanges bool

	// queue is held by the request that enters next, and by a change for as long as it is inside.
	queue  chan struct{}
	others sync.WaitGroup // that are inside; only the holder of queue adds one, or waits
}

func newSeparation() *separation { return &separation{queue: make(chan struct{}, 1)} }

// enter waits until a request may be sent. Call leave when it has its response. That may be done
// twice, or not at all: a request without a response holds up the others only for a moment.
func (s *separation) enter(req kmsg.Request) (leave func()) {
	k := kindOf(kmsg.Key(req.Key()))
	if !s.isOn.Load() || k == nil {
		return func() {}
	}
	isChange := k.changes && k.route == toController
	if s.isAmongChanges && !isChange {
		return func() {}
	}
	s.queue <- struct{}{}
	longest := time.Second
	if isChange {
		s.others.Wait()
		leave, longest = sync.OnceFunc(func() { <-s.queue }), 4*time.Second
	} else {
		s.others.Add(1)
		leave = sync.OnceFunc(s.others.Done)
		<-s.queue
	}
	time.AfterFunc(longest, leave)
	return leave
}

// separatedConn is a Conn whose requests keep to a separation.
type separatedConn struct {
	Conn
	separation *separation
	leave      func()
}

func (c *separatedConn) Send(req kmsg.Request) error {
	c.leave = c.separation.enter(req)
	return c.Conn.Send(req)
}

func (c *separatedConn) Await(ctx context.Context, patience time.Duration) (kmsg.Response, error) {
	defer c.leave()
	return c.Conn.Await(ctx, patience)
}
