package proxy

import (
	"time"

	"soak/internal/concurrent"
)

// Gate is shown the bytes of one connection before they enter the link. While it blocks, nothing
// later in that direction is read, so the order stays. Both directions may call it at once.
type Gate func(way Way, b []byte)

// Connection is what a Gate knows of its connection, and can do to it.
type Connection struct{ c *conn }

// Gates gives each later connection the gate that open returns, which may be nil.
func (p *Proxy) Gates(open func(Connection) Gate) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.openGate = open
}

// Taken is the target of a connection that Take was given; "" for one that came to the link itself.
func (c Connection) Taken() string { return c.c.target }

// Connects waits until the target has been dialled, and reports whether it has accepted. It does
// not wait for the end of a Hold, which must see the bytes that it keeps.
func (c Connection) Connects() bool {
	if concurrent.IsClosed(c.c.connected) {
		return true
	}
	c.c.proxy.mu.Lock()
	held := c.c.proxy.holds[0] > 0
	c.c.proxy.mu.Unlock()
	if held {
		return false
	}
	select {
	case <-c.c.connected:
		return true
	case <-c.c.ended:
		return false
	}
}

// Ended is closed when the connection is gone on both sides.
func (c Connection) Ended() <-chan struct{} { return c.c.ended }

// ResetCaller breaks the connection for the side that has made it. The target does not notice yet.
func (c Connection) ResetCaller() { abort(c.c.near) }

// lateClose is how long a target has for late bytes before it learns that their sender has left.
// Servers drop what they have not yet read of a closed connection.
const lateClose = 2 * time.Second

// Released says that bytes to the target go on now, after a wait.
func (c Connection) Released() { c.c.closeAfter.Store(time.Now().Add(lateClose).UnixNano()) }

// delayClose keeps the caller's end from the target for as long as Released has asked.
func (c *conn) delayClose() {
	wait := time.Until(time.Unix(0, c.closeAfter.Load()))
	if wait <= 0 {
		return
	}
	select {
	case <-time.After(wait):
	case <-c.ended:
	}
}
