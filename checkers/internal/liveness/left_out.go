package liveness

import (
	"fmt"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// absence is a replica that is not in its partition's ISR, since an entry of the log.
type absence struct {
	judge.Partition
	replica, leader int32
	since           int64
	by              *history.Event
}

// leftOut judges every replica of every topic, not only of those that the run writes records to: it
// must get in sync while it and its partition's leader are healthy. The topics of the metadata load
// are deleted and created while nodes are down, and a node that comes back must follow the new ones.
func (c *recovery) leftOut() {
	away := map[judge.Partition][]absence{}
	c.Entries().InOrder(func(e *history.Event, a *history.Apply) {
		if a.Outcome != history.Applied {
			return
		}
		at := c.Entries().Time(a.Index)
		for i := range a.Changes {
			ch := &a.Changes[i]
			p := judge.Partition{Topic: ch.Topic, Number: ch.Partition}
			old := away[p]
			delete(away, p)
			for _, id := range judge.Except(ch.Replicas, ch.Adding) { // a new replica has the time of its move
				before := slices.IndexFunc(old, func(x absence) bool { return x.replica == id && x.leader == ch.Leader })
				stays := !ch.Gone && a.Command != judge.CreateTopicCommand && !slices.Contains(ch.ISR, id)
				switch {
				case before >= 0 && stays:
					away[p] = append(away[p], old[before])
				case !ch.Gone && ch.Leader != judge.NoPartitionLeader && !slices.Contains(ch.ISR, id):
					away[p] = append(away[p], absence{p, id, ch.Leader, at, e})
				}
			}
			for _, x := range old {
				if !slices.Contains(away[p], x) {
					c.absent(x, at)
				}
			}
		}
	})
	end := c.LoadEnd()
	for _, list := range away {
		for _, x := range list {
			c.absent(x, end)
		}
	}
}

// absent judges an absence that ended at a time.
func (c *recovery) absent(x absence, until int64) {
	down := c.down(x.replica, x.leader)
	if c.outlasts(x, until, slices.Concat(down, judge.FaultTimes(c.ClusterFaults())), c.ISRBound()) {
		return
	}
	// A fault on others may cost the controllers an election in between.
	c.outlasts(x, until, slices.Concat(down, c.hits(x.replica, x.leader)), c.ISRBound()+c.failoverBound())
}

// outlasts reports an absence that lasts too long in a time without these disturbances.
func (c *recovery) outlasts(x absence, until int64, busy []judge.Window, limit time.Duration) bool {
	bound := int64(limit)
	if until-x.since <= bound {
		return false
	}
	for _, w := range judge.Undisturbed(c.Run, busy, c.LoadEnd(), 0) {
		w = judge.Window{From: max(w.From, x.since), To: min(w.To, until)}
		if w.To-w.From <= bound {
			continue
		}
		c.judged++
		c.late(judge.KindLeftOut, w.From, judge.About(x.Partition).Overdue(limit, w.To-w.From), []int32{x.replica},
			fmt.Sprintf("n%d was not in the ISR of %s for %s, above %s, though it and the leader n%d were healthy",
				x.replica, x.Partition, time.Duration(w.To-w.From).Round(time.Millisecond), time.Duration(bound), x.leader),
			[]string{judge.EventLine(x.by)})
		return true
	}
	return false
}

// hits are the times in which a fault keeps nodes from working together. It has hit one of them, or
// most of all nodes, or slows everything down.
func (c *recovery) hits(nodes ...int32) (out []judge.Window) {
	for _, f := range c.ClusterFaults() {
		hit := slices.ContainsFunc(f.Nodes, func(id int32) bool { return slices.Contains(nodes, id) })
		if f.Asked != 0 && (hit || !takesAway(f) || 2*len(f.Nodes) >= c.Run.Nodes) {
			out = append(out, judge.Window{From: f.Asked, To: f.Healed})
		}
	}
	return out
}

// down are the times in which one of the nodes does not run.
func (c *recovery) down(nodes ...int32) (out []judge.Window) {
	down := map[int32]int64{}
	for _, e := range c.lives {
		switch b := e.Body.(type) {
		case *history.Exit:
			down[b.Of] = e.Time
		case *history.Started:
			if from := down[e.Node]; from != 0 && slices.Contains(nodes, e.Node) {
				out = append(out, judge.Window{From: from, To: e.Time})
			}
			delete(down, e.Node)
		}
	}
	for _, id := range nodes {
		if from := down[id]; from != 0 {
			out = append(out, judge.Window{From: from, To: 0})
		}
	}
	return out
}
