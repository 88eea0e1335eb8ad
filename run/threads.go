package run

import (
	"context"
	"slices"
	"strings"
	"sync"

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
	notes := dumpThreads(ctx, c.Cluster, r.o.Plan.Nodes+r.o.Plan.Controllers)
	r.threadNotes.Store(&notes)
}

// dumpThreads says where the threads of each node wait. It asks all at once, as the end of one node
// may free the others.
func dumpThreads(ctx context.Context, cluster chaos.Cluster, nodes int) []string {
	notes := make([][]string, nodes)
	var dumps sync.WaitGroup
	for i := range nodes {
		kill := chaos.Spec{ID: lastKillsFrom + i, Kind: chaos.Kill, Nodes: []int32{int32(i + 1)}, DumpThreads: true}
		dumps.Go(func() {
			evidence, _ := cluster.Inject(ctx, kill) // a node may be down, and the cluster is removed next
			for _, e := range evidence {
				if strings.HasPrefix(e.What, chaos.ThreadsEvidence) {
					notes[i] = append(notes[i], e.What)
				}
			}
		})
	}
	dumps.Wait()
	return slices.Concat(notes...)
}
