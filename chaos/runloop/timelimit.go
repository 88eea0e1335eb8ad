package runloop

// A small test must end within seconds even on a broken cluster. When its time limit is over, the
// run waits for nothing but its final read. That accuses nobody, as the server may have promised
// less speed: the run is inconclusive, unless a checker has found harm.

// mostStretch bounds how much longer a busy machine makes the limit. A broken server may be what
// keeps it busy.
const mostStretch = 2

// TimeLimitWords begin the reason of a run that its time limit has cut short.
const TimeLimitWords = "its time limit"

// checkTimeLimit cuts the run short once its time is over.
func (l *Loop) checkTimeLimit() {
	end, isLimited := l.timeLimitEnd()
	if !isLimited {
		return
	}
	if l.now < end {
		l.run.WakeAt(end)
		return
	}
	l.cutShort(TimeLimitWords + ", in the phase " + l.run.Phase.Name)
	if l.run.Phase.Name == PhaseRecover {
		l.run.BeginFinalRead(l.now)
	}
}

// timeLimitEnd is when the current phase ends at the latest. The start and the load each get the
// limit, and the recovery half of it. A server that is slow to start is as slow to return after a
// fault, so the load and the recovery get the time of the start on top.
func (l *Loop) timeLimitEnd() (end int64, isLimited bool) {
	limit := min(l.stretched(int64(l.s.TimeLimit)), mostStretch*int64(l.s.TimeLimit))
	if limit == 0 || l.launched == 0 || l.c.Endless {
		return 0, false
	}
	startTook := l.loadFrom - l.c.Start
	switch l.run.Phase.Name {
	case PhaseStart:
		return l.launched + limit, true
	case PhaseSteady, PhaseFaults:
		return l.loadFrom + limit + startTook, true
	case PhaseRecover:
		return l.run.Phase.Since + limit/2 + startTook, true
	}
	return 0, false
}
