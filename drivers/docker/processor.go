package docker

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"soak/chaos"
)

// The container of a slow node has a quota of processor time, and keeps it over restarts. The kernel
// counts the periods in which it enforces one: that count is the evidence.
//
// The quota stays when the runner is killed with SIGKILL. Nothing guards it, because it keeps nobody
// from removing the cluster, and a cluster without its runner is only there to be removed.

// noQuota gives a container the whole processor.
const noQuota = -time.Microsecond

// Limit gives the node a quota of processor time.
func (n *node) Limit(ctx context.Context, run time.Duration) error {
	quota := run
	if run == 0 {
		quota = noQuota
	} else {
		periods, err := n.throttled(ctx) // by earlier faults
		if err != nil {
			return err
		}
		n.periods.Store(periods)
	}
	call, cancel := bounded(ctx)
	defer cancel()
	_, err := n.of.engine.ContainerUpdate(call, n.container().ID, client.ContainerUpdateOptions{
		Resources: &container.Resources{CPUPeriod: chaos.SlowPeriod.Microseconds(), CPUQuota: quota.Microseconds()},
	})
	if err != nil {
		return fmt.Errorf("setting the processor quota of n%d: %w", n.id, explain(call, err))
	}
	return nil
}

// Limited waits until the kernel has enforced the quota since the last look.
func (n *node) Limited(ctx context.Context, within time.Duration) (int64, error) {
	for until := time.Now().Add(within); ; {
		periods, err := n.throttled(ctx)
		if err == nil && periods < n.periods.Load() {
			n.periods.Store(0) // the kernel counts anew since the container has started again
		}
		switch was := n.periods.Load(); {
		case err != nil:
			return 0, err
		case periods != was:
			n.periods.Store(periods)
			return int64(periods - was), nil
		case time.Now().After(until):
			return 0, fmt.Errorf("the kernel enforces no processor quota on n%d: %w", n.id, chaos.ErrLapsed)
		}
		time.Sleep(lookEvery)
	}
}

// throttled counts the periods in which the kernel has enforced a quota on a node since its container
// started.
func (n *node) throttled(ctx context.Context) (uint64, error) {
	call, cancel := bounded(ctx)
	defer cancel()
	r, err := n.of.engine.ContainerStats(call, n.container().ID, client.ContainerStatsOptions{})
	if err != nil {
		return 0, fmt.Errorf("asking for the processor time of n%d: %w", n.id, explain(call, err))
	}
	defer r.Body.Close()
	var s container.StatsResponse
	if err := json.NewDecoder(r.Body).Decode(&s); err != nil {
		return 0, fmt.Errorf("reading the processor time of n%d: %w", n.id, explain(call, err))
	}
	return s.CPUStats.ThrottlingData.Periods, nil
}
