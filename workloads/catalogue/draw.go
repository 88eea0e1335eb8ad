package catalogue

import (
	"fmt"
	"hash/fnv"
	"slices"

	"soak/workloads/gen"
	"soak/workloads/groups"
	"soak/workloads/offsets"
	"soak/workloads/recreate"
	"soak/workloads/retries"
	"soak/workloads/sticky"
	"soak/workloads/transactions"
	"soak/workloads/workload"
)

// Drawing draws the workloads of one seed, each by its own workload.Draw. Packages chaos/sim and
// campaign/internal/swarm call Coordinated, Extras and Others, once each.
//
// A workload has a random stream of its own, so it changes no seed that does not draw it. Only the
// first five share their callers' streams: stored seeds depend on that.
type Drawing struct {
	Seed      uint64
	Simulated bool     // else it is for a real server
	Asked     []string // the workloads that the seed gets in any case, by name
	NoExtras  bool     // it gets those that are Extra only if they are asked for
	OnlyAsked bool     // it gets no workload by chance
	Sketch    workload.Sketch
}

// The workloads that share streams, in the order in which they use them. Add none.
var (
	coordinated = []workload.Kind{groups.Kind, offsets.Kind, transactions.Kind}
	extras      = []workload.Kind{recreate.Kind, sticky.Kind}
)

// Coordinated draws the shipped workloads of groups and transactions. Older is true for a quarter
// of the seeds: their transactions should use the older protocol.
func (d *Drawing) Coordinated(r *gen.Rand) (drawn []workload.Configured, older bool) {
	chosen := d.choose(r, coordinated...)
	older = r.OneIn(4)
	return d.configure(r, chosen), older
}

// Extras draws the shipped workloads that are Extra.
func (d *Drawing) Extras(r *gen.Rand) (drawn []workload.Configured) {
	if d.Simulated {
		chosen := d.choose(r, extras...)
		slices.Reverse(chosen)
		return d.configure(r, chosen)
	}
	for _, k := range extras {
		drawn = append(drawn, d.configure(r, d.choose(r, k))...)
	}
	return drawn
}

// Others draws all other workloads.
func (d *Drawing) Others() (drawn []workload.Configured) {
	shared := slices.Concat(coordinated, extras)
	for _, k := range kinds {
		if slices.ContainsFunc(shared, func(s workload.Kind) bool { return s.Name == k.Name }) {
			continue
		}
		stream := fnv.New64a()
		fmt.Fprint(stream, "workload ", k.Name, " ", d.Seed)
		r := gen.NewRand(stream.Sum64())
		drawn = append(drawn, d.configure(r, d.choose(r, k))...)
	}
	return drawn
}

// AgedProducers are idempotent producers near their last epoch and sequence. Those of the workload
// produce cannot get there, because their library counts for them.
func AgedProducers() workload.Configured {
	return workload.Configured{Kind: retries.Kind, Settings: retries.Kind.New().(workload.Ageing).AtLimits()}
}

// LateTransactions draws transactions for a real cluster whose nodes' messages are late.
func LateTransactions(r *gen.Rand) workload.Configured {
	settings := transactions.Kind.DrawReal.Settings(r, workload.Sketch{LateMessages: true})
	return workload.Configured{Kind: transactions.Kind, Settings: settings}
}

func (d *Drawing) part(k workload.Kind) workload.Draw {
	if d.Simulated {
		return k.DrawSimulated
	}
	return k.DrawReal
}

// choose decides which workloads the seed has. It takes as many numbers from r, whatever is asked
// for or offered.
func (d *Drawing) choose(r *gen.Rand, from ...workload.Kind) (chosen []workload.Kind) {
	for _, k := range from {
		part := d.part(k)
		if part.Settings == nil {
			continue
		}
		byChance := part.OneIn > 0 && r.OneIn(part.OneIn) && !(k.Extra && d.NoExtras)
		if ((byChance && !d.OnlyAsked) || slices.Contains(d.Asked, k.Name)) && d.offers(k) {
			chosen = append(chosen, k)
		}
	}
	return chosen
}

// offers reports whether the server has what the workload requires with any settings.
func (d *Drawing) offers(k workload.Kind) bool {
	lacks := func(f workload.Feature) bool { return !slices.Contains(d.Sketch.Offered, f) }
	return (d.Sketch.Administered || !k.Administers) && !slices.ContainsFunc(workload.Configured{Settings: k.New()}.Requires(), lacks)
}

func (d *Drawing) configure(r *gen.Rand, chosen []workload.Kind) (drawn []workload.Configured) {
	for _, k := range chosen {
		c := workload.Configured{Kind: k, Settings: d.part(k).Settings(r, d.Sketch)}
		if c.Settings == nil {
			continue
		}
		d.Sketch.Used = append(d.Sketch.Used, c.Requires()...)
		drawn = append(drawn, c)
	}
	return drawn
}
