package runloop

import (
	"cmp"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/loop"
	"soak/chaos/scenario"
	"soak/chaos/transition"
	"soak/workloads/gen"
)

// A fault that holds messages between nodes is confirmed by its first message. Often only another
// fault makes a node send one, so no fault waits for that, unless it follows the hold.

func (st *step) holds() bool { return chaos.Does(st.plan.Kind, chaos.Holding) }

func (st *step) hitsClients() bool { return chaos.Does(st.plan.Kind, chaos.Crashing) }

// disturbed reports whether a fault is under way that is no hold.
func (s *schedule) disturbed() bool {
	return slices.ContainsFunc(s.open(), func(st step) bool { return st.underWay() && !st.holds() })
}

// holdPatience is how long an optional hold waits for its message or transition, once no other
// fault can bring that about. A driver lets even the most common message pass for less.
func (l *Loop) holdPatience() int64 { return 2*int64(min(l.s.SessionTimeout, 3*time.Second)) + second }

// awaitMessage ends a hold that has waited long enough for its first message.
func (l *Loop) awaitMessage(st *step) {
	if !st.holds() || st.state != injecting {
		return
	}
	wait := l.holdPatience()
	if !st.plan.Optional {
		wait = max(l.within(targetLimit), min(int64(l.s.Window(st.plan, false)), l.within(answerLimit)))
	}
	st.deadline = max(st.fault.Asked, l.faults.lastDisturbed) + wait
	if l.faults.disturbed() {
		st.deadline = l.now + wait
	}
	if l.now >= st.deadline || l.run.Phase.Name == PhaseHeal {
		l.heal(st)
	}
}

// missedMessage settles a hold that was healed before its confirmation, and reports whether it has
// held nothing. A message may have come in that very moment.
func (l *Loop) missedMessage(st *step) bool {
	if !st.holds() || st.fault.Proven() {
		return false
	}
	if messages := st.fault.LateMessages(); len(messages) > 0 {
		st.fault.Effective = min(max(messages[0].Sent, st.fault.Asked), st.fault.HealAsked)
		l.status.FaultsProven++
		return false
	}
	if !st.plan.Optional {
		loop.AddError(&st.fault, "no such message came")
		return false
	}
	st.fault.HealAsked, st.fault.Healed = 0, 0
	l.cameTooLate(st, chaos.ErrMissed)
	return true
}

// pairing tells a driver which transition a hold is to meet.
func (l *Loop) pairing(st *step) chaos.Pairing {
	if !st.holds() {
		return chaos.Pairing{}
	}
	return chaos.Pairing{Transition: cmp.Or(st.plan.KeptFor(), st.aim.at), Tried: l.s.TriedPairs, Optional: st.plan.Optional}
}

// releases reports whether a transition is the one that a hold lasts until. If a fault follows the
// hold, the messages wait across that fault.
func (l *Loop) releases(st *step, s transition.Sighting) bool {
	next := l.step(st.fault.ID + 1)
	if next == nil || !next.plan.Follows || next.holds() {
		return st.state == active
	}
	return st.state == active && next.state != pending && s.Since >= next.fault.Asked
}

// releaseAfter gives a hold its last moments, once its transition has come.
func (l *Loop) releaseAfter(st *step) {
	if !st.holds() || l.c.Exact {
		return
	}
	jitter := scenario.Delay{High: st.plan.Jitter}.Draw(gen.NewRand(l.c.Seed ^ uint64(l.now)))
	st.deadline = max(st.deadline, l.now+int64(jitter))
}

// heldItsLongest reports whether a hold that waits for a transition has released its message.
func (l *Loop) heldItsLongest(st *step) bool {
	return st.holds() && st.plan.By > 0 && l.now >= st.fault.Effective+int64(st.plan.By)
}

// executedHold lets a hold of an executed schedule take the same type of message again. The
// simulator draws that anyway, and would take an earlier message if it knew the type.
func (l *Loop) executedHold(st *step, f *scenario.Fault) {
	messages := st.fault.LateMessages()
	if len(messages) == 0 || l.c.Simulated {
		return
	}
	f.For = st.plan.For // its transition may come sooner next time
	first := messages[0]
	if first.Request != "" {
		f.Message, f.Fate = first.Request, first.Fate
	} else {
		f.Target, f.Nodes, f.Role = scenario.NodesTarget([]int32{first.To}), []int32{first.To}, ""
	}
	if first.Request == "" || f.Count == 1 {
		f.From = first.From
	}
}

// awaitsPrevious reports whether a fault must still wait for the one that it follows. An optional
// one is left out together with that one.
func (l *Loop) awaitsPrevious(st *step) bool {
	previous := l.step(st.fault.ID - 1)
	if !st.plan.Follows || previous == nil {
		return false
	}
	if previous.state == pending || previous.state == injecting {
		return true
	}
	if !previous.fault.Proven() && st.plan.Optional {
		l.miss(st, "")
		return true
	}
	due := previous.fault.Effective + int64(max(st.aim.delay, soonest))
	if st.aim.at == "" && l.now < due {
		l.run.WakeAt(due)
		return true
	}
	return false
}

// executedGroup keeps overlapping faults together in an executed schedule.
type executedGroup struct {
	lacksFirst bool          // the fault that has waited for a healthy cluster was left out
	previousAt scenario.Span // zero if the fault before was left out
	waited     time.Duration // by the faults that follow others; a replay waits anew
}

// next takes each step, in the order of the plan.
func (g *executedGroup) next(st *step) {
	if !st.plan.Overlap {
		*g = executedGroup{lacksFirst: st.holds() && st.aim.missed}
	}
	if st.fault.Asked == 0 {
		g.previousAt = scenario.Span{}
	}
}

// place corrects the time of a fault that was injected. The simulator repeats the times themselves.
func (g *executedGroup) place(f *scenario.Fault, simulated bool) {
	if f.Follows && (simulated || g.previousAt == scenario.Span{}) {
		f.Follows = false
		if f.AimedAt() == "" {
			f.After, f.Optional = scenario.Delay{}, f.Optional && chaos.Does(f.Kind, chaos.Holding)
		}
	}
	if simulated {
		return
	}
	if f.Follows {
		g.waited = f.At.Fixed - g.previousAt.Fixed
	}
	f.At.Fixed = max(0, f.At.Fixed-g.waited)
	f.Overlap = f.Overlap && !g.lacksFirst
	g.lacksFirst, g.previousAt = false, f.At
}
