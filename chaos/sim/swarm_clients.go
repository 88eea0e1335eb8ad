package sim

import (
	"slices"
	"time"

	"soak/workloads/catalogue"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

const saltClients = 0x636c69656e7473 // "clients"

// drawing tells the workloads what they may and what they must draw. The topics are drawn by now.
func (d *draw) drawing(seed uint64) *catalogue.Drawing {
	first := d.s.Topics[0]
	load := &catalogue.Drawing{
		Seed: seed, Simulated: true, Asked: d.o.workloads(), NoExtras: d.o.Aimed,
		Sketch: workload.Sketch{
			Offered:   []workload.Feature{workload.Groups, workload.Transactions},
			Retention: first.Retention > 0 || first.RetentionBytes > 0,
		},
	}
	if d.o.Pipeline {
		load.Sketch.Wanted = load.Sketch.Offered
	}
	return load
}

// workloads names those that every seed has.
func (o SwarmOptions) workloads() []string {
	names := slices.Clone(o.Workloads)
	add := func(name string, asked bool) {
		if asked {
			names = append(names, name)
		}
	}
	add("groups", o.Groups)
	add("transactions", o.Transactions || o.Pipeline || o.OlderProtocol)
	add("recreate", o.Recreate)
	return names
}

func (d *draw) add(drawn []workload.Configured) {
	for _, c := range drawn {
		d.s.Workloads = d.s.Workloads.With(c.Name, c.Settings)
	}
}

// moreClients draws the extra workloads. Half of the seeds with coordinators get a client that
// these do not know. A random stream of its own keeps the schedule as it is.
func (d *draw) moreClients(seed uint64, load *catalogue.Drawing) {
	r := gen.NewRand(mix(seed, saltClients))
	d.add(load.Extras(r))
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
	if has("keyed") { // each segment that comes or goes takes its syncs, behind which writes wait
		m.SyncMax = min(m.SyncMax, 2*time.Millisecond)
	}
}
