package txn

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Kinds of violation of read-committed that nothing excuses.
const (
	KindTxnReadCorrupt = "txn-read-corrupt" // a consumer got a record that was changed, or is not of this run
)

// ReadCommittedID is the id in verdicts.
const ReadCommittedID = "read-committed"

// ReadCommitted is a line of the table of checkers.
var ReadCommitted = &judge.Entry{
	Info: judge.Info{
		ID: ReadCommittedID, Family: familyTransactions,
		Short: "consumers read only committed records",
		What:  "a read_committed consumer gets every committed record, no aborted record, and no record before the producer has requested the commit",
	},
	Needs: judge.RecordsOf(history.KindTxnRead),
	Kinds: judge.Kinds{
		judge.KindAbortedRead:   "transaction",
		judge.KindEarlyRead:     "transaction",
		judge.KindCommittedGone: "transaction",
		judge.KindCommitSkipped: "transaction",
		KindTxnReadCorrupt:      "topic partition",
		judge.KindReaderStuck:   "partition offsets bound",
	},
	Logs: []string{judge.TransactionsLog},
	New:  newReadCommitted,
}

// readCommitted judges each record that a read_committed consumer got. It never compares
// partitions: a commit becomes visible in one after the other.
type readCommitted struct {
	txnChecker
	lost    *lostLogs // nil until an exempt partition needs it
	readers txnReaders
	rereads map[history.TopicPartition]rereads
	live    int64 // records
	remote  int64 // records that were read again from tiered storage
}

func newReadCommitted(b judge.Base) judge.Checker {
	return &readCommitted{txnChecker: txnChecker{b}, readers: newTxnReaders(), rereads: map[history.TopicPartition]rereads{}}
}

// Operation implements Checker.
func (c *readCommitted) Operation(op *history.Operation) {
	c.readers.add(op)
	r, ok := op.Payload().(*history.TxnReadOp)
	if !ok || r.Final {
		return
	}
	c.badRecords(KindTxnReadCorrupt, op, r)
	if r.Remote {
		c.noteReread(op, r)
	}
	for _, s := range r.Spans {
		if r.Remote {
			c.remote += int64(s.Count)
		} else {
			c.live += int64(s.Count)
		}
	}
}

// Finish implements Checker.
func (c *readCommitted) Finish() judge.Verdict {
	var checked, aborted int64
	c.sortRereads()
	for t := range transactionsOf(c.Shared) {
		reads := slices.Concat(t.live, t.final)
		for _, s := range reads {
			checked += int64(s.Count)
		}
		if t.op != nil && t.Result == history.TxnAborted && judge.AckedIn(t.TransactionOp) > 0 {
			aborted++
		}
		if len(reads) == 0 {
			continue
		}
		c.noteUnread(t)
		first := slices.MinFunc(reads, func(a, b sighting) int { return cmp.Compare(a.op.Complete, b.op.Complete) })
		if t.op == nil || !c.uncommitted(t, first) {
			c.gone(t)
			c.skipped(t)
			c.skippedRemotely(t)
		}
	}
	c.stuckReaders()
	missing := unreadOf(c.Shared, c.Transactions().Written())
	if c.live == 0 {
		missing = append(missing, "no consumer read a record while transactions were written")
	}
	if aborted == 0 {
		missing = append(missing, "no transaction with an acknowledged write was aborted")
	}
	holds := fmt.Sprintf("consumers got only committed records, and skipped none, among %s", judge.Plural(aborted, "aborted transaction"))
	// The topics of transactions take the first record topic's configs.
	if topics := c.Run.RecordTopics; len(topics) > 0 && topics[0].Tiered && c.Traits().OwnCluster {
		if holds += fmt.Sprintf("; %s came from tiered storage", judge.Plural(c.remote, "record")); c.remote == 0 {
			missing = append(missing, "no record of a transaction was read from tiered storage")
		}
	}
	return c.verdict(checked, "records read", holds, missing)
}

// uncommitted reports whether the first read of a transaction came without or before its commit.
func (c *readCommitted) uncommitted(t *txn, s sighting) bool {
	f := txnFinding{facts: s.facts(), explained: byCommit, by: []*history.Operation{s.op}}
	f.scattered = !slices.ContainsFunc(t.live, func(s sighting) bool { return s.Index == 0 }) && !t.beginningVisible()
	if len(t.live) > 0 {
		f.at = s.op.Complete
	}
	got := fmt.Sprintf("%s got %s of transaction %s, in %s", reader(s.op), judge.Plural(int64(s.Count), "record"), t.id, s)
	switch {
	case t.Result == history.TxnAborted:
		f.kind, f.sentence = judge.KindAbortedRead, got+", though that transaction was aborted"
	case s.op.Complete < t.CommitAsked:
		early := max(time.Duration(t.CommitAsked-s.op.Complete).Round(time.Millisecond), time.Millisecond)
		f.kind, f.sentence = judge.KindEarlyRead, fmt.Sprintf("%s, %s before its commit was requested", got, early)
	default:
		return false
	}
	c.tell(t.id, f)
	return true
}

// unseenIn finds the first records of s that the other reads lack at the same offsets.
func (s sighting) unseenIn(others []sighting, counts func(sighting) bool) (hole judge.Offsets, found bool) {
	var parts []judge.Offsets
	for _, o := range others {
		if o.in == s.in && o.Offset-int64(o.Index) == s.Offset-int64(s.Index) && counts(o) {
			parts = append(parts, judge.Offsets{From: o.Offset, To: o.end()})
		}
	}
	return firstHole(judge.Offsets{From: s.Offset, To: s.end()}, parts)
}

// txnConsumer is one consumer of one partition.
type txnConsumer struct {
	in     history.TopicPartition
	client string
}

// lostLogs is what consumers may have passed in exempt partitions, before these lost their logs.
type lostLogs struct {
	// end is at or above where a log ended. A consumer passes aborted records and markers unseen,
	// so it may have stood anywhere below.
	end map[history.TopicPartition]int64
	// resumed is the first offset that a consumer got afterwards.
	resumed map[txnConsumer]int64
}

func (c *readCommitted) findLostLogs() *lostLogs {
	l := &lostLogs{end: map[history.TopicPartition]int64{}, resumed: map[txnConsumer]int64{}}
	until := func(in history.TopicPartition) int64 { return c.Exempt()[in].Until }
	for t := range transactionsOf(c.Shared) {
		for _, s := range t.live {
			k := txnConsumer{s.in, s.op.Client}
			if first, known := l.resumed[k]; s.op.Invoke > until(s.in) && (!known || s.Offset < first) {
				l.resumed[k] = s.Offset
			}
		}
		if t.op == nil {
			continue
		}
		for _, w := range t.Writes {
			if t.op.Invoke <= until(w.TopicPartition) {
				l.end[w.TopicPartition] += int64(w.Count) + 1 // and its marker
			}
		}
	}
	return l
}

// passedBeforeLoss finds grounds that a consumer was beyond an offset before that was given anew.
func (c *readCommitted) passedBeforeLoss(in history.TopicPartition, client string, offset int64) []judge.Grounds {
	loss := lostLog(c.Shared, judge.KindCommitSkipped, in, beforeAll)
	if loss == nil {
		return nil
	}
	if c.lost == nil {
		c.lost = c.findLostLogs()
	}
	if first, resumed := c.lost.resumed[txnConsumer{in, client}]; offset >= c.lost.end[in] || resumed && first < offset {
		return nil
	}
	return loss
}

func (c *readCommitted) gone(t *txn) {
	for _, s := range t.live {
		end := finalEnd(c.Shared, s.in)
		hole, found := s.unseenIn(t.final, func(sighting) bool { return true })
		if !found || end == nil || hole.From >= end.Stable && !readWhole(c.Shared, s.in) {
			continue
		}
		if c.tell(t.id, txnFinding{
			kind: judge.KindCommittedGone, facts: aboutPartition(s.in).Span(hole.From, hole.To-hole.From), at: s.op.Complete, written: s.op.Invoke,
			by: []*history.Operation{s.op, c.Transactions().End(s.in)},
			sentence: fmt.Sprintf("%s got records of transaction %s, in %s at %s, that the final read does not have there",
				s.op.Client, t.id, s.in, offsetWords(hole.From, hole.To)),
		}) {
			return
		}
	}
}

func (c *readCommitted) skipped(t *txn) {
	if t.op == nil {
		return
	}
	for _, s := range t.final {
		for _, p := range c.readers.of(s.in) {
			hole, found := s.unseenIn(t.live, func(o sighting) bool { return o.op.Client == p.Client })
			if !found || hole.From >= p.Next {
				continue
			}
			if c.tell(t.id, txnFinding{
				kind: judge.KindCommitSkipped, facts: aboutPartition(s.in).Span(hole.From, hole.To-hole.From), by: []*history.Operation{s.op},
				// These records were not lost. What counts is where the consumer stood.
				written: s.op.Invoke, pleas: c.passedBeforeLoss(s.in, p.Client, hole.From),
				sentence: fmt.Sprintf("%s read %s up to offset %d, but never got the committed records of transaction %s at %s",
					p.Client, s.in, p.Next-1, t.id, offsetWords(hole.From, hole.To)),
			}) {
				return
			}
		}
	}
}
