package campaign

import (
	"cmp"
	"maps"
	"math"
	"slices"
)

// Broken is the runs in which one guarantee broke first. One bug breaks several guarantees in many
// ways and places, but mostly begins with the same one.
type Broken struct {
	Group                // the shortest of these runs, and their number
	Also  map[string]int // by checker: the runs in which it found a violation too
}

// Broken groups the failed runs by the first guarantee that broke, the most frequent first.
func (t *Tally) Broken() []*Broken {
	return slices.SortedFunc(maps.Values(t.broken), func(a, b *Broken) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Checker, b.Checker))
	})
}

// groupByFirst counts a run under its earliest violation. A failure of Soak itself is no
// consequence of a violation, so it always has a group of its own.
func (t *Tally) groupByFirst(a *Answer) {
	var violations []Failure
	for _, f := range a.Failures {
		if f.Checker == Simulation || f.Checker == Determinism || f.Checker == Harness {
			t.countBroken(f, a)
		} else {
			violations = append(violations, f)
		}
	}
	if len(violations) == 0 {
		return
	}
	first := slices.MinFunc(violations, func(x, y Failure) int {
		return cmp.Compare(cmp.Or(x.At, math.MaxInt64), cmp.Or(y.At, math.MaxInt64))
	})
	b, counted := t.countBroken(first, a), map[string]bool{first.Checker: true}
	for _, f := range violations {
		if !counted[f.Checker] {
			counted[f.Checker] = true
			b.Also[f.Checker]++
		}
	}
}

func (t *Tally) countBroken(f Failure, a *Answer) *Broken {
	g := Group{Failure: f, Seed: a.Seed, Hash: a.Hash, Faults: a.Faults, Virtual: a.Virtual}
	b := t.broken[f.Checker]
	if b == nil {
		b = &Broken{Group: g, Also: map[string]int{}}
		t.broken[f.Checker] = b
	}
	if g.Count = b.Count; g.cost(&b.Group) < 0 {
		b.Group = g
	}
	b.Count++
	return b
}
