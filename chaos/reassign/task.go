package reassign

import (
	"context"
	"errors"

	"soak/chaos"
	"soak/internal/concurrent"
)

// task is work in the background. The zero value has none.
type task struct {
	cancel context.CancelFunc
	done   chan struct{}
}

func (t *task) start(ctx context.Context, work func(context.Context)) {
	ctx, t.cancel = context.WithCancel(ctx)
	done := make(chan struct{})
	t.done = done
	go func() {
		defer close(done)
		work(ctx)
	}()
}

// stop returns when the work has ended.
func (t *task) stop() {
	if t.cancel != nil {
		t.cancel()
		<-t.done
	}
}

// retry tries until ctx ends, as the cluster may be without a controller for a while.
func retry(ctx context.Context, try func(context.Context) error) error {
	for {
		err := try(ctx)
		if err == nil || errors.Is(err, chaos.ErrNotOffered) || concurrent.Sleep(ctx, lookEvery) != nil {
			return err
		}
	}
}
