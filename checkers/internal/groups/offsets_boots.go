package groups

import (
	"cmp"
	"slices"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// nodeBoots are the first events of each node's boots, where nodes emit events.
type nodeBoots map[int32][]bootBegan

type bootBegan struct {
	number uint64
	at     int64
}

func (n nodeBoots) add(e *history.Event) {
	if all := n[e.Node]; e.Boot > 1 && (len(all) == 0 || all[len(all)-1].number < e.Boot) {
		n[e.Node] = append(all, bootBegan{e.Boot, e.Time})
	}
}

// booted is a time before which the boot that a node was in at some instant had answered nothing.
// It is 0 if no restart is known.
func (c *committedOffsets) booted(node int32, at int64) (since int64) {
	for _, f := range c.Faults() {
		if f.Observed || !f.Proven() || !slices.Contains(f.Nodes, node) {
			continue
		}
		switch class := chaos.KindOf(f.Kind).Class; {
		case class == chaos.Ending && f.HealAsked != 0 && f.HealAsked <= at:
			since = max(since, f.HealAsked)
		case class == chaos.Cycling && f.Healed != 0 && f.Healed <= at, class == chaos.Rotting && f.Effective <= at:
			since = max(since, f.Asked)
		}
	}
	if c.Traits().NodeEvents && c.MayTrustClocks() {
		for _, b := range c.boots[node] {
			if b.at <= at {
				since = max(since, b.at)
			}
		}
	}
	return since
}

// mayHaveBooted reports whether a node may have restarted within a time without the history saying
// so, and after which instant it certainly has not. Soak cannot tell why a broker of somebody else
// was away, nor when a rolling restart reaches a node that emits no events.
func (c *committedOffsets) mayHaveBooted(node int32, w judge.Window) (back int64, unsure bool) {
	for _, f := range c.Faults() {
		switch {
		case !slices.Contains(f.Nodes, node):
		case f.Kind == history.BrokerAway && f.HealAsked != 0 && w.From <= f.HealAsked && f.HealAsked < w.To:
			back = max(back, f.HealAsked+1)
		case chaos.Does(f.Kind, chaos.Cycling) && f.Proven() && !c.Traits().NodeEvents && f.Asked < w.To && w.From < cmp.Or(f.Healed, judge.Never):
			back = max(back, cmp.Or(f.Healed, judge.Never))
		}
	}
	return back, back != 0
}
