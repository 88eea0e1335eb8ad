package resources

import (
	"slices"
	"strings"

	"soak/checkers/internal/judge"
	"soak/history"
)

// A thread dump shows a deadlock only when the node is killed, long after it began. This file dates
// it from the node's silence, so that reports can tell what has followed from it.

// shortestSilence keeps single lost responses from filling the memory.
const shortestSilence = 5 * judge.NanosOfSecond

// responsiveness is what the clients' operations show of one node.
type responsiveness struct {
	lastSuccess int64
	silentSince int64          // 0 unless an operation has got no response since the last success
	silences    []judge.Window // that a success has ended
}

// Operation tracks when each node was silent to clients. A silence begins with an operation whose
// outcome is unknown, and ends with the next success.
func (c *noCrash) Operation(op *history.Operation) {
	node := c.responses[op.Node]
	if node == nil {
		node = &responsiveness{}
		c.responses[op.Node] = node
	}
	switch {
	case op.Outcome == history.OK:
		if node.silentSince != 0 && op.Complete-node.silentSince >= shortestSilence {
			node.silences = append(node.silences, judge.Window{From: node.silentSince, To: op.Complete})
		}
		node.lastSuccess, node.silentSince = op.Complete, 0
	case op.Outcome == history.Unknown && node.silentSince == 0:
		node.silentSince = max(op.Invoke, node.lastSuccess)
	}
}

// silenceAt returns when the node's silence began, if it was silent at the given time. Otherwise it
// returns that time itself. r is nil for a node that no client has used.
func (r *responsiveness) silenceAt(at int64) int64 {
	if r == nil {
		return at
	}
	for _, w := range r.silences {
		if w.From <= at && at <= w.To {
			return w.From
		}
	}
	if r.silentSince != 0 {
		return min(at, r.silentSince)
	}
	return at
}

func isDeadlock(line *history.LogLine) bool { return strings.HasPrefix(line.CodePlace, "deadlock") }

// dateDeadlock moves the time of a deadlock's violation back from the thread dumps to when the
// first of their nodes fell silent. It also records which partitions those nodes led with a short
// ISR, as the deadlock may have kept their followers out.
func (c *noCrash) dateDeadlock(v *judge.Violation) {
	v.Facts.Deadlock = &judge.DeadlockFacts{}
	for _, dump := range v.Facts.Logged {
		v.Time = min(v.Time, c.silentSince(dump.Node, dump.Time))
		for p := range c.Timeline().Logs() {
			state := c.Timeline().LastSeen(p, dump.Time)
			if state.Exists() && state.Leader == dump.Node && !state.Full() {
				v.Facts.Deadlock.Led = append(v.Facts.Deadlock.Led, p.String())
			}
		}
	}
}

// silentSince estimates when a node's deadlock began, given the time of its thread dump. It takes
// the earliest sign: the node stopped answering clients, it left an ISR, or the whole cluster
// stopped. The result is never before the node's last restart, as no deadlock survives one.
func (c *noCrash) silentSince(node int32, dumped int64) int64 {
	since := c.responses[node].silenceAt(dumped)
	if left := c.lastLeftISR(node, dumped); left != 0 {
		since = min(since, left)
	}
	if stop := c.Run.Stopped; stop != nil { // a controller has neither clients nor replicas
		since = min(since, stop.Ended)
	}
	for _, down := range c.Timeline().Down(node) {
		if down.To < dumped {
			since = max(since, down.To)
		}
	}
	return since
}

// lastLeftISR returns when a node last dropped out of an ISR that it had not rejoined by the time
// of its thread dump, or 0 if there is none. It takes the latest of all partitions, because an
// earlier absence may have another cause than the deadlock.
func (c *noCrash) lastLeftISR(node int32, dumped int64) (last int64) {
	for p := range c.Partitions() {
		var left int64 // 0 while the node is in this ISR
		for _, state := range c.Timeline().Log(p) {
			if state.Time > dumped {
				break
			}
			isOut := slices.Contains(state.Replicas, node) && !slices.Contains(state.ISR, node)
			if !isOut {
				left = 0
			} else if left == 0 {
				left = state.Time
			}
		}
		last = max(last, left)
	}
	return last
}
