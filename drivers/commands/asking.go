package commands

import (
	"context"
	"time"

	"soak/internal/concurrent"
)

const (
	// askEvery is the time between two questions.
	askEvery = 200 * time.Millisecond
	// misses in a row mean that a broker is away. One question may meet a slow moment.
	misses = 2
)

// look asks a broker until it answers (nil) or is away (why).
func (c *Cluster) look(ctx context.Context, id int32) error {
	for missed := 1; ; missed++ {
		why := c.answers(ctx, id)
		if why == nil || missed == misses || concurrent.Sleep(ctx, askEvery) != nil {
			return why
		}
	}
}

// awaitAway asks a broker until it is away, and gives the reason. An error says that ctx has ended
// first.
func (c *Cluster) awaitAway(ctx context.Context, id int32) (why, err error) {
	for missed := 0; missed < misses; {
		why = c.answers(ctx, id)
		switch {
		case ctx.Err() != nil: // that may be the reason
			return nil, context.Cause(ctx)
		case why == nil:
			missed = 0
		default:
			missed++
		}
		if missed < misses {
			_ = concurrent.Sleep(ctx, askEvery)
		}
	}
	return why, nil
}

// awaitAnswer asks a broker until it answers. An error says why it did not until ctx ended.
func (c *Cluster) awaitAnswer(ctx context.Context, id int32) error {
	for {
		why := c.answers(ctx, id)
		if why == nil || concurrent.Sleep(ctx, askEvery) != nil {
			return why
		}
	}
}
