package broker

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/semaphore"

	"soak/broker/bugs"
	"soak/broker/core"
	"soak/broker/wire"
)

// clientConn is one client connection: a goroutine that reads and decodes, and one that writes.
type clientConn struct {
	id     core.ConnID
	c      net.Conn
	host   string          // of the client, as Kafka writes it
	ctx    context.Context // ends with the connection
	cancel context.CancelFunc
	closed atomic.Bool // nothing of it is given to the core any more

	slots chan struct{}       // a token for each request read whose answer is not written
	room  *semaphore.Weighted // bytes of requests that are not yet answered
	out   chan []byte         // frames to write; empty: settles a request; nil: the end

	mu     sync.Mutex
	claims []*claim // of the requests that the core has not answered, in order
	ended  bool
}

func hostOf(c net.Conn) string {
	if a, ok := c.RemoteAddr().(*net.TCPAddr); ok {
		return "/" + a.IP.String()
	}
	return ""
}

// end closes the connection at once.
func (c *clientConn) end() {
	c.closed.Store(true)
	c.cancel()
	c.c.Close()
}

// keep notes a request under way; false when the connection has given up already.
func (c *clientConn) keep(q *claim) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ended {
		return false
	}
	c.claims = append(c.claims, q)
	return true
}

// takeClaims takes the claims of the next n requests to be answered; n < 0: of all, and no more are kept.
func (c *clientConn) takeClaims(n int) []*claim {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n < 0 {
		c.ended, n = true, len(c.claims)
	}
	n = min(n, len(c.claims))
	out := c.claims[:n:n]
	c.claims = c.claims[n:]
	return out
}

// unanswered is how many requests the core has not answered.
func (c *clientConn) unanswered() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.claims)
}

// read reads and decodes requests until the connection ends, and tells the core of the end.
func (c *clientConn) read(cs *clients) {
	defer func() {
		c.end()
		cs.remove(c)
		cs.in.put(entry{in: core.ConnClosed{Conn: c.id}})
	}()
	r := bufio.NewReaderSize(c.c, readBuffer)
	produce := false // the last request
	for {
		in, err := c.next(cs, r)
		if errors.Is(err, io.EOF) && produce && c.unanswered() > 0 && cs.bugs.Has(bugs.EOFBusyLoop) {
			cs.in.put(entry{in: core.BugHit{Bug: bugs.EOFBusyLoop}})
			for errors.Is(err, io.EOF) {
				in, err = c.next(cs, r)
			}
		}
		if err != nil {
			if !gone(err) {
				cs.malformed.Add(1)
				if errors.Is(err, wire.ErrTooLarge) {
					cs.oversized.Add(1)
				}
				cs.log.Warn("client connection closed", "remote", c.c.RemoteAddr().String(), "error", err.Error())
			}
			return
		}
		produce = in.Req.Key() == int16(kmsg.Produce)
		cs.in.put(entry{in: in, conn: c})
	}
}

// next reads one request. Its memory is accounted for from before it is taken until the request is answered.
func (c *clientConn) next(cs *clients, r *bufio.Reader) (*core.ClientRequest, error) {
	if err := c.c.SetReadDeadline(time.Now().Add(idleTimeout)); err != nil {
		return nil, fmt.Errorf("setting a deadline: %w", err)
	}
	size, err := wire.ReadSize(r, cs.maxBytes)
	if err != nil {
		return nil, err
	}
	select {
	case c.slots <- struct{}{}:
	case <-c.ctx.Done():
		return nil, c.ctx.Err()
	}
	q := &claim{share: min(int64(size), cs.maxHeld), small: size <= wire.Growth*readBuffer} // a larger request has the connection to itself
	if err := c.room.Acquire(c.ctx, q.share); err != nil {                                  // first: who waits here takes nothing from others
		return nil, err
	}
	if !c.keep(q) {
		return nil, context.Canceled
	}
	if err := c.expect(0); err != nil {
		return nil, err
	}
	frame, err := wire.ReadFrame(r, size, func(more int) error {
		if err := cs.inFlight.take(c.ctx, q, int64(more)); err != nil {
			return err
		}
		if more >= hugeStep {
			runtime.GC()
		}
		return c.expect(more)
	})
	if err != nil {
		return nil, err
	}
	cs.decode <- struct{}{}
	req, err := wire.ParseRequest(frame)
	<-cs.decode
	if err != nil {
		return nil, err
	}
	return &core.ClientRequest{Conn: c.id, Corr: req.Corr, Req: req.Req, Op: req.Op, ClientID: req.ClientID, Host: c.host}, nil
}

// expect has the connection end if the next n bytes of a request take too long.
func (c *clientConn) expect(n int) error {
	if err := c.c.SetReadDeadline(time.Now().Add(frameTimeout + time.Duration(n/frameRate)*time.Second)); err != nil {
		return fmt.Errorf("setting a deadline: %w", err)
	}
	return nil
}

// write writes answers until the connection ends.
func (c *clientConn) write() {
	defer c.end()
	for {
		var frame []byte
		select {
		case frame = <-c.out:
		case <-c.ctx.Done():
			return
		}
		if frame == nil {
			return
		}
		if len(frame) > 0 {
			if err := c.c.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
				return
			}
			if _, err := c.c.Write(frame); err != nil {
				return
			}
		}
		select {
		case <-c.slots:
		case <-c.ctx.Done():
			return
		}
	}
}
