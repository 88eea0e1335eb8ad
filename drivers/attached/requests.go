package attached

import (
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/loop"
	"soak/chaos/runloop"
	"soak/chaos/scenario"
	"soak/history"
)

// coordinatorLimit is how long a fault of requests waits for a coordinator to show itself (ns).
const coordinatorLimit = 60 * second

// requestFault is a scenario's fault of requests on its way. It harms no broker, so it asks no
// guard, and comes whatever else happens to the cluster. The runner answers each Inject and Heal
// within a bound of its own.
type requestFault struct {
	plan  scenario.Fault
	stage stage // resting before and after
	over  bool
	until int64 // resting: when it gives up on its target, 0 before it is due; broken: its end
	fault history.Fault
}

func requestFaults(s *scenario.Scenario) []*requestFault {
	if s == nil {
		return nil
	}
	var out []*requestFault
	for _, f := range s.Faults {
		out = append(out, &requestFault{plan: f, fault: history.Fault{Kind: f.Kind, Target: f.Target, Request: f.Request, Trigger: "at " + f.At.String()}})
	}
	return out
}

// advanceRequests begins each fault at its time, after those before it unless it may overlap them.
// Once the load is to end, it ends them all.
func (l *Loop) advanceRequests() {
	ending, blocked := l.run.Phase.Name != runloop.PhaseSteady, false
	for _, r := range l.requests {
		switch {
		case r.over:
		case r.stage == resting && ending:
			l.giveUpRequests(r, "the load was over")
		case r.stage == resting && !l.preparing && (!blocked || r.plan.Overlap) && l.now >= l.loadFrom+int64(r.plan.At.In(l.c.Plan.ElectionInterval)):
			l.injectRequests(r)
		case r.stage == broken && (ending || l.now >= r.until):
			l.healRequests(r)
		}
		blocked = blocked || !r.over
	}
}

func (l *Loop) injectRequests(r *requestFault) {
	nodes := l.c.Brokers
	if r.plan.Target != scenario.TargetAll {
		id, known := l.coordinators.Of(history.Coordinator(r.plan.Target))
		if !known || l.view.IsSilent(id) {
			l.awaitCoordinator(r)
			return
		}
		nodes = []int32{id}
	}
	l.view.told++
	f := &r.fault
	r.stage, f.ID, f.Nodes, f.Role, f.Asked = injecting, l.view.told, slices.Clone(nodes), r.plan.Target, l.now
	l.run.Emit(runloop.Inject{Spec: chaos.Spec{ID: f.ID, Kind: f.Kind, Nodes: slices.Clone(nodes), Parameters: r.plan.Parameters}})
}

func (l *Loop) awaitCoordinator(r *requestFault) {
	switch {
	case r.until == 0:
		r.until = l.now + coordinatorLimit
	case l.now >= r.until:
		l.giveUpRequests(r, fmt.Sprintf("no broker was %s in %s", r.plan.Target, time.Duration(coordinatorLimit)))
	}
}

func (l *Loop) giveUpRequests(r *requestFault, why string) {
	l.view.told++
	r.over, r.fault.ID, r.fault.Error = true, l.view.told, "never injected: "+why
	l.run.Emit(runloop.Record{Fault: r.fault})
}

func (l *Loop) healRequests(r *requestFault) {
	loop.EndWithLoad(&r.fault, l.now, r.until)
	r.stage, r.fault.HealAsked = healing, l.now
	l.run.Emit(runloop.Heal{ID: r.fault.ID})
}

// requestAt is the fault with this id if it is in this stage, else nil.
func (l *Loop) requestAt(id int, s stage) *requestFault {
	if i := slices.IndexFunc(l.requests, func(r *requestFault) bool { return r.fault.ID == id && r.stage == s }); i >= 0 {
		return l.requests[i]
	}
	return nil
}

func (l *Loop) requestInjected(in runloop.FaultInjected) {
	r := l.requestAt(in.ID, injecting)
	if r == nil {
		return
	}
	r.fault.Evidence = append(r.fault.Evidence, in.Evidence...)
	if in.Err != nil {
		r.fault.Error = in.Err.Error()
	} else {
		r.stage, r.fault.Effective, r.until = broken, l.now, l.now+int64(l.c.Plan.Window(r.plan, false))
	}
	if in.Err != nil || l.run.Phase.Name != runloop.PhaseSteady {
		l.healRequests(r)
	}
}

func (l *Loop) requestHealed(in runloop.FaultHealed) {
	r := l.requestAt(in.ID, healing)
	if r == nil {
		return
	}
	r.stage, r.over, r.fault.Evidence = resting, true, append(r.fault.Evidence, in.Evidence...)
	if in.Err != nil {
		r.fault.Error = in.Err.Error()
	} else {
		r.fault.Healed = l.now
	}
	l.run.Emit(runloop.Record{Fault: r.fault})
}

// requestsUnderWay are copies of the faults of requests that have begun and not ended.
func (l *Loop) requestsUnderWay() []history.Fault {
	var out []history.Fault
	for _, r := range l.requests {
		if r.stage != resting {
			out = append(out, loop.Snapshot(r.fault))
		}
	}
	return out
}

// requestsHealed is when the last of them ended, 0 if none has.
func (l *Loop) requestsHealed() (last int64) {
	for _, r := range l.requests {
		last = max(last, r.fault.Healed)
	}
	return last
}

func (l *Loop) requestsProven() (n int) {
	for _, r := range l.requests {
		if r.fault.Proven() {
			n++
		}
	}
	return n
}
