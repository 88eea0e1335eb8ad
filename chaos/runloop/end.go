package runloop

import (
	"cmp"
	"fmt"
	"time"

	"soak/chaos/loop"
	"soak/servers"
)

// lateBy is how much each fault may delay the next one: the cluster must become healthy in between,
// and a container engine may be slow.
const lateBy = 15 * second

// checkEnd ends the faults phase. With a duration it ends after that. Without one it ends when the
// intervals have counted and the last fault is healed, at the latest after 2N + 10 intervals or the
// schedule's length + 10 s, whichever is more. If only faults are still waited for, each of them
// adds lateBy.
func (l *Loop) checkEnd() {
	if l.held() {
		return
	}
	if l.s.Duration == 0 && l.run.Phase.Name == PhaseFaults && l.counted >= l.s.Intervals && l.faults.finished() {
		if !l.working() {
			l.endFaults()
		}
		return
	}
	if end := l.loadEnd(); l.now < end {
		l.run.WakeAt(end)
		return
	}
	why := "the duration was over"
	if l.s.Duration == 0 {
		why = l.missing() + " after " + l.longest().String()
		l.run.Note("%s", why)
	}
	l.giveUpPending(why)
	l.endFaults()
}

// loadEnd is when the faults phase ends at the latest.
func (l *Loop) loadEnd() int64 {
	if l.s.Duration > 0 {
		return l.loadFrom + int64(l.s.Duration)
	}
	return max(l.loadFrom, l.concluded) + int64(l.longest())
}

// longest is how long the load lasts at most if something is missing.
func (l *Loop) longest() time.Duration {
	longest := max(time.Duration(2*l.s.Intervals+10)*l.s.ElectionInterval, l.scheduled+10*time.Second)
	if l.counted >= l.s.Intervals || l.patient() {
		longest = max(longest, l.scheduled+10*time.Second+time.Duration(len(l.s.Faults))*time.Duration(l.within(lateBy)))
	}
	return longest + l.waitingTime()
}

// missing is what keeps the faults phase from ending.
func (l *Loop) missing() string {
	if l.counted >= l.s.Intervals {
		return "the faults of the schedule were not over"
	}
	return fmt.Sprintf("only %d of %d intervals had counted", l.counted, l.s.Intervals)
}

// advanceHeal asks for every fault under way to be healed, and waits for the answers.
func (l *Loop) advanceHeal() {
	limit := l.run.Phase.Since + l.within(healLimit)
	if l.ended != "" {
		limit = l.run.Phase.Since + endNowLimit
	}
	for i := range l.faults.steps {
		st := &l.faults.steps[i]
		// One that is being injected is healed when the driver has answered: drivers do one thing at a time to a fault.
		if st.state == active {
			loop.EndWithLoad(&st.fault, l.now, st.deadline)
			st.deadline = l.now
		}
		if l.now >= limit && st.state != over {
			l.over(st, fmt.Sprintf("not healed within %s", time.Duration(limit-l.run.Phase.Since)))
		}
	}
	l.advanceActive()
	switch {
	case l.faults.busy():
		l.run.WakeAt(limit)
	case l.ended != "":
		l.run.Finish(l.now)
	default:
		l.run.Enter(PhaseRecover, l.now)
	}
}

// advanceRecover waits, under load, until every node answers and every ISR is complete.
func (l *Loop) advanceRecover() {
	since := l.run.Phase.Since - 1 // a poll made in the instant of entering counts
	ops, wake := l.polls.ask(l.now, since, l.nodes())
	for _, op := range ops {
		l.run.Emit(Invoke{Op: op})
	}
	silent := l.polls.silent(since)
	whole := l.view.whole()
	bound := l.recoverBound()
	if len(l.crashes) > 0 { // only the others can recover
		bound = recoverLimit
	}
	limit := l.run.Phase.Since + bound
	switch {
	case l.awaitsService(): // what was excused as lag must have passed
		l.run.WakeAt(wake)
		return
	case len(silent) == 0 && whole:
	case l.now >= limit && len(silent) == 0 && l.mayLag() && l.view.led():
		l.run.Note("%s at the end; that is not judged, as the profile has no times: {in_sync: …}", l.view.unhealthy())
	case l.now >= limit:
		what := l.view.unhealthy()
		if len(silent) > 0 {
			what = "no answer from " + l.silentWords(silent)
		} else if l.mayLag() {
			what = "no leader is named for " + l.leaderless()
		}
		if len(l.crashes) > 0 {
			what += ", after " + l.crashes[0].String()
		}
		l.unrecovered = fmt.Sprintf("the cluster had not recovered %s after the last fault was healed: %s", time.Duration(bound), what)
	default:
		l.run.WakeAt(wake)
		l.run.WakeAt(limit)
		return
	}
	l.run.BeginFinalRead(l.now)
}

// mayLag reports whether the server promises a failover, and nothing of its replicas.
func (l *Loop) mayLag() bool {
	s := l.c.Server
	return s != nil && s.SeenByClients() && s.InSync == 0
}

// recoverBound is how long a cluster may take to become healthy: a session that expires late, the
// longest lag that a replica may have, one interval of the election service, and the catching up.
// A simulated network that loses messages costs up to two requests, which are given up after 3 s.
// The checker of recovery can then see its own bounds pass.
func (l *Loop) recoverBound() int64 {
	session := int64(l.s.SessionTimeout)
	bound := max(l.within(recoverLimit), session+max(session, second)+int64(l.s.ElectionInterval)+6*second)
	if l.c.Simulated && l.s.Sim.DropPPM > 0 {
		bound += 6 * second
	}
	if l.c.Outside { // the checker judges by what the server promises
		bound *= servers.Slower
	}
	return bound
}

// Unrecovered says what was not healthy at the end of the recover phase; "" if all was, or if the
// run never got there.
func (l *Loop) Unrecovered() string { return l.unrecovered }

func (l *Loop) newFinalRead() loop.FinalRead {
	f := loop.FinalRead{Brokers: l.brokers(), Topics: l.recordTopics, Settle: l.within(settleLimit), FollowersMayRefuse: l.c.Outside}
	if s := l.c.Server; s != nil {
		f.Settle += s.Slowness()
		f.Quiet = cmp.Or(int64(l.c.ReadTimeout), s.RequestTimeout+2*second) // a piece may take a second more
	}
	if l.s.TimeLimit > 0 && l.c.Outside {
		f.Settle, f.QuietOfFollowers = min(f.Settle, settleLimit), second
	}
	return f
}
