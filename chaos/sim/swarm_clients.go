package sim

import (
	"slices"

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
}
