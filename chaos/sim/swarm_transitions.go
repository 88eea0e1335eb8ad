package sim

import (
	"cmp"
	"slices"
	"time"

	"soak/chaos/scenario"
	"soak/workloads/gen"
)

// saltTransitions gives these draws a random stream of their own.
const saltTransitions = 0x7472616e73 // "trans"

// transitions aims faults at transitions of nodes. A fifth of the seeds with faults have only such
// groups, one after the other in a healthy cluster. Half of the others have some among their
// faults.
func (d *draw) transitions(seed uint64) {
	r := &draw{Rand: gen.NewRand(mix(seed, saltTransitions))}
	if len(d.s.Faults) == 0 || d.count == 0 || d.o.Aimed {
		return
	}
	kinds := d.o.Kinds
	if d.s.OlderTransactions() { // a late request would tear them on a correct broker, too
		kinds = slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool { return scenario.Fault{Kind: kind}.Delays() })
	}
	p := d.s.AimAtTransitions(r.Rand, scenario.Aiming{Kinds: kinds, Simulated: true})
	begin, end := 2*time.Second, d.o.Length*4/5
	var groups []scenario.Fault
	// A group may have to wait long for its transition, and the run would wait with it.
	next := func(at time.Duration) ([]scenario.Fault, time.Duration) {
		for range 4 {
			faults, takes := p.Next(at)
			if !slices.ContainsFunc(faults, func(f scenario.Fault) bool { return f.At.Fixed >= d.o.Length }) {
				return faults, takes
			}
		}
		return nil, 0
	}
	switch {
	case r.one(5):
		for at := begin; at < end; {
			faults, takes := next(at)
			if faults == nil {
				return
			}
			groups, at = append(groups, faults...), at+takes
		}
		d.s.Faults = slices.DeleteFunc(d.s.Faults, func(f scenario.Fault) bool { return !f.OfRequests() })
	case r.one(2):
		for range r.in(1, max(1, int(d.o.Length/(5*time.Second)))) {
			faults, _ := next(begin + r.part(end-begin))
			groups = append(groups, faults...)
		}
		for i := range groups {
			groups[i].Overlap = true
		}
	}
	d.s.Faults = append(d.s.Faults, groups...)
	slices.SortStableFunc(d.s.Faults, func(a, b scenario.Fault) int { return cmp.Compare(a.At.Fixed, b.At.Fixed) })
}
