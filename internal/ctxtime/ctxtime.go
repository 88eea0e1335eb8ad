// Package ctxtime has the sleep that a context cuts short. Drivers, workloads and campaigns call it
// between two attempts.
//
//	for !ready() {
//		if err := ctxtime.Sleep(ctx, time.Second); err != nil {
//			return err
//		}
//	}
package ctxtime

import (
	"context"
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
