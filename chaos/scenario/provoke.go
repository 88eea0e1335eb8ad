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

// Aiming says what AimAtTransitions may draw.
type Aiming struct {
	Kinds []string // of faults; without chaos.Kill nothing is drawn

	// Server is a profile's, of which Logged and MetadataLog count; nil: the reference broker.
	Server *history.Server
	// Only limits the transitions; nil: all that the server shows.
	Only []history.Transition
	// Simulated runs can have faults that a real node would not always confirm.
	Simulated bool
	// Tearable says that the server is known to have only the older transaction protocol.
	Tearable bool
}

// Provoker draws groups of faults: a set-up that provokes a transition, and a fault that is aimed
// at it. Each transition has its turn before any comes again.
type Provoker struct {
	aimer
	Aiming
	turns []provocation
}

// AimAtTransitions returns a Provoker for the scenario's topics, load and time-outs.
//
//	p := s.AimAtTransitions(r, scenario.Aiming{Kinds: chaos.Simple(), Server: server})
//	faults, takes := p.Next(at) // the next group can begin at at+takes
func (s *Scenario) AimAtTransitions(r *gen.Rand, a Aiming) *Provoker {
	return &Provoker{aimer: aimer{Rand: r, s: s, kinds: a.Kinds}, Aiming: a}
}

// Next draws a group that begins at an instant, and estimates how long it takes until the cluster
// is healthy again. There is none if the scenario has no transition. The first fault waits for a
// healthy cluster, and the others come as much later as it does. Aimed faults are optional.
func (p *Provoker) Next(at time.Duration) (faults []Fault, takes time.Duration) {
	if !p.may(chaos.Kill) {
		return nil, 0
	}
	p.at = at
	shown := transition.ShownBy(p.Server)
	for range 2 * len(provocations) { // the rest of one round, and another one
		if len(p.turns) == 0 {
			p.turns = slices.Clone(provocations)
		}
		i := p.Intn(len(p.turns))
		next := p.turns[i]
		p.turns = slices.Delete(p.turns, i, i+1)
		if !slices.Contains(shown, next.name) || p.Only != nil && !slices.Contains(p.Only, next.name) {
			continue
		}
		if faults = next.draw(p, next.name); faults != nil {
			return faults, p.takes(faults)
		}
	}
	return nil, 0
}

// provocation draws the group of a transition: nil if the scenario never has it.
type provocation struct {
	name history.Transition
	draw func(*Provoker, history.Transition) []Fault
}

var provocations = []provocation{
	{history.NodeStarting, (*Provoker).inStart},
	{history.NodeRecovering, (*Provoker).inStart},
	{history.NodeRegistered, (*Provoker).afterRestart},
	{history.NodeStarted, (*Provoker).afterRestart},
	{history.CatchingUp, (*Provoker).afterAbsence},
	{history.ISRJoined, (*Provoker).afterAbsence},
	{history.ISRShrunk, (*Provoker).inAbsence},
	{history.Truncating, (*Provoker).afterDivergence},
	{history.Truncating, (*Provoker).afterDivergence}, // twice: many bugs of replication live here
	{history.BecameLeader, (*Provoker).inFailover},
	{history.RaftLeaderChanged, (*Provoker).inFailover},
	{history.CoordinatorLoading, (*Provoker).inFailover},
	{history.LeaderReturned, (*Provoker).thereAndBack},
	{history.TakingSnapshot, (*Provoker).unprovoked},
	{history.TopicCreated, (*Provoker).unprovoked},
	{history.TopicDeleted, (*Provoker).unprovoked},
	{history.InstallingSnapshot, (*Provoker).afterBacklog},
	{history.CreatingReplicas, (*Provoker).afterBacklog},
	{history.DeletingReplicas, (*Provoker).afterBacklog},
	{history.ShuttingDown, (*Provoker).inShutdown},
	{history.ClosingLogs, (*Provoker).inShutdown},
}

// pace is how fast a server is.
type pace struct {
	start time.Duration // of a node
	step  time.Duration // the longest that a transition takes
	blink time.Duration // the shortest absence
	away  time.Duration // an absence that costs a node its partitions
}

func (p *Provoker) pace() pace {
	if p.Server != nil { // a broker of Kafka starts in five to ten seconds
		return pace{start: 8 * time.Second, step: 2 * time.Second, blink: time.Second, away: p.s.SessionTimeout + 3*time.Second}
	}
	start := max(50*time.Millisecond, p.s.Sim.StartTime)
	return pace{start: start, step: 300 * time.Millisecond, blink: 100 * time.Millisecond, away: p.s.SessionTimeout + time.Second}
}

// takes adds up a group as if its faults came one after the other, and each node had to start.
func (p *Provoker) takes(faults []Fault) time.Duration {
	all := p.s.ElectionInterval / 2 // the rest before the next fault
	if faults[0].Optional {         // nothing provokes its transition
		all += 2 * p.pace().away
	}
	for _, f := range faults {
		all += f.After.High + f.For.Fixed + max(p.pace().start, time.Second/2)
	}
	return all.Round(time.Millisecond)
}

func (p *Provoker) may(kind string) bool { return slices.Contains(p.kinds, kind) }

// setUp is the first fault of a group.
func (p *Provoker) setUp(kind, target string, lasts time.Duration) Fault {
	return Fault{Kind: kind, Target: target, At: Fixed(p.at), For: Fixed(lasts), Brief: true}
}

// strike is a fault at most so long after a transition. It is over before the node's session is,
// or soon after.
func (p *Provoker) strike(name history.Transition, within time.Duration, kind, target string) Fault {
	f := Fault{Kind: kind, Target: target, At: Fixed(p.at), When: string(name), Brief: true, Overlap: true, Optional: true}
	if p.Intn(5) != 0 {
		f.After = Exactly(Delay{time.Millisecond, within}.Draw(p.Rand))
	}
	f.For = Fixed(p.absence())
	if kind == chaos.Partition { // it is confirmed only by the messages that it holds
		f.For = Fixed(max(f.For.Fixed, time.Second))
	}
	return f
}

// anyStrike ends the node of the transition, or takes away one that it depends on.
func (p *Provoker) anyStrike(name history.Transition) Fault {
	targets := []string{TargetEventNode, TargetEventNode, TargetEventNode, TargetEventLeader, TargetEventLeader, p.raftLeader()}
	target := targets[p.Intn(len(targets))]
	kind := p.pick(chaos.Kill, chaos.Kill, chaos.Pause, chaos.Partition)
	if target == TargetEventNode {
		kind = p.pick(p.crash(), p.crash(), chaos.Pause)
	}
	return p.strike(name, p.pace().step, kind, target)
}

// absence is how long a node is away: for a moment, or until it has lost its partitions.
func (p *Provoker) absence() time.Duration {
	pace := p.pace()
	if p.Intn(2) == 0 {
		return p.millis(pace.blink, 3*pace.blink)
	}
	return p.millis(pace.away, pace.away+3*pace.blink)
}

// crash is a kind that ends a node at once. On a real node a loss of power needs unsynced data, and
// waits for that.
func (p *Provoker) crash() string {
	if p.Simulated {
		return p.pick(chaos.Kill, chaos.PowerLoss, chaos.PowerLoss)
	}
	return chaos.Kill
}

// restart is a kind after which a node starts.
func (p *Provoker) restart() string { return p.pick(p.crash(), p.crash(), chaos.Stop) }

func (p *Provoker) leader() string {
	busy := slices.DeleteFunc(slices.Clone(p.s.Topics), func(t Topic) bool { return t.Idle > 0 || t.Replication < 2 })
	if len(busy) == 0 {
		busy = p.s.Topics
	}
	topic := busy[p.Intn(len(busy))]
	return fmt.Sprintf("leader(%s-%d)", topic.Name, p.Intn(int(topic.Partitions)))
}

// raftLeader is that target, unless it is a controller of its own, which no fault hits.
func (p *Provoker) raftLeader() string {
	if p.s.Controllers > 0 {
		return TargetEventLeader
	}
	return TargetRaftLeader
}

func (p *Provoker) anyNode() string { return fmt.Sprintf("n%d", 1+p.Intn(p.s.Nodes)) }

// inStart crashes a node twice, the second time while it recovers from the first.
func (p *Provoker) inStart(name history.Transition) []Fault {
	within := p.pace().start
	if name == history.NodeRecovering {
		within = p.pace().step
	}
	return []Fault{p.setUp(p.restart(), p.anyNode(), p.absence()), p.strike(name, within, p.crash(), TargetEventNode)}
}

func (p *Provoker) afterRestart(name history.Transition) []Fault {
	return []Fault{p.setUp(p.restart(), p.anyNode(), p.absence()), p.anyStrike(name)}
}

// afterAbsence has a node come back that has left the ISRs.
func (p *Provoker) afterAbsence(name history.Transition) []Fault {
	kind := p.restart()
	if name == history.ISRJoined {
		kind = p.pick(kind, kind, chaos.Pause, chaos.Partition)
	}
	return []Fault{p.setUp(kind, p.follower(), p.pace().away), p.anyStrike(name)}
}

// inAbsence ends a leader that has just given a follower up.
func (p *Provoker) inAbsence(name history.Transition) []Fault {
	away := p.setUp(p.pick(chaos.Kill, chaos.Pause, chaos.Partition), p.follower(), p.pace().away)
	return []Fault{away, p.strike(name, p.pace().step, p.crash(), TargetEventNode)}
}

// follower is a node that does not lead raft. A server that does not say who leads has any.
func (p *Provoker) follower() string {
	if !slices.Contains(transition.ShownBy(p.Server), history.RaftLeaderChanged) {
		return p.anyNode()
	}
	return TargetFollower
}

// afterDivergence cuts a leader off while clients write to it. It must drop their records when it
// is back.
func (p *Provoker) afterDivergence(name history.Transition) []Fault {
	if !p.may(chaos.Partition) || p.s.Workloads.Produce.Rate == 0 {
		return nil
	}
	cut := p.setUp(chaos.Partition, p.leader(), p.pace().away)
	cut.Until = history.Situation(history.BecameLeader)
	return []Fault{cut, p.anyStrike(name)}
}

// inFailover ends a node with a role, and strikes its successor.
func (p *Provoker) inFailover(name history.Transition) []Fault {
	target := p.leader()
	switch roles := p.s.Workloads.Coordinators(); {
	case name == history.RaftLeaderChanged && p.s.Controllers > 0, name == history.CoordinatorLoading && len(roles) == 0:
		return nil
	case name == history.RaftLeaderChanged:
		target = TargetRaftLeader
	case name == history.CoordinatorLoading && p.Simulated:
		target = string(roles[p.Intn(len(roles))])
	case name == history.CoordinatorLoading: // an optional workload may be left out, with its role
		target = p.anyNode()
	}
	away := p.setUp(p.restart(), target, p.pace().blink)
	away.Until = history.Situation(name)
	return []Fault{away, p.strike(name, p.pace().step, p.pick(p.crash(), p.crash(), chaos.Pause), TargetEventNode)}
}

// thereAndBack keeps a follower away while leadership goes from A to B and back. The follower then
// finds the leader that it knew, in another epoch and perhaps with another log.
func (p *Provoker) thereAndBack(name history.Transition) []Fault {
	pace := p.pace()
	away := p.setUp(p.pick(chaos.Pause, chaos.Pause, chaos.Partition, chaos.Kill), p.follower(), pace.away)
	away.Until = history.Situation(name)
	first := p.setUp(p.restart(), p.leader(), pace.blink)
	first.Overlap = true
	group := []Fault{away, first}
	if p.Server == nil && p.may(chaos.Delay) && p.Intn(2) == 0 {
		group = p.behindSlowSuccessor(away, first)
	}
	// Once A is in sync again, B goes.
	back := p.strike(history.ISRJoined, pace.step, p.pick(chaos.Kill, chaos.Stop, chaos.Stop), TargetEventLeader)
	back.After, back.For = Exactly(p.millis(pace.step/2, pace.step)), Fixed(pace.blink)
	return append(group, back)
}

// behindSlowSuccessor has B lag when A ends, so that the follower has records which A must drop.
func (p *Provoker) behindSlowSuccessor(away, first Fault) []Fault {
	a := p.Intn(p.s.Nodes)
	node := func(i int) string { return fmt.Sprintf("n%d", 1+(a+i)%p.s.Nodes) }
	b := 1 + p.Intn(2)
	slow := p.setUp(chaos.Delay, node(b), 4*lag)
	slow.By = 2 * lag
	away.Target, away.At, away.Overlap = node(3-b), Fixed(p.at+2*lag), true
	first.Kind, first.Target, first.At = p.crash(), node(0), away.At
	return []Fault{slow, away, first}
}

// unprovoked strikes what a healthy cluster does by itself.
func (p *Provoker) unprovoked(name history.Transition) []Fault {
	if name == history.TakingSnapshot && p.Simulated && p.s.Sim.SnapshotEntries == 0 || name != history.TakingSnapshot && p.s.Workloads.Metadata.Rate == 0 {
		return nil
	}
	f := p.strike(name, p.pace().step/4, p.crash(), TargetEventNode)
	f.Overlap = false
	return []Fault{f}
}

// afterBacklog keeps a node away while topics come and go. It gets all of that at once, or as a
// snapshot.
func (p *Provoker) afterBacklog(name history.Transition) []Fault {
	w := p.s.Workloads
	if w.Metadata.Rate == 0 || name == history.InstallingSnapshot && p.Simulated && p.s.Sim.SnapshotEntries == 0 {
		return nil
	}
	// While a node is away, about one operation in fifteen creates a topic, and one deletes one.
	// Every third one adds a raft entry.
	operations, least := time.Duration(60), p.pace().away
	if name == history.InstallingSnapshot {
		operations, least = 32, 2*least
	}
	lasts := max(least, operations*time.Second/time.Duration(w.Metadata.Rate)).Truncate(time.Millisecond)
	// It is armed only when the node comes back: the others create and delete replicas, too.
	f := p.anyStrike(name)
	f.At = Fixed(p.at + lasts)
	return []Fault{p.setUp(p.pick(p.restart(), chaos.Kill, chaos.Partition), p.follower(), lasts), f}
}

// inShutdown crashes a node that shuts down, or takes away the controller that it waits for.
func (p *Provoker) inShutdown(name history.Transition) []Fault {
	if !p.may(chaos.Stop) {
		return nil
	}
	within := p.pace().step / 4
	if name == history.ShuttingDown && p.Server != nil { // Kafka takes seconds
		within = p.pace().start / 2
	}
	f := p.strike(name, within, p.crash(), TargetEventNode)
	if name == history.ShuttingDown && p.s.Controllers == 0 && p.Intn(3) == 0 {
		f.Kind, f.Target = chaos.Kill, TargetRaftLeader
	}
	return []Fault{p.setUp(chaos.Stop, p.leader(), p.absence()), f}
}

// maxMisfits is how many groups may be too long for the rest of a period before that is left empty.
const maxMisfits = 3

// provoke fills a period of a mix with groups, as many as fit and at least one. It returns how long
// the period is, 0 if there is no group. Only a slow server makes it longer than the others.
func (d *mixer) provoke(at time.Duration) time.Duration {
	var filled time.Duration
	for misfits := 0; filled < d.period && misfits < maxMisfits; {
		faults, takes := d.provoker.Next(at + filled)
		if faults == nil || at+filled+takes > d.s.drawnFor(d.m) || filled > 0 && filled+takes > d.period {
			misfits++
			continue
		}
		d.s.Faults, filled = append(d.s.Faults, faults...), filled+takes
	}
	if filled == 0 || d.m.Server != nil && filled > d.period {
		return filled
	}
	return d.period
}
