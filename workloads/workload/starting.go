package workload

import "errors"

// ErrNoProgress stands for a failed step that may only be slow. It counts as a timeout.
var ErrNoProgress = errors.New("no progress")

// Starting is implemented by an Actor whose Run must prepare something before its load begins,
// such as a topic. No fault is injected until then, unless Run returns or keeps failing.
type Starting interface {
	// Started is closed once the load has begun.
	Started() <-chan struct{}
}

// Retrying reports the result of one try of a step of the preparation; nil is progress. Faults do
// not wait for a workload whose error is constant, or whose tries all time out in a quick cluster.
func (e *Env) Retrying(err error) {
	if e.OnRetry != nil {
		e.OnRetry(err)
	}
}
