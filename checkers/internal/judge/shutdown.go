package judge

import (
	"slices"

	"soak/history"
	"soak/history/traffic"
)

// After its last phase, Soak closes its clients and stops all nodes at once. No fault records that,
// and nothing that it causes is evidence. So for all checkers:
//
//   - the load ends when the run is stopped, and with it all bounds and all quiet time (LoadEnd),
//   - a request that was open at the shutdown has no response (WalkTraffic),
//   - errors and exits after it have the excuse ExcuseShutdown.
//
// What no shutdown explains stays a violation: a panic, a wrong record, two leaders in a term.

// lastPhase is the zero value if there is none.
func lastPhase(run *history.Run) history.Phase {
	if len(run.Phases) == 0 {
		return history.Phase{}
	}
	return run.Phases[len(run.Phases)-1]
}

// shutdown is when Soak began to take the run down; Never if it has not, as when it was killed.
func (s *Shared) shutdown() int64 {
	last, early := lastPhase(s.Run), s.Run.Interrupted != ""
	switch {
	case s.Traits().VirtualTime: // a simulation just ends
	case last.End != 0 && (last.Name == "drain" || early || s.Run.HarnessError != "" || s.Run.Unrecovered != nil):
		return last.End
	case early && last.Name == "heal": // the runner did not wait for the healing to end
		return last.Start
	}
	return Never
}

// stopped is when the load of a run ended that never came to its final read; Never if that is not
// known. A run that is stopped sends nothing while it heals its faults.
func (s *Shared) stopped() int64 {
	if last := lastPhase(s.Run); last.Name == "heal" && s.Run.Interrupted != "" {
		return last.Start
	}
	return s.shutdown()
}

// inShutdown has grounds for what happened after the shutdown began. It needs no record, so a
// live checker's anomaly does not wait for the end of the history.
func (s *Shared) inShutdown(a *Anomaly) (Grounds, bool) {
	from := s.shutdown()
	if a.Kind == KindExit || a.Kind == KindFatal { // a round's nodes outlive its clients
		from = max(from, s.Run.LookedUntil)
	}
	return Grounds{Excuse: ExcuseShutdown, Place: "the cluster", Window: Window{From: from}, Why: "Soak was closing its clients and stopping the nodes"}, a.Time > from
}

// upTo shows the traffic as if all connections had broken at an instant. A request that was open
// then is kept, because it may be the cause of an earlier response to another.
func upTo(end int64, visit func(*traffic.Record)) func(*traffic.Record) {
	return func(r *traffic.Record) {
		switch x := r.Exchange; {
		case x == nil || x.Ended <= end:
			visit(r)
		case x.Sent <= end:
			visit(&traffic.Record{Exchange: brokenAt(end, *x)})
		}
	}
}

func brokenAt(end int64, x traffic.Exchange) *traffic.Exchange {
	x.Waited = max(0, x.Waited-(x.Ended-end))
	x.Ended, x.Ending = end, traffic.Broken
	x.Code, x.Joined, x.Granted, x.Mismatches = 0, nil, nil, nil
	x.Items = slices.Clone(x.Items)
	for i := range x.Items {
		x.Items[i].Code, x.Items[i].Got, x.Items[i].LogStart = 0, 0, 0
	}
	return &x
}
