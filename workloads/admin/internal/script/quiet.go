package script

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/workloads/internal/varied"
)

// keepQuietGroup gives a group one state of each sort, and then leaves these alone: an offset that
// has replaced another, a deleted offset, and a member with its assignment. A busy group would
// overwrite them before anybody saw what a new coordinator has loaded.
func (c *client) keepQuietGroup() {
	if !c.Serves(kmsg.FindCoordinator, kmsg.OffsetCommit, kmsg.OffsetFetch, kmsg.DescribeGroups) || !c.Ensure(c.base, basePartitions) {
		return
	}
	for n := 1; c.Rest(c.every); n++ {
		c.name, c.doubts = fmt.Sprintf("%sadmin.quiet%d.Aa", c.Prefix, n), 0
		g := &group{client: c, Coordinator: varied.Coordinator{Key: c.name}}
		for going := g.furnish(); going; {
			going = g.Rest(2 * g.every)
			// Only a coordinator in office can acknowledge the commit, so what it shows then counts.
			if g.only = []int{0}; g.Find(&g.Coordinator) {
				g.commit(g.member != "")
			}
			if g.Known {
				g.look()
			}
		}
	}
}

// furnish reports whether the group has its offsets. A server may refuse the member's long session.
func (g *group) furnish() bool {
	commit := func(partitions ...int) bool {
		if g.only = partitions; g.Find(&g.Coordinator) {
			g.commit(false)
		}
		return g.committed
	}
	if !commit(0, 1, cold) || !commit(1) {
		return false
	}
	if g.only = []int{cold}; g.Serves(kmsg.OffsetDelete) {
		g.deleteOffset()
	}
	if !commit(0) {
		return false
	}
	g.join()
	return true
}
