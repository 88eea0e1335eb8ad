package txn

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"soak/checkers/internal/index"
	"soak/checkers/internal/judge"
	"soak/history"
)

// Kinds of violation of producers-fenced that nothing excuses.
const (
	KindUnknownProducer = "unknown-producer-accepted" // a request succeeded for a transactional id that does not exist
)

// ProducersFencedID is the id in verdicts.
const ProducersFencedID = "producers-fenced"

// ProducersFenced is a line of the table of checkers.
var ProducersFenced = &judge.Entry{
	Info: judge.Info{
		ID: ProducersFencedID, Family: ProducersFencedID,
		Short: "a replaced producer cannot commit",
		What:  "a producer cannot commit after a newer producer has initialised the same transactional id, and a producer's epoch never decreases in a partition's log",
	},
	Needs: judge.RecordsOf(history.KindTxnRequest),
	Kinds: judge.Kinds{
		judge.KindFencedCommit:      "transaction",
		judge.KindProducerEpochBack: "transaction",
		KindUnknownProducer:         "",
	},
	Logs:    []string{judge.TransactionsLog},
	Instant: true,
	New:     newProducersFenced,
}

// producersFenced judges the commits that were first requested after a successor had started. A
// retry proves nothing: its first attempt may have come in time.
type producersFenced struct {
	txnChecker
	highest map[producerIn]sighting
	fell    []fall // the first ones
}

// producerIn is a producer id in a partition.
type producerIn struct {
	history.TopicPartition
	id int64
}

// fall is a span whose epoch is below that of an earlier one.
type fall struct{ before, after sighting }

func newProducersFenced(b judge.Base) judge.Checker {
	return &producersFenced{txnChecker: txnChecker{b}, highest: map[producerIn]sighting{}}
}

// Operation implements Checker.
func (c *producersFenced) Operation(op *history.Operation) {
	if op.Forgotten() && request(op) != nil {
		c.AcceptedForgotten(op, KindUnknownProducer, "transactional id")
	}
	r, ok := op.Payload().(*history.TxnReadOp)
	if !ok || !r.Final {
		return
	}
	for _, span := range r.Spans {
		cut := *op
		cut.Tagged = history.Tag(&history.TxnReadOp{TopicPartition: r.TopicPartition, Final: true, Spans: []history.TxnSpan{span}})
		key, s := producerIn{r.TopicPartition, span.Producer.ID}, sighting{&cut, r.TopicPartition, span}
		switch before, known := c.highest[key]; {
		case !known || span.Producer.Epoch >= before.Producer.Epoch:
			c.highest[key] = s
		case len(c.fell) < judge.MaxViolations:
			c.fell = append(c.fell, fall{before, s})
		default:
			c.Tally(judge.KindProducerEpochBack, 1)
		}
	}
}

// Finish implements Checker.
func (c *producersFenced) Finish() judge.Verdict {
	for _, f := range c.fell {
		c.tell(f.after.Txn, txnFinding{kind: judge.KindProducerEpochBack, facts: f.after.facts(), by: []*history.Operation{f.before.op, f.after.op},
			written: c.began(f.before.Txn),
			sentence: fmt.Sprintf("the records of transaction %s in %s are of %s, but follow records of its epoch %d",
				f.after.Txn, f.after, f.after.Producer, f.before.Producer.Epoch)})
	}
	var tried, meant int64
	for _, b := range c.Transactions().Books() {
		all := slices.DeleteFunc(load(b), func(t *txn) bool { return t.op == nil })
		commits, starts := commitsOf(b), c.startsFor(all)
		for _, t := range all {
			meant += int64(judge.Btoi(t.Fenced))
			tried += int64(judge.Btoi(c.judge(t, commits[t.id], starts)))
		}
	}
	missing := unreadOf(c.Shared, c.Transactions().Written())
	if tried == 0 && meant > 0 {
		missing = append(missing, fmt.Sprintf("of %s that got a successor, none asked to commit afterwards", judge.Plural(meant, "producer")))
	}
	v := c.verdict(tried, "commits of replaced producers", fmt.Sprintf("%s of replaced producers had no effect, and no epoch fell", judge.Plural(tried, "commit")), missing)
	if v.Outcome != judge.Violated && tried == 0 && meant == 0 {
		return judge.Verdict{Checker: c.ID(), Outcome: judge.NotApplicable, Reason: "no producer asked to commit after a successor had started"}
	}
	return v
}

// began is when a transaction did, if that is known.
func (c *producersFenced) began(id history.TxnID) int64 {
	if op := c.Transactions().Transaction(id); op != nil {
		return op.Invoke
	}
	return beforeAll
}

// commitAttempts is what a transaction's requests show of its commit.
type commitAttempts struct {
	attempts []*history.Operation
	since    map[history.ProducerEpoch]int64 // when it first used each identity
}

func commitsOf(b *index.Book) map[history.TxnID]commitAttempts {
	out := map[history.TxnID]commitAttempts{}
	for _, op := range b.Attempts.All() {
		r := request(op)
		if r == nil {
			continue
		}
		t := out[r.Txn]
		if t.since == nil {
			t.since = map[history.ProducerEpoch]int64{}
		}
		t.since[r.Sent] = min(cmp.Or(t.since[r.Sent], op.Invoke), op.Invoke)
		if r.Request == history.RequestEndTxn && r.Commit && op.Outcome != history.Failed {
			t.attempts = append(t.attempts, op)
		}
		out[r.Txn] = t
	}
	return out
}

// startsFor finds the starts that may have fenced the transactions of a book, by their completion.
// Those before its first transaction are left out: its producer wrote after them.
func (c *producersFenced) startsFor(all []*txn) []*history.Operation {
	if len(all) == 0 {
		return nil
	}
	from, to := int64(math.MaxInt64), int64(0)
	for _, t := range all {
		from, to = min(from, t.op.Invoke), max(to, t.CommitAsked)
	}
	starts := c.Transactions().Starts(all[0].TransactionalID, from-strayReach, to)
	slices.SortStableFunc(starts, func(a, b *history.Operation) int { return cmp.Compare(a.Complete, b.Complete) })
	return starts
}

// fences reports whether a start made an identity invalid that has been in use since some time. A
// start that names its old identity may be a retry, which is granted the same epoch again.
func fences(start *history.Operation, sent history.ProducerEpoch, since int64) bool {
	r := request(start)
	return r.Granted.ID == sent.ID && r.Granted.Epoch > sent.Epoch || r.Sent.ID < 0 && since < start.Invoke
}

// judge reports whether a replaced producer asked to commit the transaction. A producer that has
// initialised itself again sends another identity, and is not replaced.
func (c *producersFenced) judge(t *txn, commit commitAttempts, starts []*history.Operation) (tried bool) {
	n, _ := slices.BinarySearchFunc(starts, t.CommitAsked, func(op *history.Operation, at int64) int { return cmp.Compare(op.Complete, at) })
	var successor *history.Operation
	accepted, all := false, true
	for _, op := range commit.attempts {
		sent := request(op).Sent
		i := slices.IndexFunc(starts[:n], func(start *history.Operation) bool { return fences(start, sent, commit.since[sent]) })
		if i < 0 {
			all = false
			continue
		}
		successor, accepted = starts[i], accepted || op.Outcome == history.OK
	}
	if successor == nil {
		return false
	}
	f := txnFinding{kind: judge.KindFencedCommit, by: []*history.Operation{successor}}
	f.sentence = fmt.Sprintf("%s asked to commit transaction %s after %s had taken over %s", t.op.Client, t.id, successor.Client, t.TransactionalID)
	switch {
	case accepted:
		f.sentence += ", and the commit succeeded"
		c.tell(t.id, f)
	case all && len(t.final) > 0 && !c.HistoryCut():
		f.sentence += fmt.Sprintf(", and its records are committed, in %s", t.final[0])
		f.facts, f.explained, f.scattered, f.by = t.final[0].facts(), byCommit, !t.beginningVisible(), append(f.by, t.final[0].op)
		c.tell(t.id, f)
	}
	return true
}
