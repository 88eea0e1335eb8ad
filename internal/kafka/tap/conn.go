package tap

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"sync"
	"time"
)

// conn is the side of a link that one of Soak's own clients has dialled. Requests reach the link
// within Write, so that the observer knows each before the client goes on. Answers come whole and
// through a pipe, so that the broker's side can outlive the client's, and is past its deadlines.
type conn struct {
	*link
	answers, out net.Conn // the ends of the pipe

	writing sync.Mutex
	partial []byte // of a request
}

func newConn(broker net.Conn, addr string, t *Tap) *conn {
	c := &conn{}
	c.answers, c.out = net.Pipe()
	c.link = newLink(broker, addr, t, func(bool) { c.out.Close() })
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
		if broken, _ := c.state(); broken {
			return 0, c.reset()
		}
		if err := c.send(frame); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

// receive passes answers on until the broker's side ends.
func (c *conn) receive() {
	defer c.end()
	for {
		frame, err := readFrame(c.broker)
		if err != nil {
			return
		}
		if len(frame) < answerHead || c.answered(correlationOf(frame), frame[answerHead:]) {
			_, _ = c.out.Write(frame) // if the client is gone, a late request may still wait
		}
	}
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

// NetConn is for Resetting.
func (c *conn) NetConn() net.Conn { return c.broker }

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
