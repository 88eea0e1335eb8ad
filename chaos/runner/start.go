package runner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/history"
	"soak/internal/kafka/operror"
	"soak/workloads/workload"
)

const (
	// hangsAfter is how long a preparation may make no progress in a cluster that is quick otherwise.
	hangsAfter = 30 * time.Second
	// A cluster is quick if no success of the last quickFor has taken slowResponse or longer.
	quickFor, slowResponse = 10 * time.Second, time.Second
)

// responseTimes distinguishes a slow cluster from one that hangs on a certain request. It counts
// only successes, as the request that hangs may also fail some operations of the load.
type responseTimes struct {
	lastQuick, lastSlow atomic.Int64 // when such an operation ended
}

func (r *responseTimes) add(op *history.Operation) {
	switch {
	case op.Outcome != history.OK:
	case op.Produce == nil && op.Meta == nil: // a fetch waits on purpose
	case op.Complete-op.Invoke < int64(slowResponse):
		r.lastQuick.Store(op.Complete)
	default:
		r.lastSlow.Store(op.Complete)
	}
}

func (r *responseTimes) areQuick(now int64) bool {
	since := now - int64(quickFor)
	return r.lastQuick.Load() > since && r.lastSlow.Load() <= since
}

// workloadStart holds the faults back while one workload prepares its load. It waits for a slow
// cluster, but not for one that keeps refusing the workload, or never responds to it.
type workloadStart struct {
	name      string
	now       func() int64
	note      func(format string, args ...any)
	done      func() // lets the faults begin
	responses *responseTimes

	mu         sync.Mutex
	progressAt int64 // when the preparation began, or a step of it last succeeded
	timeouts   int   // since then
	refusals   operror.Streaks

	released  atomic.Bool
	overtaken atomic.Bool // the faults did not wait for it
	begun     atomic.Bool
	metFault  bool // only the shell's goroutine uses it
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
			w.begun.Store(true)
		case <-load.Done():
		}
	}
}

// retrying takes the result of a step of the preparation, from any goroutine.
func (w *workloadStart) retrying(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now, isStuck := w.now(), false
	switch {
	case w.released.Load(), errors.Is(err, context.Canceled):
	case err == nil:
		w.progressAt, w.timeouts, w.refusals = now, 0, operror.Streaks{}
	case isTimeout(err):
		w.timeouts++
		isStuck = w.timeouts > 1 && now-w.progressAt >= int64(hangsAfter) && w.responses.areQuick(now)
	default:
		isStuck = w.refusals.Add(errorCode(err), now, now).IsConstant()
	}
	if isStuck {
		w.note("faults did not wait for the workload %s, which kept failing: %v", w.name, err)
		w.overtaken.Store(true)
		w.release()
	}
}

func isTimeout(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded) ||
		errors.Is(err, workload.ErrNoProgress)
}

func errorCode(err error) int16 {
	if refusal, is := errors.AsType[*kerr.Error](err); is {
		return refusal.Code
	}
	return operror.Code(err.Error())
}

// markFault is called when a fault begins, and when it ends.
func (a *actors) markFault() {
	a.hadFault = true
	for _, w := range a.starts {
		w.metFault = w.metFault || w.begun.Load()
	}
}

// untested lists the workloads that the faults did not wait for, and that then missed all of them.
func (a *actors) untested() (omissions []history.Omission) {
	for _, w := range a.starts {
		if a.hadFault && w.overtaken.Load() && !w.metFault {
			why := fmt.Sprintf("the workload %s had not begun when the last fault ended", w.name)
			omissions = append(omissions, history.Omission{Workload: w.name, Why: why})
		}
	}
	return omissions
}
