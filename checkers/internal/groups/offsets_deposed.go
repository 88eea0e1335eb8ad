package groups

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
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
type nodeAcks map[int32][]judge.Window

func (n nodeAcks) add(op *history.Operation) {
	if role, _, ok := op.Coordinated(); ok && role == history.GroupCoordinator {
		if all := n[op.Node]; len(all) == 0 || op.Invoke >= all[len(all)-1].From+sampleEvery {
			n[op.Node] = append(all, judge.Window{From: op.Invoke, To: op.Complete})
		}
	}
}

// within reports whether a node got and acknowledged a commit in a time.
func (n nodeAcks) within(node int32, w judge.Window) bool {
	all := n[node]
	i := sort.Search(len(all), func(i int) bool { return all[i].From > w.From })
	return i < len(all) && all[i].To < w.To
}

// servedBy is an answer in which a node acted as a group's coordinator.
type servedBy struct {
	judge.Window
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
	now := servedBy{judge.Window{From: op.Invoke, To: op.Complete}, op.Node, !isFetch || fetch.Final}
	for _, last := range slices.Backward(*s) {
		if last.node != now.node || last.To < now.To-sampleEvery {
			break
		}
		if last.proof == now.proof {
			return
		}
	}
	*s = append(*s, now)
}

func (s service) sort() {
	slices.SortStableFunc(s, func(a, b servedBy) int { return cmp.Compare(a.To, b.To) })
}

// split parts the answers into those before a time and the others.
func (s service) split(at int64) (before, after service) {
	i := sort.Search(len(s), func(i int) bool { return s[i].To >= at })
	return s[:i], s[i:]
}

// rival is the last answer of another node, unless this one has proved the role since.
func (s service) rival(node int32) (rival servedBy, found bool) {
	proved := int64(math.MinInt64)
	for _, a := range slices.Backward(s) {
		switch {
		case a.To < proved:
			return a, false
		case a.node != node:
			return a, true
		case a.proof:
			proved = max(proved, a.From)
		}
	}
	return rival, false
}

// lastHeld is when a node last showed that it had the role: its last acknowledgement, or else the
// first of its latest answers. Answers from before its boot do not count.
func (s service) lastHeld(node int32, booted int64) (held servedBy, found bool) {
	for _, a := range slices.Backward(s) {
		if a.To < booted || found && (held.proof || a.To < held.From-newsOfHandover) {
			break
		}
		if a.node == node && a.From >= booted {
			held, found = a, true
		}
	}
	return held, found
}

// deposed reports whether a fetch may have been answered by a coordinator that had been replaced
// and did not know.
func (g *groupOffsets) deposed(f *offsetFetch) bool { return len(g.deposal(f)) > 0 }

// deposal is the evidence for that, if there is any. The final fetch has none.
func (g *groupOffsets) deposal(f *offsetFetch) []judge.Grounds {
	if f.final || f.examined {
		return f.deposal
	}
	f.examined = true
	before, _ := g.service.split(f.call)
	candidates := []int32{f.node}
	if f.node < 0 { // any node may have answered
		candidates = slices.Sorted(maps.Keys(g.checker.acks))
	}
	for _, id := range candidates {
		as := *f
		as.node = id
		x, found := g.deposalOf(&as, before, g.checker.booted(id, f.call))
		if back, unsure := g.checker.mayHaveBooted(id, judge.Window{From: x.From, To: f.call}); found && unsure {
			if later, found := g.deposalOf(&as, before, back); found && later.From >= back {
				x = later
			} else {
				x.Excuse, x.Why = judge.ExcuseUnknownBoot, x.Why+", but it may have restarted since"
			}
		}
		if found {
			f.deposal = []judge.Grounds{x}
			break
		}
	}
	return f.deposal
}

// deposalOf needs a known node. A successor that lacks a commit must not pass for a deposed
// coordinator. Nor must a node that has restarted since: it has lost its outdated state.
func (g *groupOffsets) deposalOf(f *offsetFetch, before service, booted int64) (judge.Grounds, bool) {
	rival, found := before.rival(f.node)
	if !found || booted >= rival.To {
		return judge.Grounds{}, false
	}
	x := judge.Grounds{Excuse: judge.ExcuseDeposed, Place: judge.NodeName(f.node)}
	if fault := g.isolation(f, rival, booted); fault != nil {
		x.Why = fmt.Sprintf("fault %d, %s, kept from %s that %s had replaced it", fault.ID, fault.Plain(), x.Place, judge.CoordinatorName(rival.node))
		if x.From = fault.Asked; fault.Healed != 0 {
			x.To = fault.Healed + newsAfterHealing
		}
		return x, true
	}
	x.Why = fmt.Sprintf("the role had just moved from %s to %s", x.Place, judge.CoordinatorName(rival.node))
	x.Window, found = g.handover(f, rival, booted)
	return x, found
}

// isolation finds a fault that may have kept the news from the node. Once it acknowledges a commit
// again, it is in touch with the others.
func (g *groupOffsets) isolation(f *offsetFetch, rival servedBy, booted int64) *history.Fault {
	for _, x := range g.checker.Faults() {
		switch {
		case x.Asked == 0 || x.Asked > rival.To || !g.strikes(x, f.node) || !keepsNewsAway(x):
		case rival.From < x.Asked && g.takenAway(rival, f):
			// The rival had the role before this node, and was only slow to answer.
		case x.Observed && x.HealAsked != 0 && x.HealAsked < booted:
		case x.Healed == 0:
			return x
		case booted <= x.Healed && f.call <= x.Healed+newsAfterHealing && !g.checker.acks.within(f.node, judge.Window{From: x.Healed, To: f.call}):
			return x
		}
	}
	return nil
}

// strikes reports whether a node suffers from a fault. One that cuts off most nodes leaves the
// others in the minority, although they are not its targets. Where controllers may be separate, the
// others may still have these with them.
func (g *groupOffsets) strikes(f *history.Fault, node int32) bool {
	others := g.checker.Run.Nodes - len(f.Nodes)
	return slices.Contains(f.Nodes, node) || g.checker.Traits().EveryNodeVotes && chaos.KindOf(f.Kind).Links&chaos.ToOthers != 0 && 0 < others && others < len(f.Nodes)
}

// keepsNewsAway reports whether a fault can leave a node running with outdated state.
func keepsNewsAway(f *history.Fault) bool {
	switch kind := chaos.KindOf(f.Kind); kind.Class {
	case chaos.Freezing, chaos.Slowing, chaos.Losing, chaos.Shaping, chaos.Straining, chaos.Failing, chaos.Holding:
		return true
	case chaos.Cutting:
		return kind.Links != chaos.ToClients
	}
	return f.Observed
}

// handover reports whether the role went to the rival without such a fault, as in an election of
// preferred leaders. It returns the time in which the node may not know.
func (g *groupOffsets) handover(f *offsetFetch, rival servedBy, booted int64) (judge.Window, bool) {
	before, after := g.service.split(f.call)
	held, found := before.lastHeld(f.node, booted)
	if !found || held.From > rival.To || g.takenAway(rival, f) {
		return judge.Window{}, false
	}
	_, since := before.split(held.From)
	if i := slices.IndexFunc(since, func(a servedBy) bool { return a.proof && a.node != f.node }); i >= 0 {
		rival = since[i]
	}
	w := judge.Window{From: held.From, To: rival.To + newsOfHandover}
	next := slices.IndexFunc(after, func(a servedBy) bool { return a.proof })
	lately := held.proof && f.call <= held.To+newsOfHandover
	return w, f.call <= w.To && (lately || next < 0 || after[next].node != f.node)
}

// takenAway reports whether a fault struck the rival, and not the node of a fetch, early enough for
// that node to have succeeded it.
func (g *groupOffsets) takenAway(rival servedBy, f *offsetFetch) bool {
	return slices.ContainsFunc(g.checker.Faults(), func(x *history.Fault) bool {
		return judge.Deposes(x) && !x.Observed && slices.Contains(x.Nodes, rival.node) && !g.strikes(x, f.node) &&
			x.Proven() && x.Effective <= f.call-fastestFailover && (x.HealAsked == 0 || rival.From <= x.HealAsked)
	})
}

// unstable are the grounds of a fetch without require_stable. It may lack a commit while that is
// pending, or while a new coordinator waits for its log to be replicated. Both end soon after the
// commit, or after the faults.
func (g *groupOffsets) unstable(f *offsetFetch, missed offsetWrite) []judge.Grounds {
	if !f.plain {
		return nil
	}
	settled := missed.ret
	for _, x := range g.checker.Faults() {
		if x.Asked != 0 && x.Asked <= f.ret {
			settled = max(settled, cmp.Or(x.Healed, f.ret))
		}
	}
	if w := (judge.Window{From: max(0, missed.call), To: settled + newsAfterHealing}); f.call <= w.To {
		return []judge.Grounds{{Excuse: judge.ExcuseUnstableFetch, Place: "group " + g.name, Window: w, Why: "the fetch did not ask for require_stable"}}
	}
	return nil
}
