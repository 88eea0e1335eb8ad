package sim

import (
	"cmp"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/workloads/gen"
)

// saltLateMessages gives these draws a random stream of their own.
const saltLateMessages = 0x686f6c6473 // "holds"

// lateMessages gives one seed in six other faults: one group after the other, each with late
// messages. A dense schedule would hide what one message does.
func (d *draw) lateMessages(seed uint64, asked []string) {
	r := &draw{Rand: gen.NewRand(mix(seed, saltLateMessages))}
	wanted := slices.ContainsFunc(asked, func(kind string) bool { return chaos.Does(kind, chaos.Holding) })
	plain := asked == nil && d.count > 0 && !d.solo && !d.o.Aimed
	if !wanted && !(plain && r.one(6)) {
		return
	}
	kinds := asked
	if kinds == nil {
		kinds = []string{chaos.Kill, chaos.Stop, chaos.Partition, chaos.Pause, chaos.PowerLoss, chaos.MessageDelay, chaos.ConnectionDelay}
		if d.s.Flush != scenario.FlushNone && !slices.ContainsFunc(d.s.Topics, hasOneCopy) {
			kinds = append(kinds, chaos.DiskLoss)
		}
	}
	if d.s.OlderTransactions() { // a late request would tear them on a correct broker, too
		kinds = slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool { return scenario.Fault{Kind: kind}.Delays() })
	}
	p := d.s.AimAtTransitions(r.Rand, scenario.Aiming{Kinds: kinds, Simulated: true})
	var groups []scenario.Fault
	for at := 2 * time.Second; at < d.o.Length; {
		faults, takes := p.LateChain(at)
		if r.one(2) {
			faults, takes = p.Next(at)
			faults = p.WithLateMessages(faults)
		}
		if faults == nil {
			return
		}
		groups, at = append(groups, faults...), at+takes
	}
	d.s.Faults = append(slices.DeleteFunc(d.s.Faults, func(f scenario.Fault) bool { return !f.OfRequests() }), groups...)
	slices.SortStableFunc(d.s.Faults, func(a, b scenario.Fault) int { return cmp.Compare(a.At.Fixed, b.At.Fixed) })
}

func hasOneCopy(t scenario.Topic) bool { return t.MinInsyncReplicas < 2 }
