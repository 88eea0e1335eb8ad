package sim

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
	"soak/workloads/groups"
	"soak/workloads/transactions"
)

// olderProtocol is the last release whose transactions keep their epoch.
const olderProtocol = "3.9"

// coordinated gives a quarter of the seeds consumer groups, and a quarter transactions. Their load
// is light: what matters is where faults meet it. A random stream of its own keeps the other seeds
// as they are.
func (d *draw) coordinated(r *draw) {
	w := &d.s.Workloads
	withGroups, withTransactions, older := r.one(4), r.one(4), r.one(4)
	if withGroups || d.o.Groups {
		*w = w.With("groups", r.groups())
	}
	if withTransactions || d.o.Transactions || d.o.Pipeline || d.o.OlderProtocol {
		settings := r.transactions(d.o.Pipeline)
		if input := d.s.Topics[0]; !d.o.Pipeline && (input.Retention > 0 || input.RetentionBytes > 0) {
			settings.Pipeline = 0 // no checker knows whether it skipped what retention has deleted
		}
		*w = w.With("transactions", settings)
		if older && d.o.Request == "" || d.o.OlderProtocol {
			d.s.ClientProtocol = olderProtocol
		}
	}
	d.aimAtCoordinators(r)
	if d.s.OlderTransactions() { // a late request would tear them on a correct broker, too
		d.s.Faults = slices.DeleteFunc(d.s.Faults, scenario.Fault.Delays)
		if d.s.Liveness.Others == chaos.Pause {
			d.s.Liveness.Others = chaos.Kill
		}
	}
}

func (d *draw) groups() *groups.Settings {
	flavours := []groups.Flavour{groups.Eager, groups.Cooperative, groups.Static}
	first := d.Intn(len(flavours))
	s := &groups.Settings{
		Flavours: []groups.Flavour{flavours[first]}, Topics: 1, Members: d.in(2, 3),
		ChangeEvery: pick(d, 0, 2*time.Second, 2*time.Second, 5*time.Second), Session: pick(d, 2*time.Second, 3*time.Second, 6*time.Second),
	}
	if d.one(4) {
		s.Flavours = append(s.Flavours, flavours[(first+1)%len(flavours)])
	}
	return s
}

func (d *draw) transactions(pipeline bool) *transactions.Settings {
	s := &transactions.Settings{
		Producers: d.in(1, 3), Partitions: int32(d.in(2, 3)), AtOnce: d.one(3), Batch: d.in(1, 3), ValueBytes: 128,
		Pause: pick(d, 100*time.Millisecond, 200*time.Millisecond), Aborts: pick(d, 30, 50), Compression: []transactions.Codec{"none"},
		Timeout: pick(d, 4*time.Second, 10*time.Second), DeliveryTimeout: pick(d, 2*time.Second, 5*time.Second),
		FenceEvery: pick(d, 0, 4*time.Second, 12*time.Second), AbandonEvery: pick(d, 0, 15*time.Second), Readers: 1,
	}
	s.Writes = d.in(2, int(s.Partitions))
	if d.one(3) || pipeline {
		s.Pipeline = 2
	}
	return s
}

// aimAtCoordinators turns a third of the faults of single nodes to the load's coordinators. Faults
// that wait for a moment, and the seeds that have only such, keep their targets.
func (d *draw) aimAtCoordinators(r *draw) {
	roles := d.s.Workloads.Coordinators()
	if len(roles) == 0 {
		return
	}
	for i := range d.s.Faults {
		f := &d.s.Faults[i]
		single := f.Target != scenario.TargetAll && !strings.Contains(f.Target, "+") && f.Kind != chaos.ClientCrash
		if single && f.Overlap && f.When == "" && r.one(3) {
			f.Target = string(pick(r, roles...))
		}
	}
}

// requestKinds are the faults of requests. They have no Turn, and come on top of a schedule.
func requestKinds() []string {
	return []string{chaos.RequestLate, chaos.RequestDrop, chaos.AnswerDrop}
}

// requestFaults adds faults of requests to two thirds of the busy seeds with coordinators, and to
// one in eight of the others. Kinds that were asked for come in every seed.
func (d *draw) requestFaults(r *draw, asked []string) {
	kinds, coordinated := asked, len(d.s.Workloads.Coordinators()) > 0
	if asked == nil {
		if len(d.s.Faults) == 0 || coordinated && r.one(3) || !coordinated && !r.one(8) {
			return
		}
		kinds = requestKinds()
		if d.s.OlderTransactions() {
			kinds = slices.DeleteFunc(kinds, func(kind string) bool { return kind == chaos.RequestLate })
		}
	}
	if len(kinds) == 0 {
		return
	}
	requests := d.requests()
	begin, end := 2*time.Second, d.o.Length*4/5
	for range r.in(1, max(1, int(d.o.Length/(8*time.Second)))) {
		f := scenario.Fault{Kind: pick(r, kinds...), Target: scenario.TargetAll, Overlap: true, Brief: true}
		f.At, f.For = scenario.Fixed(begin+r.part(end-begin)), scenario.Fixed(r.scaled(500*time.Millisecond, d.o.Length/6+time.Second))
		f.Request, f.Every = pick(r, requests...), pick(r, 0, 300*time.Millisecond, time.Second, time.Second)
		if f.Kind == chaos.RequestLate {
			f.By = r.scaled(10*time.Millisecond, 6*time.Second)
			f.Jitter = pick(r, 0, f.By, time.Second)
		}
		d.s.Faults = append(d.s.Faults, f)
	}
	slices.SortStableFunc(d.s.Faults, func(a, b scenario.Fault) int { return cmp.Compare(a.At.Fixed, b.At.Fixed) })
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
