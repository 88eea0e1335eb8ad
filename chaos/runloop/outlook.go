package runloop

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

const (
	// What the last phases usually take, as scenario.Expected has it.
	toRecover, toDrain = 3 * time.Second, 3 * time.Second
	// worthTelling is the length from which on a wait is named.
	worthTelling = 5 * second
)

// outlook estimates the rest of the run, and completes "waiting for …" if something is overdue. An
// estimate that has stopped falling is none, so it is 0 then.
func (l *Loop) outlook() (left time.Duration, overdue string) {
	spent := time.Duration(l.now - l.run.Phase.Since)
	switch l.run.Phase.Name {
	case PhaseStart:
		if spent < time.Duration(2*worthTelling) {
			return l.s.Expected(), ""
		}
		return 0, "the cluster to start"
	case PhaseSteady, PhaseFaults:
		return l.loadOutlook()
	case PhaseLiveness, PhaseHeal, PhaseRecover:
		switch awaited, _ := l.awaitedService(); {
		case l.serving.stop != nil:
			return 0, "the cluster, which has stopped serving, to restart"
		case awaited != "":
			return 0, awaited
		case spent < toRecover:
			return toRecover + toDrain - spent, ""
		case l.run.Phase.Name == PhaseLiveness:
			return 0, "the core to serve"
		case l.run.Phase.Name == PhaseHeal:
			return 0, l.awaitedFault(0)
		}
		if silent := l.polls.silent(l.run.Phase.Since - 1); len(silent) > 0 {
			return 0, "a response of " + l.silentWords(silent)
		}
		return 0, l.awaitedHealth()
	case PhaseDrain:
		if spent < toDrain {
			return toDrain - spent, ""
		}
		return 0, l.run.Final.WaitsFor()
	}
	return 0, ""
}

func (l *Loop) awaitsWorkloads() bool {
	clockHeld := l.lengthy && l.counted >= l.s.Steady
	return l.preparing && (clockHeld || l.counted > l.s.Steady)
}

// waitLimit is when the run gives up what is overdue, at the latest; 0 if that is not known.
func (l *Loop) waitLimit() int64 {
	if _, limit := l.awaitedService(); limit != 0 {
		return limit
	}
	switch since := l.run.Phase.Since; l.run.Phase.Name {
	case PhaseStart:
		if l.launched == 0 {
			return since + launchLimit
		}
		return l.launched + l.within(startLimit)
	case PhaseSteady, PhaseFaults:
		return l.loadLimit()
	case PhaseLiveness:
		return cmp.Or(l.core.result.From, since+answerLimit+healLimit) + l.core.result.Bound
	case PhaseHeal:
		return since + l.within(healLimit)
	case PhaseRecover:
		if l.serving.stop != nil {
			return max(l.driverLimit(), l.faults.lastOver) + l.resumeWithin()
		}
		return since + l.recoverBound()
	}
	return l.run.Final.Limit(l.run.Phase.Since, l.serving.stop != nil)
}

// loadLimit falls back on the end of the load, which ends all waits of the schedule.
func (l *Loop) loadLimit() int64 {
	switch {
	case l.awaitsWorkloads():
		return l.readyBy
	case l.driverLimit() != 0:
		return l.driverLimit()
	case l.held():
		return 0
	}
	for _, st := range l.faults.open() {
		healthyBy := max(l.dueAt(&st), l.faults.lastOver) + l.within(wholeLimit)
		if st.state == pending && !l.faults.busy() && !l.view.whole() && l.now < healthyBy {
			return min(healthyBy, l.loadEnd())
		}
	}
	return l.loadEnd()
}

// driverLimit is the deadline of a fault that is being injected or healed; 0 if there is none.
func (l *Loop) driverLimit() (limit int64) {
	for _, st := range l.faults.open() {
		if st.state == injecting && !st.holds() || st.state == healing {
			limit = max(limit, st.deadline)
		}
	}
	return limit
}

// keepOutlookFresh asks for a tick each second. The loop learns the time only from its inputs, and
// a wait may have none. Nobody watches a simulation wait.
func (l *Loop) keepOutlookFresh() {
	if !l.c.Simulated {
		l.run.WakeAt(l.now + second)
	}
}

func (l *Loop) loadOutlook() (left time.Duration, overdue string) {
	elapsed := time.Duration(l.now - l.loadFrom)
	load := time.Duration(l.s.Intervals-l.counted) * l.s.ElectionInterval
	switch {
	case l.s.Duration > 0:
		load = l.s.Duration - elapsed
	case load > 0 && !l.c.Outside && l.now > max(l.lastHit, l.loadFrom)+int64(l.s.ElectionInterval)+worthTelling:
		return 0, "an active controller's next check"
	case !l.faults.finished():
		load = max(load, l.scheduled-elapsed)
	}
	switch awaited, _ := l.awaitedService(); {
	case awaited != "":
		return 0, awaited
	case l.awaitsWorkloads():
		return 0, "the workloads to start"
	case load > 0:
		return load + toRecover + toDrain, l.awaitedFault(worthTelling)
	case l.held():
		return 0, ""
	}
	return 0, l.awaitedFault(0)
}

// awaitedFault says what the schedule has been waiting for, for so long at least; "" if nothing.
func (l *Loop) awaitedFault(least int64) (what string) {
	open := l.faults.open()
	for i := range open {
		st := &open[i]
		switch f := &st.fault; {
		case st.state == injecting && l.now >= f.Asked+least:
			return fmt.Sprintf("the effect of fault %d", f.ID)
		case st.state == healing && l.now >= f.HealAsked+least:
			if down := slices.IndexFunc(f.Nodes, l.view.IsDown); down >= 0 {
				return fmt.Sprintf("n%d to start", f.Nodes[down])
			}
			return fmt.Sprintf("fault %d to be healed", f.ID)
		case what != "": // a driver's silence explains more than these
		case st.state == active && least == 0 && st.plan.Until != "" && !st.released:
			what = fmt.Sprintf("fault %d to bring about %s", f.ID, st.plan.Until)
		case st.state == active && least == 0:
			what = fmt.Sprintf("the end of fault %d", f.ID)
		case st.state == pending && !l.faults.busy() && l.now >= max(l.dueAt(st), l.faults.lastOver)+least:
			what = fmt.Sprintf("%s before fault %d", l.awaitedBefore(st), f.ID)
		}
	}
	return what
}

func (l *Loop) awaitedBefore(st *step) string {
	switch {
	case !l.view.whole():
		return l.awaitedHealth()
	case st.plan.When != "" && !st.fired:
		return st.plan.When
	case st.waiting != 0:
		return "a node to be " + st.plan.Target
	}
	return "the cluster to settle"
}

// awaitedHealth names the first thing that keeps the cluster from being healthy.
func (l *Loop) awaitedHealth() string {
	v := &l.view
	switch down := v.firstDown(); {
	case down != 0:
		return fmt.Sprintf("n%d to start", down)
	case v.leader == 0 && !v.raftUnseen:
		return "an active controller"
	case len(v.Silent) > 0:
		return "a response of " + l.silentWords([]string{fmt.Sprint("n", v.Silent[0])})
	case !v.led():
		return "a leader of " + l.leaderless()
	}
	for _, p := range v.Partitions {
		c := v.Of(p)
		if out := slices.IndexFunc(c.Replicas, func(id int32) bool { return !slices.Contains(c.ISR, id) }); out >= 0 {
			return fmt.Sprintf("n%d to join the ISR of %s", c.Replicas[out], p)
		}
	}
	return "a reassignment to complete"
}
