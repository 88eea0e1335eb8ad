package commands

import (
	"context"
	"errors"
	"fmt"
	"time"

	"soak/chaos"
	"soak/chaos/faults"
	"soak/history"
	"soak/internal/concurrent"
)

const (
	// goneWithin is how long a broker has to go away after its command has failed: ssh fails where
	// the command ends the machine.
	goneWithin = time.Second
	// endWithin is how long a command has to end after the broker has gone away: ssh may wait for a
	// machine that is gone.
	endWithin = 5 * time.Second
)

// hit is a broker that a fault strikes.
type hit struct {
	Broker
	told   bool // its command has begun: it is to be undone
	coming bool // the broker may still go away
}

// strike runs the command that breaks the broker, and returns once the broker does not answer.
func (c *Cluster) strike(ctx context.Context, h *hit, kind string) ([]history.Evidence, error) {
	h.told, h.coming = true, true
	watch, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	run, end := context.WithCancel(ctx)
	defer end()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := Run(run, h.command(kind)); err != nil && run.Err() == nil {
			_ = concurrent.Sleep(run, goneWithin)
			giveUp(failure{fmt.Errorf("the command %s of broker %d: %w", kind, h.ID, err)})
		}
	}()
	why, err := c.awaitAway(watch, h.ID)
	if err != nil {
		end()
		<-ended
		if failed := (failure{}); errors.As(err, &failed) {
			h.coming = false
			return nil, failed.error
		}
		err = fmt.Errorf("broker %d still answers after its command %s: %w", h.ID, kind, err)
		if errors.Is(err, context.DeadlineExceeded) { // as with kubectl in the context of another cluster
			err = fmt.Errorf("%w: %w", chaos.ErrElsewhere, err)
		}
		return nil, err
	}
	h.coming = false
	gone := faults.Seen("during", 0, "broker %d does not answer: %v", h.ID, why)
	select {
	case <-ended:
	case <-time.After(endWithin):
		end()
		<-ended
	}
	return []history.Evidence{gone}, nil
}

// failure is that of a command.
type failure struct{ error }
