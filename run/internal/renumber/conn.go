package renumber

import (
	"bytes"
	"context"
	"encoding/binary"
	"net"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/bounded"
	"soak/internal/kafka/tap"
)

const (
	sizeBytes = 4
	// mostAwaited is above any client's requests in flight. Those with acks=0 get no response.
	mostAwaited = 1024
)

// Dial translates on the connections of dial. A nil dial is plain TCP.
func (t Table) Dial(dial tap.Dial) tap.Dial {
	if !t.Changes() {
		return dial
	}
	dial = tap.OrPlain(dial)
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		inner, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return &conn{Conn: inner, table: t}, nil
	}
}

type conn struct {
	net.Conn
	table               Table
	requests, responses stream

	mu      sync.Mutex
	awaited []awaited
}

// awaited is a request whose response may name brokers.
type awaited struct {
	correlation  int32
	key, version int16
}

// stream is one direction of a connection. It holds bytes back until their frame is complete.
type stream struct {
	sync.Mutex
	held, ready bytes.Buffer
	unframed    bool // a size was too large: the rest is left to the client, which says so
}

func (s *stream) add(b []byte, translate func(frame []byte) []byte) {
	s.held.Write(b)
	for !s.unframed && s.held.Len() >= sizeBytes {
		size := sizeBytes + int64(binary.BigEndian.Uint32(s.held.Bytes()))
		if s.unframed = size > sizeBytes+bounded.MaxResponse; size > int64(s.held.Len()) {
			break
		}
		s.ready.Write(translate(s.held.Next(int(size))))
	}
	if s.unframed {
		s.ready.Write(s.held.Next(s.held.Len()))
	}
}

// Write implements net.Conn.
func (c *conn) Write(p []byte) (int, error) {
	c.requests.Lock()
	defer c.requests.Unlock()
	c.requests.add(p, c.request)
	if n, err := c.requests.ready.WriteTo(c.Conn); err != nil {
		return min(int(n), len(p)), err
	}
	return len(p), nil
}

// Read implements net.Conn. A deadline in the middle of a frame loses nothing.
func (c *conn) Read(p []byte) (int, error) {
	s := &c.responses
	s.Lock()
	defer s.Unlock()
	for s.ready.Len() == 0 && len(p) > 0 {
		s.held.Grow(16 << 10) // p may have room for a size only
		room := s.held.AvailableBuffer()
		n, err := c.Conn.Read(room[:cap(room)])
		if s.add(room[:n], c.response); err != nil && s.ready.Len() == 0 {
			return 0, err
		}
	}
	return s.ready.Read(p)
}

func (c *conn) request(frame []byte) []byte {
	head, ok := tap.ParseRequest(frame)
	if ok && slices.Contains(inResponses, kmsg.Key(head.Key)) {
		c.mu.Lock()
		c.awaited = append(c.awaited[max(0, len(c.awaited)-mostAwaited):], awaited{head.Correlation(), head.Key, head.Version})
		c.mu.Unlock()
	}
	if !ok || !slices.Contains(inRequests, kmsg.Key(head.Key)) {
		return frame
	}
	req, t := kmsg.RequestForKey(head.Key), translation{to: c.table.current().toBroker}
	req.SetVersion(head.Version)
	return t.frame(frame, head.Rest, req, t.request)
}

func (c *conn) response(frame []byte) []byte {
	correlation, rest, ok := tap.ParseAnswer(frame)
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.IndexFunc(c.awaited, func(a awaited) bool { return a.correlation == correlation })
	if !ok || i < 0 {
		return frame
	}
	resp, t := kmsg.ResponseForKey(c.awaited[i].key), new(translation)
	resp.SetVersion(c.awaited[i].version)
	c.awaited = slices.Delete(c.awaited, i, i+1)
	return t.frame(frame, rest, resp, func(m message) {
		t.changed = c.table.follow(m)
		t.to = c.table.current().toNode
		t.response(m)
	})
}

type message interface {
	tap.Message
	AppendTo([]byte) []byte
}

// frame translates a message, of which rest follows the fixed part of the header.
func (t *translation) frame(frame, rest []byte, m message, translate func(message)) []byte {
	if !tap.Decode(m, rest) {
		return frame
	}
	read := len(m.AppendTo(nil))
	if translate(m); !t.changed {
		return frame
	}
	out := slices.Clone(frame[:len(frame)-len(rest)])
	if m.IsFlexible() {
		out = append(out, 0) // the protocol defines no tags of headers
		read++
	}
	out = append(m.AppendTo(out), rest[min(read, len(rest)):]...) // surplus bytes are a defect to be seen
	binary.BigEndian.PutUint32(out, uint32(len(out)-sizeBytes))
	return out
}

// NetConn is for tap.Resetting.
func (c *conn) NetConn() net.Conn { return c.Conn }
