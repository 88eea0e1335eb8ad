package wire

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/kafka/tap"
	"soak/workloads/internal/attempt"
)

// Line is the connections of one client process: a member, a producer, a reader.
type Line struct {
	*attempt.Log

	site *Site
	dial tap.Dial

	current atomic.Bool // see CurrentTransactions

	mu     sync.Mutex
	conns  map[*conn]struct{}
	cut    bool
	thawed chan struct{} // closed unless the line is frozen
}

// Line makes the line of a client. Its name is Operation.Client, and must be unique in the run.
func (s *Site) Line(name string) *Line {
	l := &Line{Log: s.logs.Log(name, history.FranzGo), site: s, conns: map[*conn]struct{}{}, thawed: make(chan struct{})}
	close(l.thawed)
	_, access := s.env.Access()
	l.dial = tap.Observed(access.Dial, l.observe)
	return l
}

// ClientID is the client's name for brokers.
func (l *Line) ClientID() string { return "soak-" + l.Name() }

// Options put a franz-go client on the line. They go behind those of the run.
func (l *Line) Options() []kgo.Opt {
	return []kgo.Opt{tap.FranzDialer(l.Dial), kgo.ClientID(l.ClientID())}
}

// Client makes a franz-go client on the line. The caller closes it.
func (l *Line) Client(options ...kgo.Opt) (*kgo.Client, error) {
	return l.site.env.NewClient(append(l.Options(), options...)...)
}

// CurrentTransactions reports whether the last broker that gave the line its versions has
// finalized transaction.version=2. Before any has, it reports false.
func (l *Line) CurrentTransactions() bool { return l.current.Load() }

var errCut = errors.New("the client has crashed")

// Dial opens a connection on the line, with the run's encryption. The library logs in.
func (l *Line) Dial(ctx context.Context, network, addr string) (net.Conn, error) {
	if l.isCut() {
		return nil, &net.OpError{Op: "dial", Net: network, Err: errCut}
	}
	inner, err := l.dial(ctx, network, addr)
	if err != nil {
		return nil, err
	}
	c := &conn{Conn: inner, line: l, closed: make(chan struct{})}
	l.mu.Lock()
	l.conns[c] = struct{}{}
	l.mu.Unlock()
	if l.isCut() {
		c.Close()
	}
	return c, nil
}

func (l *Line) isCut() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.cut
}

// Cut ends the line as the death of a process does: no request is sent any more, not even one that
// leaves the group. The caller still closes its client.
func (l *Line) Cut() {
	l.mu.Lock()
	l.cut = true
	conns := l.conns
	l.conns = map[*conn]struct{}{}
	l.mu.Unlock()
	for c := range conns {
		c.Close()
	}
}

// Freeze holds all reads and writes, as a long pause of a process does, until thaw is called once.
func (l *Line) Freeze() (thaw func()) {
	thawed := make(chan struct{})
	l.mu.Lock()
	defer l.mu.Unlock()
	l.thawed = thawed
	return func() { close(thawed) }
}

// Thawed is closed while the line is not frozen.
func (l *Line) Thawed() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.thawed
}

// conn obeys its line.
type conn struct {
	net.Conn
	line   *Line
	once   sync.Once
	closed chan struct{}
}

func (c *conn) await() {
	select {
	case <-c.line.Thawed():
	case <-c.closed:
	}
}

func (c *conn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.await()
	return n, err
}

func (c *conn) Write(p []byte) (int, error) {
	c.await()
	return c.Conn.Write(p)
}

func (c *conn) Close() error {
	err := c.Conn.Close() // before a frozen write goes on
	c.once.Do(func() { close(c.closed) })
	c.line.mu.Lock()
	defer c.line.mu.Unlock()
	delete(c.line.conns, c)
	return err
}
