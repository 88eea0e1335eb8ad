package admin

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/router"
)

// A quiet group gets one state of each sort: an offset that has replaced another, a deleted offset,
// and a member with its assignment. Its client then leaves these alone. In a busy group they would
// be overwritten before anybody saw what a new coordinator has loaded.

// habit is how a client treats its quiet group.
type habit struct {
	name   string
	rests  int // between two visits, in units of settings.Every
	visits int // until it takes a new group; 0: it never does
	turns  int // the partitions that its visits commit in turn
}

var habits = []habit{
	{name: "silent", rests: 80, turns: 1},          // its state is old, and its member seldom heard
	{name: "young", rests: 3, visits: 2, turns: 1}, // its state is newer than any checkpoint
	{name: "steady", rests: 3, turns: 2},           // a commit waits at each coordinator that is cut off
}

// mostNames bounds the search for a group that a node coordinates. It may coordinate none.
const mostNames = 12

// keepQuietGroup begins with a group of one node, so that each coordinator has one. The first
// node's client makes do with any group.
func (c *adminClient) keepQuietGroup(h habit, node int32) {
	if !c.Serves(kmsg.FindCoordinator, kmsg.OffsetCommit, kmsg.OffsetFetch, kmsg.DescribeGroups) || !c.EnsureTopic(c.base, basePartitions) {
		return
	}
	for n := 1; !c.LoadOver(); n++ {
		c.name, c.doubts = fmt.Sprintf("%sadmin.%s.n%d.%d.Aa", c.Prefix, h.name, node, n), 0
		g := &group{adminClient: c, Coordinator: router.Coordinator{Key: c.name}}
		elsewhere := h.visits == 0 && g.FindCoordinator(&g.Coordinator) && g.Node != node
		if elsewhere && n < mostNames {
			continue
		} else if elsewhere && node != c.Nodes[0] {
			return
		}
		if !g.furnish() {
			c.Rest(2 * c.every)
			continue
		}
		for visit, going := 0, true; going && (h.visits == 0 || visit < h.visits); visit++ {
			going = g.Rest(time.Duration(h.rests) * g.every)
			g.visit(visit%h.turns, time.Duration(h.rests)*g.every/2)
		}
		g.retire()
	}
}

// visit commits one partition, and looks at the rest. Only a coordinator in office can acknowledge
// the commit, so what it shows then counts.
func (g *group) visit(partition int, pause time.Duration) {
	for afterLoad := 0; afterLoad < mostDoubts; {
		g.only = []int{partition}
		if g.FindCoordinator(&g.Coordinator) {
			g.commit(g.member != "")
		}
		if g.Known {
			g.look()
			return
		}
		if !g.Rest(pause) {
			afterLoad++
		}
	}
}

// furnish reports whether the group has its offsets. A server may refuse the member's long session.
func (g *group) furnish() bool {
	commit := func(partitions ...int) bool {
		g.only = partitions
		if g.FindCoordinator(&g.Coordinator) {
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
