package report

import (
	"cmp"
	"fmt"

	"soak/history"
	"soak/results/narrate"
	"soak/results/words"
)

// ofTransaction reports whether the story is that of one transaction. Its evidence then holds all
// that it tells of clients, and each read is cut down to the records concerned.
func (s *story) ofTransaction() bool { return s.V.Facts.Transaction != nil }

// transactionSteps give a request and its answer one row, as a transaction has many. A late request
// has two: when it was sent, and when the broker got it.
func (s *story) transactionSteps(op *history.Operation) []step {
	plain := *op
	plain.Library = "" // it is the same in every row
	asked, answered := words.Operation(&plain)
	if blame := narrate.Blame(s.V, op); blame != "" {
		answered += ". " + blame
	}
	who := cmp.Or(op.Client, "a client")
	st := step{at: op.Complete, from: clientLane, to: clientLane, id: op.ID, Evidence: true, Text: fmt.Sprintf("%s: %s → %s", who, asked, answered)}
	if t, whole := op.Payload().(*history.TransactionOp); whole {
		st.Text = fmt.Sprintf("%s: %s. Its outcome for the client: %s", who, asked, t.Result)
	}
	a := op.Attempt()
	if a == nil {
		return []step{st}
	}
	st.at, st.failed = op.Invoke, op.Outcome != history.OK
	if s.c.Run.IsNode(op.Node) {
		st.to = op.Node
	}
	if a.Fate != history.FateLate {
		return []step{st}
	}
	held := st
	held.to, held.failed = clientLane, true
	held.Text = fmt.Sprintf("%s sends %s v%d. It is held back, and the client's connection breaks", who, a.Request, a.Version)
	st.at = a.Delivered
	return []step{held, st}
}
