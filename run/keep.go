package run

import (
	"context"

	"soak/chaos/runner"
	"soak/drivers/owner"
	"soak/history"
)

// Keep marks this process as the owner of a cluster that somebody works with, as Create does for a run.
// Nothing is recorded, so the cluster can stay for weeks. Its nodes' logs go to the folder home, which
// is there.
func (r *Run) Keep(home string) (err error) {
	r.home = home
	if r.lock, err = owner.Acquire(r.Desc.ID); err != nil {
		return &NoOwnerError{err}
	}
	return nil
}

// tend has the runner look after such a cluster.
func (r *Run) tend(ctx context.Context, h Hooks, of parts) error {
	return runner.Run(ctx, runner.Options{
		Loop: of.loop, NewCluster: of.cluster, NewClients: of.clients, Recorder: forgetful{}, Run: r.Desc,
		Inputs: h.Inputs, End: h.End, Observe: h.Observe, Status: h.Status,
	})
}

// forgetful records nothing.
type forgetful struct{}

func (forgetful) Event(history.Event)          {}
func (forgetful) Operation(*history.Operation) {}
func (forgetful) Fault(history.Fault)          {}
func (forgetful) Metric(history.Metric)        {}
func (forgetful) Flush() error                 { return nil }
