package proxy

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"time"
)

// Dial enters the link from within this process, without a socket to its port. That spares two of
// three writes to sockets for each request. Holds, shapes, resets and counters apply as to any
// other connection, and errors read like those of TCP. Divert does not see it.
func (p *Proxy) Dial(ctx context.Context) (net.Conn, error) {
	p.mu.Lock()
	listening := p.listener != nil
	p.mu.Unlock()
	err := ctx.Err()
	if err == nil && !listening {
		err = os.NewSyscallError("connect", syscall.ECONNREFUSED)
	}
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: p.addr, Err: err}
	}
	client, near := localPair(p.addr)
	p.admit(near, "")
	return client, nil
}

// localSocket is one end of a connection in memory. It has a pipe for each direction, so that they
// can end one by one. It buffers nothing: a write waits for the other end's read.
type localSocket struct {
	in, out net.Conn
	addr    net.Addr
	closed  atomic.Bool
	reset   *atomic.Bool // of both ends: closing is a reset
}

func localPair(addr net.Addr) (a, b *localSocket) {
	reset := new(atomic.Bool)
	a, b = &localSocket{addr: addr, reset: reset}, &localSocket{addr: addr, reset: reset}
	a.out, b.in = net.Pipe()
	b.out, a.in = net.Pipe()
	return a, b
}

func (s *localSocket) Read(b []byte) (int, error) {
	n, err := s.in.Read(b)
	return n, s.likeTCP("read", err)
}

func (s *localSocket) Write(b []byte) (int, error) {
	n, err := s.out.Write(b)
	return n, s.likeTCP("write", err)
}

// likeTCP translates a pipe's error. Clients retry by its kind, and runs record its text.
func (s *localSocket) likeTCP(op string, err error) error {
	switch {
	case err == nil:
		return nil
	case s.closed.Load():
		err = net.ErrClosed
	case errors.Is(err, os.ErrDeadlineExceeded):
		err = os.ErrDeadlineExceeded
	case s.reset.Load():
		err = os.NewSyscallError(op, syscall.ECONNRESET)
	case errors.Is(err, io.EOF):
		return io.EOF
	default:
		err = os.NewSyscallError(op, syscall.EPIPE)
	}
	return &net.OpError{Op: op, Net: "tcp", Addr: s.addr, Err: err}
}

func (s *localSocket) CloseWrite() error { return s.out.Close() }

func (s *localSocket) Close() error {
	s.closed.Store(true)
	return errors.Join(s.in.Close(), s.out.Close())
}

func (s *localSocket) SetLinger(seconds int) error {
	if seconds == 0 {
		s.reset.Store(true)
	}
	return nil
}

// A pipe refuses a deadline once the other end has closed. A socket takes it, and the next read or
// write says what happened.

func (s *localSocket) SetReadDeadline(t time.Time) error {
	_ = s.in.SetReadDeadline(t)
	return nil
}

func (s *localSocket) SetWriteDeadline(t time.Time) error {
	_ = s.out.SetWriteDeadline(t)
	return nil
}

func (s *localSocket) SetDeadline(t time.Time) error {
	return errors.Join(s.SetReadDeadline(t), s.SetWriteDeadline(t))
}

func (s *localSocket) LocalAddr() net.Addr  { return s.addr }
func (s *localSocket) RemoteAddr() net.Addr { return s.addr }
