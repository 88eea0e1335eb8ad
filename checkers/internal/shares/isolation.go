package shares

import (
	"fmt"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Isolation is a line of the table of checkers.
var Isolation = &judge.Entry{
	Info: judge.Info{
		ID: "share-isolation", Family: family,
		Short: "a share group gets no aborted record",
		What:  "a share group with `read_committed` gets no record of a transaction that is aborted or still open",
	},
	Needs: needs,
	Kinds: judge.Kinds{judge.KindShareAborted: located},
	Logs:  []string{judge.TransactionsLog},
	New:   func(b judge.Base) judge.Checker { return &isolation{newChecker(b)} },
}

type isolation struct{ checker }

// Finish implements judge.Checker.
func (c *isolation) Finish() judge.Verdict {
	if c.start == nil {
		return c.unstarted()
	}
	if !c.setup.Transactions {
		return judge.Verdict{Checker: c.ID(), Outcome: judge.NotApplicable, Reason: "the share group's topic has no transactions"}
	}
	var passed int64
	for _, p := range c.all() {
		writes := map[uint32]write{} // by record, as a write without a response has no offset
		for _, w := range p.writes {
			for n := w.First; w.Txn != 0 && n-w.First < uint32(w.Count); n++ {
				writes[n] = w
			}
			if c.ended(w.Txn, history.ShareAbort) && w.op.Outcome == history.OK && p.pass(w.Offset, w.op.Complete) != nil {
				passed += int64(w.Count)
			}
		}
		for _, f := range p.fetches {
			c.judge(p, f, writes)
		}
	}
	c.Settle()
	c.EarliestFirst()
	holds := fmt.Sprintf("the share group passed %s, and got none of them", judge.Plural(passed, "aborted record"))
	return c.verdict(passed, "aborted records", holds, unless(passed, "the share group came to no aborted record"))
}

// judge reports the first such record of a fetch. Only what is acquired counts: a response has
// whole batches, and clients drop the rest.
func (c *isolation) judge(p *partition, f fetch, writes map[uint32]write) {
	for _, got := range f.Acquired {
		w, transactional := writes[got.Record]
		if !transactional {
			continue
		}
		end, how := c.txns[w.Txn], "was aborted"
		switch {
		case end == nil: // the run was killed
			continue
		case f.op.Complete < end.Invoke:
			how = "was still open"
		case c.ended(w.Txn, history.ShareCommit):
			continue
		}
		sentence := fmt.Sprintf("n%d gave the share group offset %d of %s, whose transaction %s", f.op.Node, got.Offset, p, how)
		c.Suspect(c.anomaly(judge.KindShareAborted, p, got.Offset, got.Offset, sentence, w.op, end, f.op))
		return
	}
}
