package commands

import (
	"context"
	"fmt"
	"time"

	"soak/chaos/faults"
	"soak/history"
	"soak/internal/concurrent"
)

const (
	// lateWithin is how long to wait for a broker that was told to go away and has not: it would go
	// away after it was healed.
	lateWithin = 10 * time.Second
	// startWithin is how long a broker has to answer before it is started once more: the command
	// does nothing for one that is still shutting down. A slow one has twice as long each time.
	startWithin = 10 * time.Second
	// tryEvery is the time between two tries of a command that fails: its machine may still be
	// starting.
	tryEvery = time.Second
)

// heal has a broker run again that a fault has struck.
func (c *Cluster) heal(ctx context.Context, h *hit, kind string) ([]history.Evidence, error) {
	if !h.told {
		return nil, nil
	}
	if h.coming {
		late, cancel := context.WithTimeout(ctx, lateWithin)
		_, _ = c.awaitAway(late, h.ID)
		cancel()
	}
	if err := c.revive(ctx, h.ID, h.undo(kind)); err != nil {
		return nil, err
	}
	h.told = false
	return []history.Evidence{faults.Seen("after", 0, "broker %d answers again", h.ID)}, nil
}

// revive runs commands one after the other, again and again until the broker answers.
func (c *Cluster) revive(ctx context.Context, id int32, undo []string) error {
	var failed error
	patience := startWithin
	for {
		for _, command := range undo {
			// That the time is up says less than the failure before it.
			if err := c.try(ctx, id, command); ctx.Err() == nil || failed == nil {
				failed = err
			}
			if c.look(ctx, id) == nil {
				return nil
			}
		}
		if failed != nil {
			if concurrent.Sleep(ctx, tryEvery) != nil {
				return fmt.Errorf("broker %d cannot be started again: %w", id, failed)
			}
			continue
		}
		within, cancel := context.WithTimeout(ctx, patience)
		why := c.awaitAnswer(within, id)
		cancel()
		if why == nil {
			return nil
		}
		if ctx.Err() != nil {
			return fmt.Errorf("broker %d does not answer again: %w", id, why)
		}
		patience *= 2
	}
}

// try runs a command until it ends or the broker answers.
func (c *Cluster) try(ctx context.Context, id int32, command string) error {
	return attempt(ctx, command, func() bool { return c.answers(ctx, id) == nil })
}

// attempt runs a command until it ends or is seen to have worked. It never ends the command: that
// may be the broker itself.
func attempt(ctx context.Context, command string, worked func() bool) error {
	p, err := begin(command)
	if err != nil {
		return err
	}
	for {
		select {
		case <-p.ended:
			return p.err
		case <-ctx.Done():
			return fmt.Errorf("its command has not ended: %w", ctx.Err())
		case <-time.After(askEvery):
			if worked() {
				return nil
			}
		}
	}
}
