package swarm

import (
	"slices"
	"time"

	"soak/chaos/scenario"
	"soak/history"
	"soak/workloads/catalogue"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

// olderProtocol is the last release whose transactions keep their epoch.
const olderProtocol = "3.9"

// load draws the workloads. It stays light: nodes and clients share one machine.
func (d *drawer) load(r *gen.Rand) {
	w := &d.s.Workloads
	producers, batch := r.Between(2, 4), gen.Pick(r, 1, 3, 5)
	// Each producer makes the 100 writes that errors-quiet needs before the first fault.
	w.Produce = scenario.Produce{Rate: 20 * producers * batch, Producers: producers, Batch: batch, ValueBytes: gen.Pick(r, 64, 256, 1024)}
	if !r.OneIn(3) {
		w.Produce.Idempotent, w.Produce.Lifetime = true, gen.Pick(r, 0, 0, 3*time.Second, 10*time.Second)
	}
	w.Consume = scenario.Consume{Readers: r.Between(1, 2)}
	if slices.Contains(d.planned.workloads, metadataWorkload) {
		w.Metadata = scenario.Metadata{Rate: 1, Clients: 2, Names: 10}
	}
	if library := gen.Pick(r, history.LibraryNames()...); d.s.Client == "" && d.Profile.Client == "" {
		d.s.Client = history.Library(library)
	}
	d.moreLoad(r)
}

// moreLoad has the workloads of the catalogue draw themselves.
func (d *drawer) moreLoad(r *gen.Rand) {
	load := catalogue.Drawing{Seed: d.seed, Asked: d.planned.workloads, OnlyAsked: true}
	load.Sketch = workload.Sketch{
		Administered: d.Offers.Administered, Retention: d.planned.cleanup == expires, Compaction: d.planned.cleanup == compacts,
	}
	if d.Offers.Groups {
		load.Sketch.Offered = append(load.Sketch.Offered, workload.Groups)
	}
	if d.Offers.Transactions {
		load.Sketch.Offered = append(load.Sketch.Offered, workload.Transactions)
	}
	if d.Offers.Shares {
		load.Sketch.Offered = append(load.Sketch.Offered, workload.ShareGroups)
	}
	older := r.OneIn(4)
	for _, c := range load.Draw() {
		if d.Simulated && !c.Simulated {
			continue
		}
		d.s.Workloads = d.s.Workloads.With(c.Name, c.Settings)
	}
	transacts := slices.Contains(d.s.Workloads.Coordinators(), history.TransactionCoordinator)
	shares := slices.Contains(d.s.Workloads.Coordinators(), history.ShareCoordinator) // the older protocol has none
	isProtocolSet := d.planned.hasOldLevels || d.Offers.Tearable || d.s.ClientProtocol != ""
	mayBeOlder := !shares && !isProtocolSet
	if transacts && older && mayBeOlder {
		d.s.ClientProtocol = olderProtocol // most applications still speak it
	}
}
