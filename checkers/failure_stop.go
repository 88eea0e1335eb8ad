package checkers

import (
	"slices"
	"time"

	"soak/checkers/internal/judge"
)

// earlyConsequence is how long before the recorded end of service another client may have met it.
const earlyConsequence = int64(5 * time.Second)

func (p *part) isStop() bool { return p.kind == judge.KindStopped && p.checker != Sequences }

// takeStop splits a cluster's stop and its consequences off the other parts. Only a deadlock
// explains a stop: a server with many defects has many other kinds that could cause it.
func takeStop(parts []*part) (stop, rest []*part) {
	at := slices.IndexFunc(parts, (*part).isStop)
	if at < 0 {
		return nil, parts
	}
	root := parts[at]
	stop = []*part{root}
	for _, p := range parts {
		switch {
		case p == root:
		case p.followsStop(root):
			stop = append(stop, p)
		default:
			rest = append(rest, p)
		}
	}
	return stop, rest
}

// followsStop is true for all that is late or fails from the stop on. A wrong response or a crash
// is a defect of its own.
func (p *part) followsStop(stop *part) bool {
	isSilence := p.Harm == HarmOutage || p.kind == judge.KindStopHung
	isRefusal := slices.Contains([]string{judge.KindGroundless, judge.KindFatalError, judge.KindUnlisted, judge.KindUnexpected}, p.kind)
	inItsRounds := !slices.ContainsFunc(p.rounds, func(n int) bool { return !slices.Contains(stop.rounds, n) })
	return (isSilence || isRefusal) && p.checker != Sequences && inItsRounds && p.began() >= stop.began()-earlyConsequence
}

// failureOfStop tells the stop itself, whatever its consequences are.
func (r *Report) failureOfStop(parts []*part) Failure {
	root := parts[0]
	f := r.failureOf(parts)
	f.Root, f.Harm = Sighting{root.checker, root.first}, HarmOutage
	f.Worst = f.Root
	f.Checkers = slices.Insert(slices.DeleteFunc(f.Checkers, func(id string) bool { return id == root.checker }), 0, root.checker)
	return f
}
