// Package kafkago writes records with segmentio/kafka-go, for package workloads. It never retries
// a write: the caller must know of every attempt to classify an outcome.
//
//	c := kafkago.New(ctx, cluster.Access(), 3*time.Second)
//	answer, err := c.Produce(ctx, "kafka-1:9092", batch)
//	if errors.Is(err, kafkago.ErrNotSent) { /* surely not appended */ }
//
// AutoCreate uses kafka-go's Writer and Transport, as an application does. Produce uses its Client,
// which is what a Writer calls for each batch, on connections that this package pools. The
// Transport does not suit that job: it hides which broker got a request and whether it was sent,
// and it keeps using a connection after its SASL session has expired.
package kafkago

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"soak/internal/kafka/bounded"
	"soak/internal/kafka/tap"
	"soak/workloads/connect"
)

// ErrNotSent marks an error that came before the request was written, so it had no effect.
var ErrNotSent = errors.New("nothing was sent")

const (
	clientID = "soak" // in the cluster's logs and quotas
	// maxIdle is below the idle time-outs of brokers and load balancers. A write on a connection
	// that they have closed would have an unknown outcome.
	maxIdle = 20 * time.Second
)

// Client writes to the brokers of one cluster. It is safe for concurrent use.
type Client struct {
	life    context.Context
	access  connect.Access
	timeout time.Duration

	mu   sync.Mutex
	idle map[string][]*conn // by address; the last used comes last
}

// New returns a client whose connections close when life ends. timeout bounds each call.
func New(life context.Context, access connect.Access, timeout time.Duration) *Client {
	access.Dial = tap.Guarded(access.Dial, bounded.KafkaGo)
	return &Client{life: life, access: access, timeout: timeout, idle: map[string][]*conn{}}
}

// borrow returns a connection that nobody else uses. A broker answers each connection in order,
// so a slow partition would delay the others on a shared one.
func (c *Client) borrow(ctx context.Context, addr string) (*conn, error) {
	if cn := c.takeIdle(addr, time.Now()); cn != nil {
		return cn, nil
	}
	return c.open(ctx, addr)
}

func (c *Client) takeIdle(addr string, now time.Time) *conn {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.idle[addr] = slices.DeleteFunc(c.idle[addr], func(cn *conn) bool {
		stale := cn.stale(now)
		if stale {
			go cn.Close() // closing a TLS connection can block
		}
		return stale
	})
	last := len(c.idle[addr]) - 1
	if last < 0 {
		return nil
	}
	cn := c.idle[addr][last]
	c.idle[addr] = c.idle[addr][:last]
	return cn
}

func (c *Client) giveBack(addr string, cn *conn) {
	cn.used = time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.idle[addr] = append(c.idle[addr], cn)
}

// discard closes a broken connection, and the idle ones to the same broker. If the broker has
// restarted, each of them would cost another write, possibly long after the fault.
func (c *Client) discard(addr string, broken *conn) {
	c.mu.Lock()
	all := append(c.idle[addr], broken)
	delete(c.idle, addr)
	c.mu.Unlock()
	for _, cn := range all {
		cn.Close()
	}
}
