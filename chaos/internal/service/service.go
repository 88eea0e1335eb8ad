// Package service follows a run's operations as they end, and knows which work gets no service. The
// run loop asks it whether to hold faults back, to wait longer, or to give the cluster up. It has
// no clock, and knows nothing of faults. The checker progress judges. Times are Unix ns.
//
//	var w service.Watch
//	w.See(op)                        // each operation
//	stop := w.Stopped(now, calmFrom) // nil while the cluster serves
package service

import (
	"cmp"
	"slices"
	"time"

	"soak/history"
	"soak/internal/kafka/operror"
)

const (
	second = int64(time.Second)

	// StopBound is the least time without a fault for which a function must fail. It is twice what
	// Kafka needs to replace a node and load its state.
	StopBound = 45 * second

	// leastFailures keeps one request that hangs from standing for a function.
	leastFailures = 3
	// A wait is over when clients have not tried for so long. A request that hangs shows only at its
	// timeout, so a whole function gets more time than a client that may have left for good.
	functionIdle, subjectIdle = 35 * second, 12 * second
	// maxWaits bounds the search that each operation costs during an outage.
	maxWaits = 256
)

// wait is a time in which one kind of request has only failed.
type wait struct {
	attempt
	from, to    int64 // the beginning of its first failure, and the end of its last
	lastBegan   int64
	failures    int
	lastError   string // one that began with the wait, if there is any
	hasNewError bool
}

// Watch is not safe for concurrent use. The zero value has seen nothing.
type Watch struct {
	// Patience is added to StopBound, for a server or clients with long timeouts.
	Patience int64

	served           [numWorks]int64 // when each work last succeeded
	errors           [numWorks]operror.Streaks
	waits            []*wait // each subject's also counts in one without a subject
	readsPausedUntil int64   // by a quota
	session          int64   // the longest of any group's member
}

// See takes a completed operation.
func (w *Watch) See(op *history.Operation) {
	if m, is := op.Payload().(*history.MemberOp); is {
		w.session = max(w.session, m.Session)
	}
	a, result := classify(op)
	switch result {
	case unrelated:
	case failed:
		w.fail(a, op, op.Error)
	case answered:
		w.endWaits(a, func(x *wait) bool { return x.request == a.request })
	case served:
		w.served[a.work] = max(w.served[a.work], op.Complete, 1)
		w.endWaits(a, func(*wait) bool { return true })
	}
	if a.work == reads {
		w.readsPausedUntil = max(w.readsPausedUntil, op.Complete+op.Throttle)
	}
	// A fetch that hangs leaves no operation. So it is the unread record that waits.
	readable := result == served && a.work == writes && op.Outcome == history.OK && op.Produce.Acks == allReplicas
	if readable && op.Complete >= w.readsPausedUntil {
		w.fail(attempt{work: reads}, op, "")
	}
}

func (w *Watch) endWaits(a attempt, also func(*wait) bool) {
	w.waits = slices.DeleteFunc(w.waits, func(x *wait) bool {
		return x.work == a.work && (x.subject == "" || x.subject == a.subject) && also(x)
	})
}

func (w *Watch) fail(a attempt, op *history.Operation, why string) {
	// Work that never succeeded may be unsupported or forbidden. But writes must get a response.
	if w.served[a.work] == 0 && (a.work != writes || op.Outcome != history.Unknown) {
		return
	}
	w.waits = slices.DeleteFunc(w.waits, func(x *wait) bool { return x.givenUp(op.Invoke) })
	isNew := !w.errors[a.work].Add(codeOf(op), op.Invoke, op.Complete).Predates(w.served[a.work])
	for _, subject := range slices.Compact([]string{"", a.subject}) {
		key := attempt{a.work, a.request, subject}
		i := slices.IndexFunc(w.waits, func(x *wait) bool { return x.attempt == key })
		if i < 0 && subject != "" && len(w.waits) >= maxWaits {
			return
		}
		if i < 0 {
			i = len(w.waits)
			w.waits = append(w.waits, &wait{attempt: key, from: op.Invoke})
			if subject == "" {
				w.waits[i].from = max(op.Invoke, w.served[a.work])
			}
		}
		x := w.waits[i]
		x.to = max(x.to, op.Complete)
		x.lastBegan = max(x.lastBegan, op.Invoke)
		if isNew || !x.hasNewError {
			x.lastError, x.hasNewError = why, isNew
		}
		x.failures++
	}
}

func (x *wait) givenUp(now int64) bool {
	if x.subject == "" {
		return now > x.to+functionIdle
	}
	return now > x.to+subjectIdle
}

// Failing names a function that has failed for all clients for so long; "" if there is none.
func (w *Watch) Failing(now, atLeast int64) history.Function {
	for _, x := range w.waits {
		if x.subject == "" && x.failures > 1 && now >= x.from+atLeast && !x.givenUp(now) {
			return functionOf[x.work]
		}
	}
	return ""
}

// Stuck names the work of a partition, a group or a transactional id that keeps failing; "" if
// there is none.
func (w *Watch) Stuck(now, atLeast int64) string {
	for _, x := range w.waits {
		if x.subject != "" && x.to >= x.from+atLeast && x.failures >= leastFailures && !x.givenUp(now) {
			return x.subject
		}
	}
	return ""
}

// Bound is how long a function must fail. A rebalance may wait for two members' sessions.
func (w *Watch) Bound(f history.Function) int64 {
	if f == history.FunctionGroups || f == history.FunctionTransactions {
		return max(StopBound, 2*w.session+15*second) + w.Patience
	}
	return StopBound + w.Patience
}

// Stopped reports whether a function has failed for its whole bound since calmFrom, when the last
// fault was over. It needs a failure at the end of that time: idle clients prove nothing.
func (w *Watch) Stopped(now, calmFrom int64) *history.StoppedServing {
	i := slices.IndexFunc(w.waits, func(x *wait) bool {
		triedInCalm := x.failures >= leastFailures && x.lastBegan >= calmFrom
		return x.subject == "" && triedInCalm && x.to >= max(x.from, calmFrom)+w.Bound(functionOf[x.work])
	})
	if i < 0 {
		return nil
	}
	first := w.waits[i]
	stop := &history.StoppedServing{
		Error: first.lastError, Ended: first.from, From: max(first.from, calmFrom), Confirmed: now,
		Bound: w.Bound(functionOf[first.work]),
	}
	// The others may have noticed a little later, and may have finished what they had begun.
	halfway := stop.From + stop.Bound/2
	for of, function := range functionOf {
		waiting := slices.IndexFunc(w.waits, func(x *wait) bool { return x.work == work(of) && x.subject == "" && x.from <= halfway })
		switch {
		case waiting >= 0:
			stop.Stopped = append(stop.Stopped, function)
			stop.Error = cmp.Or(stop.Error, w.waits[waiting].lastError)
		case w.served[of] > halfway:
			stop.Working = append(stop.Working, function)
		}
	}
	stop.Stopped = slices.Compact(stop.Stopped)
	stop.Working = slices.DeleteFunc(slices.Compact(stop.Working), func(f history.Function) bool { return slices.Contains(stop.Stopped, f) })
	return stop
}

// Resumed reports whether each of some functions has succeeded since an instant, and fails no more.
func (w *Watch) Resumed(functions []history.Function, since int64) bool {
	var resumed []history.Function
	for of, function := range functionOf {
		if w.served[of] > since {
			resumed = append(resumed, function)
		}
	}
	stillFails := slices.ContainsFunc(w.waits, func(x *wait) bool {
		return x.subject == "" && x.from < since && slices.Contains(functions, functionOf[x.work])
	})
	return !stillFails && !slices.ContainsFunc(functions, func(f history.Function) bool { return !slices.Contains(resumed, f) })
}
