package checkers

import (
	"slices"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judge/defect"
)

// takeDeadlocks splits each deadlock with its consequences off the other parts. A group begins with
// its deadlock. If one explains the cluster's stop, it also takes all of the stop's parts.
func takeDeadlocks(stop, parts []*part) (deadlocks [][]*part, otherStop, rest []*part) {
	for _, p := range parts {
		if p.first.Facts.Deadlock != nil {
			deadlocks = append(deadlocks, []*part{p})
		}
	}
	causeOf := func(p *part) int {
		return slices.IndexFunc(deadlocks, func(group []*part) bool { return p.followsDeadlock(group[0]) })
	}
	for _, p := range parts {
		if at := causeOf(p); at >= 0 {
			deadlocks[at] = append(deadlocks[at], p)
		} else if p.first.Facts.Deadlock == nil {
			rest = append(rest, p)
		}
	}
	if stop == nil {
		return deadlocks, nil, rest
	}
	at := causeOf(stop[0])
	if at < 0 {
		return deadlocks, stop, rest
	}
	deadlocks[at] = append(deadlocks[at], stop...)
	return deadlocks, nil, rest
}

// followsDeadlock reports whether the part is an outage, and the deadlock explains each of its
// violations.
func (p *part) followsDeadlock(deadlock *part) bool {
	isOutage := p.Harm == defect.Outage || p.kind == judge.KindStopHung
	if !isOutage || p.checker == Sequences || len(p.kept) == 0 {
		return false
	}
	for _, v := range p.kept {
		if !slices.ContainsFunc(deadlock.kept, func(cause *Violation) bool { return holdsUp(cause, v) }) {
			return false
		}
	}
	return true
}

// holdsUp reports whether an outage came between a deadlock's beginning and the end of its node,
// and is not the matter of other nodes alone.
func holdsUp(deadlock, outage *Violation) bool {
	if deadlock.Facts.Deadlock == nil || outage.Time < deadlock.Time-earlyConsequence {
		return false
	}
	isLed := slices.Contains(deadlock.Facts.Deadlock.Led, outage.Facts.Subject())
	return slices.ContainsFunc(deadlock.Facts.Logged, func(dump judge.Logging) bool {
		isOfNode := isLed || len(outage.Nodes) == 0 || slices.Contains(outage.Nodes, dump.Node)
		return isOfNode && outage.Time <= dump.Time+lateCause
	})
}

// failureOfDeadlock is named by the deadlock. If the cluster has stopped, that is its worst part.
func (r *Report) failureOfDeadlock(parts []*part) Failure {
	f := r.failureOf(parts)
	if at := slices.IndexFunc(parts, (*part).isStop); at >= 0 {
		f.Worst = Sighting{parts[at].checker, parts[at].first}
	}
	return f
}
