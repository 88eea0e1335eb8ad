package run

import (
	"context"

	"soak/chaos"
)

// lastKillsFrom is above the id of any fault of a schedule.
const lastKillsFrom = 1 << 30

// dumpThreadsIfUnrecovered kills the nodes of a cluster that has not recovered, each after a thread
// dump. A node that is silent may be deadlocked, and nothing else would show where. A night keeps
// its nodes for the next round.
func (c *watched) dumpThreadsIfUnrecovered(ctx context.Context) {
	r := c.run
	if r.loop == nil || r.loop.Unrecovered() == "" || r.o.round != nil {
		return
	}
	var kills []chaos.Spec
	for i := range r.o.Plan.Nodes + r.o.Plan.Controllers {
		kills = append(kills, chaos.Spec{ID: lastKillsFrom + i, Kind: chaos.Kill, Nodes: []int32{int32(i + 1)}})
	}
	r.threadNotes.Store(new(chaos.KillAfterDumps(ctx, c.Cluster, kills)))
}
