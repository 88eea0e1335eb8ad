package liveness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// standstillTries is how many sends must have begun for a standstill to count. The first must have
// begun early.
const standstillTries = 3

// standstillBound is the longest allowed time without an acknowledged write while faults are active
// but none begins or ends. It is the bound for a single fault with full ISRs (progress), and the
// time that replicas may need to recover from earlier faults (recovery).
func (c *progress) standstillBound() time.Duration { return c.bound() + c.ISRBound() }

// takesAway reports whether a fault only separates its nodes from the others. A fault that slows
// nodes or damages them in part may delay the whole cluster, so nothing is judged meanwhile.
func takesAway(f *history.Fault) bool { return chaos.KindOf(f.Kind).Away() && len(f.Nodes) > 0 }

// lull is a time in which faults are active, but no fault begins or ends and no node stops or
// starts. If stalls count, the machine does not stall either.
type lull struct {
	judge.Window
	broken []int32          // nodes that are away
	faults []*history.Fault // the active faults
}

// lulls are those that last longer than the bound, have an active fault, and leave a majority of
// the nodes healthy.
func (c *progress) lulls(stalls bool) []lull {
	all := judge.Window{From: c.Run.Phase("steady").Start, To: c.LoadEnd()}
	if all.From == 0 {
		return nil
	}
	edges := []int64{all.From, all.To}
	for _, f := range c.WriteFaults() {
		edges = append(edges, f.Asked, f.Effective, f.HealAsked, f.Healed, f.Lapsed)
	}
	for _, e := range c.lives {
		edges = append(edges, e.Time)
	}
	for _, p := range c.Run.Phases {
		edges = append(edges, p.Start)
	}
	for _, e := range c.Stalls() {
		if from := e.Time - e.Body.(*history.Stall).Nanos; stalls && c.Stalled(from, e.Time) != nil {
			edges = append(edges, from, e.Time)
		}
	}
	slices.Sort(edges)
	edges = slices.Compact(edges)
	var out []lull
	for i := 1; i < len(edges); i++ {
		w := judge.Window{From: edges[i-1], To: edges[i]}
		if w.From < all.From || w.To > all.To || w.To-w.From <= int64(c.standstillBound()) {
			continue
		}
		if l, ok := c.lull(w); ok {
			out = append(out, l)
		}
	}
	return out
}

// lull says which nodes are away in a window without changes. It returns false if that is not
// known, or if too few nodes are left.
func (c *progress) lull(w judge.Window) (lull, bool) {
	l := lull{Window: w}
	broken := map[int32]bool{}
	for _, f := range withoutMoves(c.WriteFaults()) {
		if f.Asked == 0 || f.Asked >= w.To || f.Healed != 0 && f.Healed <= w.From {
			continue
		}
		if !takesAway(f) {
			return l, false
		}
		l.faults = append(l.faults, f)
		for _, n := range f.Nodes {
			broken[n] = true
		}
	}
	// A node that is down for another reason is away as well.
	up := map[int32]bool{}
	for _, n := range c.Run.NodeIDs() {
		up[n] = true
	}
	for _, e := range c.lives {
		if e.Time > w.From {
			break
		}
		switch b := e.Body.(type) {
		case *history.Exit:
			up[b.Of] = false
		case *history.Started:
			up[e.Node] = true
		}
	}
	for n, is := range up {
		if !is {
			broken[n] = true
		}
	}
	l.broken = slices.Sorted(maps.Keys(broken))
	return l, len(l.faults) > 0 && c.Run.Spares(l.broken)
}

// inSync are the parts of lulls in which a partition's ISR has enough healthy members, if they
// outlast the bound.
func (c *progress) inSync(p judge.Partition, lulls []lull) (parts []lull) {
	for _, l := range lulls {
		for _, w := range timesWith(c.hasMinISR, c.statesOf(p, c.Run.NodeIDs()), l.Window, l.broken) {
			if w.Length() > int64(c.standstillBound()) {
				parts = append(parts, lull{Window: w, broken: l.broken, faults: l.faults})
			}
		}
	}
	return parts
}

// served is the result of a lull for one partition.
type served int

const (
	notJudged  served = iota // no write for too long, but clients did not try, or too few replicas were in sync
	wentOn                   // writes were acknowledged, with no gap longer than the bound
	stoodStill               // no write for longer than the bound, although clients tried
)

// standstill finds the longest time in a lull without an acknowledged write, if it is longer than
// the bound and clients tried. By the log, enough replicas are in sync. So a refusal with
// NOT_ENOUGH_REPLICAS is excused only at first, while the leader may not know that yet. If nothing
// but refusals follows until the end, all of the time is excused.
func (c *progress) standstill(p judge.Partition, l lull) (gap judge.Window, tried *write, result served) {
	result = wentOn
	for _, w := range c.silences(l.Window) {
		if w.To-w.From > int64(c.standstillBound()) {
			switch rest, first := c.triedIn(w); {
			case first == nil && result == wentOn:
				result = notJudged
			case first != nil && c.waits.Explain(p, rest, c.standstillBound()) != nil:
				if c.stoodStill(p, l, rest, first, judge.Window{}); result == wentOn {
					result = notJudged
				}
			case first != nil && rest.To-rest.From > gap.To-gap.From:
				gap, tried, result = rest, first, stoodStill
			}
		}
	}
	return gap, tried, result
}

// triedIn returns a time without an acknowledged write, shortened by what refusals excuse, and the
// first write that clients tried in it. That is nil if the rest is within the bound, or if clients
// did not try enough.
func (c *progress) triedIn(w judge.Window) (rest judge.Window, first *write) {
	within := func(w judge.Window) []write {
		ops := c.from(w.From)
		end, _ := slices.BinarySearchFunc(ops, w.To, func(w write, t int64) int { return cmp.Compare(w.invoke, t) })
		return ops[:end]
	}
	rest = w
	for _, op := range within(w) {
		if op.refused && op.invoke < w.From+int64(c.ISRBound()) {
			rest.From = max(rest.From, op.complete)
		}
	}
	ops, early := within(rest), rest.From+int64(c.standstillBound())-int64(progressSlack)
	if rest.To-rest.From <= int64(c.standstillBound()) || len(ops) < standstillTries || ops[0].invoke > early {
		return rest, nil
	}
	if rest != w && !slices.ContainsFunc(ops, func(op write) bool { return !op.refused }) {
		return rest, nil // only refusals: the cluster may require more in-sync replicas than the run was told
	}
	return rest, &ops[0]
}

// standstills judges a partition in all lulls. If a bound is missed only when time with stalls
// counts, the result is inconclusive.
func (c *progress) standstills(p judge.Partition, calm, all []lull) {
	calm, all = c.inSync(p, calm), c.inSync(p, all)
	for _, l := range calm {
		switch gap, tried, result := c.standstill(p, l); result {
		case notJudged:
			c.cut++
		case wentOn:
			c.calm++
		case stoodStill:
			c.calm++
			if c.reported(gap) {
				return
			}
			c.stoodStill(p, l, gap, tried, judge.Window{From: gap.From + 1, To: gap.To - 1}) // a stall may end where it begins
			return
		}
	}
	for _, l := range all {
		if slices.ContainsFunc(calm, func(x lull) bool { return x.Window == l.Window }) {
			continue
		}
		if gap, tried, result := c.standstill(p, l); result == stoodStill && !c.reported(gap) && c.Stalled(gap.From, gap.To) != nil {
			c.stoodStill(p, l, gap, tried, gap)
			return
		}
	}
}

// stoodStill reports a time without a write.
func (c *progress) stoodStill(p judge.Partition, l lull, gap judge.Window, tried *write, during judge.Window) {
	bound := c.standstillBound()
	facts := judge.About(p).Missed(bound, gap.To-gap.From)
	facts.Unfinished = !c.ackedAt(gap.To)
	v := judge.Violation{Kind: judge.KindStandstill, Time: gap.From + int64(bound), Nodes: l.broken, Facts: facts, Sentence: c.stillness(p, l, gap), Evidence: []string{c.line(*tried)}}
	c.Suspect(judge.Anomaly{Violation: v, During: during}.Plead(c.waits.Explain(p, gap, bound)...).Plead(c.changedClocks()...))
}

// reported reports whether a time without a write was already reported for a single fault
// (KindNoWrites).
func (c *progress) reported(gap judge.Window) bool {
	return slices.ContainsFunc(c.told, func(w judge.Window) bool { return w.From < gap.To && gap.From < w.To })
}

func (c *progress) stillness(p judge.Partition, l lull, gap judge.Window) string {
	var active []string
	for _, f := range l.faults {
		active = append(active, theFault(f))
	}
	return fmt.Sprintf("%s: no write was acknowledged for %s, above %s, while %s left a majority of the nodes and enough of its ISR healthy",
		p, time.Duration(gap.To-gap.From).Round(time.Millisecond), c.standstillBound(), strings.Join(active, " and "))
}
