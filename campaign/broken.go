package campaign

import (
	"cmp"
	"maps"
	"slices"

	"soak/checkers"
	"soak/history/failure"
)

// Broken is the runs that have one failure, by its identity.
type Broken struct {
	Group                // the shortest of these runs with the failure's root, and their number
	Also  map[string]int // by checker: the runs in which it found a consequence

	rank failure.Rank // the worst of these runs
}

// Broken lists the failures, the worst first, and then the most frequent. A run with several counts
// for each.
func (t *Tally) Broken() []*Broken {
	return slices.SortedFunc(maps.Values(t.broken), func(a, b *Broken) int {
		return cmp.Or(cmp.Compare(b.rank, a.rank), cmp.Compare(b.Count, a.Count), cmp.Compare(a.Identity, b.Identity))
	})
}

// Identify groups what one run has found as checkers.Report.Failures does. It gives the root of
// each failure with its Identity, and the other checkers that found a part of it.
func Identify(found []Failure) (roots []Failure, also [][]string) {
	byPosition := map[uint][]Failure{}
	for _, f := range found {
		at := uint(f.Position - 1) // those without one come last
		byPosition[at] = append(byPosition[at], f)
	}
	for _, at := range slices.Sorted(maps.Keys(byPosition)) {
		ownRoots, ownAlso := identifyByKind(byPosition[at])
		roots, also = append(roots, ownRoots...), append(also, ownAlso...)
	}
	return roots, also
}

// number notes how the report has grouped the failures. A campaign keeps too little of a violation
// to do that again.
func (a *Answer) number(r *checkers.Report) {
	all := r.Failures()
	for i := range a.Failures {
		kept := &a.Failures[i]
		v := checkers.Violation{Kind: kept.Kind, Facts: checkers.Facts{Symptom: kept.Symptom}}
		kept.Position = 1 + slices.IndexFunc(all, func(f checkers.Failure) bool { return f.Has(kept.Checker, &v) })
		if kept.Position > 0 {
			kept.Rank = all[kept.Position-1].Rank
		}
	}
}

func identifyByKind(found []Failure) (roots []Failure, also [][]string) {
	var r checkers.Report
	for _, f := range found { // a verdict for each, so that the root can be found again
		v := checkers.Violation{Kind: f.Kind, Time: f.At, Facts: checkers.Facts{Symptom: f.Symptom}}
		r.Verdicts = append(r.Verdicts, checkers.Verdict{Checker: f.Checker, Violations: []checkers.Violation{v}})
	}
	for _, f := range r.Failures() {
		root := found[slices.IndexFunc(r.Verdicts, func(v checkers.Verdict) bool { return &v.Violations[0] == f.Root.Violation })]
		root.Identity = f.ID
		roots = append(roots, root)
		also = append(also, slices.DeleteFunc(f.Checkers, func(c string) bool { return c == root.Checker }))
	}
	return roots, also
}

func (t *Tally) groupByIdentity(a *Answer) {
	roots, also := Identify(a.Failures)
	for i, f := range roots {
		g := Group{Failure: f, Seed: a.Seed, Hash: a.Hash, Faults: a.Faults, Virtual: a.Virtual}
		b := t.broken[f.Identity]
		if b == nil {
			b = &Broken{Group: g, Also: map[string]int{}}
			t.broken[f.Identity] = b
		}
		if g.Count = b.Count; g.cost(&b.Group) < 0 {
			b.Group = g
		}
		b.Count++
		b.rank = max(b.rank, f.Rank)
		for _, checker := range also[i] {
			b.Also[checker]++
		}
	}
}
