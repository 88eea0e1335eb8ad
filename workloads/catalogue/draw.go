package catalogue

import (
	"slices"

	"soak/workloads/gen"
	"soak/workloads/retries"
	"soak/workloads/transactions"
	"soak/workloads/workload"
)

// Drawing draws the workloads of one seed, each by its own workload.Draw. A workload has a
// random stream of its own, so it changes no seed that does not draw it.
type Drawing struct {
	Seed      uint64
	Simulated bool     // else it is for a real server
	Asked     []string // the workloads that the seed gets in any case, by name
	NoExtras  bool     // it gets those that are Extra only if they are asked for
	OnlyAsked bool     // it gets no workload by chance
	Sketch    workload.Sketch
}

// Draw goes through the catalogue in its order, so a workload sees in Sketch.Used what the earlier
// ones require. Call it once.
func (d *Drawing) Draw() (drawn []workload.Configured) {
	for _, k := range kinds {
		part := k.DrawReal
		if d.Simulated {
			part = k.DrawSimulated
		}
		r := gen.Stream(d.Seed, "workload "+k.Name)
		if part.Settings == nil || !d.chooses(r, k, part.OneIn) || !d.offers(k) {
			continue
		}
		c := workload.Configured{Kind: k, Settings: part.Settings(r, d.Sketch)}
		if c.Settings != nil {
			d.Sketch.Used = append(d.Sketch.Used, c.Requires()...)
			drawn = append(drawn, c)
		}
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

// chooses reports whether the seed has a workload, because it is asked for or by chance.
func (d *Drawing) chooses(r *gen.Rand, k workload.Kind, oneIn int) bool {
	isLucky := oneIn > 0 && r.OneIn(oneIn)
	needsAsking := d.OnlyAsked || (k.Extra && d.NoExtras)
	return slices.Contains(d.Asked, k.Name) || (isLucky && !needsAsking)
}

// offers reports whether the server has what the workload requires with any settings.
func (d *Drawing) offers(k workload.Kind) bool {
	lacks := func(f workload.Feature) bool { return !slices.Contains(d.Sketch.Offered, f) }
	return (d.Sketch.Administered || !k.Administers) && !slices.ContainsFunc(workload.Configured{Settings: k.New()}.Requires(), lacks)
}
