package runner

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/internal/kafka/operror"
	"soak/workloads/workload"
)

// workloadStart holds the faults back while one workload prepares its load. It waits for a slow
// cluster, but not for one that keeps refusing the workload.
type workloadStart struct {
	name string
	now  func() int64
	note func(format string, args ...any)
	done func() // lets the faults begin

	mu       sync.Mutex
	refusals operror.Streaks
	released atomic.Bool
}

// release lets the faults begin. It may be called again.
func (w *workloadStart) release() {
	if wasReleased := w.released.Swap(true); !wasReleased {
		w.done()
	}
}

// await releases the faults once the actor's load has begun, or the run's is over.
func (w *workloadStart) await(load context.Context, actor workload.Actor) {
	defer w.release()
	if s, prepares := actor.(workload.Starting); prepares {
		select {
		case <-s.Started():
		case <-load.Done():
		}
	}
}

// retrying takes the error of a step of the preparation, from any goroutine.
func (w *workloadStart) retrying(err error) {
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		return
	}
	code := operror.Code(err.Error())
	if refusal, is := errors.AsType[*kerr.Error](err); is {
		code = refusal.Code
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if now := w.now(); !w.released.Load() && w.refusals.Add(code, now, now).IsConstant() {
		w.note("faults did not wait for the workload %s, which kept failing: %v", w.name, err)
		w.release()
	}
}
