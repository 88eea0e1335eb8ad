package control

import (
	"fmt"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/node/logbug"
)

// Kinds of violation of zero-proposal-errors.
const (
	KindCannotPropose = "cannot-propose" // a node attempted a proposal while it was not the active controller
	KindCannotLog     = "cannot-log"     // a node's log contains "Cannot propose", or the profile's pattern for it
)

// ZeroProposalErrorsID is the id in verdicts.
const ZeroProposalErrorsID = "zero-proposal-errors"

// ZeroProposalErrors is a line of the table of checkers.
var ZeroProposalErrors = &judge.Entry{
	Info: judge.Info{
		ID: ZeroProposalErrorsID, Family: familyLeadership, Live: true,
		Short: "only the controller attempts proposals",
		What:  "no node attempts a proposal while it is not the active controller",
	},
	Needs: judge.RefusedProposals,
	Kinds: judge.Kinds{
		KindCannotPropose: "at_fault term",
		KindCannotLog:     "at_fault",
	},
	New: newProposalErrors,
}

// proposalErrors checks the second property that the bug behind this project violated
// (docs/architecture.md): no node attempts a proposal while it is not raft leader, not even during
// start-up. An attempt counts whether it was refused, dropped or forwarded. Two things that also
// happen to a correct broker are only counted: proposals that raft dropped around a loss of
// leadership, and entries that were refused when applied.
type proposalErrors struct {
	judge.Base
	attempts, dropped, forwarded int64
	refusals                     map[uint64]bool // indexes of committed entries that changed nothing
	boots                        int64
}

func newProposalErrors(b judge.Base) judge.Checker {
	return &proposalErrors{Base: b, refusals: map[uint64]bool{}}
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
			sentence := fmt.Sprintf("n%d tried to propose while it was not the active controller, and logged: %s", b.Of, logbug.Message(b.Line))
			c.Report(KindCannotLog, []int32{b.Of}, judge.Facts{}.By(b.Of), sentence, e)
			c.Tally(KindCannotLog, int64(b.Repeats))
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
	c.Report(KindCannotPropose, []int32{e.Node}, judge.DoneBy(e), sentence, e)
}

func (c *proposalErrors) Finish() judge.Verdict {
	if !c.Traits().NodeEvents {
		return c.ofLogs()
	}
	var missing []string
	if c.attempts == 0 {
		missing = append(missing, "no proposal was seen")
	}
	missing = append(missing, c.EventGaps()...)
	v := c.Verdict(c.attempts, "proposals", fmt.Sprintf("all %s were attempted by the active controller", judge.Plural(c.attempts, "proposal")), missing)
	v.Measures = append(v.Measures,
		judge.Measure{Name: "proposals", Seen: c.attempts},
		judge.Measure{Name: "dropped around a loss of leadership", Seen: c.dropped},
		judge.Measure{Name: "forwarded by non-leaders", Seen: c.forwarded},
		judge.Measure{Name: "entries refused when applied", Seen: int64(len(c.refusals))})
	return v
}

// ofLogs judges servers that report no proposals, and log those that are refused. That a log is read
// at all is known by the line with which each boot begins.
func (c *proposalErrors) ofLogs() judge.Verdict {
	var missing []string
	if c.boots == 0 {
		missing = append(missing, "no log was seen")
	}
	return c.Verdict(c.boots, "boots", fmt.Sprintf("the logs of %s hold no refused proposal", judge.Plural(c.boots, "boot")), missing)
}
