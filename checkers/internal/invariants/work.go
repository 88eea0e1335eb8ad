package invariants

import (
	"fmt"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Kinds of violation of bounded-work.
const (
	kindRetryStorm = "retry-storm"       // a node repeated one request of its own too often
	kindSpinning   = "spinning"          // a node woke up too often without any input
	kindAmplified  = "amplified"         // a node sent too many messages, or made too many disk operations, for its input
	kindForgotten  = "request-forgotten" // a request got no response in time, whether its client still waited or not

	kindRetentionStopped = "retention-stopped" // a leader kept a segment that retention by time or size lets go, beyond its next check
)

// BoundedWorkID is the id in verdicts.
const BoundedWorkID = "bounded-work"

// BoundedWork is a line of the table of checkers.
var BoundedWork = &judge.Entry{
	Info: judge.Info{
		ID: BoundedWorkID, Family: BoundedWorkID,
		Short: "a node's work is bounded by its input",
		What:  "even during faults, a node eventually responds to every request, and does no excessive work, such as busy loops or retry storms",
	},
	Needs: judge.AuditEvents,
	Kinds: judge.Kinds{
		kindRetryStorm: "at_fault", kindSpinning: "at_fault", kindAmplified: "at_fault", kindForgotten: "at_fault bound took",
		kindRetentionStopped: "at_fault partition leader_epoch bound took",
	},
	New: func(b judge.Base) judge.Checker {
		return &boundedWork{Base: b, told: reported[workFinding]{}, keeps: map[judge.Replica]keeping{}}
	},
}

// The bounds of one second. They count what a node did, not how long that took, so no fault and no
// slow machine excuses anything.
const (
	// maxRetries: the shortest pause before a retry is 50 ms.
	maxRetries = 60
	// Timers of the node, of a replica and of a request wake it.
	idleSteps, idleStepsOfReplica, idleStepsOfInput = 500, 15, 2
	// Messages and disk operations. A request may name every partition.
	outputs, outputsOfReplica, outputsOfInput = 1000, 50, 20

	// longestWait is more than the waits of one request add up to: 3 s for the controller, 2 s for a
	// coordinator, 1 s for markers and 5 s for replication.
	longestWait = 12 * time.Second
)

// boundedWork finds loops that cost no correctness: a retry without a pause, a timer that is always
// due, a request that is never completed.
type boundedWork struct {
	judge.Base
	told      reported[workFinding]
	keeps     map[judge.Replica]keeping
	rebalance int64 // the longest rebalance timeout so far
	seconds   int64
	retries   int64 // the most
}

type workFinding struct {
	kind, request string
	judge.Boot
}

func (c *boundedWork) Event(e *history.Event) {
	switch b := e.Body.(type) {
	case *history.Work:
		c.seconds++
		c.second(e, b)
		for _, w := range b.Waiting {
			c.waiting(e, w)
		}
	case *history.SegmentSeen:
		c.kept(e, b)
	case *history.GroupChange:
		c.rebalance = max(c.rebalance, b.Timeout)
	case *history.GroupState:
		for _, m := range b.Members {
			c.rebalance = max(c.rebalance, m.Rebalance)
		}
	}
}

func (c *boundedWork) second(e *history.Event, w *history.Work) {
	report := func(kind, did string, bound int64) {
		if c.told.first(workFinding{kind: kind, Boot: bootOf(e)}) {
			c.Violate(shown(kind, e.Node, judge.Facts{}.By(e.Node), fmt.Sprintf("n%d %s in %s, in which it got %s and %s; at most %d are explained",
				e.Node, did, length(w.Span), judge.Plural(w.Requests, "request"), judge.Plural(w.Received, "message"), bound), e))
		}
	}
	inputs, replicas := w.Requests+w.Received, int64(w.Replicas)
	c.retries = max(c.retries, w.Retried.Times)
	if w.Retried.Times > maxRetries {
		report(kindRetryStorm, fmt.Sprintf("tried %s %d times", w.Retried.What, w.Retried.Times), maxRetries)
	}
	if bound := idleSteps + idleStepsOfReplica*replicas + idleStepsOfInput*inputs; w.IdleSteps > bound {
		report(kindSpinning, fmt.Sprintf("woke up %d times without any input", w.IdleSteps), bound)
	}
	if bound := outputs + outputsOfReplica*replicas + outputsOfInput*inputs; w.Sent+w.DiskOps > bound {
		report(kindAmplified, fmt.Sprintf("sent %d messages and made %d disk operations", w.Sent, w.DiskOps), bound)
	}
}

func (c *boundedWork) waiting(e *history.Event, w history.Wait) {
	bound := w.Timeout + int64(longestWait)
	switch w.Request {
	case "Produce", "DeleteRecords": // a timer ends them, whatever the disk does
		bound = w.Timeout + int64(time.Second)
	case "JoinGroup", "SyncGroup":
		bound += c.rebalance
	case "Fetch", "ListOffsets": // a real disk may hold them for any time
		if !c.Traits().VirtualTime {
			return
		}
	}
	if w.Waited <= bound || !c.told.first(workFinding{kindForgotten, w.Request, bootOf(e)}) {
		return
	}
	v := shown(kindForgotten, e.Node, judge.Facts{}.By(e.Node).Overdue(time.Duration(bound), w.Waited),
		fmt.Sprintf("n%d had not responded to a request (%s) after %s of its own running time; no wait is longer than %s", e.Node, w.Request, length(w.Waited), length(bound)), e)
	if w.Op != "" {
		v.Operations = []string{w.Op}
	}
	c.Violate(v)
}

func (c *boundedWork) Finish() judge.Verdict {
	holds := fmt.Sprintf("no node did more than its input explains, or forgot a request, in %s", judge.Plural(c.seconds, "node second"))
	v := verdict(&c.Base, c.seconds, "node seconds", holds, "the nodes do not report their work")
	if c.seconds > 0 {
		v.Measures = append(v.Measures, judge.Measure{Name: "most tries of one request in a second", Seen: c.retries})
	}
	return v
}
