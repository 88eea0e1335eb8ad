package liveness

import (
	"cmp"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/kafka/operror"
)

// This file finds the times in which work waited in vain. waits_work.go says what each operation
// means for which lane, and waits_judge.go judges the waits.

const (
	// patience is the longest pause of clients that keep trying. A longer one ends a wait.
	patience = 10 * judge.NanosOfSecond
	// shortWait is below every bound, so no such wait is kept.
	shortWait = int64(judge.ClientSlack)
	// slowSuccess is from when on a request that succeeded has waited, too.
	slowSuccess = judge.NanosOfSecond
)

// lane is one kind of work of one partition, group or producer.
type lane struct {
	work  *work
	place string // "orders-1", "group eager"
	facts judge.Facts
	// narrow lanes show a stall of a part, such as one node or one request. They are reported
	// only if no other lane shows the same stall.
	narrow bool

	served int64 // when it last made progress; 0: never
	errors operror.Streaks
	open   wait
}

// wait is a time in which clients tried, and a lane made no progress.
type wait struct {
	judge.Window
	lane  *lane
	after int64 // the lane's last progress before it
	ended bool  // by progress

	tries       []judge.Window // by their start; those that began close together are merged
	count       int64
	nodes       []int32
	first, last *history.Operation
	refusal     *history.Operation // the last of the most telling failures
	least       time.Duration      // what the clients' own settings may make it last
	pace        judge.Pace

	// An old error came already while the lane made progress, so it did not stop the lane. Such
	// errors stand for the wait only if it has no others, or only stray ones.
	oldRefusal *history.Operation
	oldPace    judge.Pace
	newFailing int64 // how long requests with other errors took; each counts for a second or more
}

// hasOnlyStrayErrors reports whether the errors that began with the wait are too few to explain it,
// as when a member that is killed loses its connection.
func (w *wait) hasOnlyStrayErrors() bool { return 4*w.newFailing < w.Length() }

// waits follows all lanes through the history. It keeps only the waits that may miss a bound.
type waits struct {
	*judge.Shared
	lanes []*lane
	long  []wait
	lost  int64 // long waits beyond judge.MaxWaiting
}

func (ws *waits) newLane(l lane) *lane {
	ws.lanes = append(ws.lanes, &l)
	return &l
}

// try notes that work waited during a time. An operation shows that.
func (ws *waits) try(l *lane, op *history.Operation, during judge.Window) {
	w := &l.open
	if during.To <= l.served { // it was recorded late
		return
	}
	ws.endIfGivenUp(l, during.From)
	if w.count == 0 {
		w.Window, w.lane, w.after, w.first = during, l, l.served, op
	}
	w.Window, w.last, w.count = w.Span(during), op, w.count+1
	pace, refusal := &w.pace, &w.refusal
	if op.Error != "" && l.errors.Add(judge.ErrorCodeOf(op), during.From, during.To).Predates(l.served) {
		pace, refusal = &w.oldPace, &w.oldRefusal
	} else if op.Error != "" {
		w.newFailing += max(during.Length(), judge.NanosOfSecond)
	}
	if op.Outcome != history.OK || op.Complete-op.Invoke >= slowSuccess {
		pace.Add(op)
	}
	if op.Error != "" && (*refusal == nil || telling(op) >= telling(*refusal)) {
		*refusal = op
	}
	if !slices.Contains(w.nodes, op.Node) {
		w.nodes = append(w.nodes, op.Node)
	}
	// The spacing grows with the wait, so that one of hours has a few hundred tries.
	spacing := max(judge.NanosOfSecond, (during.From-w.From)/32)
	i, _ := slices.BinarySearchFunc(w.tries, during.From+1, func(t judge.Window, at int64) int { return cmp.Compare(t.From, at) })
	if i > 0 && during.From-w.tries[i-1].From < spacing {
		w.tries[i-1].To = max(w.tries[i-1].To, during.To)
	} else {
		w.tries = slices.Insert(w.tries, i, during)
	}
}

// telling ranks a failure: an error code says more than a missing answer. An order to rejoin says
// the least, as every rebalance has some. An error that no slow node explains says the most.
func telling(op *history.Operation) int {
	switch code := judge.ErrorCodeOf(op); {
	case judge.RefusedOutright(op):
		return 3
	case slices.Contains(rejoinCodes, code):
		return 0
	case code == 0:
		return 1
	}
	return 2
}

// endIfGivenUp ends a wait in which clients had stopped trying before an instant.
func (ws *waits) endIfGivenUp(l *lane, at int64) {
	if l.open.count > 0 && at-patience > l.open.To {
		ws.end(l)
	}
}

// serve notes progress at an instant.
func (ws *waits) serve(l *lane, at int64) {
	if l.open.count > 0 {
		l.open.To, l.open.ended = min(l.open.To, at), true
		ws.end(l)
	}
	l.served = max(l.served, at)
}

// attempt takes a request that was under way for a time, and says whether it made progress.
func (ws *waits) attempt(l *lane, op *history.Operation, during judge.Window, progress bool) {
	if !progress || during.Length() >= slowSuccess {
		ws.try(l, op, during)
	}
	if progress {
		ws.serve(l, during.To)
	}
}

// end closes the lane's open wait.
func (ws *waits) end(l *lane) {
	w := l.open
	w.From = max(w.From, w.after)
	if w.oldRefusal != nil && (w.refusal == nil || w.hasOnlyStrayErrors()) {
		w.refusal, w.pace = w.oldRefusal, w.oldPace
	}
	l.open = wait{tries: w.tries[:0], nodes: w.nodes[:0]}
	switch {
	case w.Length() <= shortWait || ws.withinFault(w.Window):
	case len(ws.long) == judge.MaxWaiting:
		ws.lost++
	default:
		w.tries, w.nodes = slices.Clone(w.tries), slices.Clone(w.nodes)
		ws.long = append(ws.long, w)
	}
}

// withinFault reports whether one known fault leaves too little of a time to judge. A night has
// hundreds of such waits in each lane.
func (ws *waits) withinFault(w judge.Window) bool {
	return slices.ContainsFunc(ws.Faults(), func(f *history.Fault) bool {
		return f.Asked != 0 && f.Request == "" && w.Length()-w.Within(judge.Window{From: f.Asked, To: f.Healed}).Length() <= shortWait && !ws.IsStep(f)
	})
}

// all ends the open waits, and returns the long ones: those of narrow lanes last.
func (ws *waits) all() []wait {
	for _, l := range ws.lanes {
		ws.end(l)
	}
	slices.SortStableFunc(ws.long, func(a, b wait) int {
		return cmp.Or(cmp.Compare(judge.Btoi(a.lane.narrow), judge.Btoi(b.lane.narrow)), cmp.Compare(a.From, b.From))
	})
	return ws.long
}
