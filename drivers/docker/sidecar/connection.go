package sidecar

import (
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// connectionPorts are those of a TCP packet that comes in.
type connectionPorts struct{ peerPort, ownPort uint16 }

// HeldConnection is the one that Shape.OneConnection has chosen.
type HeldConnection struct {
	Peer string `json:"peer"`
	// Accepted says that the peer has opened it, judging by which port is the lower one.
	Accepted bool `json:"accepted,omitempty"`
}

const (
	// untilReleased is longer than any fault.
	untilReleased = 10_000 * time.Hour
	// bareHeaders is the size of an acknowledgement or a SYN. Only data makes a connection a
	// candidate.
	bareHeaders = 64
	// choosingTime is how long connections are counted before one is drawn. Otherwise the busiest
	// would always be first.
	choosingTime = 600 * time.Millisecond
)

type connectionID struct {
	rule string
	connectionPorts
}

// connectionChoice draws one of the connections that carry data.
type connectionChoice struct {
	seen   []connectionID
	drawAt time.Time
	drawn  connectionID
	held   *HeldConnection // nil until a packet is held
}

// holds reports whether a packet belongs to the connection that is to wait.
func (c *connectionChoice) holds(p packet, on bool, now time.Time) bool {
	id := connectionID{p.rule, p.connectionPorts}
	if !on || c.held != nil {
		return on && id == c.drawn
	}
	if p.size <= bareHeaders {
		return false
	}
	if !slices.Contains(c.seen, id) {
		c.seen = append(c.seen, id)
	}
	if c.drawAt.IsZero() {
		c.drawAt = now.Add(choosingTime)
	}
	if now.After(c.drawAt) { // again and again, as the drawn one may have fallen silent
		c.drawn, c.seen = c.seen[rand.N(len(c.seen))], nil
		c.drawAt = now.Add(choosingTime)
	}
	if id == c.drawn {
		c.held = &HeldConnection{Peer: strings.TrimPrefix(p.rule, In+" "), Accepted: p.ownPort < p.peerPort}
	}
	return c.held != nil
}

// heldConnection is nil if none is held yet.
func (t *traffic) heldConnection() *HeldConnection {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.choice.held
}
