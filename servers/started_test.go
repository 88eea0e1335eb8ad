package servers

import (
	"context"
	"errors"
	"fmt"
	"testing"
)

// Nodes that wait for one that has failed are not waited for, and it alone is named. An end from
// outside is told of all.
func TestOneNodeThatFailsEndsTheStart(t *testing.T) {
	failed := errors.New("n2 is broken")
	wait := func(ctx context.Context, i int) error {
		<-ctx.Done()
		return fmt.Errorf("n%d: %w", i+1, ctx.Err())
	}
	err := StartAll(t.Context(), 3, func(ctx context.Context, i int) error {
		if i == 1 {
			return failed
		}
		return wait(ctx, i)
	})
	if err == nil || err.Error() != failed.Error() {
		t.Errorf("got %v", err)
	}
	ended, end := context.WithCancel(t.Context())
	end()
	if err := StartAll(ended, 2, wait); err == nil || err.Error() != "n1: context canceled\nn2: context canceled" {
		t.Errorf("got %v", err)
	}
	if err := StartAll(t.Context(), 2, func(context.Context, int) error { return nil }); err != nil {
		t.Error(err)
	}
}
