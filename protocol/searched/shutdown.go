package searched

import (
	"context"
	"time"

	"soak/chaos"
	"soak/chaos/faults"
)

// Shutdown sends a broker its stop signal, and reports whether it
// has ended within the limit. Otherwise it is killed. Start starts it again.
//
// The profile's own limit must be 0, or the driver would kill a node first.
func (r *Real) Shutdown(ctx context.Context, broker int32, limit time.Duration) (ended bool, err error) {
	b, err := r.shown.Load().broker(broker)
	if err != nil {
		return false, err
	}
	node := b.nodes[0] // behind a gateway, one stands for all
	fault := r.fault(chaos.Stop, node)
	r.down[node] = fault.ID
	graceful, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if _, err := r.nodes.cluster.Inject(graceful, fault); err == nil {
		return true, nil
	}
	hangs := graceful.Err() != nil
	return !hangs, r.ensureEnd(ctx, node)
}

// Pause freezes a broker until Start.
func (r *Real) Pause(ctx context.Context, broker int32) error {
	shown := r.shown.Load()
	b, err := shown.broker(broker)
	if err != nil {
		return err
	}
	if !shown.can.Has(chaos.Pause) {
		return r.Stop(ctx, true, broker)
	}
	fault := r.fault(chaos.Pause, b.nodes[0])
	r.down[b.nodes[0]] = fault.ID
	_, err = r.nodes.cluster.Inject(ctx, fault)
	return err
}

// TakeNext has each node start as the profile's Next says, from its next start on.
func (r *Real) TakeNext() {
	driver, hasNodes := r.nodes.cluster.(faults.Driver)
	if !hasNodes {
		return
	}
	for _, n := range driver.Members() {
		n.(faults.Released).Take(chaos.NextRelease)
	}
}
