package exchange

import (
	"context"
	"errors"
	"net"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history/traffic"
	"soak/internal/kafka/tap"
)

// realSamples is the interval between the samples of a partition on a real cluster.
const realSamples = time.Second

// Watch follows real connections. Many goroutines may use it.
type Watch struct {
	began time.Time

	mu    sync.Mutex
	log   *Log // nil once it is closed
	nodes map[string]int32
}

// NewWatch makes a watch. record is called by one goroutine at a time, and not after Close.
func NewWatch(record func(*traffic.Record)) *Watch {
	return &Watch{began: time.Now(), log: New(realSamples, record), nodes: map[string]int32{}}
}

// now runs as the runner's clock does: setting the machine's does not move it.
func (w *Watch) now() int64 { return w.began.UnixNano() + int64(time.Since(w.began)) }

// Dial watches the connections of dial. It belongs below the faults of requests, so that it sees
// what the node sees. A nil dial is plain TCP.
func (w *Watch) Dial(dial tap.Dial, addrs map[int32]string) tap.Dial {
	given := map[string]int32{}
	for id, addr := range addrs {
		if _, shared := given[addr]; shared { // a gateway hides which node answers
			id = -1
		}
		given[addr] = id
	}
	dial = tap.OrPlain(dial)
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		inner, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		c := &watched{Conn: inner, watch: w}
		w.do(func(int64) {
			node, known := given[addr]
			if !known {
				if node, known = w.nodes[addr]; !known {
					node = -1
				}
			}
			c.conn = w.log.Open(node)
		})
		return c, nil
	}
}

func (w *Watch) do(f func(now int64)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.log != nil {
		f(w.now())
	}
}

// Close records the requests that still wait. It may be called again.
func (w *Watch) Close() {
	w.do(func(now int64) {
		w.log.Close(now)
		w.log = nil
	})
}

// watched passes all bytes on unchanged, and holds none back.
type watched struct {
	net.Conn
	watch *Watch
	conn  *Conn // guarded by watch.mu, as is reading

	reading bool // the client waits in Read

	writing           sync.Mutex
	requests, answers tap.Splitter
}

// Write implements net.Conn.
func (c *watched) Write(p []byte) (int, error) {
	c.writing.Lock()
	c.requests.Split(p, c.request)
	c.writing.Unlock()
	return c.Conn.Write(p)
}

func (c *watched) request(frame []byte) {
	head, ok := tap.ParseRequest(frame)
	var req kmsg.Request
	// A login is left alone: it has secrets, and may have frames without a header.
	if key := kmsg.Key(head.Key); ok && key != kmsg.SASLHandshake && key != kmsg.SASLAuthenticate {
		req = tap.BodyOf(&head)
	}
	c.watch.do(func(now int64) {
		if req != nil && c.watch.log.conns[c.conn.id] != nil {
			c.conn.Request(now, head.Correlation(), head.Client, req)
		} else {
			c.conn.opaque = true
		}
	})
}

// Read implements net.Conn. A wait counts only while the client is in here.
func (c *watched) Read(p []byte) (int, error) {
	c.watch.do(func(now int64) {
		if c.reading = true; c.answers.Between() {
			c.conn.turn = now
		}
	})
	n, err := c.Conn.Read(p)
	c.answers.Split(p[:n], c.response)
	c.watch.do(func(now int64) {
		if c.reading = errors.Is(err, os.ErrDeadlineExceeded); err != nil && !c.reading {
			c.conn.End(now, traffic.Broken)
		}
	})
	return n, err
}

func (c *watched) response(frame []byte) {
	correlation, rest, ok := tap.ParseAnswer(frame)
	var resp kmsg.Response
	c.watch.do(func(int64) {
		if i := c.conn.find(correlation); ok && i >= 0 {
			k := c.conn.pending[i]
			resp = kmsg.ResponseForKey(int16(k.Request))
			resp.SetVersion(k.Version)
		}
	})
	if resp != nil && !decode(resp, rest) {
		resp = nil
	}
	c.watch.do(func(now int64) {
		if m, ok := resp.(*kmsg.MetadataResponse); ok {
			for _, b := range m.Brokers {
				c.watch.nodes[net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))] = b.NodeID
			}
		}
		c.conn.Response(now, correlation, resp)
	})
}

func decode(resp kmsg.Response, rest []byte) bool {
	versions, ok := resp.(*kmsg.ApiVersionsResponse)
	if !ok {
		return tap.Decode(resp, rest)
	}
	// Its header never has tags, and a refusal may have any version. Only its code is needed.
	if ok = len(rest) >= 2; ok {
		versions.ErrorCode = int16(be.Uint16(rest))
	}
	return ok
}

// Close implements net.Conn.
func (c *watched) Close() error {
	c.watch.do(func(now int64) {
		if !c.reading {
			c.conn.turn = now
		}
		c.conn.End(now, traffic.Abandoned)
	})
	return c.Conn.Close()
}

// NetConn is for tap.Resetting.
func (c *watched) NetConn() net.Conn { return c.Conn }
