package swarm

import (
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
)

// Faults that harm no node run beside an episode. They begin before it, in a healthy cluster: there
// they are sure to have an effect, and so to be confirmed.

// beside has a fault begin some time before an episode, and last until its faults are healed.
func beside(f scenario.Fault, lead time.Duration, e episode) episode {
	out := episode{f}
	for _, later := range e {
		later.At, later.Overlap = scenario.Fixed(later.At.Fixed+lead), true
		out[0].For = scenario.Fixed(max(out[0].For.Fixed, later.At.Fixed+later.For.Fixed))
		out = append(out, later)
	}
	return out
}

// whileMoving has replicas move during an episode. A throttle makes each move last some seconds.
func (d *drawer) whileMoving(r dice, e episode) episode {
	move := scenario.Fault{Kind: chaos.Reassign, Target: node(r.Intn(d.s.Nodes))}
	move.BytesPerSecond = pick[int64](r, 0, 1000)
	e = beside(move, r.between(time.Second, 5*time.Second), e)
	e[0].For = scenario.Fixed(e[0].For.Fixed + r.between(2*time.Second, startTime)) // and while the nodes come back
	return e
}

// requestKinds draws one or two for two thirds of the seeds with coordinators, and for a third of
// the others.
func (d *drawer) requestKinds(r dice) []string {
	if coordinated := len(d.s.Workloads.Coordinators()) > 0; r.one(3) == coordinated {
		return nil
	}
	return some(r, r.in(1, 2), d.usable(requestKinds))
}

// amidRequests has requests of one type come late or get lost during an episode.
func (d *drawer) amidRequests(r dice, kind string, e episode) episode {
	// Only those that the load sends all the time. The coordinators' are the more delicate.
	requests := []history.Request{history.RequestProduce, history.RequestFetch}
	for _, request := range []history.Request{history.RequestEndTxn, history.RequestTxnOffsetCommit} {
		if d.s.Workloads.Sends(request) {
			requests = append(requests, request, request)
		}
	}
	if d.commits {
		requests = append(requests, history.RequestOffsetCommit, history.RequestOffsetCommit)
	}
	f := scenario.Fault{Kind: kind, Target: scenario.TargetAll}
	f.Request, f.Every = pick(r, requests...), pick(r, time.Second, 2*time.Second, 3*time.Second)
	if chaos.KindOf(kind).Fate == history.FateLate {
		f.By, f.Jitter = 10*time.Millisecond+r.soon(6*time.Second), pick(r, 0, time.Second)
	}
	return beside(f, f.By+f.Jitter+3*time.Second, e) // a late request counts only if a broker answers it
}
