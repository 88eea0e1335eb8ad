package checkers

import (
	"slices"

	"soak/checkers/internal/judge"
)

// takeDeadlocks makes a group of each deadlock and the outages that it explains, with the deadlock
// first. stop has the parts that belong to a stop of the whole cluster, and parts has all others.
// What no deadlock explains is returned as otherStop and rest.
func takeDeadlocks(stop, parts []*part) (deadlocks [][]*part, otherStop, rest []*part) {
	for _, p := range parts {
		if p.first.Facts.Deadlock != nil {
			deadlocks = append(deadlocks, []*part{p})
		}
	}
	// groupOfCause is the index of the deadlock that explains a part, or -1.
	groupOfCause := func(p *part) int {
		return slices.IndexFunc(deadlocks, func(group []*part) bool { return p.followsDeadlock(group[0]) })
	}
	for _, p := range parts {
		if at := groupOfCause(p); at >= 0 {
			deadlocks[at] = append(deadlocks[at], p)
		} else if p.first.Facts.Deadlock == nil {
			rest = append(rest, p)
		}
	}
	if stop == nil {
		return deadlocks, nil, rest
	}
	at := groupOfCause(stop[0]) // the other parts of a stop go with its first
	if at < 0 {
		return deadlocks, stop, rest
	}
	deadlocks[at] = append(deadlocks[at], stop...)
	return deadlocks, nil, rest
}

// followsDeadlock reports whether the part is an outage, and the deadlock explains each of its
// violations. The request search has nodes of its own, so no deadlock of the load explains it.
func (p *part) followsDeadlock(deadlock *part) bool {
	isOutage := p.Harm == HarmOutage || p.kind == judge.KindStopHung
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

// holdsUp reports whether a deadlock can have caused an outage. The outage must concern a
// deadlocked node, and lie between the deadlock's beginning and that node's thread dump, which is
// taken when the node is killed. Both limits have a margin, as the times are not exact.
func holdsUp(deadlock, outage *Violation) bool {
	if deadlock.Facts.Deadlock == nil || outage.Time < deadlock.Time-earlyConsequence {
		return false
	}
	ledByDeadlocked := slices.Contains(deadlock.Facts.Deadlock.Led, outage.Facts.Subject())
	isClusterWide := len(outage.Nodes) == 0
	return slices.ContainsFunc(deadlock.Facts.Logged, func(dump judge.Logging) bool {
		concernsNode := ledByDeadlocked || isClusterWide || slices.Contains(outage.Nodes, dump.Node)
		return concernsNode && outage.Time <= dump.Time+lateCause
	})
}

// failureOfDeadlock makes one failure of a deadlock and its consequences. If one of them is a stop
// of the whole cluster, that is reported as the failure's worst violation.
func (r *Report) failureOfDeadlock(parts []*part) Failure {
	f := r.failureOf(parts)
	if at := slices.IndexFunc(parts, (*part).isStop); at >= 0 {
		f.Worst = Sighting{parts[at].checker, parts[at].first}
	}
	return f
}
