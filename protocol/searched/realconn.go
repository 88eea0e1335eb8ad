package searched

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/protocol/internal/rawconn"
	"soak/protocol/search"
)

const (
	// socketLimit bounds a dial, a write, and the decoding of a response. Each takes microseconds.
	socketLimit = 30 * time.Second
	// leastPatience lets a read begin: past its deadline it would not even take what has arrived.
	leastPatience = time.Millisecond
)

type realConn struct {
	socket   net.Conn
	frames   rawconn.Frames
	requests requests
}

func (c *realConn) Send(req kmsg.Request) error {
	err := c.socket.SetWriteDeadline(time.Now().Add(socketLimit))
	if err == nil {
		_, err = c.socket.Write(c.requests.encode(req))
	}
	if err != nil {
		return fmt.Errorf("%w: %w", search.ErrClosed, err)
	}
	return nil
}

func (c *realConn) Await(ctx context.Context, patience time.Duration) (kmsg.Response, error) {
	// Setting a deadline fails only on a closed socket, which the read reports.
	_ = c.socket.SetReadDeadline(time.Now().Add(max(patience, leastPatience)))
	defer context.AfterFunc(ctx, func() { _ = c.socket.SetReadDeadline(time.Now()) })()
	raw, err := c.frames.Next(c.socket)
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return nil, search.ErrWaiting
	case errors.As(err, new(rawconn.UnreadableError)):
		return nil, fmt.Errorf("%w: %w", search.ErrUnreadable, err)
	case err != nil:
		return nil, search.ErrClosed
	}
	// The end of ctx must not make a response that has arrived look unreadable.
	decoding, cancel := context.WithTimeout(context.WithoutCancel(ctx), socketLimit)
	defer cancel()
	return c.requests.settle(func(empty kmsg.Response, correlation int32) error {
		return rawconn.DecodeWithin(decoding, empty, correlation, raw)
	})
}

func (c *realConn) Close() { c.socket.Close() }
