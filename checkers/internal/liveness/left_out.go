package liveness

import (
	"fmt"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// absence is a replica that is not in its partition's ISR, since one of its states.
type absence struct {
	judge.Partition
	replica, leader int32
	since           int64
	shown           *judge.ISRAt
}

// leftOut judges the replicas of a partition: each must get in sync while it and the leader are
// healthy, whatever happens to other nodes. On Kafka this covers every topic. The topics of the
// metadata load are deleted and created while nodes are down, and a node that comes back must
// follow the new ones.
func (c *recovery) leftOut(p judge.Partition, states []judge.ISRAt) {
	var away []absence
	for i, st := range states {
		old := away
		away = nil
		for _, id := range judge.Except(st.Replicas, st.Adding) { // a new replica has the time of its move
			before := slices.IndexFunc(old, func(x absence) bool { return x.replica == id && x.leader == st.Leader })
			switch {
			case st.Gone || slices.Contains(st.ISR, id):
			case before >= 0 && !st.Created:
				away = append(away, old[before])
			case st.Leader != judge.NoPartitionLeader:
				away = append(away, absence{p, id, st.Leader, st.Time, &states[i]})
			}
		}
		for _, x := range old {
			if !slices.Contains(away, x) {
				c.absent(x, st.Time)
			}
		}
	}
	for _, x := range away {
		c.absent(x, c.LoadEnd())
	}
}

// absent judges an absence that ended at a time.
func (c *recovery) absent(x absence, until int64) {
	if len(c.Run.Noise) > 0 { // a simulated machine that is slow or lossy has no fault-free time
		return
	}
	calm := c.Calm(judge.ForBounds).Besides(c.Timeline().Down(x.replica, x.leader)...)
	for _, f := range c.Faults() {
		if f.Healed != 0 && slices.Contains(f.Nodes, x.replica) && c.refillTime(f) > 0 {
			calm = calm.Besides(judge.Window{From: f.Healed, To: f.Healed + int64(c.refillTime(f))})
		}
	}
	if c.Traits().MetadataLog && c.outlasts(x, until, calm, c.ISRBound()) {
		return
	}
	// A fault that takes a few others away may cost the controllers an election in between.
	elsewhere := func(f *history.Fault) bool {
		return takesAway(f) && c.Run.Spares(f.Nodes) && !slices.Contains(f.Nodes, x.replica) && !slices.Contains(f.Nodes, x.leader)
	}
	c.outlasts(x, until, calm.Ignoring(elsewhere), c.ISRBound()+c.failoverBound())
}

// outlasts reports an absence that lasts too long in fault-free time.
func (c *recovery) outlasts(x absence, until int64, calm judge.Calm, limit time.Duration) bool {
	bound := int64(limit)
	if until-x.since <= bound {
		return false
	}
	for _, w := range calm.Until(c.LoadEnd()) {
		w = judge.Window{From: max(w.From, x.since), To: min(w.To, until)}
		if w.To-w.From <= bound {
			continue
		}
		c.judged++
		c.late(judge.KindLeftOut, w.From, judge.About(x.Partition).Overdue(limit, w.To-w.From), []int32{x.replica},
			fmt.Sprintf("n%d was not in the ISR of %s for %s, above %s, though it and the leader n%d were healthy",
				x.replica, x.Partition, time.Duration(w.To-w.From).Round(time.Millisecond), time.Duration(bound), x.leader),
			[]string{judge.EventLine(c.shownIn(x.Partition, x.shown))})
		return true
	}
	return false
}
