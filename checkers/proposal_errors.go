package checkers

import (
	"fmt"

	"soak/history"
)

// Kinds of violation of zero-proposal-errors.
const (
	KindCannotPropose = "cannot-propose" // a node attempted a proposal without being raft leader
	KindCannotLog     = "cannot-log"     // a node's log holds "Cannot propose"
)

// proposalErrors checks the second property that the bug behind this project violated
// (docs/story.md): no node attempts a proposal while it is not raft leader, not even during
// start-up. An attempt counts whether it was refused, dropped or forwarded. Two things that also
// happen to a correct broker are only counted: proposals that raft dropped around a loss of
// leadership, and entries that were refused when applied.
type proposalErrors struct {
	violations
	attempts, dropped, forwarded int64
	refusals                     map[uint64]bool // indexes of committed entries that changed nothing
	boots                        int64
}

func newProposalErrors(s *shared) *proposalErrors {
	return &proposalErrors{violations: violations{shared: s, id: ZeroProposalErrors}, refusals: map[uint64]bool{}}
}

func (c *proposalErrors) Event(e *history.Event) {
	switch b := e.Body.(type) {
	case *history.Started:
		c.boots++
	case *history.Propose:
		c.propose(e, b)
	case *history.Apply:
		if b.Outcome == history.Refused {
			c.refusals[b.Index] = true
		}
	case *history.LogLine:
		if b.What == "cannot_propose" {
			c.report(KindCannotLog, []int32{b.Of}, Facts{}.by(b.Of), fmt.Sprintf("the log of n%d holds %q", b.Of, b.Line), e)
			c.tally(KindCannotLog, int64(b.Repeats))
		}
	}
}

func (c *proposalErrors) propose(e *history.Event, b *history.Propose) {
	c.attempts++
	switch b.Outcome {
	case history.ProposeDropped:
		if b.Role == history.RoleLeader {
			c.dropped++
		}
	case history.ProposeForwards:
		c.forwarded++
	}
	if b.Role == history.RoleLeader && b.Outcome != history.ProposeRefused {
		return
	}
	sentence := fmt.Sprintf("n%d tried to propose %s %s in term %d while its raft role was %s (%s)", e.Node, b.Command, b.Key, b.Term, b.Role, b.Outcome)
	if b.Error != "" {
		sentence += ": " + b.Error
	}
	c.report(KindCannotPropose, []int32{e.Node}, doneBy(e), sentence, e)
}

func (c *proposalErrors) Finish() Verdict {
	if !c.traits().nodeEvents {
		return c.ofLogs()
	}
	var missing []string
	if c.attempts == 0 {
		missing = append(missing, "no proposal was seen")
	}
	missing = append(missing, c.eventGaps()...)
	v := c.verdict(c.attempts, "proposals", fmt.Sprintf("all %s were attempted by the raft leader", plural(c.attempts, "proposal")), missing)
	v.Measures = append(v.Measures,
		Measure{Name: "proposals", Seen: c.attempts},
		Measure{Name: "dropped around a loss of leadership", Seen: c.dropped},
		Measure{Name: "forwarded by non-leaders", Seen: c.forwarded},
		Measure{Name: "entries refused when applied", Seen: int64(len(c.refusals))})
	return v
}

// ofLogs judges servers that report no proposals, and log those that are refused. That a log is read
// at all is known by the line with which each boot begins.
func (c *proposalErrors) ofLogs() Verdict {
	var missing []string
	if c.boots == 0 {
		missing = append(missing, "no log was seen")
	}
	return c.verdict(c.boots, "boots", fmt.Sprintf("the logs of %s hold no refused proposal", plural(c.boots, "boot")), missing)
}
