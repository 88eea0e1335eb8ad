package sim

import (
	"slices"
	"time"

	"soak/history"
	"soak/workloads/gen"
	"soak/workloads/recreate"
	"soak/workloads/sticky"
)

const saltClients = 0x636c69656e7473 // "clients"

// moreClients gives a third of the seeds topics that are created again, and a third clients that
// stay with their node. Half of those with coordinators get a client that these do not know. A
// random stream of its own keeps the schedule as it is.
func (d *draw) moreClients(seed uint64) {
	r := &draw{Rand: gen.NewRand(mix(seed, saltClients))}
	withRecreate, withSticky := r.one(3), r.one(3)
	w := &d.s.Workloads
	if withSticky && !d.o.Aimed {
		*w = w.With("sticky", &sticky.Settings{Every: pick(r, 250*time.Millisecond, 500*time.Millisecond)})
	}
	if withRecreate && !d.o.Aimed || d.o.Recreate {
		life := pick(r, 300*time.Millisecond, time.Second, time.Second, 4*time.Second)
		*w = w.With("recreate", &recreate.Settings{Topics: r.in(1, 2), Partitions: int32(r.in(1, 4)), Life: life, Offsets: slices.Contains(w.Coordinators(), history.GroupCoordinator)})
	}
	d.s.Sim.Forgotten = r.one(2) && len(w.Coordinators()) > 0
}
