package coverage

import (
	"soak/checkers/internal/judge"
	"soak/history"
)

// Rows of coverage about groups and transactions.
const (
	rowRebalances     = "rebalances"
	RowGroupFailovers = "group failovers"
	rowAborts         = "aborted transactions"
	RowTxnFailovers   = "transaction failovers"
	rowShareFailovers = "share coordinator failovers"
	rowExpiries       = "expired sessions"
	rowTimeouts       = "timed-out transactions"
)

// coordination counts what happened to groups and transactional ids.
type coordination struct {
	rebalances judge.Rebalances
	failovers  failovers
	expiries   expiries
	abandoned  judge.Abandonments
	aborts     int64 // of transactions with an acknowledged write
}

func (c *coordination) add(op *history.Operation) {
	if op.Tagged == nil {
		return
	}
	c.rebalances.Add(op)
	c.failovers.add(op)
	c.expiries.add(op)
	c.abandoned.Add(op)
	if t, ok := op.Payload().(*history.TransactionOp); ok && t.Result == history.TxnAborted && judge.AckedIn(t) > 0 {
		c.aborts++
	}
}

// rows are those that the run has a workload or a minimum for.
func (c *coordination) rows(run *history.Run) (out []judge.Measure) {
	row := func(name string, seen int64, needed int, of history.PayloadKind) {
		if needed > 0 || run.Records(of) {
			out = append(out, judge.Measure{Name: name, Seen: seen, Needed: int64(needed)})
		}
	}
	m := run.Minimums
	row(rowRebalances, c.rebalances.Count, m.Rebalances, history.KindAssignment)
	row(RowGroupFailovers, c.failovers.count[history.GroupCoordinator], m.GroupFailovers, history.KindOffsetCommit)
	row(rowAborts, c.aborts, m.Aborts, history.KindTransaction)
	row(RowTxnFailovers, c.failovers.count[history.TransactionCoordinator], m.TxnFailovers, history.KindTxnRequest)
	row(rowShareFailovers, c.failovers.count[history.ShareCoordinator], m.ShareFailovers, history.KindShareStep)
	// Many loads never let anything time out, so these two are shown only where they are needed.
	if m.SessionExpiries > 0 {
		out = append(out, judge.Measure{Name: rowExpiries, Seen: c.expiries.count, Needed: int64(m.SessionExpiries)})
	}
	if m.TxnTimeouts > 0 {
		out = append(out, judge.Measure{Name: rowTimeouts, Seen: c.abandoned.TimedOut(), Needed: int64(m.TxnTimeouts)})
	}
	return out
}

// failovers counts how often a group or a transactional id got another coordinator.
type failovers struct {
	last  map[coordinated]proof
	count map[history.Coordinator]int64
}

// coordinated is a group or a transactional id.
type coordinated struct {
	role history.Coordinator
	name string
}

// proof is a write that a node acknowledged as the coordinator.
type proof struct {
	node   int32
	invoke int64
}

func (f *failovers) add(op *history.Operation) {
	role, name, ok := op.Coordinated()
	if !ok {
		return
	}
	if f.last == nil {
		f.last, f.count = map[coordinated]proof{}, map[history.Coordinator]int64{}
	}
	of := coordinated{role, name}
	last, known := f.last[of]
	if known && op.Invoke < last.invoke {
		return // a slow answer of the old coordinator is no change back
	}
	f.last[of] = proof{op.Node, op.Invoke}
	f.count[role] += int64(judge.Btoi(known && last.node != op.Node))
}
