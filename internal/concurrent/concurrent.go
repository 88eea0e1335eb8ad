// Package concurrent has the small patterns of goroutines, channels and retries that drivers,
// workloads and campaigns share. It must import nothing of Soak.
//
//	err := concurrent.Each(nodes, stop)
package concurrent

import (
	"errors"
	"sync"
)

// Each calls do for all items at once, and waits. It joins the errors in the order of the items.
func Each[T any](items []T, do func(T) error) error {
	errs := make([]error, len(items))
	var all sync.WaitGroup
	for i, item := range items {
		all.Go(func() { errs[i] = do(item) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// All is Each for a list of functions.
func All(jobs []func() error) error {
	return Each(jobs, func(job func() error) error { return job() })
}

// IsClosed reports, without waiting, whether a channel is closed. Nobody may send on it.
func IsClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// Wake puts a token into a buffered channel, unless that is full. So it never waits.
func Wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
