package checkers

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"

	"soak/chaos"
	"soak/history"
)

const (
	// newsAfterHealing is how long a node may not know that it was replaced, after its fault ended.
	// TCP waits long before it tries a link again that has been cut for long.
	newsAfterHealing = int64(time.Minute)
	// newsOfHandover is the same for a node without a fault.
	newsOfHandover = int64(30 * time.Second)
	// fastestFailover is the least time from a fault until another node has the role.
	fastestFailover = int64(2 * time.Second)
	// sampleEvery thins out answers that only repeat what the last one showed.
	sampleEvery = int64(time.Second)
)

// nodeAcks are samples of the commits that each node acknowledged, for any group.
type nodeAcks map[int32][]window

func (n nodeAcks) add(op *history.Operation) {
	if role, _, ok := op.Coordinated(); ok && role == history.GroupCoordinator {
		if all := n[op.Node]; len(all) == 0 || op.Invoke >= all[len(all)-1].from+sampleEvery {
			n[op.Node] = append(all, window{op.Invoke, op.Complete})
		}
	}
}

// within reports whether a node got and acknowledged a commit in a time.
func (n nodeAcks) within(node int32, w window) bool {
	all := n[node]
	i := sort.Search(len(all), func(i int) bool { return all[i].from > w.from })
	return i < len(all) && all[i].to < w.to
}

// servedBy is an answer in which a node acted as a group's coordinator.
type servedBy struct {
	window
	node  int32
	proof bool // a deposed one could not have given it
}

// service is who answered for a group, by the time of the answer.
type service []servedBy

func (s *service) add(op *history.Operation) {
	if !slices.ContainsFunc(offsetsOf(op), offsetOK) {
		return
	}
	fetch, isFetch := op.Payload().(*history.OffsetFetchOp)
	now := servedBy{window{op.Invoke, op.Complete}, op.Node, !isFetch || fetch.Final}
	for _, last := range slices.Backward(*s) {
		if last.node != now.node || last.to < now.to-sampleEvery {
			break
		}
		if last.proof == now.proof {
			return
		}
	}
	*s = append(*s, now)
}

func (s service) sort() {
	slices.SortStableFunc(s, func(a, b servedBy) int { return cmp.Compare(a.to, b.to) })
}

// split parts the answers into those before a time and the others.
func (s service) split(at int64) (before, after service) {
	i := sort.Search(len(s), func(i int) bool { return s[i].to >= at })
	return s[:i], s[i:]
}

// rival is the last answer of another node, unless this one has proved the role since.
func (s service) rival(node int32) (rival servedBy, found bool) {
	proved := int64(math.MinInt64)
	for _, a := range slices.Backward(s) {
		switch {
		case a.to < proved:
			return a, false
		case a.node != node:
			return a, true
		case a.proof:
			proved = max(proved, a.from)
		}
	}
	return rival, false
}

// deposed reports whether the history shows that a fetch may have been answered by a coordinator
// that had been replaced and did not know. A successor that lacks a commit must not pass for one.
func (g *groupOffsets) deposed(f *offsetFetch) bool {
	if f.deposed == nil {
		before, _ := g.service.split(f.call)
		rival, found := before.rival(f.node)
		f.deposed = new(!f.final && found && (f.node < 0 || g.isolated(f, rival) || g.handedOver(f, rival)))
	}
	return *f.deposed
}

// isolated reports whether a fault may have kept the news from the node. Once it acknowledges a
// commit again, it is in touch with the others.
func (g *groupOffsets) isolated(f *offsetFetch, rival servedBy) bool {
	return slices.ContainsFunc(g.checker.Faults(), func(x *history.Fault) bool {
		if x.Asked == 0 || x.Asked > rival.to || !g.strikes(x, f.node) || !keepsNewsAway(x) {
			return false
		}
		if rival.from < x.Asked && g.takenAway(rival, f) {
			return false // the rival had the role before this node, and was only slow to answer
		}
		return x.Healed == 0 || f.call <= x.Healed+newsAfterHealing && !g.checker.acks.within(f.node, window{x.Healed, f.call})
	})
}

// strikes reports whether a node suffers from a fault. One that cuts off most nodes leaves the
// others in the minority, although they are not its targets. Where controllers may be separate, the
// others may still have these with them.
func (g *groupOffsets) strikes(f *history.Fault, node int32) bool {
	others := g.checker.run.Nodes - len(f.Nodes)
	return slices.Contains(f.Nodes, node) || g.checker.traits().everyNodeVotes && chaos.KindOf(f.Kind).Links&chaos.ToOthers != 0 && 0 < others && others < len(f.Nodes)
}

// keepsNewsAway reports whether a fault can leave a node running with outdated state.
func keepsNewsAway(f *history.Fault) bool {
	switch kind := chaos.KindOf(f.Kind); kind.Class {
	case chaos.Freezing, chaos.Slowing, chaos.Losing, chaos.Shaping, chaos.Straining, chaos.Failing:
		return true
	case chaos.Cutting:
		return kind.Links != chaos.ToClients
	}
	return f.Observed
}

// handedOver reports whether the role went to the rival without such a fault, as in an election of
// preferred leaders.
func (g *groupOffsets) handedOver(f *offsetFetch, rival servedBy) bool {
	if g.takenAway(rival, f) {
		return false
	}
	before, after := g.service.split(f.call)
	_, lately := before.split(f.call - newsOfHandover)
	if slices.ContainsFunc(lately, func(a servedBy) bool { return a.proof && a.node == f.node }) {
		return true
	}
	next := slices.IndexFunc(after, func(a servedBy) bool { return a.proof })
	return next < 0 || after[next].node != f.node
}

// takenAway reports whether a fault struck the rival, and not the node of a fetch, early enough for
// that node to have succeeded it.
func (g *groupOffsets) takenAway(rival servedBy, f *offsetFetch) bool {
	return slices.ContainsFunc(g.checker.Faults(), func(x *history.Fault) bool {
		return deposes(x) && !x.Observed && slices.Contains(x.Nodes, rival.node) && !g.strikes(x, f.node) &&
			x.Proven() && x.Effective <= f.call-fastestFailover && (x.HealAsked == 0 || rival.from <= x.HealAsked)
	})
}
