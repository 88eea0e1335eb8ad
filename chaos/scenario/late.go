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

// longestHold stays below the 30 s after which Kafka's nodes give a request up.
const longestHold = 25 * time.Second

// Transitions in the order in which a node's outage brings them about.
var (
	ofFailover = []history.Transition{history.ISRShrunk, history.BecameLeader, history.CoordinatorLoading, history.RaftLeaderChanged}
	ofRestart  = []history.Transition{history.NodeStarting, history.NodeRegistered, history.NodeStarted}
	ofReturn   = []history.Transition{history.Truncating, history.ISRJoined}
)

// provokedBy lists the transitions that a fault probably brings about, and that the server shows.
func (d *Drawer) provokedBy(f Fault) []history.Transition {
	k := chaos.KindOf(f.Kind)
	if !chaos.Lone(f.Kind) || k.Links == chaos.ToClients {
		return nil
	}
	all := slices.Concat(ofFailover, ofReturn)
	if k.Restarts() {
		all = slices.Concat(ofFailover, ofRestart, ofReturn)
	}
	return d.shownOf(all...)
}

func (d *Drawer) shownOf(names ...history.Transition) []history.Transition {
	shown := transition.ShownBy(d.Server)
	return slices.DeleteFunc(slices.Clone(names), func(name history.Transition) bool { return !slices.Contains(shown, name) })
}

// hold is a late message of any type, or now and then a late connection.
func (d *Drawer) hold(at Span, by time.Duration) Fault {
	f := Fault{Kind: chaos.MessageDelay, Target: TargetAll, At: at, Overlap: true, Optional: true}
	f.By = min(by, longestHold).Truncate(time.Millisecond)
	switch n := d.Intn(8); {
	case n == 0 && d.may(chaos.ConnectionDelay) || !d.may(chaos.MessageDelay):
		f.Kind = chaos.ConnectionDelay
	case n == 1: // its sender tries again at once. It is never a marker: see copyMarkers
		f.Fate, f.Count = history.FateLate, 1
	case n < 5:
		f.Count = 1
	}
	return f
}

// holdUntil waits for one of some transitions, which takes at most so long.
func (d *Drawer) holdUntil(at Span, names []history.Transition, within time.Duration) Fault {
	f := d.hold(at, within)
	if len(names) > 0 {
		f.Until, f.Jitter = history.Situation(gen.Pick(d.Rand, names...)), d.pace().step/4
	}
	return f
}

// outage is how long it takes from a fault's beginning until its node is back.
func (d *Drawer) outage(f Fault) time.Duration {
	return d.s.Window(f, false) + 2*d.pace().start + d.pace().step
}

// WithLateMessages adds them to a group of faults: some from before its first fault until a
// transition, and one at most of the transitions. The group takes a few seconds longer.
func (d *Drawer) WithLateMessages(group []Fault) []Fault {
	if len(group) == 0 {
		return nil
	}
	first := group[0]
	provoked := d.provokedBy(first)
	// A late Fetch shrinks ISRs. A node that loses data may then have had the only copy.
	loses := func(f Fault) bool { return chaos.Needs(f.Kind, chaos.DataFolder|chaos.PowerSwitch) && !d.Simulated }
	waits := first.When != "" || first.Optional // for something of its own
	if len(provoked) == 0 || waits || d.s.Small() || slices.ContainsFunc(group, loses) {
		return group
	}
	var out []Fault
	for range 1 + d.Intn(2) {
		// Most end in the failover, as much of a cluster stands still while they last.
		until := provoked[:min(len(provoked), len(d.shownOf(ofFailover...)))]
		within := d.pace().away + d.pace().step
		if d.Intn(4) == 0 {
			until, within = provoked, d.outage(first)
		}
		out = append(out, d.holdUntil(first.At, until, within))
	}
	out[0].Overlap = first.Overlap
	// Meanwhile the other nodes send theirs too. The first sender may be the one that fails.
	first.Overlap, first.Follows, first.After = true, true, Exactly(d.Millis(d.pace().step/8, d.pace().step/2))
	out = append(out, first)
	for i, name := range provoked {
		if d.Intn(4) == 0 {
			continue
		}
		f := d.hold(first.At, Delay{d.pace().step / 20, 2 * d.s.SessionTimeout}.Draw(d.Rand))
		if d.Intn(3) == 0 {
			f = d.holdUntil(first.At, provoked[i:], d.pace().away)
		}
		f.When = string(name)
		out = append(out, f)
	}
	if d.mayCopyMarkers() && d.Intn(2) == 0 {
		out = append(out, d.copyMarkers(first.At))
	}
	return append(out, group[1:]...)
}

// LateMessagesAlone draws a few types that are late again and again in a healthy cluster. Its own
// timers then make the transitions, such as a transaction's timeout or a smaller ISR.
func (d *Drawer) LateMessagesAlone() (faults []Fault) {
	for i := range 4 {
		f := d.hold(Fixed(time.Duration(i/2)*d.pace().away), d.Millis(d.pace().step/4, d.pace().step))
		f.For, f.Jitter, f.Overlap = Fixed(d.pace().away), f.By, i > 0
		if f.Fate == "" {
			f.Count = 0
		}
		faults = append(faults, f)
	}
	if d.mayCopyMarkers() {
		faults = append(faults, d.copyMarkers(faults[len(faults)-1].At))
	}
	return faults
}

// LateChain draws a group whose faults each follow the one before. There is none without kills.
func (d *Drawer) LateChain() []Fault {
	if !d.may(chaos.Kill) || d.s.Small() {
		return nil
	}
	node := int32(1 + d.Intn(d.s.Nodes))
	if !d.OneIn(3) {
		return d.outdatedNews(node)
	}
	// It is back before anybody has missed it, so the others still have news of its last life.
	restart := d.setUp(d.forgetting(), NodesTarget([]int32{node}), d.pace().blink)
	return append([]Fault{restart}, d.behindPeers(node, restart)...)
}

// forgetting is a kind that restarts a node, if possible with less than it had.
func (d *Drawer) forgetting() string {
	return d.pick(d.restart(), chaos.DiskLoss, chaos.DiskLoss, chaos.DiskLoss)
}

// outdatedNews holds a message that a node's return has caused. Before it arrives, that node has
// gone and come once more. The message is then about its last life.
func (d *Drawer) outdatedNews(node int32) []Fault {
	target := NodesTarget([]int32{node})
	away := d.setUp(d.pick(chaos.Kill, chaos.Stop, chaos.Pause, chaos.Partition), target, d.pace().away)
	back := away.For

	again := d.setUp(d.forgetting(), target, d.pace().blink)
	again.At = back
	again.Overlap = true
	again.Follows = true
	again.Optional = true
	again.After = Exactly(Delay{time.Millisecond, d.pace().step / 4}.Draw(d.Rand))

	news := d.holdUntil(back, d.shownOf(history.NodeRegistered, history.NodeStarted, history.NodeStarted, history.NodeStarted), d.outage(again)+d.pace().away)
	if chaos.KindOf(away.Kind).Restarts() { // its start takes longer than a hold waits for a rare type
		news.When = string(history.NodeStarted)
	}
	return append([]Fault{away, news, again}, d.behindPeers(node, again)...)
}

// behindPeers keeps a node that restarts from copying records. If it enters an ISR all the same,
// its leader fails, so that it must show what it has.
func (d *Drawer) behindPeers(node int32, restart Fault) []Fault {
	fetch := Fault{Kind: chaos.MessageDelay, Target: TargetAll, At: restart.At, Overlap: true, Follows: true, Optional: true}
	fetch.By = d.pace().away + d.pace().start/2
	failure := d.strike(history.ISRJoined, d.pace().step/10, chaos.Kill, TargetEventLeader)
	failure.At, failure.Follows, failure.For = restart.At, true, Fixed(d.pace().away)
	if d.may(chaos.MessageDelay) && (d.Simulated || d.Server != nil && d.Server.MetadataLog) {
		fetch.From, fetch.Message, fetch.Fate = node, string(history.RequestFetch), history.FateDelayed
		return []Fault{fetch, failure}
	}
	// Nobody knows how another server copies records, nor may anybody see a short stay in its ISR.
	peer := int32(1 + (int(node)+d.Intn(d.s.Nodes-1))%d.s.Nodes)
	fetch.Kind = chaos.ConnectionDelay
	fetch.From, fetch.Target = node, NodesTarget([]int32{peer})
	if d.Intn(4) == 0 { // in some servers, leaders push
		fetch.From, fetch.Target = peer, NodesTarget([]int32{node})
	}
	failure.When, failure.Target = "", NodesTarget([]int32{peer})
	failure.After = Exactly(d.Millis(d.pace().step/4, d.pace().step))
	return []Fault{fetch, failure}
}
