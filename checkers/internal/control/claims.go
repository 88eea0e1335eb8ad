package control

import (
	"fmt"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Kinds of violation of claims.
const (
	KindClaimEarly  = "claim-before-commit"  // a node reported a change before it had applied the entry, or named no entry
	KindClaimUnborn = "claim-without-entry"  // the entry that a node named does not exist, or has other content
	KindAnswerUnfit = "answer-without-entry" // a client got a successful response, but the entry has other content
)

// ClaimsID is the id in verdicts.
const ClaimsID = "claims"

// Claims is a line of the table of checkers.
var Claims = &judge.Entry{
	Info: judge.Info{
		ID: ClaimsID, Family: ClaimsID,
		Short: "nodes report only what was committed",
		What:  "every metadata change that a node logs, or acknowledges to a client, is in the committed raft log",
	},
	Needs: judge.AuditEvents,
	Kinds: judge.Kinds{
		KindClaimEarly:  "at_fault",
		KindClaimUnborn: "at_fault index",
		KindAnswerUnfit: "topic index",
	},
	Aside: true,
	New:   newClaims,
}

// claims compares what nodes report ("elected", "created", "isr_changed") and what clients were
// told with the committed log. Each report needs an entry with the same content, applied at or
// before the report.
type claims struct {
	judge.Base
	answers []*history.Operation

	checked  int64
	unproven []string
}

func newClaims(b judge.Base) judge.Checker {
	return &claims{Base: b}
}

func (c *claims) Operation(op *history.Operation) {
	m := op.Meta
	if m != nil && op.Outcome == history.OK && m.Code == 0 && m.Index != 0 && (m.Kind == history.MetaCreate || m.Kind == history.MetaDelete) {
		c.answers = append(c.answers, op)
	}
}

// claimed looks for the entry behind a node's report. A node that has not applied the entry, by its
// own events, cannot know its outcome. If events are missing, it may have applied it.
func (c *claims) claimed(e *history.Event, claim *history.Claim, applied uint64, gapped bool) {
	c.checked++
	what := fmt.Sprintf("n%d claimed %q of %s at raft index %d", e.Node, claim.What, claim.Key, claim.Index)
	entry := c.Entries().First(claim.Index)
	switch {
	case gapped && (entry == nil || applied < claim.Index):
		c.unproven = append(c.unproven, what+", and events are missing before it")
	case applied < claim.Index || claim.Index == 0:
		sentence := fmt.Sprintf("%s, when it had applied no more than %d", what, applied)
		if claim.Index == 0 {
			sentence = fmt.Sprintf("n%d claimed %q of %s and named no committed entry that it rests on", e.Node, claim.What, claim.Key)
		}
		c.Report(KindClaimEarly, []int32{e.Node}, judge.DoneBy(e), sentence, e)
	case entry == nil:
		c.Report(KindClaimUnborn, []int32{e.Node}, judge.DoneBy(e), what+", where no entry was applied", e)
	case !bears(entry.Body.(*history.Apply), claim):
		c.Report(KindClaimUnborn, []int32{e.Node}, judge.DoneBy(e), what+", where the committed entry says otherwise", entry, e)
	}
}

// bears reports whether an entry has the content of a claim.
func bears(a *history.Apply, claim *history.Claim) bool {
	if a.Outcome != history.Applied {
		return false
	}
	if claim.What == "created" {
		return a.Command == judge.CreateTopicCommand && a.Key == claim.Key
	}
	// "elected" and "isr_changed" name a partition, its leader and its leader epoch.
	return slices.ContainsFunc(a.Changes, func(ch history.PartitionChange) bool {
		partition := judge.Partition{Topic: ch.Topic, Partition: ch.Partition}
		sameLeadership := ch.Leader == claim.Leader && ch.LeaderEpoch == claim.LeaderEpoch
		return !ch.Gone && partition.String() == claim.Key && sameLeadership
	})
}

// answered looks for the entry behind a success that a client was told. If no event shows that
// index, nothing is known.
func (c *claims) answered(op *history.Operation) {
	c.checked++
	m := op.Meta
	entry := c.Entries().First(m.Index)
	if entry == nil {
		c.unproven = append(c.unproven, fmt.Sprintf("the answer to %s (%s %s) rests on raft index %d, and no event reports that entry", op.ID, m.Kind, m.Name, m.Index))
		return
	}
	a := entry.Body.(*history.Apply)
	command := judge.CreateTopicCommand
	if m.Kind == history.MetaDelete {
		command = "delete_topic"
	}
	if a.Command == command && a.Key == m.Name && a.Outcome == history.Applied {
		return
	}
	c.Report(KindAnswerUnfit, nil, c.AnswerTo(op),
		fmt.Sprintf("%s was told that its %s of %s succeeded at raft index %d, where the committed entry says otherwise",
			op.Client, m.Kind, m.Name, m.Index), entry, op)
}

func (c *claims) Finish() judge.Verdict {
	for _, b := range c.Events().Boots() {
		gapped := false
		c.Events().Walk(b, func(e *history.Event, applied uint64, gap bool) {
			gapped = gapped || gap
			if claim, ok := e.Body.(*history.Claim); ok {
				c.claimed(e, claim, applied, gapped)
			}
		})
	}
	for _, op := range c.answers {
		c.answered(op)
	}
	c.EarliestFirst()
	v := c.Verdict(c.checked, "claims", fmt.Sprintf("all of %s rest on a committed entry", judge.Plural(c.checked, "claim")), c.unproven)
	if c.Totals.Violations == 0 && c.checked == 0 {
		v.Outcome, v.Reason = judge.NotApplicable, "the nodes claim nothing that names a raft index"
	}
	v.Measures = append(v.Measures, judge.Measure{Name: "claims of nodes", Seen: c.checked - int64(len(c.answers))}, judge.Measure{Name: "answers to clients", Seen: int64(len(c.answers))})
	return v
}
