package runloop

import (
	"iter"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/chaos/situation"
	"soak/history"
)

// situations is what the loop keeps for faults that wait for one. It is nil if none does.
type situations struct {
	situation.Timeline
	writes map[situation.Partition][]*history.Operation // since the faults under way began
}

func waits(f scenario.Fault) bool { return f.Until != "" && f.KeptFor() == "" || f.Awaited() != "" }

// newSituations: an exact schedule has the times at which its situations came.
func (l *Loop) newSituations() *situations {
	if l.c.Exact || !slices.ContainsFunc(l.s.Faults, waits) {
		return nil
	}
	s := &situations{writes: map[situation.Partition][]*history.Operation{}}
	s.Bounds, s.Nodes, s.Topics = situation.BoundsOf(l.s.SessionTimeout, l.s.ElectionInterval, l.c.Server), l.s.Nodes, l.Topics()
	s.Controllers = l.s.Controllers
	s.Writes = func(p situation.Partition) iter.Seq[*history.Operation] { return slices.Values(s.writes[p]) }
	return s
}

func (l *Loop) keepWrite(op *history.Operation) {
	switch s := l.situations; {
	case s == nil || op.Produce == nil || op.HasWeakAcks():
	case l.faults.busy():
		p := situation.Partition{Topic: op.Produce.Topic, Number: op.Produce.Partition}
		s.writes[p] = append(s.writes[p], op)
	default:
		clear(s.writes)
	}
}

// shown reports whether a fault under way that was asked for since an instant shows a situation.
// It looks five times a second, as a look may go through all kept writes.
func (l *Loop) shown(st *step, name history.Situation, since int64) bool {
	if l.now < st.nextLook {
		l.run.WakeAt(st.nextLook)
		return false
	}
	st.nextLook = l.now + pollEvery
	l.run.WakeAt(st.nextLook)
	t := &l.situations.Timeline
	t.Now, t.Faults = l.now, t.Faults[:0]
	for i := range l.faults.steps[:l.faults.reached] {
		t.Faults = append(t.Faults, &l.faults.steps[i].fault)
	}
	d, _ := situation.Of(name)
	return slices.ContainsFunc(t.Faults, func(f *history.Fault) bool {
		if !f.Proven() || f.HealAsked != 0 || f.Asked < since {
			return false
		}
		_, ok := d.Shown(t, f)
		return ok
	})
}

// hopeless reports whether a situation is overdue: for longer than the cluster's time-outs explain,
// no fault has begun or ended.
func (l *Loop) hopeless(since int64) bool {
	since = max(since, l.faults.lastOver)
	for _, other := range l.faults.open() {
		if other.state == injecting || other.state == healing {
			return false
		}
		since = max(since, other.fault.Effective)
	}
	return l.now-since >= int64(l.situations.Bounds.Patience)
}

// awaitStart fires a due fault when its situation has come, or gives it up.
func (l *Loop) awaitStart(st *step) {
	switch name := st.plan.Awaited(); {
	case l.shown(st, name, 0):
		st.fired, st.waiting = true, l.now
	case l.hopeless(st.waiting):
		l.giveUp(st, "never fired: no "+string(name)+" came in "+time.Duration(l.now-st.waiting).Round(time.Second).String())
	}
}

// awaitEnd keeps an active fault until one interval after its situation, so that clients meet it.
func (l *Loop) awaitEnd(st *step) {
	switch {
	case l.situations == nil || st.plan.Until == "" || st.plan.KeptFor() != "" || st.released || st.state != active || l.run.Phase.Name != PhaseFaults:
		return
	case l.shown(st, st.plan.Until, st.fault.Asked):
		st.released = true
	case l.now >= st.fault.Effective+int64(l.s.Window(st.plan, st.fault.OnRaftLeader)) && l.hopeless(0):
		st.released = true
		l.run.Note("fault %d, %s, was healed without its situation %s", st.fault.ID, st.fault.Words(), st.plan.Until)
	}
	st.deadline = max(st.deadline, l.now+int64(l.s.ElectionInterval))
}

// clientsSettle is how long clients take to find their leaders after nodes have restarted. Once a
// majority is away, the last replica may no longer tell them that it leads.
const clientsSettle = 4 * time.Second

// rest is the time without faults that a fault needs before it.
func (l *Loop) rest(st *step) time.Duration {
	least := max(l.s.ElectionInterval/2, l.mixedTime(st), st.plan.Rest)
	if l.situations == nil {
		return least
	}
	if d, _ := situation.Of(st.plan.Until); d.Timed {
		return max(least, l.situations.Bounds.Rest)
	}
	if st.plan.Until == history.LastReplicaDown {
		return max(least, clientsSettle)
	}
	return least
}

// mixedTime is how long two releases serve side by side before the next node changes its own: two
// thirds of the planned distance. Slow restarts would otherwise use up all of it. An executed
// schedule has its real times.
func (l *Loop) mixedTime(st *step) time.Duration {
	before := l.step(st.fault.ID - 1)
	if before == nil || before.plan.Kind != st.plan.Kind {
		return 0
	}
	if chaos.KindOf(st.plan.Kind).Release == chaos.SameRelease || len(st.plan.Nodes) > 0 {
		return 0
	}
	planned := st.plan.At.In(l.s.ElectionInterval) - before.plan.At.In(l.s.ElectionInterval)
	return planned * 2 / 3
}

// waitingTime is how much longer situations may make the schedule.
func (l *Loop) waitingTime() (all time.Duration) {
	if l.situations == nil {
		return 0
	}
	for _, f := range l.s.Faults {
		if waits(f) {
			all += 2 * l.situations.Bounds.Patience
		}
	}
	return all
}

// awaitsSurvivor reports whether a fault that leaves one replica alone should wait until that node
// leads a partition again. Without dedicated controllers nobody could elect it afterwards, and no
// write would reach it.
func (l *Loop) awaitsSurvivor(st *step, since int64) bool {
	spared := func(id int32) bool { return !slices.Contains(st.target.Nodes, id) }
	limit := since + wholeLimit
	if !l.c.Outside || l.s.Controllers > 0 || st.plan.Until != history.LastReplicaDown || l.now >= limit || slices.ContainsFunc(l.view.leaders(), spared) {
		return false
	}
	l.run.WakeAt(limit)
	return true
}
