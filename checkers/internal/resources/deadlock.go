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

// silenceAt is the beginning of the silence that lasts at a time, or that time if there is none.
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

// dateDeadlock moves a deadlock back to the earliest silence of the nodes that have it.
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

// silentSince is when a node ceased to serve clients or to replicate, in the process that was
// dumped.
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

// lastLeftISR is the latest time at which a node left the ISR of a record partition, and stayed out
// until the dump; 0 if it is in all. An earlier absence may have another cause.
func (c *noCrash) lastLeftISR(node int32, dumped int64) (last int64) {
	for p := range c.Partitions() {
		var left int64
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
