package workload

// Starting is implemented by an Actor whose Run must prepare something before its load begins,
// such as a topic. No fault is injected until then.
type Starting interface {
	// Started is closed once the load has begun.
	Started() <-chan struct{}
}
