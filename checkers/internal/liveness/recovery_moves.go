package liveness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/kafka/state"
)

// Kinds of violation of recovery, for reassignments.
const (
	KindMoveBelowMinISR = judge.KindMoveBelowMinISR
)

// A new replica copies at least so many bytes a second, unless small fetches keep it from that.
// Others copy beside it. Kafka was seen to make 15 fetches a second on two busy cores.
const (
	copyRate         = 2 << 20
	fetchesPerSecond = 10
)

// withoutMoves are the faults that can keep a leader from being elected, or from serving.
func withoutMoves(faults []*history.Fault) []*history.Fault {
	if !slices.ContainsFunc(faults, judge.MovesReplicas) {
		return faults
	}
	return slices.DeleteFunc(slices.Clone(faults), judge.MovesReplicas)
}

// reassignment is a move towards the same replicas, for as long as its partition has a leader.
type reassignment struct {
	since int64
	last  judge.Change
}

// reassignments judges the moves of every topic in the metadata log.
func (c *recovery) reassignments() {
	now, open := map[judge.Partition]judge.Change{}, map[judge.Partition]reassignment{}
	held := c.newHeldMoves()
	c.Entries().InOrder(func(e *history.Event, a *history.Apply) {
		if a.Outcome != history.Applied {
			return
		}
		at := c.Entries().Time(a.Index)
		for i := range a.Changes {
			next := judge.Change{By: e, PartitionChange: &a.Changes[i]}
			p := judge.Partition{Topic: next.Topic, Partition: next.Partition}
			held.take(p, next, at)
			moving := next.Moving() && !next.Gone && next.Leader != judge.NoPartitionLeader
			m, was := open[p]
			if was && (!moving || !slices.Equal(judge.GoalOf(next.PartitionChange), judge.GoalOf(m.last.PartitionChange))) {
				c.completes(p, m, at)
				delete(open, p)
			}
			if moving {
				open[p] = reassignment{cmp.Or(open[p].since, at), next}
			}
			if old, known := now[p]; known && !next.Gone && a.Command != judge.CreateTopicCommand {
				c.keepsMinISR(p, old, next)
			}
			if c.IsRecord(p) {
				now[p] = next
			}
		}
	})
	for _, p := range slices.SortedFunc(maps.Keys(open), state.ComparePartitions) {
		c.stuckAtEnd = c.completes(p, open[p], c.LoadEnd()) || c.stuckAtEnd
	}
	for _, p := range slices.SortedFunc(maps.Keys(held.open), state.ComparePartitions) {
		held.end(p, c.LoadEnd())
	}
}

// growth counts the acknowledged records by second. An early move has less to copy than a late one.
type growth struct{ bySecond map[int64]int64 }

func (g *growth) add(op *history.Operation) {
	if op.Outcome != history.OK {
		return
	}
	if g.bySecond == nil {
		g.bySecond = map[int64]int64{}
	}
	g.bySecond[op.Complete/judge.NanosOfSecond] += int64(op.Produce.Count)
}

// shareAt is the share of all records that was written by a time.
func (g *growth) shareAt(at int64) float64 {
	var before, all int64
	for second, records := range g.bySecond {
		if all += records; second <= at/judge.NanosOfSecond {
			before += records
		}
	}
	if all == 0 {
		return 1
	}
	return float64(before) / float64(all)
}

// moveBound is how long a move may take in a healthy cluster, by what the load has written until
// its end. It includes the time in which Soak finds a broker that lifts the throttle.
func (c *recovery) moveBound(until int64) time.Duration {
	var partitions int64
	for _, t := range c.Run.RecordTopics {
		partitions += int64(t.Partitions)
	}
	return c.ISRBound() + judge.ClientSlack + c.copyTime(until, partitions)
}

// refillTime is what a node needs beside the usual bound after a fault: with a lost disk, a
// profile's server copies all records again.
func (c *recovery) refillTime(f *history.Fault) time.Duration {
	if !chaos.KindOf(f.Kind).ErasesDisk() || !f.Proven() || !c.Traits().SoaksTimes {
		return 0
	}
	return c.copyTime(f.Asked, 1)
}

// copyTime is for one of so many parts of what the load has written until a time.
func (c *recovery) copyTime(until, parts int64) time.Duration {
	bytes := c.Operations().Records(history.OK) * int64(c.Run.Contract.ValueBytes) / max(1, parts)
	bytes = int64(float64(bytes) * c.growth.shareAt(until))
	rate := min(copyRate, cmp.Or(c.ReplicaFetchBytes()*fetchesPerSecond, copyRate))
	return time.Duration(bytes/rate) * time.Second
}

// completes judges a move that was under way until a time, and reports whether it took too long.
func (c *recovery) completes(p judge.Partition, m reassignment, until int64) (late bool) {
	if until-m.since <= int64(c.ISRBound()) { // as nearly all are
		return false
	}
	bound := c.moveBound(until)
	if until-m.since <= int64(bound) {
		return false
	}
	// The healing of a move lifts the throttle, and then waits for the moves.
	lifted := func(f *history.Fault) bool { return judge.MovesReplicas(f) && f.Healed != 0 }
	busy := c.Timeline().Down(c.Run.NodeIDs()...)
	for _, f := range c.Faults() {
		if lifted(f) {
			busy = append(busy, judge.Window{From: f.Asked, To: f.HealAsked})
		}
	}
	for _, w := range c.Calm(judge.ForBounds).Ignoring(lifted).Besides(busy...).Until(c.LoadEnd()) {
		if w = (judge.Window{From: max(w.From, m.since), To: min(w.To, until)}); w.To-w.From > int64(bound) {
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
func (c *recovery) stuckMove(p judge.Partition, last judge.Change, w judge.Window, bound time.Duration) {
	goal, facts, evidence := judge.GoalOf(last.PartitionChange), judge.About(p).Overdue(bound, w.To-w.From), []string{judge.EventLine(last.By)}
	sentence := fmt.Sprintf("the reassignment of %s to %s did not complete for %s, above %s, though all nodes were healthy and no throttle was on: ",
		p, judge.NodeNames(goal), time.Duration(w.To-w.From).Round(time.Millisecond), bound)
	if behind := judge.Except(goal, last.ISR); len(behind) > 0 {
		c.late(judge.KindMoveStuck, w.From, facts, behind, sentence+judge.NodeNames(behind)+" did not get in sync", evidence)
		return
	}
	why := "all of these were in the ISR, and the controller did not end the move"
	if both := judge.Except(last.Adding, goal); len(both) > 0 {
		why = "the controller lists " + judge.NodeNames(both) + " as being added and as being removed"
	}
	c.Violate(judge.Violation{Kind: judge.KindMoveStuck, Time: w.From + int64(bound), Facts: facts, Sentence: sentence + why, Evidence: evidence})
}

// keepsMinISR checks that a move does not stop a partition's writes by removing a replica that they
// need. An operator who cancels a move, or asks for too few replicas, wants just that.
func (c *recovery) keepsMinISR(p judge.Partition, old, next judge.Change) {
	removed := judge.Except(judge.Except(old.ISR, next.Replicas), old.Adding)
	if len(removed) == 0 {
		return
	}
	c.judged++
	least := cmp.Or(c.Topic(p.Topic).MinISR, c.Run.Contract.MinISR)
	if len(next.ISR) < least && min(len(old.ISR), len(next.ISR)+len(removed), len(next.Replicas)) >= least {
		c.Report(KindMoveBelowMinISR, removed, judge.About(p).InEpoch(next.LeaderEpoch),
			fmt.Sprintf("the reassignment of %s to %s removed %s from the ISR before %s was in sync: the ISR became %s, below min.insync.replicas %d, so writes stopped",
				p, judge.NodeNames(next.Replicas), judge.NodeNames(removed), judge.NodeNames(judge.Except(next.Replicas, next.ISR)), judge.NodeNames(next.ISR), least), old.By, next.By)
	}
}
