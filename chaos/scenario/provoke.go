package scenario

import (
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/transition"
	"soak/history"
	"soak/workloads/gen"
)

// Transition draws a group: a set-up that provokes a transition, and an optional fault that is
// aimed at it. Each transition has its turn. There is no group if the scenario has no transition.
func (d *Drawer) Transition() []Fault {
	if !d.may(chaos.Kill) {
		return nil
	}
	shown := transition.ShownBy(d.Server)
	for range 2 * len(provocations) { // the rest of one round, and another one
		next := takeTurn(d.Rand, &d.provocations, provocations)
		if !slices.Contains(shown, next.name) || d.Only != nil && !slices.Contains(d.Only, next.name) {
			continue
		}
		if faults := next.draw(d, next.name); faults != nil {
			return faults
		}
	}
	return nil
}

// provocation draws the group of a transition: nil if the scenario never has it.
type provocation struct {
	name history.Transition
	draw func(*Drawer, history.Transition) []Fault
}

var provocations = []provocation{
	{history.NodeStarting, (*Drawer).inStart},
	{history.NodeRecovering, (*Drawer).inStart},
	{history.NodeRegistered, (*Drawer).afterRestart},
	{history.NodeStarted, (*Drawer).afterRestart},
	{history.CatchingUp, (*Drawer).afterAbsence},
	{history.ISRJoined, (*Drawer).afterAbsence},
	{history.ISRShrunk, (*Drawer).inAbsence},
	{history.Truncating, (*Drawer).afterDivergence},
	{history.Truncating, (*Drawer).afterDivergence}, // twice: many bugs of replication live here
	{history.BecameLeader, (*Drawer).inFailover},
	{history.RaftLeaderChanged, (*Drawer).inFailover},
	{history.CoordinatorLoading, (*Drawer).inFailover},
	{history.LeaderReturned, (*Drawer).thereAndBack},
	{history.TakingSnapshot, (*Drawer).unprovoked},
	{history.TopicCreated, (*Drawer).unprovoked},
	{history.TopicDeleted, (*Drawer).unprovoked},
	{history.InstallingSnapshot, (*Drawer).afterBacklog},
	{history.CreatingReplicas, (*Drawer).afterBacklog},
	{history.DeletingReplicas, (*Drawer).afterBacklog},
	{history.ShuttingDown, (*Drawer).inShutdown},
	{history.ClosingLogs, (*Drawer).inShutdown},
}

// pace is how fast a server is.
type pace struct {
	start time.Duration // of a node
	step  time.Duration // the longest that a transition takes
	blink time.Duration // the shortest absence
	away  time.Duration // an absence that costs a node its partitions
}

func (d *Drawer) pace() pace {
	if d.Server != nil { // a broker of Kafka starts in five to ten seconds
		return pace{start: 8 * time.Second, step: 2 * time.Second, blink: time.Second, away: d.s.SessionTimeout + 3*time.Second}
	}
	start := max(50*time.Millisecond, d.s.Sim.StartTime)
	return pace{start: start, step: 300 * time.Millisecond, blink: 100 * time.Millisecond, away: d.s.SessionTimeout + time.Second}
}

func (d *Drawer) may(kind string) bool { return slices.Contains(d.Kinds, kind) }

// setUp is the first fault of a group.
func (d *Drawer) setUp(kind, target string, lasts time.Duration) Fault {
	return Fault{Kind: kind, Target: target, For: Fixed(lasts), Brief: true}
}

// strike is a fault at most so long after a transition. It is over before the node's session is,
// or soon after.
func (d *Drawer) strike(name history.Transition, within time.Duration, kind, target string) Fault {
	f := Fault{Kind: kind, Target: target, When: string(name), Brief: true, Overlap: true, Optional: true}
	if d.Intn(5) != 0 {
		f.After = Exactly(Delay{time.Millisecond, within}.Draw(d.Rand))
	}
	f.For = Fixed(d.absence())
	if kind == chaos.Partition { // it is confirmed only by the messages that it holds
		f.For = Fixed(max(f.For.Fixed, time.Second))
	}
	return f
}

// anyStrike ends the node of the transition, or takes away one that it depends on.
func (d *Drawer) anyStrike(name history.Transition) Fault {
	target := gen.Pick(d, TargetEventNode, TargetEventNode, TargetEventNode, TargetEventLeader, TargetEventLeader, d.raftLeader())
	kind := d.pick(chaos.Kill, chaos.Kill, chaos.Pause, chaos.Partition)
	if target == TargetEventNode {
		kind = d.pick(d.crash(), d.crash(), chaos.Pause)
	}
	return d.strike(name, d.pace().step, kind, target)
}

// absence is how long a node is away: for a moment, or until it has lost its partitions.
func (d *Drawer) absence() time.Duration {
	pace := d.pace()
	if d.Intn(2) == 0 {
		return d.Millis(pace.blink, 3*pace.blink)
	}
	return d.Millis(pace.away, pace.away+3*pace.blink)
}

// crash is a kind that ends a node at once. On a real node a loss of power needs unsynced data, and
// waits for that.
func (d *Drawer) crash() string {
	if d.Simulated {
		return d.pick(chaos.Kill, chaos.PowerLoss, chaos.PowerLoss)
	}
	return chaos.Kill
}

// restart is a kind after which a node starts.
func (d *Drawer) restart() string { return d.pick(d.crash(), d.crash(), chaos.Stop) }

// raftLeader is that target, unless it is a controller of its own, which no fault hits.
func (d *Drawer) raftLeader() string {
	if d.s.Controllers > 0 {
		return TargetEventLeader
	}
	return TargetRaftLeader
}

// inStart crashes a node twice, the second time while it recovers from the first.
func (d *Drawer) inStart(name history.Transition) []Fault {
	within := d.pace().start
	if name == history.NodeRecovering {
		within = d.pace().step
	}
	return []Fault{d.setUp(d.restart(), d.Node(), d.absence()), d.strike(name, within, d.crash(), TargetEventNode)}
}

func (d *Drawer) afterRestart(name history.Transition) []Fault {
	return []Fault{d.setUp(d.restart(), d.Node(), d.absence()), d.anyStrike(name)}
}

// afterAbsence has a node come back that has left the ISRs.
func (d *Drawer) afterAbsence(name history.Transition) []Fault {
	kind := d.restart()
	if name == history.ISRJoined {
		kind = d.pick(kind, kind, chaos.Pause, chaos.Partition)
	}
	return []Fault{d.setUp(kind, d.follower(), d.pace().away), d.anyStrike(name)}
}

// inAbsence ends a leader that has just given a follower up.
func (d *Drawer) inAbsence(name history.Transition) []Fault {
	away := d.setUp(d.pick(chaos.Kill, chaos.Pause, chaos.Partition), d.follower(), d.pace().away)
	return []Fault{away, d.strike(name, d.pace().step, d.crash(), TargetEventNode)}
}

// follower is a node that does not lead raft. A server that does not say who leads has any.
func (d *Drawer) follower() string {
	if !slices.Contains(transition.ShownBy(d.Server), history.RaftLeaderChanged) {
		return d.Node()
	}
	return TargetFollower
}

// afterDivergence cuts a leader off while clients write to it. It must drop their records when it
// is back.
func (d *Drawer) afterDivergence(name history.Transition) []Fault {
	if !d.may(chaos.Partition) || d.s.Workloads.Produce.Rate == 0 {
		return nil
	}
	cut := d.setUp(chaos.Partition, d.Leader(), d.pace().away)
	cut.Until = history.Situation(history.BecameLeader)
	return []Fault{cut, d.anyStrike(name)}
}

// inFailover ends a node with a role, and strikes its successor.
func (d *Drawer) inFailover(name history.Transition) []Fault {
	target := d.Leader()
	switch roles := d.s.Workloads.Coordinators(); {
	case name == history.RaftLeaderChanged && d.s.Controllers > 0, name == history.CoordinatorLoading && len(roles) == 0:
		return nil
	case name == history.RaftLeaderChanged:
		target = TargetRaftLeader
	case name == history.CoordinatorLoading && d.Simulated:
		target = string(roles[d.Intn(len(roles))])
	case name == history.CoordinatorLoading: // an optional workload may be left out, with its role
		target = d.Node()
	}
	away := d.setUp(d.restart(), target, d.pace().blink)
	away.Until = history.Situation(name)
	return []Fault{away, d.strike(name, d.pace().step, d.pick(d.crash(), d.crash(), chaos.Pause), TargetEventNode)}
}

// thereAndBack keeps a follower away while leadership goes from A to B and back. The follower then
// finds the leader that it knew, in another epoch and perhaps with another log.
func (d *Drawer) thereAndBack(name history.Transition) []Fault {
	pace := d.pace()
	away := d.setUp(d.pick(chaos.Pause, chaos.Pause, chaos.Partition, chaos.Kill), d.follower(), pace.away)
	away.Until = history.Situation(name)
	first := d.setUp(d.restart(), d.Leader(), pace.blink)
	first.Overlap = true
	group := []Fault{away, first}
	if d.Server == nil && d.may(chaos.Delay) && d.Intn(2) == 0 {
		group = d.behindSlowSuccessor(away, first)
	}
	// Once A is in sync again, B goes.
	back := d.strike(history.ISRJoined, pace.step, d.pick(chaos.Kill, chaos.Stop, chaos.Stop), TargetEventLeader)
	back.After, back.For = Exactly(d.Millis(pace.step/2, pace.step)), Fixed(pace.blink)
	return append(group, back)
}

// behindSlowSuccessor has B lag when A ends, so that the follower has records which A must drop.
func (d *Drawer) behindSlowSuccessor(away, first Fault) []Fault {
	a := d.Intn(d.s.Nodes)
	node := func(i int) string { return fmt.Sprintf("n%d", 1+(a+i)%d.s.Nodes) }
	b := 1 + d.Intn(2)
	slow := d.setUp(chaos.Delay, node(b), 4*lag)
	slow.By = 2 * lag
	away.Target, away.At, away.Overlap = node(3-b), Fixed(2*lag), true
	first.Kind, first.Target, first.At = d.crash(), node(0), away.At
	return []Fault{slow, away, first}
}

// unprovoked strikes what a healthy cluster does by itself.
func (d *Drawer) unprovoked(name history.Transition) []Fault {
	if name == history.TakingSnapshot && d.Simulated && d.s.Sim.SnapshotEntries == 0 || name != history.TakingSnapshot && d.s.Workloads.Metadata.Rate == 0 {
		return nil
	}
	f := d.strike(name, d.pace().step/4, d.crash(), TargetEventNode)
	f.Overlap = false
	return []Fault{f}
}

// afterBacklog keeps a node away while topics come and go. It gets all of that at once, or as a
// snapshot.
func (d *Drawer) afterBacklog(name history.Transition) []Fault {
	w := d.s.Workloads
	if w.Metadata.Rate == 0 || name == history.InstallingSnapshot && d.Simulated && d.s.Sim.SnapshotEntries == 0 {
		return nil
	}
	// While a node is away, about one operation in fifteen creates a topic, and one deletes one.
	// Every third one adds a raft entry.
	operations, least := time.Duration(60), d.pace().away
	if name == history.InstallingSnapshot {
		operations, least = 32, 2*least
	}
	lasts := max(least, operations*time.Second/time.Duration(w.Metadata.Rate)).Truncate(time.Millisecond)
	// It is armed only when the node comes back: the others create and delete replicas, too.
	f := d.anyStrike(name)
	f.At = Fixed(lasts)
	return []Fault{d.setUp(d.pick(d.restart(), chaos.Kill, chaos.Partition), d.follower(), lasts), f}
}

// inShutdown crashes a node that shuts down, or takes away the controller that it waits for.
func (d *Drawer) inShutdown(name history.Transition) []Fault {
	if !d.may(chaos.Stop) {
		return nil
	}
	within := d.pace().step / 4
	if name == history.ShuttingDown && d.Server != nil { // Kafka takes seconds
		within = d.pace().start / 2
	}
	f := d.strike(name, within, d.crash(), TargetEventNode)
	if name == history.ShuttingDown && d.s.Controllers == 0 && d.Intn(3) == 0 {
		f.Kind, f.Target = chaos.Kill, TargetRaftLeader
	}
	return []Fault{d.setUp(chaos.Stop, d.Leader(), d.absence()), f}
}
