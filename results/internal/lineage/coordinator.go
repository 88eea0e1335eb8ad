package lineage

import (
	"fmt"

	"soak/history"
	"soak/results/words"
)

// coordinator is what is known so far of the coordinator of the violation's group or
// transactional id.
type coordinator struct {
	name, what string
	log        history.TopicPartition // known from the first event that names it
	last       *history.Event         // the state that a coordinator last reported
	loading    *history.Event         // the state that one is loading
	answered   *history.Operation     // the last write that one acknowledged
}

// journals reports whether a partition is the log of such a coordinator.
func (l *Lineage) journals(p history.TopicPartition) bool {
	for _, c := range l.coordinators {
		if c.log == p {
			return true
		}
	}
	return false
}

func (l *Lineage) coordinatorEvent(e *history.Event) {
	if change, ok := e.Body.(*history.CoordinatorChange); ok {
		for _, c := range l.coordinators {
			if c.log == change.TopicPartition {
				l.handOver(c, e, change)
			}
		}
		return
	}
	if state, ok := e.Body.(*history.TxnState); ok && l.seeksTransaction() {
		l.transaction(e, state)
	}
	name, txnID, log := coordinatedBy(e)
	c := l.coordinators[history.GroupCoordinator]
	if txnID != "" {
		name, c = txnID, l.coordinators[history.TransactionCoordinator]
	}
	if c == nil || c.name != name {
		return
	}
	c.log = log
	switch b := e.Body.(type) {
	case *history.MemberRemoval:
		l.note(thread{sort: memberRemoved}, e.Time, decisive, words.Event(e))
	case *history.GroupChange:
		l.note(thread{sort: phaseChanged, name: c.what}, e.Time, useful, words.Event(e))
	case *history.GroupState:
		c.reported(e, b.Loaded)
	case *history.TxnState:
		c.reported(e, b.Cause == history.CauseLoaded)
		if b.Cause == "" {
			l.note(thread{sort: phaseChanged, name: c.what}, e.Time, useful, words.Event(e))
		} else if b.Cause != history.CauseLoaded { // its producer lost it
			l.note(thread{sort: memberRemoved, name: c.what}, e.Time, decisive, words.Event(e))
		}
	}
}

func (c *coordinator) reported(e *history.Event, loading bool) {
	if loading {
		c.loading = e
	} else {
		c.last = e
	}
}

// handOver tells what a new coordinator has loaded, beside what the last one had.
func (l *Lineage) handOver(c *coordinator, e *history.Event, change *history.CoordinatorChange) {
	if !change.Loaded {
		l.note(thread{sort: unloaded, name: c.what}, e.Time, useful, words.Event(e))
		return
	}
	text := words.Event(e)
	if c.loading == nil || c.loading.Node != e.Node {
		text += ". It finds nothing of " + c.what
	} else {
		text += ". " + words.Event(c.loading)
	}
	if c.last != nil && (c.loading == nil || !sameState(c.last.Body, c.loading.Body)) {
		text += ". The last report before that: " + words.Event(c.last)
	}
	if c.loading != nil {
		c.last, c.loading = c.loading, nil
	}
	l.note(thread{sort: loaded, name: c.what}, e.Time, decisive+1, text)
}

// sameState compares what the words of two states say.
func sameState(a, b history.Body) bool {
	switch a := a.(type) {
	case *history.GroupState:
		x, y := *a, *b.(*history.GroupState)
		x.Loaded, y.Loaded = true, true
		return x.Words() == y.Words()
	case *history.TxnState:
		x, y := *a, *b.(*history.TxnState)
		x.Cause, y.Cause = "", ""
		return x.Words() == y.Words()
	}
	return false
}

// Operation takes the next operation on a topic. On a server whose coordinators report nothing, it
// also takes the requests to them: only the responses show that one has moved.
func (l *Lineage) Operation(op *history.Operation) {
	if op.Meta != nil {
		l.topicOperation(op)
		return
	}
	role, name, ok := op.Coordinated()
	c := l.coordinators[role]
	if !ok || c == nil || c.name != name || op.Complete > l.until {
		return
	}
	if was := c.answered; was != nil && was.Node != op.Node {
		if op.Invoke < was.Complete { // the records are not quite in the order of time
			return
		}
		l.note(thread{sort: loaded, name: c.what}, op.Complete, decisive+1,
			fmt.Sprintf("n%d answers as the coordinator of %s. Before, that was n%d%s", op.Node, c.what, was.Node, l.struck(was.Node, op.Complete, hindering)))
	}
	c.answered = op
}
