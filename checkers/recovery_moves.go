package checkers

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"soak/chaos"
	"soak/history"
)

// Kinds of violation of recovery, for reassignments.
const (
	KindMoveStuck = "move-stuck" // it did not complete, though all nodes were healthy and no throttle was on
	// KindMoveBelowMinISR: it removed a replica in sync, and too few were left to take writes.
	KindMoveBelowMinISR = "move-below-min-isr"
)

// copyRate is how many bytes a second a new replica copies at least. Others copy beside it.
const copyRate = 2 << 20

// moves reports whether a fault moves replicas. It harms none of its nodes.
func moves(f *history.Fault) bool { return chaos.Does(f.Kind, chaos.Moving) }

// withoutMoves are the faults that can keep a leader from being elected, or from serving.
func withoutMoves(faults []*history.Fault) []*history.Fault {
	if !slices.ContainsFunc(faults, moves) {
		return faults
	}
	return slices.DeleteFunc(slices.Clone(faults), moves)
}

// except lists the nodes of all that are not in some.
func except(all, some []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(all), func(id int32) bool { return slices.Contains(some, id) })
}

// goalOf are the replicas that a partition has once its move is over.
func goalOf(c *history.PartitionChange) []int32 { return except(c.Replicas, c.Removing) }

// handsOver reports whether a change completes a move that removes the leader. Kafka does so in the
// entry that brings the last replica into the ISR, at the old leader's request. That replica may
// lead at once.
func handsOver(old, next *history.PartitionChange) bool {
	return slices.Contains(old.Removing, old.Leader) && !next.Moving() && slices.Equal(next.Replicas, goalOf(old))
}

// reassignment is a move towards the same replicas, for as long as its partition has a leader.
type reassignment struct {
	since int64
	last  changed
}

// reassignments judges the moves of every topic in the metadata log.
func (c *recovery) reassignments() {
	now, open := map[partition]changed{}, map[partition]reassignment{}
	c.Entries().InOrder(func(e *history.Event, a *history.Apply) {
		if a.Outcome != history.Applied {
			return
		}
		at := c.Entries().Time(a.Index)
		for i := range a.Changes {
			next := changed{e, &a.Changes[i]}
			p := partition{Topic: next.Topic, Number: next.Partition}
			moving := next.Moving() && !next.Gone && next.Leader != noPartitionLeader
			m, was := open[p]
			if was && (!moving || !slices.Equal(goalOf(next.PartitionChange), goalOf(m.last.PartitionChange))) {
				c.completes(p, m, at)
				delete(open, p)
			}
			if moving {
				open[p] = reassignment{cmp.Or(open[p].since, at), next}
			}
			if old, known := now[p]; known && !next.Gone && a.Command != createTopicCommand {
				c.keepsMinISR(p, old, next)
			}
			if c.isRecord(p) {
				now[p] = next
			}
		}
	})
	for _, p := range slices.SortedFunc(maps.Keys(open), partition.Compare) {
		c.stuckAtEnd = c.completes(p, open[p], c.loadEnd()) || c.stuckAtEnd
	}
}

// moveBound is how long a move may take in a healthy cluster. It includes the time in which Soak
// finds a broker that lifts the throttle.
func (c *recovery) moveBound() time.Duration {
	var partitions int64
	for _, t := range c.run.RecordTopics {
		partitions += int64(t.Partitions)
	}
	bytes := c.Operations().Records(history.OK) * int64(c.run.Contract.ValueBytes) / max(1, partitions)
	return c.isrBound() + clientSlack + time.Duration(bytes/copyRate)*time.Second
}

// completes judges a move that was under way until a time, and reports whether it took too long.
func (c *recovery) completes(p partition, m reassignment, until int64) (late bool) {
	bound := c.moveBound()
	if until-m.since <= int64(bound) {
		return false
	}
	busy := c.down(c.run.NodeIDs()...)
	for _, f := range c.clusterFaults() {
		switch {
		case f.Asked == 0:
		case moves(f) && f.Healed != 0: // its healing lifts the throttle, and then waits for the moves
			busy = append(busy, window{f.Asked, f.HealAsked})
		default:
			busy = append(busy, window{f.Asked, f.Healed})
		}
	}
	for _, w := range undisturbed(c.run, busy, c.loadEnd(), 0) {
		if w = (window{max(w.from, m.since), min(w.to, until)}); w.to-w.from > int64(bound) {
			c.judged++
			c.stuckMove(p, m.last, w, bound)
			return true
		}
	}
	return false
}

// stuckMove reports a move that outlasted its bound in a healthy time. A slow machine explains a
// replica that is behind. It does not explain a move whose replicas are all in sync, as Kafka ends
// that in the same entry.
func (c *recovery) stuckMove(p partition, last changed, w window, bound time.Duration) {
	goal, facts, evidence := goalOf(last.PartitionChange), about(p).overdue(bound, w.to-w.from), []string{eventLine(last.by)}
	sentence := fmt.Sprintf("the reassignment of %s to %s did not complete for %s, above %s, though all nodes were healthy and no throttle was on: ",
		p, nodes(goal), time.Duration(w.to-w.from).Round(time.Millisecond), bound)
	if behind := except(goal, last.ISR); len(behind) > 0 {
		c.late(KindMoveStuck, w.from, facts, behind, sentence+nodes(behind)+" did not get in sync", evidence)
		return
	}
	why := "all of these were in the ISR, and the controller did not end the move"
	if both := except(last.Adding, goal); len(both) > 0 {
		why = "the controller lists " + nodes(both) + " as being added and as being removed"
	}
	c.violate(Violation{Kind: KindMoveStuck, Time: w.from + int64(bound), Facts: facts, Sentence: sentence + why, Evidence: evidence})
}

// keepsMinISR checks that a move does not stop a partition's writes by removing a replica that they
// need. An operator who cancels a move, or asks for too few replicas, wants just that.
func (c *recovery) keepsMinISR(p partition, old, next changed) {
	removed := except(except(old.ISR, next.Replicas), old.Adding)
	if len(removed) == 0 {
		return
	}
	c.judged++
	least := cmp.Or(c.topic(p.Topic).MinISR, c.run.Contract.MinISR)
	if len(next.ISR) < least && min(len(old.ISR), len(next.ISR)+len(removed), len(next.Replicas)) >= least {
		c.report(KindMoveBelowMinISR, removed, about(p).inEpoch(next.LeaderEpoch),
			fmt.Sprintf("the reassignment of %s to %s removed %s from the ISR before %s was in sync: the ISR became %s, below min.insync.replicas %d, so writes stopped",
				p, nodes(next.Replicas), nodes(removed), nodes(except(next.Replicas, next.ISR)), nodes(next.ISR), least), old.by, next.by)
	}
}
