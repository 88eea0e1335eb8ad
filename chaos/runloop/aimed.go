package runloop

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/chaos/transition"
	"soak/history"
	"soak/workloads/gen"
)

// aimSalt keeps the draws of aimed faults apart from the run's other random choices.
const aimSalt = 0x61696d5f76310000 // "aim_v1"

// soonest is the shortest delay. So a fault comes after its transition in an exact replay too,
// where it does not wait for the event.
const soonest = time.Microsecond

// patience is how long, in ns, an optional fault waits for its transition in a cluster without
// faults, at least.
const patience = 5 * second

// aims is what the loop keeps for faults that are aimed at transitions. It is nil if none is.
type aims struct {
	watcher  *transition.Watcher
	rand     *gen.Rand
	starting []bool               // by node id: its process is there, and has not started yet
	missed   []history.Transition // of the optional faults that never met theirs
}

// aim is a step's way to its transition.
type aim struct {
	at     history.Transition // "": the step is not aimed
	delay  time.Duration
	armed  int64                // since when it waits for the transition; 0: not yet
	seen   *transition.Sighting // nil until it has come
	came   int64                // when
	missed bool
}

func (l *Loop) planAims() {
	if !slices.ContainsFunc(l.s.Faults, func(f scenario.Fault) bool { return f.AimedAt() != "" || f.KeptFor() != "" || f.Follows }) {
		return
	}
	var topics []string
	for _, t := range l.s.Topics {
		topics = append(topics, t.Name)
	}
	l.aims = &aims{watcher: transition.NewWatcher(topics, l.c.Server), rand: gen.NewRand(l.c.Seed ^ aimSalt), starting: make([]bool, l.s.Nodes+1)}
	for i := range l.faults.steps {
		st := &l.faults.steps[i]
		st.aim = aim{at: st.plan.AimedAt(), delay: st.plan.After.Draw(l.aims.rand)}
	}
}

// pinned reports whether a step comes at its recorded time, whatever the cluster does.
func (l *Loop) pinned(st *step) bool { return l.c.Exact && len(st.plan.Nodes) > 0 }

// lurks reports whether an optional fault waits for its transition. It holds no other fault up.
func (st *step) lurks() bool {
	return st.state == pending && st.plan.Optional && st.aim.at != "" && st.aim.seen == nil
}

// advanceAimed takes an aimed fault that is due from its transition to its injection.
func (l *Loop) advanceAimed(st *step) {
	a := &st.aim
	if a.armed == 0 {
		a.armed = l.now
	}
	came := a.came
	switch {
	case l.pinned(st):
		came = l.dueAt(st) + int64(st.plan.Waited)
	case a.seen == nil:
		l.awaitTransition(st)
		return
	}
	if at := came + int64(max(a.delay, soonest)); l.now < at {
		l.run.WakeAt(at)
		return
	}
	nodes := st.plan.Nodes
	if !l.pinned(st) {
		nodes = l.aimedNodes(st, *a.seen)
	}
	if len(nodes) == 0 && !st.hitsClients() { // any later moment would not be the one that was aimed at
		a.seen = nil
		l.awaitTransition(st)
		return
	}
	if a.seen != nil {
		st.fault.After = a.seen.Aim(a.came)
	}
	a.came = came
	l.inject(st, nodes)
}

// awaitTransition gives a fault up if its transition is overdue.
func (l *Loop) awaitTransition(st *step) {
	if l.faults.busy() && (!st.holds() || l.faults.disturbed()) {
		return // it may provoke the transition yet
	}
	since := l.faults.lastOver
	wait := max(l.within(targetLimit), 10*int64(l.s.ElectionInterval))
	if st.plan.Optional {
		wait = l.patience()
	}
	if st.plan.Optional && st.holds() {
		since, wait = l.faults.lastDisturbed, l.holdPatience()
	}
	if limit := max(st.aim.armed, since) + wait; l.now < limit {
		l.run.WakeAt(limit)
		return
	}
	l.miss(st, fmt.Sprintf("never fired: no %s came in %s at which %s could be struck", st.plan.When, time.Duration(l.now-st.aim.armed).Round(time.Second), st.plan.Target))
}

func (l *Loop) patience() int64 {
	return max(l.within(patience), int64(l.s.SessionTimeout+l.s.ElectionInterval))
}

// miss ends an aimed fault that has done nothing. An optional one leaves no record: it counts
// neither as a fault nor against the run.
func (l *Loop) miss(st *step, why string) {
	if !st.plan.Optional {
		l.giveUp(st, why)
		return
	}
	st.state, st.aim.missed = over, true
	if st.holds() || st.plan.Follows { // they are drawn by the dozen, and most miss
		return
	}
	if st.aim.at == "" && st.fault.Request == "" {
		l.run.Note("the optional fault %d was left out: %s", st.fault.ID, why)
		return
	}
	if st.aim.at == "" {
		l.run.Note("the optional fault %d met no %s, and was left out", st.fault.ID, st.fault.Request)
		return
	}
	l.aims.missed = append(l.aims.missed, st.aim.at)
}

// cameTooLate takes a driver's answer that a fault has done nothing: the target of an aimed one had
// ended by itself, or no request came.
func (l *Loop) cameTooLate(st *step, err error) {
	st.fault.Asked, st.fault.Nodes, st.fault.After = 0, nil, nil
	l.status.FaultsAsked--
	l.miss(st, "never injected: "+err.Error())
}

// moveOn ends the wait of the optional faults before one that begins a new group.
func (l *Loop) moveOn(first *step) {
	open := l.faults.open()
	for i := range open {
		if st := &open[i]; st.fault.ID < first.fault.ID && st.lurks() && !l.pinned(st) {
			l.miss(st, "")
		}
	}
}

// seeTransitions passes the transitions of an event to the faults that wait for them.
func (l *Loop) seeTransitions(e *history.Event) {
	l.aims.followStart(e)
	for _, s := range l.aims.watcher.See(l.now, e) {
		if l.run.Phase.Name != PhaseFaults {
			return
		}
		open := l.faults.open()
		for i := range open {
			st := &open[i]
			switch {
			case st.state == pending && st.aim.at == s.Name && st.aim.armed != 0 && st.aim.seen == nil && l.fits(st, s):
				st.aim.seen, st.aim.came = &s, l.now
			case st.fault.Until == nil && st.underWay() && st.state != healing && st.plan.KeptFor() == s.Name && s.Since >= st.fault.Asked:
				if !st.holds() || l.releases(st, s) {
					st.fault.Until = s.Aim(l.now)
					l.releaseAfter(st)
				}
			}
		}
	}
}

// fits reports whether a fault can take this instance of its transition.
func (l *Loop) fits(st *step, s transition.Sighting) bool {
	if l.pinned(st) {
		return l.now == l.dueAt(st)+int64(st.plan.Waited) && (st.target.Role != scenario.TargetEventNode || s.Node == st.plan.Nodes[0])
	}
	return st.hitsClients() || len(l.aimedNodes(st, s)) > 0
}

func (a *aims) followStart(e *history.Event) {
	set := func(node int32, is bool) {
		if node >= 1 && int(node) < len(a.starting) {
			a.starting[node] = is
		}
	}
	switch b := e.Body.(type) {
	case *history.TransitionSeen:
		if b.What == history.NodeStarting {
			set(b.Of, true)
		}
	case *history.Started:
		set(e.Node, false)
	case *history.Exit:
		set(b.Of, false)
	}
}

// aimedNodes chooses the nodes of a fault for a transition, none if it cannot strike them now.
func (l *Loop) aimedNodes(st *step, s transition.Sighting) []int32 {
	kind := st.plan.Kind
	var candidates []int32
	switch c := l.view.Of(history.TopicPartition{Topic: s.Topic, Partition: s.Partition}); {
	case moves(kind) && st.target.Role != scenario.TargetEventNode && st.target.Role != scenario.TargetEventLeader:
		return l.movesOff(st)
	case moves(kind) && len(l.faults.hitBy(moves)) > 0:
		return nil
	case st.target.Role == scenario.TargetEventNode:
		candidates = []int32{s.Node}
	case st.target.Role == scenario.TargetEventLeader && c != nil:
		candidates = []int32{c.Leader}
	case st.target.Role == scenario.TargetEventLeader:
		candidates = slices.DeleteFunc(l.view.leaders(), func(id int32) bool { return id == s.Node })
	case st.target.Role == "node":
		candidates = []int32{st.target.Node}
	default:
		return l.view.choose(st.target, kind, l.faults.hitBy(func(other string) bool { return l.clash(other, kind) }), l.aims.rand)
	}
	candidates = slices.DeleteFunc(candidates, func(id int32) bool { return !l.strikable(id, kind) })
	if len(candidates) == 0 {
		return nil
	}
	return []int32{candidates[l.aims.rand.Intn(len(candidates))]}
}

// strikable reports whether an aimed fault can strike a node. Unlike other faults it can while the
// node starts or shuts down, although the fault that has it do so is still under way.
func (l *Loop) strikable(node int32, kind string) bool {
	if node < 1 || int(node) > l.s.Nodes || node == l.lastCopy(kind) {
		return false
	}
	if chaos.Does(kind, chaos.Holding) {
		return true
	}
	// A real node of the reference broker must run to bring such a fault about, and to confirm its
	// end.
	needsNode := func(kind string) bool { return chaos.KindOf(kind).Shimmed() && !l.c.Simulated && !l.c.Outside }
	strikesStart := l.aims.starting[node] && chaos.StrikesStarting(kind) && !needsNode(kind)
	if l.view.IsDown(node) && !strikesStart {
		return false
	}
	return !slices.ContainsFunc(l.faults.open(), func(o step) bool {
		if !o.underWay() || !slices.Contains(o.fault.Nodes, node) || !l.clash(o.fault.Kind, kind) {
			return false
		}
		k := chaos.KindOf(o.fault.Kind)
		switch {
		case k.Class != chaos.Ending || k.Release != chaos.SameRelease || needsNode(k.Name) || needsNode(kind):
			return true
		case o.state == healing:
			return !chaos.StrikesStarting(kind)
		}
		return o.state != injecting || !k.Asked || !chaos.StrikesStopping(kind)
	})
}

// takeOver ends a stop whose only node an aimed fault has killed while it shut down. A stop of
// several nodes goes on for the others, and the aimed fault lasts at least as long. The node must
// not run while the record of either says that it is down.
func (l *Loop) takeOver() {
	open := l.faults.open()
	for i := range open {
		taker := &open[i]
		if taker.aim.at == "" || taker.state != active || !chaos.StrikesStopping(taker.fault.Kind) {
			continue
		}
		for k := range open {
			stop := &open[k]
			if chaos.KindOf(stop.fault.Kind).Needs != chaos.StopSignal || stop.state != active || !slices.Contains(stop.fault.Nodes, taker.fault.Nodes[0]) {
				continue
			}
			if len(stop.fault.Nodes) == 1 {
				stop.deadline, stop.released = l.now, true
			}
			taker.deadline = max(taker.deadline, stop.deadline)
		}
	}
}

// keepFor keeps an active fault beyond its time until its transition has come, or nothing has
// happened for so long that it will not.
func (l *Loop) keepFor(st *step) {
	if st.state != active || st.released || st.fault.Until != nil || l.now < st.deadline {
		return
	}
	if l.run.Phase.Name != PhaseFaults || l.c.Exact || st.plan.KeptFor() == "" || l.heldItsLongest(st) {
		return
	}
	since := l.faults.lastOver
	for _, other := range l.faults.open() {
		if other.state == healing && moves(other.plan.Kind) && !l.c.Simulated {
			st.released = true // replicas may be on their way back to the node that it holds
			return
		}
		if other.holds() && !st.holds() {
			continue
		}
		since = max(since, other.fault.Effective, other.aim.came)
		if other.state == injecting && !other.holds() || other.state == healing {
			since = l.now
		}
	}
	if l.patient() { // or two kept faults hold a majority down for as long as others come
		since = min(since, st.fault.Effective+l.patience())
	}
	// Under a fault, a transition may need a new raft leader and then a session's end.
	if l.now < since+l.patience()+int64(l.s.SessionTimeout) {
		st.deadline = l.now + lookAgain
		return
	}
	st.released = true
	if !st.plan.Optional {
		l.run.Note("fault %d, %s, was healed without its transition %s", st.fault.ID, st.fault.Words(), st.plan.KeptFor())
	}
}

// lookAgain is how soon, in ns, a fault that is kept for a transition ends after it.
const lookAgain = int64(20 * time.Millisecond)

// executed gives a fault of the executed schedule the times of its transition.
func (a aim) executed(f *scenario.Fault, loadFrom int64) {
	if a.at == "" {
		return
	}
	f.At, f.Waited, f.After = scenario.Fixed(time.Duration(a.armed-loadFrom)), time.Duration(a.came-a.armed), scenario.Exactly(a.delay)
}

// notes name the transitions that optional faults have waited for in vain.
func (a *aims) notes() []string {
	if a == nil || len(a.missed) == 0 {
		return nil
	}
	var names []string
	for _, d := range transition.All() {
		switch n := len(slices.DeleteFunc(slices.Clone(a.missed), func(t history.Transition) bool { return t != d.Name })); {
		case n == 1:
			names = append(names, string(d.Name))
		case n > 1:
			names = append(names, fmt.Sprintf("%s (%d times)", d.Name, n))
		}
	}
	return []string{"optional faults that did not meet their transition, and were left out: " + strings.Join(names, ", ")}
}
