package concurrent

import (
	"context"
	"errors"
	"slices"
	"time"
)

// Sleep waits for d, or until ctx ends. It returns ctx.Err(), so a loop ends even if d is 0.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err()
}

// Retry calls try until it succeeds, returns one of the final errors, or ctx ends. In the last case
// it returns the last error from before the end: an attempt that was cut short says less.
func Retry(ctx context.Context, pause time.Duration, try func() error, final ...error) error {
	var last error
	for {
		err := try()
		if err == nil || slices.ContainsFunc(final, func(f error) bool { return errors.Is(err, f) }) {
			return err
		}
		if last == nil || ctx.Err() == nil {
			last = err
		}
		if Sleep(ctx, pause) != nil {
			return last
		}
	}
}
