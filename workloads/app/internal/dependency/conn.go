package dependency

import (
	"bytes"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"

	"soak/history"
	"soak/internal/kafka/tap"
	"soak/workloads/app/internal/token"
)

// tlsHandshake begins a ClientHello. PostgreSQL and MySQL send it after an exchange in the clear.
var tlsHandshake = []byte{0x16, 0x03}

var requestLine = regexp.MustCompile(`^[A-Z]{3,7} (/|http://)\S* HTTP/1\.[01]\r\n`)

// unavailable ends its connection, so the rest of the request need not be parsed.
const unavailable = "HTTP/1.1 503 Service Unavailable\r\nContent-Type: application/json\r\nContent-Length: 50\r\nConnection: close\r\n\r\n" +
	`{"error_code":503,"message":"Service Unavailable"}`

// conn is a proxy's connection to the server. An error of Read or Write has the proxy reset both
// sides. Its watch's mu guards it.
type conn struct {
	tap.Socket
	w          *Watch
	gone       chan struct{} // closed by Close
	turnedAway bool          // from the start

	write   *pending // nil: the server has responded
	tail    []byte   // of the write, as a token may be cut between two pieces
	dropped func()   // of the Action that waits for a response
	dropper *aim
	broken  bool
	closed  bool
	// instead is the response that Soak gives for the server; nil: none. The connection ends with it.
	instead *strings.Reader
}

// pending is a write without a response so far.
type pending struct {
	history.AppWriteOp
	began time.Time
}

// Write implements net.Conn.
func (c *conn) Write(p []byte) (int, error) {
	switch act, ended := c.meet(p); {
	case act.Unavailable:
		return len(p), c.Socket.SetReadDeadline(time.Unix(1, 0)) // wakes Read
	case act.Hold:
		select {
		case <-ended:
		case <-c.gone:
		}
		return 0, net.ErrClosed
	case act.Delay > 0:
		select {
		case <-time.After(act.Delay):
		case <-ended:
		case <-c.gone:
		}
	}
	return c.Socket.Write(p)
}

// meet learns from a piece of a write, and asks the fault about it.
func (c *conn) meet(p []byte) (act Action, ended <-chan struct{}) {
	w := c.w
	w.mu.Lock()
	defer w.mu.Unlock()
	if c.broken {
		over := make(chan struct{})
		close(over)
		return Action{Hold: true}, over
	}
	tokens := c.newTokens(p)
	if c.instead != nil { // the rest of the request
		c.write.Tokens = append(c.write.Tokens, tokens...)
		return Action{Unavailable: true}, nil
	}
	// A client need not wait for a response before it sends the next record.
	begins := c.write == nil || len(tokens) > 0 && len(c.write.Tokens) > 0
	var route Route
	if begins {
		c.finish(history.Unknown)
		c.write = &pending{history.AppWriteOp{Dependency: w.Name}, time.Now()}
		w.facts.TLS = w.facts.TLS || bytes.HasPrefix(p, tlsHandshake)
		if requestLine.Match(p) {
			w.facts.HTTP, w.facts.StillHTTP = true, true
			route = w.noteRoute(p)
		}
	}
	c.write.Tokens = append(c.write.Tokens, tokens...)
	w.count(begins, tokens)
	if w.active = time.Now(); w.aim == nil || !begins && len(tokens) == 0 {
		return act, nil
	}
	switch act = w.aim.at(Write{Tokens: tokens, Place: w.place, Of: w.of, HTTP: route != "", Route: route}); {
	case act.Unavailable:
		c.write.Fault, c.write.Fate, c.instead = w.aim.fault, history.FateRefused, strings.NewReader(unavailable)
	case act.Hold:
		c.write.Fault, c.write.Fate, c.broken = w.aim.fault, history.FateDropped, true
		c.finish(history.Failed)
	case act.Dropped != nil:
		c.write.Fault, c.dropped, c.dropper = w.aim.fault, act.Dropped, w.aim
	}
	return act, w.aim.ended
}

// newTokens lists those that a piece adds to the write under way.
func (c *conn) newTokens(p []byte) []int {
	data := append(c.tail, p...)
	tokens := slices.Compact(slices.Sorted(slices.Values(c.w.tokens.Find(data))))
	c.tail = slices.Clone(data[max(0, len(data)-token.Widest+1):])
	return slices.DeleteFunc(tokens, func(n int) bool { return c.write != nil && slices.Contains(c.write.Tokens, n) })
}

// Read implements net.Conn.
func (c *conn) Read(p []byte) (int, error) {
	if c.turnedAway {
		return 0, net.ErrClosed
	}
	n, err := c.Socket.Read(p)
	if instead := c.ownResponse(); instead != nil {
		return instead.Read(p)
	}
	if n == 0 {
		return 0, err
	}
	if dropped := c.responded(); dropped != nil {
		dropped()
		return 0, net.ErrClosed
	}
	return n, err
}

func (c *conn) ownResponse() *strings.Reader {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	return c.instead
}

// responded ends the write under way.
func (c *conn) responded() (dropped func()) {
	w := c.w
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.active = time.Now(); c.write == nil || c.instead != nil {
		return nil
	}
	if c.dropper != w.aim { // its fault has ended
		c.dropped = nil
	}
	if w.facts.Responses++; c.dropped != nil {
		c.write.Fate, c.broken = history.FateAnswerDropped, true
	}
	c.tail = nil
	c.finish(history.OK)
	return c.dropped
}

// Close implements net.Conn.
func (c *conn) Close() error {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	if !c.closed {
		c.closed, c.broken = true, true
		close(c.gone)
		c.finish(history.Unknown)
	}
	return c.Socket.Close()
}

// finish records the write under way, if it has tokens. It needs the watch's mu.
func (c *conn) finish(outcome history.Outcome) {
	x := c.write
	if c.write = nil; x == nil || len(x.Tokens) == 0 || c.w.recorded == maxRecorded {
		return
	}
	if x.Fate == history.FateRefused {
		outcome = history.Failed
	}
	c.w.recorded++
	c.w.record(&history.Operation{Invoke: x.began.UnixNano(), Outcome: outcome, Tagged: history.Tag(&x.AppWriteOp)})
}
