package scenario

import (
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/transition"
	"soak/history"
	"soak/workloads/gen"
)

// This file pairs late messages with other faults. The run chooses their types: see the package
// chaos/late. Each is optional, as its message or its transition may never come.

// lateSalt gives them a random stream of their own, so a seed's other faults do not depend on them.
const lateSalt = 0x6c6174655f763100 // "late_v1"

// longestHold stays below the 30 s after which Kafka's nodes give a request up.
const longestHold = 25 * time.Second

// Transitions in the order in which a node's outage brings them about.
var (
	ofFailover = []history.Transition{history.ISRShrunk, history.BecameLeader, history.CoordinatorLoading, history.RaftLeaderChanged}
	ofRestart  = []history.Transition{history.NodeStarting, history.NodeRegistered, history.NodeStarted}
	ofReturn   = []history.Transition{history.Truncating, history.ISRJoined}
)

// provokedBy lists the transitions that a fault probably brings about, and that the server shows.
func (p *Provoker) provokedBy(f Fault) []history.Transition {
	k := chaos.KindOf(f.Kind)
	if !chaos.Lone(f.Kind) || k.Links == chaos.ToClients {
		return nil
	}
	all := slices.Concat(ofFailover, ofReturn)
	if k.Restarts() {
		all = slices.Concat(ofFailover, ofRestart, ofReturn)
	}
	return p.shownOf(all...)
}

func (p *Provoker) shownOf(names ...history.Transition) []history.Transition {
	shown := transition.ShownBy(p.Server)
	return slices.DeleteFunc(slices.Clone(names), func(name history.Transition) bool { return !slices.Contains(shown, name) })
}

// hold is a late message of any type, or now and then a late connection.
func (p *Provoker) hold(at Span, by time.Duration) Fault {
	f := Fault{Kind: chaos.MessageDelay, Target: TargetAll, At: at, Overlap: true, Optional: true}
	f.By = min(by, longestHold).Truncate(time.Millisecond)
	switch n := p.Intn(8); {
	case n == 0 && p.may(chaos.ConnectionDelay) || !p.may(chaos.MessageDelay):
		f.Kind = chaos.ConnectionDelay
	case n == 1: // its sender tries again at once. It is never a marker: see copyMarkers
		f.Fate, f.Count = history.FateLate, 1
	case n < 5:
		f.Count = 1
	}
	return f
}

// holdUntil waits for one of some transitions, which takes at most so long.
func (p *Provoker) holdUntil(at Span, names []history.Transition, within time.Duration) Fault {
	f := p.hold(at, within)
	if len(names) > 0 {
		f.Until, f.Jitter = history.Situation(gen.Pick(p.Rand, names...)), p.pace().step/4
	}
	return f
}

// outage is how long it takes from a fault's beginning until its node is back.
func (p *Provoker) outage(f Fault) time.Duration {
	return p.s.Window(f, false) + 2*p.pace().start + p.pace().step
}

// WithLateMessages adds them to a group of faults: some from before its first fault until a
// transition, and one at most of the transitions. The group takes a few seconds longer.
func (p *Provoker) WithLateMessages(group []Fault) []Fault {
	if len(group) == 0 {
		return nil
	}
	first := group[0]
	provoked := p.provokedBy(first)
	// A late Fetch shrinks ISRs. A node that loses data may then have had the only copy.
	loses := func(f Fault) bool { return chaos.Needs(f.Kind, chaos.DataFolder|chaos.PowerSwitch) && !p.Simulated }
	waits := first.When != "" || first.Optional // for something of its own
	if len(provoked) == 0 || waits || p.s.Small() || slices.ContainsFunc(group, loses) {
		return group
	}
	var out []Fault
	for range 1 + p.Intn(2) {
		// Most end in the failover, as much of a cluster stands still while they last.
		until := provoked[:min(len(provoked), len(p.shownOf(ofFailover...)))]
		within := p.pace().away + p.pace().step
		if p.Intn(4) == 0 {
			until, within = provoked, p.outage(first)
		}
		out = append(out, p.holdUntil(first.At, until, within))
	}
	out[0].Overlap = first.Overlap
	// Meanwhile the other nodes send theirs too. The first sender may be the one that fails.
	first.Overlap, first.Follows, first.After = true, true, Exactly(p.millis(p.pace().step/8, p.pace().step/2))
	out = append(out, first)
	for i, name := range provoked {
		if p.Intn(4) == 0 {
			continue
		}
		f := p.hold(first.At, Delay{p.pace().step / 20, 2 * p.s.SessionTimeout}.Draw(p.Rand))
		if p.Intn(3) == 0 {
			f = p.holdUntil(first.At, provoked[i:], p.pace().away)
		}
		f.When = string(name)
		out = append(out, f)
	}
	if p.mayCopyMarkers() && p.Intn(2) == 0 {
		out = append(out, p.copyMarkers(first.At))
	}
	return append(out, group[1:]...)
}

// LateMessagesAlone draws a few types that are late again and again in a healthy cluster. Its own
// timers then make the transitions, such as a transaction's timeout or a smaller ISR.
func (p *Provoker) LateMessagesAlone(at time.Duration) (faults []Fault) {
	for i := range 4 {
		f := p.hold(Fixed(at+time.Duration(i/2)*p.pace().away), p.millis(p.pace().step/4, p.pace().step))
		f.For, f.Jitter, f.Overlap = Fixed(p.pace().away), f.By, i > 0
		if f.Fate == "" {
			f.Count = 0
		}
		faults = append(faults, f)
	}
	if p.mayCopyMarkers() {
		faults = append(faults, p.copyMarkers(faults[len(faults)-1].At))
	}
	return faults
}

// LateChain draws a group whose faults each follow the one before, and estimates how long it takes.
// There is none unless the Provoker may kill.
func (p *Provoker) LateChain(at time.Duration) (faults []Fault, takes time.Duration) {
	if !p.may(chaos.Kill) || p.s.Small() {
		return nil, 0
	}
	p.at = at
	node := int32(1 + p.Intn(p.s.Nodes))
	if p.Intn(3) == 0 {
		// It is back before anybody has missed it, so the others still have news of its last life.
		restart := p.setUp(p.forgetting(), NodesTarget([]int32{node}), p.pace().blink)
		faults = append([]Fault{restart}, p.behindPeers(node, restart)...)
	} else {
		faults = p.outdatedNews(node)
	}
	for _, f := range faults {
		if !f.holds() {
			takes += f.For.Fixed + max(p.pace().start, time.Second/2)
		}
	}
	return faults, takes
}

// forgetting is a kind that restarts a node, if possible with less than it had.
func (p *Provoker) forgetting() string {
	return p.pick(p.restart(), chaos.DiskLoss, chaos.DiskLoss, chaos.DiskLoss)
}

// outdatedNews holds a message that a node's return has caused. Before it arrives, that node has
// gone and come once more. The message is then about its last life.
func (p *Provoker) outdatedNews(node int32) []Fault {
	target := NodesTarget([]int32{node})
	away := p.setUp(p.pick(chaos.Kill, chaos.Stop, chaos.Pause, chaos.Partition), target, p.pace().away)
	back := Fixed(p.at + away.For.Fixed)

	again := p.setUp(p.forgetting(), target, p.pace().blink)
	again.At = back
	again.Overlap = true
	again.Follows = true
	again.Optional = true
	again.After = Exactly(Delay{time.Millisecond, p.pace().step / 4}.Draw(p.Rand))

	news := p.holdUntil(back, p.shownOf(history.NodeRegistered, history.NodeStarted, history.NodeStarted, history.NodeStarted), p.outage(again)+p.pace().away)
	if chaos.KindOf(away.Kind).Restarts() { // its start takes longer than a hold waits for a rare type
		news.When = string(history.NodeStarted)
	}
	return append([]Fault{away, news, again}, p.behindPeers(node, again)...)
}

// behindPeers keeps a node that restarts from copying records. If it enters an ISR all the same,
// its leader fails, so that it must show what it has.
func (p *Provoker) behindPeers(node int32, restart Fault) []Fault {
	fetch := Fault{Kind: chaos.MessageDelay, Target: TargetAll, At: restart.At, Overlap: true, Follows: true, Optional: true}
	fetch.By = p.pace().away + p.pace().start/2
	failure := p.strike(history.ISRJoined, p.pace().step/10, chaos.Kill, TargetEventLeader)
	failure.At, failure.Follows, failure.For = restart.At, true, Fixed(p.pace().away)
	if p.may(chaos.MessageDelay) && (p.Simulated || p.Server != nil && p.Server.MetadataLog) {
		fetch.From, fetch.Message, fetch.Fate = node, string(history.RequestFetch), history.FateDelayed
		return []Fault{fetch, failure}
	}
	// Nobody knows how another server copies records, nor may anybody see a short stay in its ISR.
	peer := int32(1 + (int(node)+p.Intn(p.s.Nodes-1))%p.s.Nodes)
	fetch.Kind = chaos.ConnectionDelay
	fetch.From, fetch.Target = node, NodesTarget([]int32{peer})
	if p.Intn(4) == 0 { // in some servers, leaders push
		fetch.From, fetch.Target = peer, NodesTarget([]int32{node})
	}
	failure.When, failure.Target = "", NodesTarget([]int32{peer})
	failure.After = Exactly(p.millis(p.pace().step/4, p.pace().step))
	return []Fault{fetch, failure}
}

// withLateMessages adds them to half of a mix's groups. The others still show how the cluster
// recovers from one fault alone.
func (s *Scenario) withLateMessages(drawn []Fault, m Mix, seed uint64) (out []Fault) {
	p := s.AimAtTransitions(gen.NewRand(seed^lateSalt), Aiming{Kinds: m.Kinds, Server: m.Server})
	for _, group := range groupsOf(drawn) {
		if p.Intn(2) == 0 {
			group = p.WithLateMessages(group)
		}
		out = append(out, group...)
	}
	return out
}

// groupsOf cuts faults into groups: each is a fault, and those that overlap it.
func groupsOf(faults []Fault) (groups [][]Fault) {
	for i, f := range faults {
		if i == 0 || !f.Overlap {
			groups = append(groups, nil)
		}
		last := len(groups) - 1
		groups[last] = append(groups[last], f)
	}
	return groups
}
