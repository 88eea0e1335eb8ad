package sim

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
	"soak/workloads/catalogue"
)

// olderProtocol is the last release whose transactions keep their epoch.
const olderProtocol = "3.9"

// coordinated draws the workloads that may need coordinators, and fits the faults to them. A random
// stream of its own keeps the other seeds as they are.
func (d *draw) coordinated(r *draw, load *catalogue.Drawing) {
	// On top of the workloads' own chances. Half of the broker is there for these two.
	for _, name := range []string{"groups", "transactions"} {
		if r.one(3) && !d.o.Aimed {
			load.Asked = append(load.Asked, name)
		}
	}
	drawn, older := load.Coordinated(r.Rand)
	d.add(append(drawn, load.Others()...))
	transacts := slices.Contains(d.s.Workloads.Coordinators(), history.TransactionCoordinator)
	if transacts && (older && d.o.Request == "" || d.o.OlderProtocol) {
		d.s.ClientProtocol = olderProtocol
	}
	d.aimAtCoordinators(r)
	if d.s.OlderTransactions() { // a late request would tear them on a correct broker, too
		d.s.Faults = slices.DeleteFunc(d.s.Faults, scenario.Fault.Delays)
		if d.s.Liveness.Others == chaos.Pause {
			d.s.Liveness.Others = chaos.Kill
		}
	}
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
		single := f.Target != scenario.TargetAll && !strings.Contains(f.Target, "+") && chaos.KindOf(f.Kind).Targets != chaos.Clients
		if single && f.Overlap && f.When == "" && r.one(3) {
			f.Target = string(pick(r, roles...))
		}
	}
}

// requestKinds are the faults of requests. They have no Turn, and come on top of a schedule.
func requestKinds() []string { return chaos.Offering(chaos.Tap).Kinds() }

// requestFaults adds faults of requests to two thirds of the busy seeds with coordinators, and to
// one in eight of the others. Kinds that were asked for come in every seed.
func (d *draw) requestFaults(r *draw, asked []string) {
	kinds, coordinated := asked, len(d.s.Workloads.Coordinators()) > 0
	if asked == nil {
		if len(d.s.Faults) == 0 || d.count == 0 || coordinated && r.one(3) || !coordinated && !r.one(8) {
			return
		}
		kinds = requestKinds()
		if d.s.OlderTransactions() {
			kinds = slices.DeleteFunc(kinds, arrivesLate)
		}
	}
	if len(kinds) == 0 {
		return
	}
	requests := d.requests()
	begin, end := 2*time.Second, d.o.Length*4/5
	for range r.in(1, max(1, int(d.o.Length/(4*time.Second)))) {
		f := scenario.Fault{Kind: pick(r, kinds...), Target: scenario.TargetAll, Overlap: true, Brief: true}
		f.At, f.For = scenario.Fixed(begin+r.part(end-begin)), scenario.Fixed(r.scaled(500*time.Millisecond, d.o.Length/6+2*time.Second))
		f.Request, f.Every = pick(r, requests...), pick(r, 0, 300*time.Millisecond, time.Second, time.Second)
		if arrivesLate(f.Kind) {
			f.By = r.scaled(10*time.Millisecond, f.For.Fixed)
			f.Jitter = pick(r, 0, f.By, 500*time.Millisecond)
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
