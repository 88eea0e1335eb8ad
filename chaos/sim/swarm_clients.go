package sim

import (
	"slices"
	"time"

	"soak/history"
	"soak/workloads/catalogue"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

// drawing tells the workloads what they may and what they must draw. The topics are drawn by now.
func (d *draw) drawing() *catalogue.Drawing {
	first := d.s.Topics[0]
	load := &catalogue.Drawing{
		Seed: d.seed, Simulated: true, Asked: slices.Clone(d.o.Workloads), NoExtras: d.o.Aimed,
		Sketch: workload.Sketch{
			Offered:   []workload.Feature{workload.Groups, workload.Transactions},
			Retention: first.Retention > 0 || first.RetentionBytes > 0,
		},
	}
	if d.o.Pipeline || d.o.OlderProtocol {
		load.Asked = append(load.Asked, "transactions")
	}
	if d.o.Pipeline {
		load.Sketch.Wanted = load.Sketch.Offered
	}
	return load
}

// moreClients gives half of the seeds with coordinators a client that these do not know.
func (d *draw) moreClients(r *gen.Rand) {
	d.s.Sim.Forgotten = r.OneIn(2) && len(d.s.Workloads.Coordinators()) > 0
	d.habits(r)
}

// habits draws how long clients wait, how much they send at once, and how old they are. The
// workloads keyed and admin draw their own.
func (d *draw) habits(r *gen.Rand) {
	m, w := &d.s.Sim, d.s.Workloads
	if r.OneIn(2) && w.Metadata.Clients > 2 {
		m.AdminTimeout = 7 * time.Second // a node may wait twice for the controller
	}
	// One request at a time keeps up with the load only on a quick machine.
	quick := m.LatencyMax <= time.Millisecond && m.SyncMax <= time.Millisecond && m.SlowNode == 0 && m.SpikePPM+m.DropPPM == 0
	if m.InFlight = gen.Pick(r, 0, 0, 1, 12); m.InFlight == 1 && !quick {
		m.InFlight = 0
	}
	has := func(name string) bool {
		return slices.ContainsFunc(w.Active(), func(c workload.Configured) bool { return c.Name == name })
	}
	// Transactions need the fencing of 2.5, and the faults were fitted to their protocol. Topic ids
	// came with 3.1.
	switch release := gen.Pick(r, "", "", "", "", "2.4", "2.8", "3.3"); {
	case release == "" || has("recreate") || d.o.Request != "":
	case !has("transactions") || d.s.OlderTransactions() && release != "2.4":
		d.s.ClientProtocol = release
	}
	if (has("groups") || has("transactions")) && r.OneIn(3) {
		m.CoordinatorTimeout = 7 * time.Second // a coordinator gives up a write after 5 s
	}
	if has("keyed") || d.s.RetentionCheck > 0 { // each segment that comes or goes takes its syncs, behind which writes wait
		m.SyncMax = min(m.SyncMax, 2*time.Millisecond)
	}
}

// olderProtocol is the last release whose transactions keep their epoch.
const olderProtocol = "3.9"

// coordinated draws the workloads of the catalogue, and the protocol of their transactions.
func (d *draw) coordinated(r *gen.Rand, load *catalogue.Drawing) {
	// On top of the workloads' own chances. Half of the broker is there for these two.
	for _, name := range []string{"groups", "transactions"} {
		if r.OneIn(3) && !d.o.Aimed {
			load.Asked = append(load.Asked, name)
		}
	}
	for _, c := range load.Draw() {
		d.s.Workloads = d.s.Workloads.With(c.Name, c.Settings)
	}
	older := r.OneIn(4)
	transacts := slices.Contains(d.s.Workloads.Coordinators(), history.TransactionCoordinator)
	if transacts && (older && d.o.Request == "" || d.o.OlderProtocol) {
		d.s.ClientProtocol = olderProtocol
	}
}

// requests lists what the seed's clients send. Those that change something stand twice.
func (d *draw) requests() []history.Request {
	if d.o.Request != "" {
		return []history.Request{d.o.Request}
	}
	all := append(history.Requests(), history.RequestProduce, history.RequestOffsetCommit, history.RequestEndTxn, history.RequestTxnOffsetCommit)
	return slices.DeleteFunc(all, func(r history.Request) bool {
		olderOnly := r == history.RequestAddPartitions || r == history.RequestAddOffsets
		return !d.s.Workloads.Sends(r) || r == history.RequestGroupHeartbeat || olderOnly && !d.s.OlderTransactions()
	})
}
