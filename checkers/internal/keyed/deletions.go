package keyed

import (
	"fmt"
	"math"
	"regexp"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// responded matches the error of an operation that got a response: "REQUEST_TIMED_OUT (7)".
var responded = regexp.MustCompile(`^[A-Z_]+ \(-?\d+\)$`)

// noteDeletions finds out what may have been deleted, and from when on. A deletion of all records
// that has failed does not tell its offset. It cannot reach what was first sent after its effect.
func (l *log) noteDeletions() {
	var sent rising // the end of the records that had been sent
	for _, e := range l.entries {
		sent = append(sent, mark{at: e.batch.op.Invoke, value: e.offset + 1})
	}
	sent.settle()
	firstAfter := func(at int64) int64 {
		if later := l.from(sent.before(at + 1).value); len(later) > 0 {
			return later[0].offset
		}
		return math.MaxInt64
	}
	var unanswered *history.Operation // the first
	for _, d := range l.lookups {
		if d.Lookup != history.LookupDelete || d.op.Outcome == history.Failed {
			continue
		}
		bound := d.Asked
		switch {
		case d.Asked >= 0:
		case d.op.Outcome == history.OK:
			bound = d.Offset
		case responded.MatchString(d.op.Error):
			bound = firstAfter(d.op.Complete)
		default:
			if bound = math.MaxInt64; unanswered == nil {
				unanswered = d.op
			}
			if back, is := l.servesAgain(d.op); is {
				bound = firstAfter(back + int64(calm))
			}
		}
		l.asked = append(l.asked, mark{at: d.op.Invoke, value: bound, op: d.op})
	}
	if l.asked.settle(); unanswered != nil {
		l.allowLate(unanswered)
	}
}

// servesAgain is when a node next served a fetch of the client that it had left without a response.
func (l *log) servesAgain(lost *history.Operation) (at int64, ever bool) {
	i := slices.IndexFunc(l.reads, func(r read) bool {
		return r.op.Invoke >= lost.Complete && r.op.Node == lost.Node && r.op.Client == lost.Client
	})
	if i < 0 {
		return 0, false
	}
	return l.reads[i].op.Complete, true
}

// allowLate lets a request without a response have been under way for any time, if a log start
// says so that nothing else explains.
func (l *log) allowLate(unanswered *history.Operation) {
	var highest, late int64
	note := func(op *history.Operation, start int64) {
		if highest = max(highest, start); op.Complete > unanswered.Invoke && start > l.deletable(op.Complete) {
			late = max(late, start)
		}
	}
	for _, r := range l.reads {
		note(r.op, r.Start)
	}
	for _, q := range l.lookups {
		if q.op.Outcome == history.OK && (q.Lookup == history.LookupEarliest || q.Lookup == history.LookupDelete) {
			note(q.op, q.Offset)
		}
	}
	l.asked = append(l.asked, mark{at: unanswered.Invoke, value: late, op: unanswered})
	l.asked.settle()
	if blind := l.below(l.deletable(judge.Never)); len(blind) > 0 && (late > 0 || blind[len(blind)-1].offset >= highest) {
		l.c.unjudged = append(l.c.unjudged, fmt.Sprintf("losses in %s up to offset %d, as a DeleteRecords got no response", l.p, blind[len(blind)-1].offset))
	}
}

// deletable is the offset below which records may have been deleted by a time.
func (l *log) deletable(at int64) int64 { return l.asked.before(at).value }
