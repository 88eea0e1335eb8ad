package requests

import (
	"context"
	"sync"
	"time"

	"soak/chaos"
	"soak/history"
)

// Over returns the cluster with the faults of requests added to its own.
//
// addrs returns every address by which clients dial one of the nodes, or nil if the nodes are all
// that the cluster has. Then a broker that joins later is hit too.
func (f *Faults) Over(driver chaos.Cluster, addrs func(nodes []int32) []string) chaos.Cluster {
	c := &cluster{Cluster: driver, faults: f, addrs: addrs}
	if disk, is := driver.(chaos.OnDisk); is {
		return struct {
			*cluster
			chaos.OnDisk
		}{c, disk}
	}
	return c
}

type cluster struct {
	chaos.Cluster
	faults *Faults
	addrs  func(nodes []int32) []string
}

// Inject implements chaos.Cluster.
func (c *cluster) Inject(ctx context.Context, s chaos.Spec) ([]history.Evidence, error) {
	if !chaos.Does(s.Kind, chaos.Intercepting) {
		return c.Cluster.Inject(ctx, s)
	}
	return c.faults.inject(ctx, s, c.addrs(s.Nodes))
}

// Probe implements chaos.Cluster.
func (c *cluster) Probe(ctx context.Context, id int) ([]history.Evidence, error) {
	if f := c.faults.find(id); f != nil {
		if f.spec.Foreign {
			return nil, nil // its healing gives the evidence, and Waiting.Evidence does meanwhile
		}
		return f.news(), nil
	}
	return c.Cluster.Probe(ctx, id)
}

// Heal implements chaos.Cluster.
func (c *cluster) Heal(ctx context.Context, id int) ([]history.Evidence, error) {
	if f := c.faults.find(id); f != nil {
		return f.heal(ctx)
	}
	return c.Cluster.Heal(ctx, id)
}

// HealAll implements chaos.Cluster. Late requests must not use up the time that nodes need.
func (c *cluster) HealAll(ctx context.Context) error {
	var requests sync.WaitGroup
	defer requests.Wait()
	requests.Go(func() { c.faults.endAll(ctx) })
	return c.Cluster.HealAll(ctx)
}

// GracePeriod implements chaos.Stopper.
func (c *cluster) GracePeriod(s chaos.Spec) time.Duration {
	if stopper, is := c.Cluster.(chaos.Stopper); is {
		return stopper.GracePeriod(s)
	}
	return 0
}

// Forced implements chaos.Stopper.
func (c *cluster) Forced(s chaos.Spec) bool {
	stopper, is := c.Cluster.(chaos.Stopper)
	return is && stopper.Forced(s)
}
