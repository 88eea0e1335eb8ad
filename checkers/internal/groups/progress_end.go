package groups

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/text/english"
)

const (
	// leastWait is the undisturbed time in which new members must commit something.
	leastWait = int64(15 * time.Second)
	// lately is the end of a wait: what still happened then had not stopped.
	lately = int64(10 * time.Second)
)

func (g *groupCourse) noteSlowness(op *history.Operation, e *history.GroupEndOp) {
	g.slow = len(e.Behind) > 0 && !slices.ContainsFunc(e.Behind, func(o history.PartitionOffset) bool {
		return g.partition(o.TopicPartition).stall.From < op.Complete-lately
	})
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
	case len(groupEndOf(g.first).Ends) == 0:
		lacks("caught up only with new members, but the cluster had not served the old ones for %s", g.first)
	default:
		c.replaced(g)
	}
}

// replaced judges a group that only new members brought to the end. That alone does not blame the
// old ones: the cluster may have recovered just then, or failed only them.
func (c *groupProgress) replaced(g *groupCourse) {
	wait, e := judge.Window{From: g.first.Invoke, To: g.first.Complete}, groupEndOf(g.first)
	p := append(slices.Clip(e.Behind), e.Ends...)[0].TopicPartition
	v := judge.Violation{Kind: judge.KindGroupStuck, Facts: judge.AboutGroup(g.name, p).Overdue(time.Duration(min(leastWait, wait.Length())), wait.Length())}
	v.Sentence = fmt.Sprintf("group %s had not caught up after %s, and did so only with new members", g.name, roughly(wait.Length()))
	plea := unknownCause(g, wait)
	switch {
	case g.refusals.find(func(_ history.Request, r failureRun) bool {
		return r.Within(judge.Window{From: wait.To - lately, To: wait.To}).Length() > 0
	}) != nil:
		v.Sentence += ", but the cluster had not served the old ones"
	case !g.hindered(wait) && c.othersCaughtUp(g):
		v.Sentence = fmt.Sprintf("the %s members of group %s had stopped, and new members caught up: that is the client's fault, not the cluster's", g.libraryNames(), g.name)
		if g.slow {
			v.Sentence = fmt.Sprintf("the %s members of group %s were too slow, and new members finished their work", g.libraryNames(), g.name)
		}
		plea = judge.Grounds{Excuse: judge.ExcuseClient, Place: "the members of group " + g.name, Window: wait, Why: "no request kept failing, and another group caught up meanwhile"}
		c.clients = append(c.clients, v.Sentence)
	}
	c.Suspect(judge.Anomaly{Violation: judge.Evidenced(v, g.first, g.second), Written: g.committed}.Plead(plea).Plead(c.slowMachine(wait, g.troubled, leastWait, &g.pace)...))
}

// othersCaughtUp reports whether another group got to the end of all that this one had left, early
// enough for this one to do the same.
func (c *groupProgress) othersCaughtUp(g *groupCourse) bool {
	for _, other := range c.groups {
		if other == g || other.first == nil || other.first.Outcome != history.OK || other.first.Complete > g.first.Complete-lately || !other.fetchesLike(g) {
			continue
		}
		if !slices.ContainsFunc(groupEndOf(g.first).Behind, func(o history.PartitionOffset) bool { return !slices.Contains(other.topics, o.Topic) }) {
			return true
		}
	}
	return false
}

func (g *groupCourse) libraryNames() string {
	name := func(l history.Library) string { return string(l) }
	return cmp.Or(english.Join(slices.Sorted(maps.Keys(g.libraries)), " and ", name), "old")
}

// stuck judges a group that new members did not bring to the end either.
func (c *groupProgress) stuck(g *groupCourse) {
	wait := judge.Window{From: g.second.Invoke, To: g.second.Complete}
	what := fmt.Sprintf("group %s had not caught up after %s, nor after %s more with new members",
		g.name, roughly(g.first.Complete-g.first.Invoke), roughly(wait.Length()))
	p, words, stopped := g.stopped()
	switch {
	case !stopped:
		c.missing = append(c.missing, what+", but it was still consuming")
		return
	case outside(wait, g.troubled) < leastWait:
		c.missing = append(c.missing, what+", but the sessions of old members left them too little time")
		return
	}
	v := judge.Violation{Kind: judge.KindGroupStuck, Sentence: what + ": " + words, Facts: judge.AboutGroup(g.name, p).Overdue(time.Duration(leastWait), wait.Length())}
	a := judge.Anomaly{Violation: judge.Evidenced(v, g.first, g.second), Written: g.committed}
	if c.Run.Unrecovered != nil || slices.ContainsFunc(c.Faults(), func(f *history.Fault) bool {
		return judge.Touches(f, wait.From) || wait.From < f.Asked && f.Asked < wait.To
	}) {
		a = a.Plead(judge.Grounds{Excuse: judge.ExcuseUnhealed, Place: "the cluster", Window: wait, Why: "the cluster had not recovered from its faults"})
	}
	a = a.Plead(c.limited(g, wait, g.troubled, leastWait)...)
	c.Suspect(a.Plead(c.slowMachine(wait, g.troubled, leastWait, &g.pace)...).Plead(unrecorded(c.Shared, wait.To)...))
}

// stopped finds a partition in which the new members got nowhere.
func (g *groupCourse) stopped() (p judge.Partition, words string, found bool) {
	before, after := groupEndOf(g.first), groupEndOf(g.second)
	for _, at := range after.Behind {
		i := slices.IndexFunc(before.Behind, func(o history.PartitionOffset) bool { return o.TopicPartition == at.TopicPartition })
		p = at.TopicPartition
		if i >= 0 && at.Offset <= before.Behind[i].Offset || i < 0 && g.partition(p).stall.From < g.second.Invoke {
			return p, fmt.Sprintf("%s stayed at %s", p, valueOf(history.GroupOffset{PartitionOffset: at})), true
		}
	}
	consuming := slices.ContainsFunc(slices.Collect(maps.Values(g.partitions)), func(p *partitionCourse) bool { return p.stall.From >= g.second.Invoke })
	return after.Ends[0].TopicPartition, "no fetch of all its offsets succeeded", len(after.Behind) == 0 && !consuming
}
