package workload

// Starting is implemented by an Actor whose Run must prepare something before its load begins,
// such as a topic. No fault is injected until then, unless Run returns or keeps being refused.
type Starting interface {
	// Started is closed once the load has begun.
	Started() <-chan struct{}
}

// Retrying reports that a step of the preparation has failed, and will be tried again. Faults do
// not wait for a workload whose error is constant. It ignores nil.
func (e *Env) Retrying(err error) {
	if err != nil && e.OnRetry != nil {
		e.OnRetry(err)
	}
}
