package nodedisk

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync"

	"soak/internal/concurrent"
)

// ErrNoWatch is wrapped by the errors of a Control whose watch could not be set up.
var ErrNoWatch = errors.New("the server's calls cannot be watched")

// Control gives orders to the watch of one node, over all its lives. It is safe for concurrent use.
type Control struct {
	Literal []string    // folders that keep their names in classes
	Logs    []string    // patterns of the files that hold records
	Seen    func(Point) // is told the class of calls, each at most once a second

	asking sync.Mutex // held from a request to its reply

	mu     sync.Mutex
	line   *line
	orders map[int]*given
	reach  Reach // as of the last reply
}

// given is an order, and what came of it.
type given struct {
	Order
	hit   chan Point
	met   int64
	ended bool // it stays only for its count
}

// line is one connection to a watch.
type line struct {
	conn    io.ReadWriteCloser
	replies chan reply
	owed    int // replies that nobody has read; guarded by asking
	ended   chan struct{}
}

// maxOwed is for how many requests a watch may owe replies, because their askers gave up.
const maxOwed = 64

// Attach takes the connection to a new watch, and returns once that has the orders which stand.
func (c *Control) Attach(ctx context.Context, conn io.ReadWriteCloser) error {
	l := &line{conn: conn, replies: make(chan reply, maxOwed), ended: make(chan struct{})}
	c.Close()
	c.mu.Lock()
	c.line = l
	c.mu.Unlock()
	go c.read(l)
	if err := c.ask(ctx); err != nil {
		return err
	}
	if concurrent.IsClosed(l.ended) {
		return errors.New("the watch does not answer")
	}
	return nil
}

// Close ends the connection, and with it all faults.
func (c *Control) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.line != nil {
		c.line.conn.Close()
	}
}

func (c *Control) read(l *line) {
	defer close(l.ended)
	defer l.conn.Close()
	for from := json.NewDecoder(l.conn); ; {
		var r report
		switch err := from.Decode(&r); {
		case err != nil || len(l.replies) == maxOwed:
			return
		case r.Reply != nil:
			l.replies <- *r.Reply
		case r.Seen != nil && c.Seen != nil:
			c.Seen(*r.Seen)
		case r.Hit != nil:
			c.mu.Lock()
			if g := c.orders[r.Order]; g != nil && len(g.hit) == 0 {
				g.met = max(g.met, 1)
				g.hit <- *r.Hit
			}
			c.mu.Unlock()
		}
	}
}

// ask sends the orders. A watch that is gone needs none: the next one gets them when it is
// attached.
func (c *Control) ask(ctx context.Context) error {
	c.asking.Lock()
	defer c.asking.Unlock()
	c.mu.Lock()
	l, r := c.line, request{Literal: c.Literal, Logs: c.Logs}
	for _, g := range c.orders {
		if !g.ended {
			r.Orders = append(r.Orders, g.Order)
		}
	}
	c.mu.Unlock()
	if l == nil || json.NewEncoder(l.conn).Encode(r) != nil {
		return nil
	}
	var last reply
	for l.owed++; l.owed > 0; l.owed-- {
		select {
		case last = <-l.replies:
		case <-l.ended:
			return nil
		case <-ctx.Done():
			return fmt.Errorf("the watch does not answer: %w", ctx.Err())
		}
	}
	if last.Broken != "" {
		return fmt.Errorf("%w: %s", ErrNoWatch, last.Broken)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(last.Reach.Unseen) > 0 { // a new boot has shown nothing yet
		c.reach = last.Reach
	}
	for id, g := range c.orders {
		g.met = max(g.met, last.Met[id])
	}
	return nil
}

// Reach asks which writes the server has hidden from its watch so far.
func (c *Control) Reach(ctx context.Context) (Reach, error) {
	err := c.ask(ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.reach, err
}

// Arm gives an order. The channel gets the first call that meets it.
func (c *Control) Arm(ctx context.Context, o Order) (hit <-chan Point, err error) {
	g := &given{Order: o, hit: make(chan Point, 1)}
	c.mu.Lock()
	if c.orders == nil {
		c.orders = map[int]*given{}
	}
	c.orders[o.ID] = g
	c.mu.Unlock()
	return g.hit, c.ask(ctx)
}

// Proceed lets the calls fail that an order has met or will meet.
func (c *Control) Proceed(ctx context.Context, id int) error {
	c.mu.Lock()
	if g := c.orders[id]; g != nil {
		g.Proceed = true
	}
	c.mu.Unlock()
	return c.ask(ctx)
}

// Met counts the calls that an order has met.
func (c *Control) Met(ctx context.Context, id int) (calls int64, err error) {
	err = c.ask(ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	if g := c.orders[id]; g != nil {
		calls = g.met
	}
	return calls, err
}

// End ends an order, and counts the calls that it has met. Those that wait go on.
func (c *Control) End(ctx context.Context, id int) (calls int64, err error) {
	c.mu.Lock()
	if g := c.orders[id]; g != nil {
		g.ended = true
	}
	c.mu.Unlock()
	return c.Met(ctx, id)
}
