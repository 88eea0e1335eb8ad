package swarm

import (
	"cmp"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/workloads/gen"
)

// faultPolicy decides which groups of faults a seed has. They come one after the other, each in a
// healthy cluster, and hit at most two nodes or all of them.
type faultPolicy struct {
	*drawer
	*gen.Rand
	draw *scenario.Drawer

	kinds    []string // of nodes and links
	requests []string // kinds that come beside half of the groups
	moves    bool     // replicas move beside most groups
}

// shape draws a group, or nil if it cannot with the seed's kinds.
type shape func() []scenario.Fault

// schedule draws groups until the time for faults is used up, and returns when the last one ends.
func (d *drawer) schedule(r *gen.Rand) time.Duration {
	others := gen.Some(r, gen.Pick(r, 0, 1, 1, 2, 2), d.usable(hitsNodesOrLinks))
	kinds := append(gen.Some(r, r.Between(1, 2), d.usable(takesAway)), others...)
	p := &faultPolicy{drawer: d, Rand: r, draw: d.s.NewDrawer(r, d.policy(r, kinds)), kinds: kinds}
	// A chain of late messages may erase a disk.
	p.moves = r.OneIn(4) && len(d.usable(movesReplicas)) > 0 && !d.lateMessages
	// Two thirds of the seeds with coordinators have faults of requests, and a third of the others.
	if coordinated := len(d.s.Workloads.Coordinators()) > 0; r.OneIn(3) != coordinated {
		p.requests = gen.Some(r, r.Between(1, 2), d.usable(hitsRequests))
	}

	specials := p.specials()
	var reserved time.Duration
	for _, group := range specials {
		reserved += p.draw.Length(group)
	}
	length := cmp.Or(d.Asked.Duration, defaultLength)
	var groups [][]scenario.Fault
	if len(kinds) > 0 {
		groups = p.draw.Fill(length-reserved, max(length-reserved, defaultLength-reserved, 4*d.noticed()), p.groups(others))
	}
	for _, group := range specials {
		groups = slices.Insert(groups, r.Between(min(1, len(groups)), len(groups)), group)
	}
	const mostSpared = 30 * time.Second // slow workloads need the rest, even if no group fits
	return max(p.draw.Lay(steady, groups...), steady+length-mostSpared)
}

// groups chooses a few shapes for the seed. Aimed faults and late messages would crowd the other
// kinds out, so one of these comes soon.
func (p *faultPolicy) groups(others []string) shape {
	single := func() []scenario.Fault { return []scenario.Fault{p.fault(p.kinds...)} }
	shapes := []shape{gen.Pick[shape](p, single, p.pair, p.pair), p.pair, single}
	if !p.OneIn(3) {
		shapes = append(shapes[1:], slices.Repeat([]shape{p.draw.Transition}, 4)...)
	}
	// A move may leave a partition with fewer replicas than a loss needs.
	bearsLosses := p.bearsLosses() && !p.moves && len(p.usable(losesData)) > 0
	if bearsLosses && p.OneIn(2) {
		shapes = append(shapes, p.losing, p.losing, p.losing)
	}
	lasts := p.OneIn(3)
	return func() (group []scenario.Fault) {
		switch {
		case len(others) > 0 && p.OneIn(2):
			group, others = []scenario.Fault{p.fault(others...)}, nil
		case lasts && p.OneIn(2):
			group, lasts = p.late(p.lasting()), false
		default:
			group = p.late(gen.Pick(p, shapes...)())
		}
		return p.accompany(group)
	}
}

// late gives a group late messages. Or it gives way to some in a healthy cluster, or to a chain of
// faults that is built around one.
func (p *faultPolicy) late(group []scenario.Fault) []scenario.Fault {
	switch n := p.Intn(5); {
	case !p.lateMessages:
		return group
	case n == 0:
		return p.draw.LateMessagesAlone()
	case n < 3 && group != nil:
		return p.draw.WithLateMessages(group)
	}
	return p.draw.LateChain()
}

// accompany has replicas move during a group, or requests of one type come late or get lost.
func (p *faultPolicy) accompany(group []scenario.Fault) []scenario.Fault {
	isHold := func(f scenario.Fault) bool { return chaos.Does(f.Kind, chaos.Holding) }
	switch {
	case group == nil || slices.ContainsFunc(group, isHold) || group[0].When != "": // it has its own time
	case p.moves && !p.OneIn(3):
		return p.draw.WhileMoving(group)
	case len(p.requests) > 0 && p.OneIn(2):
		f := p.fault(p.requests...)
		f.For = scenario.Span{} // the group decides
		// A late request counts only if a broker answers it.
		return p.draw.Beside(f, f.By+f.Jitter+max(3*time.Second, f.Every), group)
	}
	return group
}

// lasting takes one node away for longer than anything in the server waits for it.
func (p *faultPolicy) lasting() []scenario.Fault {
	kinds := scenario.KindsWhere(p.kinds, chaos.Kind.Away)
	if len(kinds) == 0 {
		return nil
	}
	lasts := max(requestTimeout, p.noticed()) + p.Millis(5*time.Second, 10*time.Second)
	return []scenario.Fault{p.draw.Fault(gen.Pick(p, kinds...), lasts, false)}
}

// pair has a second node fail: during the fault of the first, or while that comes back and is not
// in sync yet. Two roles may mean the same node, so the second is any follower that is free, or
// both are named.
func (p *faultPolicy) pair() []scenario.Fault {
	kinds := scenario.KindsWhere(p.kinds, scenario.OfSomeNodes)
	if len(kinds) == 0 || p.s.Small() {
		return nil
	}
	first, second := p.fault(kinds...), p.fault(kinds...)
	second.Overlap, second.Target = true, scenario.TargetFollower
	if nodes := gen.Some(p.Rand, 2, p.draw.Nodes(p.s.Nodes)); p.OneIn(2) || !p.seesRaft() {
		first.Target, second.Target = scenario.NodesTarget(nodes[:1]), scenario.NodesTarget(nodes[1:])
	}
	switch soon := p.Scaled(10*time.Millisecond, 4*time.Second); {
	case p.OneIn(2): // at once, or when the cluster acts on the first
		second.At = scenario.Fixed(min(first.For.Fixed, gen.Pick(p, 0, p.s.SessionTimeout)+soon))
	case chaos.Does(first.Kind, chaos.Ending):
		second.At = scenario.Fixed(first.For.Fixed + p.whileStarting())
	default:
		second.At = scenario.Fixed(first.For.Fixed + soon/2)
	}
	return []scenario.Fault{first, second}
}

// losing has one node lose data, as the first fault in a healthy cluster. Another node may then
// fail while it catches up, but keeps its data.
func (p *faultPolicy) losing() []scenario.Fault {
	loss := p.fault(p.usable(losesData)...)
	// It must have something to lose, which a node without a busy replica has not.
	if int(p.s.Topics[0].Replication) < p.s.Nodes {
		loss.Target = p.draw.Leader()
	}
	group := p.pair()
	if group == nil || p.OneIn(2) || !p.seesRaft() {
		return []scenario.Fault{loss}
	}
	group[0], group[1].Target = loss, scenario.TargetFollower
	group[1].At = scenario.Fixed(loss.For.Fixed + p.whileStarting())
	return group
}

// specials are faults that stand alone, and that only some seeds have. Only those pay for the
// library that steps clocks, or for the watch of their nodes' calls.
func (p *faultPolicy) specials() (groups [][]scenario.Fault) {
	add := func(f scenario.Fault) { groups = append(groups, []scenario.Fault{f}) }
	disks := scenario.KindsWhere(p.usable(hitsDisks), func(k chaos.Kind) bool {
		if k.Class == chaos.Straining {
			return !p.tears() // it holds requests back, too
		}
		return k.Class == chaos.Ending || p.bearsLosses()
	})
	switch clocks := p.usable(stepsClocks); { // both would leave little time for others
	case len(clocks) > 0 && p.OneIn(3):
		for range 2 {
			step := p.draw.Fault(gen.Pick(p, clocks...), 8*time.Second, false)
			step.Optional = true // only the run shows whether the server ignores it
			add(step)
		}
	case len(disks) > 0 && p.OneIn(2):
		add(p.diskFault(disks))
	}
	if outage := p.companionOutage(); outage != nil && !p.OneIn(3) {
		groups = append(groups, outage)
	}
	bearsFailure := p.keepsTwoCopies() && p.fillsTwoDirectories() && !p.moves
	if p.OneIn(2) && p.Offers.LogDirs && bearsFailure {
		lasts := p.noticed() + p.Millis(0, 8*time.Second)
		add(scenario.Fault{Kind: chaos.LogDirFailure, Target: p.draw.Node(), For: scenario.Fixed(lasts)})
	}
	if p.planned.hasOldLevels {
		add(scenario.Fault{Kind: chaos.RaiseFeatures, Target: scenario.TargetAll})
	}
	return groups
}

func (p *faultPolicy) diskFault(kinds []string) scenario.Fault {
	f := p.fault(kinds...)
	switch {
	case chaos.Needs(f.Kind, chaos.CrashPoints):
		f.Point.Call = gen.Pick(p, "write", "sync", "create", "rename")
		f.Point.Side = gen.Pick(p, chaos.SideBefore, chaos.SideAfter)
	case f.Factor > 0: // the last one hangs
		f.Factor = gen.Pick[int64](p, 30, 300, 1_000_000)
	}
	return f
}
