package txn

import (
	"fmt"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Kinds of violation of txn-atomic that nothing excuses.
const (
	KindTxnPhantom = "txn-phantom" // the final read has a record that no transaction wrote there
	KindTxnCorrupt = "txn-corrupt" // the final read has a record that was changed, or is not of this run
)

// familyTransactions is the Info.Family of the checkers that see one defect from several sides.
const familyTransactions = "transactions"

// TxnAtomicID is the id in verdicts.
const TxnAtomicID = "txn-atomic"

// TxnAtomic is a line of the table of checkers.
var TxnAtomic = &judge.Entry{
	Info: judge.Info{
		ID: TxnAtomicID, Family: familyTransactions,
		Short: "transactions are all or nothing",
		What:  "a transaction's records and offsets become visible together or not at all: exactly once after a commit, and never after an abort",
	},
	Needs: judge.RecordsOf(history.KindTransaction),
	Kinds: judge.Kinds{
		judge.KindTorn:             "transaction",
		judge.KindCommitLost:       "transaction",
		judge.KindAbortedVisible:   "transaction",
		judge.KindTxnDuplicate:     "transaction",
		KindTxnPhantom:             "transaction",
		KindTxnCorrupt:             "topic partition",
		judge.KindTxnOffsetLost:    "transaction",
		judge.KindTxnOffsetAborted: "topic partition",
	},
	Logs: []string{judge.OffsetsLog, judge.TransactionsLog},
	New:  newTxnAtomic,
}

// txnAtomic compares the final read with what each transaction wrote. A record that is there proves
// something in any partition. One that is missing does so only where all was read.
type txnAtomic struct {
	txnChecker
	offsets finalOffsets
}

func newTxnAtomic(b judge.Base) judge.Checker { return &txnAtomic{txnChecker: txnChecker{b}} }

// Operation implements Checker.
func (c *txnAtomic) Operation(op *history.Operation) {
	c.offsets.add(op)
	if r, ok := op.Payload().(*history.TxnReadOp); ok && r.Final {
		c.badRecords(KindTxnCorrupt, op, r)
	}
}

// badRecords reports the first bad record of a read.
func (c *txnChecker) badRecords(kind string, op *history.Operation, r *history.TxnReadOp) {
	if len(r.Bad) == 0 || c.Counted(kind) {
		return
	}
	first, cited := r.Bad[0], *op
	cited.Tagged = history.Tag(&history.TxnReadOp{TopicPartition: r.TopicPartition, Final: r.Final, Bad: r.Bad[:1]})
	facts := aboutPartition(r.TopicPartition).At(first.Offset, r.Bad[len(r.Bad)-1].Offset)
	facts.Records = int64(len(r.Bad))
	c.Report(kind, nil, facts, fmt.Sprintf("%s got %s of %s that no transaction of this run wrote there, the first at offset %d (%s)",
		reader(&cited), judge.Plural(facts.Records, "record"), r.TopicPartition, first.Offset, first.Why), &cited)
}

// reader names who did a read.
func reader(op *history.Operation) string {
	if op.Tagged.Payload.(*history.TxnReadOp).Final {
		return "the final read"
	}
	return op.Client
}

// Finish implements Checker.
func (c *txnAtomic) Finish() judge.Verdict {
	judged := map[history.TxnResult]int64{}
	registers := txnRegisters{}
	for t := range transactionsOf(c.Shared) {
		if t.op == nil {
			if len(t.final) > 0 && allRecorded(c.Shared) {
				c.phantom(t, t.final[0])
			}
			continue
		}
		c.judge(t)
		registers.add(t, c.effect(t), &c.offsets)
		if judge.AckedIn(t.TransactionOp) > 0 {
			judged[t.Result]++
		}
	}
	c.judgeEarlierFetches()
	missing := slices.Concat(unreadOf(c.Shared, c.Transactions().Written()), c.judgeOffsets(registers))
	for _, result := range []history.TxnResult{history.TxnCommitted, history.TxnAborted} {
		if judged[result] == 0 {
			missing = append(missing, fmt.Sprintf("no transaction with an acknowledged write was %s", result))
		}
	}
	committed, aborted, unknown := judged[history.TxnCommitted], judged[history.TxnAborted], judged[history.TxnUnknown]
	return c.verdict(committed+aborted+unknown, "transactions",
		fmt.Sprintf("each transaction is all or nothing: %d committed, %d aborted, %d with an unknown outcome", committed, aborted, unknown), missing)
}

func (c *txnAtomic) judge(t *txn) {
	for i, s := range t.final {
		if !t.wrote(s) {
			c.phantom(t, s)
			return
		}
		if k := slices.IndexFunc(t.final[:i], func(o sighting) bool { return indexes(o.Index, o.Count).Touches(indexes(s.Index, s.Count)) }); k >= 0 {
			c.tell(t.id, txnFinding{kind: judge.KindTxnDuplicate, facts: s.facts(), by: []*history.Operation{t.final[k].op, s.op},
				sentence: fmt.Sprintf("records of transaction %s are committed twice: in %s, and in %s", t.id, t.final[k], s)})
			break
		}
	}
	if t.Result != history.TxnAborted {
		c.complete(t)
	} else if len(t.final) > 0 {
		first := t.final[0]
		c.tell(t.id, txnFinding{kind: judge.KindAbortedVisible, facts: first.facts(), explained: byCommit, scattered: !t.beginningVisible(), by: []*history.Operation{first.op},
			sentence: fmt.Sprintf("transaction %s was aborted, but the final read has %s of it, such as those in %s", t.id, judge.Plural(t.visible(), "record"), first)})
	}
}

func indexes(first, count int32) judge.Offsets {
	return judge.Offsets{From: int64(first), To: int64(first) + int64(count)}
}

// wrote reports whether the transaction sent these records to this partition.
func (t *txn) wrote(s sighting) bool {
	var parts []judge.Offsets
	for _, w := range t.Writes {
		if w.TopicPartition == s.in {
			parts = append(parts, indexes(w.Index, w.Count))
		}
	}
	_, hole := firstHole(indexes(s.Index, s.Count), parts)
	return !hole
}

// beginningVisible reports whether the final read has the transaction's first record.
func (t *txn) beginningVisible() bool {
	return slices.ContainsFunc(t.final, func(s sighting) bool { return s.Index == 0 })
}

func (c *txnAtomic) phantom(t *txn, s sighting) {
	c.tell(t.id, txnFinding{kind: KindTxnPhantom, facts: s.facts(), at: s.op.Complete, by: []*history.Operation{s.op},
		sentence: fmt.Sprintf("the final read has records in %s that transaction %s never wrote there", s, t.id)})
}

// shortWrite is an acknowledged write of which the final read lacks records.
type shortWrite struct {
	history.TxnWrite
	lacks int64
}

// lacking finds the short writes of a transaction.
func (c *txnAtomic) lacking(t *txn) (short []shortWrite) {
	for _, w := range t.Writes {
		if w.Outcome != history.OK || !readWhole(c.Shared, w.TopicPartition) {
			continue
		}
		var parts []judge.Offsets
		for _, s := range t.final {
			if s.in == w.TopicPartition {
				parts = append(parts, indexes(s.Index, s.Count))
			}
		}
		rest, lacks := indexes(w.Index, w.Count), int64(0)
		for hole, found := firstHole(rest, parts); found; hole, found = firstHole(rest, parts) {
			lacks, rest.From = lacks+hole.To-hole.From, hole.To
		}
		if lacks > 0 {
			short = append(short, shortWrite{w, lacks})
		}
	}
	return short
}

// guaranteed leaves out the writes that went to a log which was lost.
func (c *txnAtomic) guaranteed(t *txn, short []shortWrite) []shortWrite {
	return slices.DeleteFunc(slices.Clone(short), func(w shortWrite) bool {
		return lostLog(c.Shared, judge.KindCommitLost, w.TopicPartition, t.op.Invoke) != nil
	})
}

// complete judges a transaction whose commit was requested.
func (c *txnAtomic) complete(t *txn) {
	short := c.lacking(t)
	if short == nil || t.Result == history.TxnUnknown && len(t.final) == 0 {
		return
	}
	// An anomaly has one place, and a lost log must not cover what another partition lacks.
	if others := c.guaranteed(t, short); len(others) > 0 {
		short = others
	}
	first, lost := short[0], int64(0)
	for _, w := range short {
		lost += w.lacks
	}
	f := txnFinding{kind: judge.KindTorn, facts: aboutPartition(first.TopicPartition), explained: byAbort, by: []*history.Operation{c.Transactions().End(first.TopicPartition)}}
	f.facts.Records, f.scattered = lost, t.beginningVisible()
	state := "was committed"
	if t.Result == history.TxnUnknown {
		state = "has an unknown outcome"
		if t.beginningVisible() {
			f.explained, f.scattered = byCommit, false
		}
	}
	if len(t.final) == 0 {
		f.kind = judge.KindCommitLost
		f.sentence = fmt.Sprintf("transaction %s was committed, but the final read has none of its records, such as those in %s", t.id, first.TopicPartition)
	} else {
		f.by = append(f.by, t.final[0].op)
		f.sentence = fmt.Sprintf("transaction %s %s, and is torn: the final read lacks %d of its %d acknowledged records, the first in %s, but has those in %s",
			t.id, state, lost, judge.AckedIn(t.TransactionOp), first.TopicPartition, t.final[0])
	}
	c.tell(t.id, f)
}

// effect is the transaction's result. The final read settles an unknown one, if it can.
func (c *txnAtomic) effect(t *txn) history.TxnResult {
	if t.Result != history.TxnUnknown {
		return t.Result
	}
	if len(t.final) > 0 {
		return history.TxnCommitted
	}
	if len(c.guaranteed(t, c.lacking(t))) > 0 {
		return history.TxnAborted
	}
	return history.TxnUnknown
}
