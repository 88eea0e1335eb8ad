package swarm

import (
	"cmp"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
)

// episode is faults that belong together. Their times count from the first, which waits for a
// healthy cluster. The others overlap it, or the recovery from it.
type episode []scenario.Fault

// shape draws an episode from some kinds, or nil if it cannot with these.
type shape func(d *drawer, r dice, kinds []string) episode

var shapes = []shape{(*drawer).single, (*drawer).overlapping, (*drawer).inRecovery}

// schedule draws episodes until the time for faults is used up, and returns when the last ends.
func (d *drawer) schedule(r dice) (end time.Duration) {
	away, others := some(r, r.in(1, 2), d.usable(awayKinds)), some(r, pick(r, 0, 1, 1, 2, 2), d.usable(otherKinds))
	kinds := slices.Concat(away, others)
	own := append(some(r, 2, shapes), (*drawer).single)
	if aimed := d.aimed(d.stream("aims"), kinds); !r.one(3) {
		own = append(own[1:], aimed, aimed, aimed, aimed)
	}
	at, limit := steady, steady+max(0, cmp.Or(d.Asked.Duration, defaultLength)-d.reserved)
	end = limit
	if len(kinds) == 0 {
		return end
	}
	long, requests, moves := r.one(3), d.requestKinds(r), r.one(4) && len(d.usable([]string{chaos.Reassign})) > 0
	moves = moves && !d.lateMessages // their chains may erase a disk
	// A move may leave a partition with fewer replicas than a loss needs.
	if losing := d.losing(d.stream("losses")); r.one(2) && losing != nil && !moves {
		own = append(own, losing, losing, losing)
	}
	late := d.late(d.stream("late messages"), kinds)
	// An episode that does not fit is dropped, so a few more tries fill the end with short ones.
	for misses := 0; misses < 12; {
		var e episode
		switch {
		case len(others) > 0 && r.one(2): // aimed faults and late messages would crowd these kinds out
			e, others = d.single(r, others), nil
		case long && r.one(2):
			e, long = late(d.lasting(r, kinds)), false
		default:
			e = late(pick(r, own...)(d, r, kinds))
		}
		switch {
		case e == nil || slices.ContainsFunc(e, isHold) || e[0].When != "": // it has its own time
		case moves && !r.one(3):
			e = d.whileMoving(r, e)
		case len(requests) > 0 && r.one(2):
			e = d.amidRequests(r, pick(r, requests...), e)
		}
		if e == nil || len(d.s.Faults) > 0 && at+e.length() > limit {
			misses++
			continue
		}
		for _, f := range e {
			f.At = scenario.Fixed(at + f.At.Fixed)
			d.s.Faults = append(d.s.Faults, f)
		}
		at += e.length()
		end = at
	}
	const mostSpared = 30 * time.Second // slow workloads need the rest, even if no episode fits
	return max(end, limit-mostSpared)
}

// length is how long it takes until the cluster is probably healthy again. The run loop waits for
// that, so a guess that is too short only makes the run longer than its scenario says.
func (e episode) length() (length time.Duration) {
	for _, f := range e {
		if chaos.Does(f.Kind, chaos.Holding) { // most end within the other faults
			length = max(length, f.At.Fixed+f.For.Fixed)
			continue
		}
		recovery := 2 * time.Second
		if chaos.Does(f.Kind, chaos.Ending, chaos.Cycling) {
			recovery = startTime
		}
		begins := f.At.Fixed
		if f.When != "" { // mostly in the recovery from the faults before it
			begins = max(begins, length-startTime/2) + f.After.High
		} else if f.Follows { // it waits for a message
			begins = max(begins+2*interval, length-startTime/2)
		}
		length = max(length, begins+f.For.Fixed+recovery)
	}
	return length
}

func (d *drawer) single(r dice, kinds []string) episode {
	return episode{d.fault(r, pick(r, kinds...))}
}

// lasting takes one node away for longer than anything in the server waits for it.
func (d *drawer) lasting(r dice, kinds []string) episode {
	if kinds = only(kinds, chaos.Kind.Away); len(kinds) == 0 {
		return nil
	}
	f := d.fault(r, pick(r, kinds...))
	f.Brief, f.For = false, scenario.Fixed(max(requestTimeout, d.noticed())+r.between(5*time.Second, 10*time.Second))
	return episode{f}
}

// overlapping has a second node fail during the fault of the first: at once, or when the cluster
// acts on the first.
func (d *drawer) overlapping(r dice, kinds []string) episode {
	e := d.pair(r, kinds)
	if e != nil {
		e[1].At = scenario.Fixed(min(e[0].For.Fixed, pick(r, 0, d.s.SessionTimeout)+r.soon(4*time.Second)))
	}
	return e
}

// inRecovery has a second node fail while the first comes back, and is not in sync yet.
func (d *drawer) inRecovery(r dice, kinds []string) episode {
	e := d.pair(r, kinds)
	if e != nil {
		back := r.soon(2 * time.Second)
		if chaos.Does(e[0].Kind, chaos.Ending) {
			back = r.whileStarting()
		}
		e[1].At = scenario.Fixed(e[0].For.Fixed + back)
	}
	return e
}

// whileStarting is a time after a node's start at which it probably catches up.
func (r dice) whileStarting() time.Duration { return r.between(startTime/2, startTime+2*time.Second) }

// pair draws faults of two nodes. Two roles may mean the same node, so the second is any follower
// that is free, or both are named.
func (d *drawer) pair(r dice, kinds []string) episode {
	ofOneNode := func(k chaos.Kind) bool { return k.Targets == chaos.SomeNodes || k.Targets == chaos.NotAll }
	if kinds = only(kinds, ofOneNode); len(kinds) == 0 || d.s.Small() {
		return nil
	}
	first, second := d.fault(r, pick(r, kinds...)), d.fault(r, pick(r, kinds...))
	second.Overlap, second.Target = true, scenario.TargetFollower
	if nodes := r.order(d.s.Nodes); r.one(2) || !d.seesRaft() {
		first.Target, second.Target = node(nodes[0]), node(nodes[1])
	}
	return episode{first, second}
}

func only(kinds []string, keep func(chaos.Kind) bool) []string {
	return slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool { return !keep(chaos.KindOf(kind)) })
}
