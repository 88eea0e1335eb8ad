package measure

import (
	"cmp"
	"slices"

	"soak/internal/kafka/state"
)

// gapsKept is how many of the longest gaps of a partition are remembered. A gap is split when a record comes that belongs into its middle, which only
// happens as far as clients' answers were recorded out of order: by fractions of a second.
const gapsKept = 8

// gaps finds the longest time between two acknowledgements in a row, from instants that come nearly in order.
type gaps struct {
	last    int64
	longest []state.Window // the longest first
}

// begin sets the instant from which on an acknowledgement is waited for.
func (g *gaps) begin(at int64) { g.last = at }

// see takes an acknowledgement.
func (g *gaps) see(at int64) {
	if at > g.last {
		g.keep(state.Window{From: g.last, To: at})
		g.last = at
		return
	}
	for i, x := range g.longest {
		if x.From < at && at < x.To {
			g.longest = slices.Delete(g.longest, i, i+1)
			g.keep(state.Window{From: x.From, To: at})
			g.keep(state.Window{From: at, To: x.To})
			return
		}
	}
}

func (g *gaps) keep(x state.Window) {
	if len(g.longest) == gapsKept && x.Length() <= g.longest[gapsKept-1].Length() {
		return
	}
	at, _ := slices.BinarySearchFunc(g.longest, x, func(a, b state.Window) int { return cmp.Compare(b.Length(), a.Length()) })
	g.longest = slices.Insert(g.longest, at, x)
	g.longest = g.longest[:min(len(g.longest), gapsKept)]
}

// most is the longest gap up to an end, in ns.
func (g *gaps) most(end int64) int64 {
	n := max(0, end-g.last)
	if len(g.longest) > 0 {
		n = max(n, g.longest[0].Length())
	}
	return n
}
