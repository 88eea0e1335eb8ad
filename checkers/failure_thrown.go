package checkers

import (
	"slices"
	"strings"
	"time"

	"soak/checkers/internal/judge"
)

const (
	// logLag is how late a line of a node's log may be read.
	logLag = int64(3 * time.Second)
	// logGap is how long the drivers only count a programming error after they have reported it.
	logGap = int64(11 * time.Second)
)

// linkExceptions finds the logged exception behind each part of UNKNOWN_SERVER_ERROR. It must
// explain every response of the part, or else it would hide another defect.
func linkExceptions(parts []*part) {
	for _, p := range parts {
		isUnknownError := p.kind == judge.KindUnexpected || strings.HasSuffix(p.symptom, " UNKNOWN_SERVER_ERROR")
		if !isUnknownError || len(p.kept) == 0 {
			continue
		}
		for _, bug := range parts {
			if bug.explainsAll(p.kept) && (p.exception == nil || p.distanceTo(bug) < p.distanceTo(p.exception)) {
				p.exception = bug
			}
		}
	}
}

func (p *part) distanceTo(q *part) int64 { return max(p.began()-q.began(), q.began()-p.began()) }

// explainsAll reports whether the part is an exception that was logged at the time of each
// response, by the node that gave it. A gateway hides which node that was.
func (p *part) explainsAll(responses []*Violation) bool {
	var logged []judge.Logging
	for _, v := range p.kept {
		logged = append(logged, v.Facts.Logged...)
	}
	for _, v := range responses {
		explains := func(l judge.Logging) bool {
			sameNode := len(v.Nodes) == 0 || v.Facts.Gateway || slices.Contains(v.Nodes, l.Node)
			return sameNode && l.Time-logLag <= v.Time && v.Time <= l.Time+logGap
		}
		if !slices.ContainsFunc(logged, explains) {
			return false
		}
	}
	return true
}
