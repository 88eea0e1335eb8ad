package swarm

import (
	"cmp"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
	"soak/workloads/catalogue"
	"soak/workloads/workload"
)

// olderProtocol is the last release whose transactions keep their epoch.
const olderProtocol = "3.9"

// cluster draws the nodes. No fault hits a controller of its own, so one is enough.
func (d *drawer) cluster(r dice) {
	nodes, apart := pick(r, 3, 3, 4), r.one(2)
	d.s.Nodes = cmp.Or(d.Asked.Nodes, min(nodes, cmp.Or(d.Profile.Nodes, nodes)))
	if apart && d.Profile.HasRoles() {
		d.s.Controllers = 1
	}
	d.s.Draw.Thresholds = !r.one(4) // the server's own have paths of their own
	d.s.Draw.Extremes = len(d.Profile.Settings.Extremes) > 0 && d.stream("extremes").one(2)
	_, hasMoreFeatures := d.Profile.Extras[chaos.ExtraFamilies]
	d.s.AllFeatures = hasMoreFeatures && d.stream("features").one(3)
}

// topics draws one that keeps all its records, and up to two of another sort.
func (d *drawer) topics(r dice) {
	add := func(names []string, partitions int) *scenario.Topic {
		t := scenario.Topic{Name: pick(r, names...), Partitions: int32(partitions)}
		replicas := pick(r, 3, 3, 3, d.s.Nodes)
		if len(d.s.Topics) > 0 && r.one(3) { // it takes no writes while one of its nodes is away
			replicas = 2
		}
		t.Replication = int16(min(cmp.Or(d.Defaults.Replication, max(replicas, d.Defaults.MinISR)), d.s.Nodes))
		t.MinInsyncReplicas = min(int16(cmp.Or(d.Defaults.MinISR, 2)), t.Replication)
		d.s.Topics = append(d.s.Topics, t)
		return &d.s.Topics[len(d.s.Topics)-1]
	}
	add([]string{"orders", "shop.orders", "shop_orders-v1.2"}, pick(r, 1, 3, 4, 6, 12))
	if r.one(3) { // many partitions change their leader at once, and no later write helps a forgotten one
		t := add([]string{"archive", "shop.archive"}, pick(r, 12, 60, 150))
		t.Idle = r.between(6*time.Second, 15*time.Second)
		if d.s.Draw.Thresholds { // each write rolls a segment then: ten a second leave no time for a restart
			t.Idle = max(t.Idle, time.Duration(t.Partitions)*400*time.Millisecond)
		}
	}
	if r.one(3) {
		t := add([]string{"events", "shop.events"}, r.in(1, 3))
		t.Retention, t.SegmentBytes = r.between(4*time.Second, 15*time.Second), 1<<20
		d.s.RetentionCheck = time.Second
	}
}

// load draws the workloads. It stays light: nodes and clients share one machine.
func (d *drawer) load(r dice) {
	w := &d.s.Workloads
	producers, batch := r.in(2, 4), pick(r, 1, 3, 5)
	// Each producer makes the 100 writes that errors-quiet needs before the first fault.
	w.Produce = scenario.Produce{Rate: 20 * producers * batch, Producers: producers, Batch: batch, ValueBytes: pick(r, 64, 256, 1024)}
	if !r.one(3) {
		w.Produce.Idempotent, w.Produce.Lifetime = true, pick(r, 0, 0, 3*time.Second, 10*time.Second)
	}
	w.Consume = scenario.Consume{Readers: r.in(1, 2)}
	if r.one(3) {
		w.Metadata = scenario.Metadata{Rate: 1, Clients: 2, Names: 10}
	}
	if library := pick(r, history.LibraryNames()...); d.s.Client == "" && d.Profile.Client == "" {
		d.s.Client = history.Library(library)
	}
	d.moreLoad(r)
}

// moreLoad has the workloads of the catalogue draw themselves.
func (d *drawer) moreLoad(r dice) {
	load := catalogue.Drawing{Seed: d.seed, Sketch: workload.Sketch{Administered: d.Offers.Administered}}
	if d.Offers.Groups {
		load.Sketch.Offered = append(load.Sketch.Offered, workload.Groups)
	}
	if d.Offers.Transactions {
		load.Sketch.Offered = append(load.Sketch.Offered, workload.Transactions)
	}
	if d.Offers.Shares {
		load.Sketch.Offered = append(load.Sketch.Offered, workload.ShareGroups)
	}
	extras := load.Extras(r.Rand)
	coordinated, older := load.Coordinated(d.stream("coordinators").Rand)
	for _, c := range slices.Concat(extras, coordinated, load.Others()) {
		d.s.Workloads = d.s.Workloads.With(c.Name, c.Settings)
		d.commits = d.commits || slices.Equal(c.Requires(), []workload.Feature{workload.Groups})
	}
	transacts := slices.Contains(d.s.Workloads.Coordinators(), history.TransactionCoordinator)
	shares := slices.Contains(d.s.Workloads.Coordinators(), history.ShareCoordinator) // the older protocol has none
	if transacts && older && !shares && !d.Offers.Tearable && d.s.ClientProtocol == "" {
		d.s.ClientProtocol = olderProtocol // most applications still speak it
	}
}

// tearable reports whether a late request would tear one of the run's transactions.
func (d *drawer) tearable() bool {
	return d.s.OlderTransactions() || d.Offers.Tearable && d.s.Workloads.Sends(history.RequestEndTxn)
}
