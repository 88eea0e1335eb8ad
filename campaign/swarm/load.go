package swarm

import (
	"cmp"
	"time"

	"soak/chaos/scenario"
	"soak/history"
	"soak/workloads/groups"
	"soak/workloads/offsets"
	"soak/workloads/recreate"
	"soak/workloads/sticky"
	"soak/workloads/transactions"
)

// olderProtocol is the last release whose transactions keep their epoch.
const olderProtocol = "3.9"

// cluster draws the nodes. No fault hits a controller of its own, so one is enough.
func (d *drawer) cluster(r dice) {
	nodes, apart := pick(r, 3, 3, 4), r.one(2)
	d.s.Nodes = cmp.Or(d.Asked.Nodes, nodes)
	if apart && d.Profile.HasRoles() {
		d.s.Controllers = 1
	}
	d.s.Draw.Thresholds = !r.one(4) // the server's own have paths of their own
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
	if r.one(3) { // some topics outlive a node's absence, and others come and go within it
		*w = w.With("recreate", &recreate.Settings{Topics: r.in(1, 3), Partitions: pick[int32](r, 1, 3, 8), Life: pick(r, 3*time.Second, 6*time.Second, 15*time.Second)})
	}
	if r.one(3) {
		*w = w.With("sticky", &sticky.Settings{Every: pick(r, 250*time.Millisecond, 500*time.Millisecond)})
	}
	d.coordinated(d.stream("coordinators"))
}

func (d *drawer) coordinated(r dice) {
	w := &d.s.Workloads
	members, commits, transacts, older := r.one(3), r.one(4), r.one(3), r.one(4)
	d.commits = (members || commits) && d.Offers.Groups
	if members && d.Offers.Groups {
		*w = w.With("groups", drawGroups(r))
	}
	if commits && d.Offers.Groups {
		*w = w.With("offsets", &offsets.Settings{
			Groups: pick(r, 8, 24), Roaming: 2, Every: pick(r, time.Second, 2*time.Second), Wait: time.Minute, Queue: time.Second,
		})
	}
	if transacts && d.Offers.Transactions {
		*w = w.With("transactions", drawTransactions(r, d.Offers.Groups))
		if older && !d.Offers.Tearable && d.s.ClientProtocol == "" {
			d.s.ClientProtocol = olderProtocol // most applications still speak it
		}
	}
}

// tearable reports whether a late request would tear one of the run's transactions.
func (d *drawer) tearable() bool {
	return d.s.OlderTransactions() || d.Offers.Tearable && d.s.Workloads.Sends(history.RequestEndTxn)
}

// drawGroups always has a classic group: an older release leaves kip-848 out.
func drawGroups(r dice) *groups.Settings {
	s := &groups.Settings{
		Flavours: some(r, r.in(1, 2), []groups.Flavour{groups.KafkaGo, groups.Eager, groups.Cooperative, groups.Static}),
		Topics:   1, Members: r.in(2, 3), ChangeEvery: pick(r, 0, 3*time.Second, 5*time.Second, 10*time.Second), Session: pick(r, 3*time.Second, 6*time.Second),
	}
	if r.one(2) {
		s.Flavours = append(s.Flavours, groups.KIP848)
	}
	return s
}

func drawTransactions(r dice, withGroups bool) *transactions.Settings {
	s := &transactions.Settings{
		Producers: pick(r, 3, 5, 12), Partitions: int32(r.in(3, 8)), Writes: r.in(2, 3), AtOnce: r.one(2), Batch: r.in(1, 3), ValueBytes: 128,
		Pause: pick(r, 50*time.Millisecond, 150*time.Millisecond), Aborts: pick(r, 30, 50),
		Timeout: 10 * time.Second, DeliveryTimeout: pick(r, 3*time.Second, 5*time.Second),
		FenceEvery: pick(r, 0, 6*time.Second, 12*time.Second), AbandonEvery: pick(r, 0, 30*time.Second), Readers: 1,
	}
	if r.one(2) && withGroups {
		s.Pipeline = 2
	}
	return s
}
