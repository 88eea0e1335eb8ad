package tap

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"soak/history"
)

const (
	sizeBytes = 4
	// maxFrame is above any answer that Soak's clients ask for.
	maxFrame = 256 << 20
	// lateAnswer is how long a broker may take to answer a late request.
	lateAnswer = 2 * time.Second
)

// conn is a client's side of a connection. Requests go to the broker within Write. Answers come
// through a pipe, so that the broker's side can outlive the client's.
type conn struct {
	broker       net.Conn
	addr         string
	tap          *Tap // nil: no faults
	observer     Observer
	answers, out net.Conn      // the ends of the pipe
	gone         chan struct{} // closed when the broker's side has ended, and all is reported

	writing sync.Mutex
	partial []byte // of a request

	mu      sync.Mutex
	pending []*exchange
	broken  bool // for the client
	holding bool // a late request keeps the broker's side open
	over    bool // no answer will come any more
}

// exchange is a request that waits for its answer.
type exchange struct {
	correlation uint32
	client      string
	fault       *Fault
	late        time.Duration
	done        func(Answer) // may be nil
}

func (x *exchange) fate() history.Fate {
	if x.fault == nil {
		return ""
	}
	return x.fault.rule.Fate
}

func (x *exchange) report(rest []byte) {
	fate := x.fate()
	if fate == history.FateAnswerDropped && rest == nil {
		fate = "" // there was none to drop
	}
	if x.done != nil {
		x.done(Answer{Rest: rest, Fate: fate, Late: x.late})
	}
}

func newConn(broker net.Conn, addr string, t *Tap) *conn {
	c := &conn{broker: broker, addr: addr, tap: t, gone: make(chan struct{})}
	c.answers, c.out = net.Pipe()
	go c.receive()
	return c
}

// Write sends each request once all its bytes are there.
func (c *conn) Write(p []byte) (int, error) {
	c.writing.Lock()
	defer c.writing.Unlock()
	c.partial = append(c.partial, p...)
	for len(c.partial) >= sizeBytes {
		end := sizeBytes + int64(binary.BigEndian.Uint32(c.partial))
		if int64(len(c.partial)) < end {
			break
		}
		frame := c.partial[:end:end]
		c.partial = c.partial[end:]
		if err := c.send(frame); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

func (c *conn) send(frame []byte) error {
	if c.isBroken() {
		return c.reset("write")
	}
	r, ok := parseRequest(frame)
	if !ok {
		_, err := c.broker.Write(frame)
		return err
	}
	r.Addr = c.addr
	x := &exchange{correlation: r.correlation, client: r.Client}
	if c.observer != nil {
		x.done = c.observer(&r)
	}
	var wait time.Duration
	switch x.fault, wait = c.tap.match(&r); x.fate() {
	case history.FateDropped:
		x.report(nil)
		c.cut(false)
		return nil
	case history.FateLate:
		c.cut(true)
		go c.deliver(frame, x, wait)
		return nil
	}
	if !c.expect(x) {
		return c.reset("write")
	}
	_, err := c.broker.Write(frame)
	return err
}

// expect has an exchange wait for its answer. If none can come, it reports that and returns false.
func (c *conn) expect(x *exchange) bool {
	c.mu.Lock()
	over := c.over
	if !over {
		c.pending = append(c.pending, x)
	}
	c.mu.Unlock()
	if over {
		x.report(nil)
	}
	return !over
}

// deliver sends a request on the connection that its client has given up.
func (c *conn) deliver(frame []byte, x *exchange, wait time.Duration) {
	defer x.fault.release()
	held := time.Now()
	select {
	case <-time.After(wait):
	case <-x.fault.ended:
	}
	x.late = time.Since(held)
	_ = c.broker.SetDeadline(time.Now().Add(lateAnswer))
	if !c.expect(x) {
		return
	}
	if _, err := c.broker.Write(frame); err != nil {
		c.broker.Close()
	}
	<-c.gone
}

// receive passes answers on until the broker's side ends.
func (c *conn) receive() {
	defer c.end()
	for {
		frame, err := readFrame(c.broker)
		if err != nil {
			return
		}
		x := c.answered(frame)
		if x != nil {
			if x.fate() == history.FateAnswerDropped && !x.fault.hitAnswer(x.client, c.addr) {
				x.fault = nil
			}
			x.report(frame[2*sizeBytes:])
			switch x.fate() {
			case history.FateAnswerDropped:
				c.cut(false) // a late request behind it keeps the broker's side
			case history.FateLate:
				x.fault.countAnswer()
				return
			}
		}
		_, _ = c.out.Write(frame) // if the client is gone, a late request may still wait
	}
}

// readFrame takes memory as the bytes come, so that a wrong size costs nothing.
func readFrame(r io.Reader) ([]byte, error) {
	var frame bytes.Buffer
	if _, err := io.CopyN(&frame, r, sizeBytes); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(frame.Bytes())
	if size > maxFrame {
		return nil, errors.New("not an answer of a broker")
	}
	_, err := io.CopyN(&frame, r, int64(size))
	return frame.Bytes(), err
}

// answered takes the exchange that a frame answers, nil if there is none.
func (c *conn) answered(frame []byte) *exchange {
	if len(frame) < 2*sizeBytes {
		return nil
	}
	id := binary.BigEndian.Uint32(frame[sizeBytes:])
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.IndexFunc(c.pending, func(x *exchange) bool { return x.correlation == id })
	if i < 0 {
		return nil
	}
	x := c.pending[i]
	c.pending = slices.Delete(c.pending, i, i+1)
	return x
}

// end closes both sides, and reports the requests that have no answer.
func (c *conn) end() {
	c.broker.Close()
	c.mu.Lock()
	pending := c.pending
	c.pending, c.over, c.broken = nil, true, true
	c.mu.Unlock()
	for _, x := range pending {
		x.report(nil)
	}
	c.out.Close()
	close(c.gone)
}

// cut ends the connection for the client, and for the broker unless a late request needs it.
func (c *conn) cut(hold bool) {
	c.mu.Lock()
	c.broken, c.holding = true, c.holding || hold
	holding := c.holding
	c.mu.Unlock()
	c.out.Close()
	if !holding {
		c.broker.Close()
	}
}

func (c *conn) isBroken() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.broken
}

// reset is an error that client libraries know from real connections.
func (c *conn) reset(op string) error {
	return &net.OpError{Op: op, Net: "tcp", Addr: c.RemoteAddr(), Err: syscall.ECONNRESET}
}

// Read implements net.Conn.
func (c *conn) Read(p []byte) (int, error) {
	n, err := c.answers.Read(p)
	if errors.Is(err, io.ErrClosedPipe) {
		err = net.ErrClosed
	}
	return n, err
}

// Close implements net.Conn.
func (c *conn) Close() error {
	c.answers.Close()
	c.cut(false)
	return nil
}

// LocalAddr implements net.Conn.
func (c *conn) LocalAddr() net.Addr { return c.broker.LocalAddr() }

// RemoteAddr implements net.Conn.
func (c *conn) RemoteAddr() net.Addr { return c.broker.RemoteAddr() }

// SetDeadline implements net.Conn.
func (c *conn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

// SetReadDeadline implements net.Conn. On a connection that has ended, the next Read says so.
func (c *conn) SetReadDeadline(t time.Time) error {
	_ = c.answers.SetReadDeadline(t)
	return nil
}

// SetWriteDeadline implements net.Conn. A late request is past its client's deadlines.
func (c *conn) SetWriteDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.broken {
		_ = c.broker.SetWriteDeadline(t)
	}
	return nil
}
