package checkers

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"soak/history"
)

const (
	// leastWait is the undisturbed time in which new members must commit something.
	leastWait = int64(15 * time.Second)
	// lately is the end of a wait: what still happened then had not stopped.
	lately = int64(10 * time.Second)
)

// standing is what the old members were doing when their wait ended.
type standing struct {
	slow    bool // each partition that was behind still got new records
	refused bool // the cluster still refused them
}

func (g *groupCourse) noteStanding(op *history.Operation, e *history.GroupEndOp) {
	since := op.Complete - lately
	g.standing.slow = len(e.Behind) > 0 && !slices.ContainsFunc(e.Behind, func(o history.PartitionOffset) bool {
		return g.partition(partitionOf(o.TopicPartition)).stall.from < since
	})
	n := len(g.refusals)
	g.standing.refused = n > 0 && g.refusals[n-1].last.Complete >= since
}

func groupEndOf(op *history.Operation) *history.GroupEndOp { return op.Payload().(*history.GroupEndOp) }

// atTheEnd judges the waits after healing.
func (c *groupProgress) atTheEnd(g *groupCourse) {
	lacks := func(format string, waited *history.Operation) {
		c.missing = append(c.missing, fmt.Sprintf("group %s "+format, g.name, roughly(waited.Complete-waited.Invoke)))
	}
	switch {
	case g.first == nil:
		c.missing = append(c.missing, fmt.Sprintf("nobody waited for group %s to catch up", g.name))
	case g.first.Outcome == history.OK:
		if !slices.ContainsFunc(groupEndOf(g.first).Ends, func(end history.PartitionOffset) bool { return end.Offset > 0 }) {
			c.missing = append(c.missing, fmt.Sprintf("group %s had nothing to consume", g.name))
		}
	case len(groupEndOf(cmp.Or(g.second, g.first)).Ends) == 0:
		c.missing = append(c.missing, fmt.Sprintf("the high watermarks for group %s could not be read", g.name))
	case g.second == nil:
		lacks("had not caught up after %s, and no new members were tried", g.first)
	case g.second.Outcome != history.OK:
		c.stuck(g)
	case g.standing.refused || len(groupEndOf(g.first).Ends) == 0:
		lacks("caught up only with new members, but the cluster had not served the old ones for %s", g.first)
	case g.standing.slow:
		c.clients = append(c.clients, fmt.Sprintf("the %s members of group %s were too slow, and new members finished their work", g.libraryNames(), g.name))
	default:
		c.clients = append(c.clients, fmt.Sprintf("the %s members of group %s had stopped, and new members caught up: that is the client's fault, not the cluster's",
			g.libraryNames(), g.name))
	}
}

func (g *groupCourse) libraryNames() string {
	var names []string
	for _, l := range slices.Sorted(maps.Keys(g.libraries)) {
		names = append(names, string(l))
	}
	return cmp.Or(strings.Join(names, " and "), "old")
}

// stuck judges a group that new members did not bring to the end either.
func (c *groupProgress) stuck(g *groupCourse) {
	wait := window{g.second.Invoke, g.second.Complete}
	what := fmt.Sprintf("group %s had not caught up after %s, nor after %s more with new members",
		g.name, roughly(g.first.Complete-g.first.Invoke), roughly(wait.length()))
	p, words, stopped := g.stopped()
	why := c.starved(wait.from, wait.to)
	switch {
	case !stopped:
		why = "it was still consuming"
	case c.attemptsMissing():
		why = "the run was cut short"
	case c.run.Unrecovered != nil || slices.ContainsFunc(c.Faults(), func(f *history.Fault) bool { return touches(f, wait.from) || wait.from < f.Asked && f.Asked < wait.to }):
		why = "the cluster had not recovered from its faults"
	case c.undisturbed(g, wait) < leastWait:
		why = "stalls of the machine and sessions of old members left them too little time"
	}
	if why != "" {
		c.missing = append(c.missing, what+", but "+why)
		return
	}
	facts := aboutGroup(g.name, p).overdue(time.Duration(leastWait), wait.length())
	c.violateBy(Violation{Kind: KindGroupStuck, Sentence: what + ": " + words, Facts: facts}, g.first, g.second)
}

// stopped finds a partition in which the new members got nowhere.
func (g *groupCourse) stopped() (p partition, words string, found bool) {
	before, after := groupEndOf(g.first), groupEndOf(g.second)
	for _, at := range after.Behind {
		i := slices.IndexFunc(before.Behind, func(o history.PartitionOffset) bool { return o.TopicPartition == at.TopicPartition })
		p = partitionOf(at.TopicPartition)
		if i >= 0 && at.Offset <= before.Behind[i].Offset || i < 0 && g.partition(p).stall.from < g.second.Invoke {
			return p, fmt.Sprintf("%s stayed at %s", p, valueOf(history.GroupOffset{PartitionOffset: at})), true
		}
	}
	consuming := slices.ContainsFunc(slices.Collect(maps.Values(g.partitions)), func(p *partitionCourse) bool { return p.stall.from >= g.second.Invoke })
	return partitionOf(after.Ends[0].TopicPartition), "no fetch of all its offsets succeeded", len(after.Behind) == 0 && !consuming
}
