package docker

import (
	"context"
	"fmt"
	"time"

	"github.com/moby/moby/client"

	"soak/history"
	"soak/servers"
)

// An engine in a virtual machine has a clock of its own, and so have its nodes. After the machine has slept that may be seconds away from the runner's,
// by which clients and faults are timed. So the difference is measured: it is taken off the times of the nodes' events, and where it has changed by the
// end of a run, that is said.

const (
	// sameClock is how far apart two clocks may seem that are one.
	sameClock = 100 * time.Millisecond
	// steadyClock is by how much a difference may change in a run. No bound that the checkers have is as tight.
	steadyClock = 250 * time.Millisecond
	// clockTries is how often the engine is asked for its time.
	clockTries = 5
	// clockTime bounds that.
	clockTime = 2 * time.Second
)

// difference is how far the engine's clock is ahead of this machine's.
type difference struct {
	ahead  time.Duration
	within time.Duration // ahead may be wrong by so much
}

// clock measures the difference, for up to limit.
//
// An answer tells the time at which it was made. That is before it arrives, so the engine's clock is ahead by as much at least. And it is after the
// question, so that it is ahead by no more. But engines give all who ask at once the answer to the first of them, which can be older than a
// question. So the loosest of these upper bounds counts.
func (e *engine) clock(ctx context.Context, limit time.Duration) (d difference, err error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var least, most time.Duration
	known := false
	for range clockTries {
		asked := time.Now()
		r, err := e.Client.Info(ctx, client.InfoOptions{}) // the one of testcontainers remembers its first answer
		answered := time.Now()
		if err != nil {
			if known {
				break // the time is over
			}
			return d, fmt.Errorf("asking the engine for its time: %w", err)
		}
		theirs, err := time.Parse(time.RFC3339Nano, r.Info.SystemTime)
		if err != nil {
			return d, fmt.Errorf("reading the engine's time: %w", err)
		}
		if low, high := theirs.Sub(answered), theirs.Sub(asked); known {
			least, most = max(least, low), max(most, high)
		} else {
			least, most, known = low, high, true
		}
	}
	return difference{ahead: least + (most-least)/2, within: (most - least) / 2}, nil
}

// matters reports whether the clocks are surely not one.
func (d difference) matters() bool { return d.ahead.Abs() > d.within+sameClock }

// changed says that the difference is not what it was at the start.
func (d difference) changed(start difference) error {
	by := d.ahead - start.ahead
	if by.Abs() <= d.within+start.within+steadyClock {
		return nil
	}
	return fmt.Errorf("the clock of the engine's machine moved by %s against this one's during the run: what the nodes did cannot be timed", by.Round(time.Millisecond))
}

// setClock measures the difference at the start, and has it taken off the nodes' times. An engine that does not tell its time is taken to have ours.
func (c *cluster) setClock(ctx context.Context, limit time.Duration) {
	d, err := c.engine.clock(ctx, limit)
	if err != nil {
		return
	}
	c.clock = &d
	if d.matters() {
		c.cfg.Logf("the clock of the engine's machine is %s ahead of this one's, which is taken off the nodes' times", d.ahead.Round(time.Millisecond))
		c.cfg.Sink = onOurClock{c.cfg.Sink, d.ahead}
	}
}

// checkClock measures it again at the end. It does not take the time of a run that is cut short, which the nodes' removal needs.
func (c *cluster) checkClock(ctx context.Context, limit time.Duration) error {
	if deadline, ok := ctx.Deadline(); c.clock == nil || c.cfg.Untimed || ok && time.Until(deadline) < 4*limit {
		return nil
	}
	d, err := c.engine.clock(ctx, limit)
	if err != nil {
		return nil // what is wrong with the engine is said by whoever needs it
	}
	return d.changed(*c.clock)
}

// onOurClock takes the difference off what nodes say. What the driver observes itself has no node, and our time.
type onOurClock struct {
	servers.Sink
	ahead time.Duration
}

func (s onOurClock) Event(e history.Event) {
	if e.Node != 0 {
		e.Time -= int64(s.ahead)
	}
	s.Sink.Event(e)
}
