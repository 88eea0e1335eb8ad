package tap

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"sync"
	"testing"
	"time"
)

const (
	produce, fetch = 0, 1
	// patience ends a test that would hang. No test waits for so long when it passes.
	patience = time.Minute
	// never is a delay that only the end of its fault cuts short.
	never = time.Hour
)

// mock is a broker on loopback that shows each request to the test, which answers it or not.
type mock struct {
	net.Listener
	got   chan received
	ended chan struct{} // a token for each connection that has ended
}

type received struct {
	Request
	on net.Conn
}

// answer sends the request's own bytes back.
func (r received) answer() {
	_, _ = r.on.Write(sized(append(binary.BigEndian.AppendUint32(nil, r.correlation), r.Rest...)))
}

func listen(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func newMock(t *testing.T) *mock { return serve(t, listen(t)) }

func serve(t *testing.T, l net.Listener) *mock {
	m := &mock{Listener: l, got: make(chan received, 100), ended: make(chan struct{}, 100)}
	life, end := context.WithCancel(context.Background())
	var all sync.WaitGroup
	all.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			context.AfterFunc(life, func() { c.Close() })
			all.Go(func() { m.read(c) })
		}
	})
	t.Cleanup(func() {
		l.Close()
		end()
		all.Wait()
	})
	return m
}

func (m *mock) read(c net.Conn) {
	defer func() { m.ended <- struct{}{} }()
	for {
		frame, err := readFrame(c)
		if err != nil {
			return
		}
		r, _ := ParseRequest(frame)
		m.got <- received{r, c}
	}
}

func (m *mock) addr() string { return m.Addr().String() }

// next is the next request, which must have this body.
func (m *mock) next(t *testing.T, body string) received {
	t.Helper()
	r := await(t, m.got, "the request "+body)
	if string(r.Rest) != body {
		t.Fatalf("the broker got %q, want %q", r.Rest, body)
	}
	return r
}

func await[T any](t *testing.T, from <-chan T, what string) T {
	t.Helper()
	select {
	case x := <-from:
		return x
	case <-time.After(patience):
		t.Fatalf("waited in vain for %s", what)
		panic("not reached")
	}
}

func sized(b []byte) []byte { return append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...) }

func requestFrame(key int16, correlation uint32, client, body string) []byte {
	be := binary.BigEndian
	b := be.AppendUint32(be.AppendUint16(be.AppendUint16(nil, uint16(key)), 7), correlation)
	return sized(append(be.AppendUint16(b, uint16(len(client))), client+body...))
}

// client is one connection of a client with an id.
type client struct {
	net.Conn
	t    *testing.T
	id   string
	sent uint32
}

func connect(t *testing.T, dial Dial, m *mock, id string) *client {
	t.Helper()
	c, err := dial(t.Context(), "tcp", m.addr())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	if err := c.SetDeadline(time.Now().Add(patience)); err != nil {
		t.Fatal(err)
	}
	return &client{Conn: c, t: t, id: id}
}

// tcp waits for longer than the tap's own dial does.
var tcp Dial = new(net.Dialer).DialContext

func (c *client) frame(key int16, body string) []byte {
	c.sent++
	return requestFrame(key, c.sent, c.id, body)
}

func (c *client) send(key int16, body string) {
	c.t.Helper()
	if _, err := c.Write(c.frame(key, body)); err != nil {
		c.t.Fatalf("sending %s: %v", body, err)
	}
}

func (c *client) gets(body string) {
	c.t.Helper()
	frame, err := readFrame(c)
	if err != nil || string(frame[2*sizeBytes:]) != body {
		c.t.Fatalf("the client got %q, %v; want the answer %q", frame, err, body)
	}
}

// isCut wants the connection to have ended without another byte.
func (c *client) isCut() {
	c.t.Helper()
	if rest, err := io.ReadAll(c); len(rest) > 0 || err != nil {
		c.t.Fatalf("the client got %q, %v; want the end of its connection", rest, err)
	}
}

// passes wants a request and its answer to go through.
func (c *client) passes(m *mock, key int16, body string) {
	c.t.Helper()
	c.send(key, body)
	m.next(c.t, body).answer()
	c.gets(body)
}

// observed is a dial whose answers the test sees.
func observed(dial Dial) (Dial, <-chan Answer) {
	answers := make(chan Answer, 100)
	return Observed(dial, func(*Request) func(Answer) { return func(a Answer) { answers <- a } }), answers
}

// ending ends a fault, and closes the channel when End has returned.
func ending(t *testing.T, f *Fault) <-chan struct{} {
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = f.End(t.Context())
	}()
	return done
}
