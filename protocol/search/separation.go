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
	// isStrict sends every change alone. A fixed test has no other way around a deadlock.
	isStrict atomic.Bool
	// openUntil is in Unix ns. While a strict separation's changes get no response, it lets all pass:
	// each would otherwise hold the others up in turn, and the check of the service with them.
	openUntil  atomic.Int64
	unanswered atomic.Int32 // changes in a row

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
	s.queue <- struct{}{}
	if time.Now().UnixNano() < s.openUntil.Load() {
		<-s.queue
		return func() {}
	}
	if k.changes && (k.route == toController || s.isStrict.Load()) {
		s.others.Wait()
		if mayLackResponse(req) {
			return s.holdBriefly()
		}
		return s.hold()
	}
	if fetch, is := req.(*kmsg.FetchRequest); is && int64(fetch.MaxWaitMillis) == longWait {
		<-s.queue
		return func() {}
	}
	s.others.Add(1)
	leave = sync.OnceFunc(s.others.Done)
	<-s.queue
	time.AfterFunc(time.Second, leave)
	return leave
}

// mayLackResponse is true for a change that waits for other members, or never gets a response.
func mayLackResponse(req kmsg.Request) bool {
	switch req := req.(type) {
	case *kmsg.JoinGroupRequest, *kmsg.SyncGroupRequest:
		return true
	case *kmsg.ProduceRequest:
		return req.Acks == 0
	}
	return false
}

// holdBriefly keeps the queue until a request has had the time to make its change.
func (s *separation) holdBriefly() (leave func()) {
	const longest = 150 * time.Millisecond
	leave = sync.OnceFunc(func() { <-s.queue })
	time.AfterFunc(longest, leave)
	return leave
}

// hold keeps the queue until a change has its response.
func (s *separation) hold() (leave func()) {
	const longest = 4 * time.Second
	release := sync.OnceFunc(func() { <-s.queue })
	overdue := time.AfterFunc(longest, func() {
		if s.isStrict.Load() && s.unanswered.Add(1) > 1 {
			s.openUntil.Store(time.Now().Add(2 * doubtAfter).UnixNano())
		}
		release()
	})
	return func() {
		if overdue.Stop() {
			s.unanswered.Store(0)
		}
		release()
	}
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
