package probe

import (
	"context"
	"errors"
	"net"
	"os"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/bounded"
	"soak/internal/kafka/request"
	"soak/protocol/internal/rawconn"
	"soak/workloads/connect"
)

var formatter = kmsg.NewRequestFormatter(kmsg.FormatterClientID("soak"))

// pool keeps idle connections. A connection carries one request at a time.
type pool struct {
	access   connect.Access
	patience *patience

	mu   sync.Mutex
	idle map[string][]*conn
}

type conn struct {
	net.Conn
	correlation int32 // of the last request
	spent       bool  // it takes no more requests
}

func newPool(a connect.Access, p *patience) *pool {
	if a.Dial == nil {
		a.Dial = new(net.Dialer).DialContext
	}
	return &pool{access: a, patience: p, idle: map[string][]*conn{}}
}

// take returns a connection on which the login is done.
func (p *pool) take(ctx context.Context, addr string) (*conn, error) {
	p.mu.Lock()
	if idle := p.idle[addr]; len(idle) > 0 {
		defer p.mu.Unlock()
		p.idle[addr] = idle[1:]
		return idle[0], nil
	}
	p.mu.Unlock()
	ctx, cancel := p.patience.bound(ctx)
	defer cancel()
	nc, err := p.access.Dial(ctx, "tcp", addr)
	if err != nil {
		f := untested("connecting to %s: %v", addr, err)
		f.unsent = ctx.Err() == nil
		return nil, f
	}
	c := &conn{Conn: nc}
	if p.access.Login == nil {
		return c, nil
	}
	defer context.AfterFunc(ctx, func() { c.Close() })()
	if err := c.login(ctx, addr, p.access.Login); err != nil {
		c.Close()
		f := untested("logging in at %s: %v", addr, err)
		f.unsent = found(err).closed && ctx.Err() == nil
		return nil, f
	}
	return c, nil
}

func (p *pool) put(addr string, c *conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle[addr] = append(p.idle[addr], c)
}

// drop closes the idle connections to an address.
func (p *pool) drop(addr string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.idle[addr] {
		c.Close()
	}
	delete(p.idle, addr)
}

// close is for when nobody uses the pool any more.
func (p *pool) close() {
	for addr := range p.idle {
		p.drop(addr)
	}
}

// exchange sends a request and reads its response. raw is the response after its length.
func (p *pool) exchange(ctx context.Context, addr string, req kmsg.Request) (resp kmsg.Response, raw []byte, err error) {
	err = p.use(ctx, addr, func(ctx context.Context, c *conn) error {
		resp, raw, err = c.exchange(ctx, req)
		return err
	})
	return resp, raw, err
}

// use lends a connection while the patience lasts, or until shortly after the end of ctx.
func (p *pool) use(ctx context.Context, addr string, do func(context.Context, *conn) error) error {
	c, err := p.take(ctx, addr)
	if err != nil {
		return err
	}
	lent, cancel := p.patience.bound(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(grace, cancel) })()
	keep := context.AfterFunc(lent, func() { c.Close() })
	err = do(lent, c)
	open := keep()
	switch f := found(err); {
	case err == nil && open && !c.spent:
		p.put(addr, c)
		return nil
	case f.closed && lent.Err() != nil: // by the timeout
		f = p.patience.exhausted("no complete response in")
		f.silent, f.unusable, err = true, f.outcome == Wrong, f
	}
	c.Close()
	return err
}

func (c *conn) exchange(ctx context.Context, req kmsg.Request) (kmsg.Response, []byte, error) {
	if err := c.write(req); err != nil {
		return nil, nil, err
	}
	raw, err := new(rawconn.Frames).Next(c)
	resp := req.ResponseKind()
	if err == nil {
		err = rawconn.DecodeWithin(ctx, resp, c.correlation, raw)
	}
	switch {
	case err == nil:
		return resp, raw, nil
	case errors.As(err, new(rawconn.UnreadableError)):
		return nil, raw, unreadable("%v", err)
	case bounded.IsLimit(err):
		return nil, raw, untested("its response was not read: %v", err)
	}
	return nil, raw, ended(err)
}

// lastFrame waits for a frame that no request is due, and ends the connection. It is nil if none
// comes.
func (c *conn) lastFrame(wait time.Duration) []byte {
	c.spent = true
	timer := time.AfterFunc(wait, func() { c.Close() })
	defer timer.Stop()
	raw, _ := new(rawconn.Frames).Next(c) // an error is the expected end
	return raw
}

func (c *conn) write(req kmsg.Request) error {
	c.correlation++
	if _, err := c.Write(formatter.AppendRequest(nil, req, c.correlation)); err != nil {
		return ended(err)
	}
	return nil
}

func ended(err error) error {
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return &finding{outcome: Wrong, why: "the connection timed out", silent: true}
	}
	return &finding{outcome: Wrong, why: "it closes the connection", closed: true, unusable: true}
}

// login uses the versions that every server with SaslAuthenticate has. Its errors leave out the
// server's message, which may repeat a secret.
func (c *conn) login(ctx context.Context, addr string, l *connect.Login) error {
	resp, _, err := c.exchange(ctx, request.InVersion(1, request.SASLHandshake(l.Mechanism)))
	if err == nil {
		err = refusal(request.Code(resp))
	}
	if err != nil {
		return err
	}
	session, message, err := l.Begin(ctx, addr)
	for done := false; err == nil && (!done || len(message) > 0); {
		if resp, _, err = c.exchange(ctx, request.SASLAuthenticate(message)); err != nil {
			return err
		}
		message = nil
		err = refusal(request.Code(resp))
		if err == nil && !done {
			done, message, err = session.Challenge(resp.(*kmsg.SASLAuthenticateResponse).SASLAuthBytes)
		}
	}
	return err
}
