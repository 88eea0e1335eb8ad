package txn

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"soak/chaos"
	"soak/checkers/internal/index"
	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/kafka/state"
)

const txnRecovery = judge.CoordinatorRecovery

const (
	// txnFailover is what a coordinator needs of that at least, after a fault.
	txnFailover = 2 * time.Second
	// usualAbortInterval is Kafka's default.
	usualAbortInterval = 10 * time.Second
)

// TxnHangingID is the id in verdicts.
const TxnHangingID = "txn-hanging"

// TxnHanging is a line of the table of checkers.
var TxnHanging = &judge.Entry{
	Info: judge.Info{
		ID: TxnHangingID, Family: TxnHangingID,
		Short: "no transaction hangs",
		What:  "soon after a transaction ends or times out, the last stable offset moves past the transaction's records",
	},
	Needs: judge.RecordsOf(history.KindStableOffsets),
	Kinds: judge.Kinds{
		judge.KindHanging:    "partition offsets bound",
		judge.KindTxnOverdue: "partition offsets bound",
	},
	Logs: []string{judge.TransactionsLog},
	New:  newTxnHanging,
}

// txnHanging follows the last stable offset of each partition.
type txnHanging struct {
	txnChecker
	of      map[history.TopicPartition]*stableTrack
	over    []*blockage // long ones that have ended
	timeout int64       // the longest of any transaction
	abort   int64       // the coordinators' interval, 0 if it is not known
	ended   int64
	looks   int64
	filled  bool // a look saw a partition with records

	abandoned judge.Abandonments
}

// stableTrack is what the looks at one partition have shown.
type stableTrack struct {
	rises []rise    // of the high watermark, above the last stable offset
	open  *blockage // nil: all was stable at the last look
	last  int64     // when the last look was asked
}

// rise says that the high watermark reached an offset within a time.
type rise struct {
	high int64
	judge.Window
}

// blockage is a time in which the last stable offset stood still below the high watermark.
type blockage struct {
	history.StableOffset
	written     judge.Window // when the record at the last stable offset appeared
	first, last *history.Operation
}

func newTxnHanging(b judge.Base) judge.Checker {
	return &txnHanging{txnChecker: txnChecker{b}, of: map[history.TopicPartition]*stableTrack{}}
}

// Operation implements Checker.
func (c *txnHanging) Operation(op *history.Operation) {
	c.abandoned.Add(op)
	switch p := op.Payload().(type) {
	case *history.TransactionOp:
		c.timeout = max(c.timeout, p.Timeout)
	case *history.StableOffsetsOp:
		c.abort, c.ended = max(c.abort, p.AbortInterval), cmp.Or(c.ended, p.Ended)
		for _, o := range p.Partitions {
			c.look(op, o)
		}
	}
}

func (c *txnHanging) look(op *history.Operation, o history.StableOffset) {
	if c.of[o.TopicPartition] == nil {
		c.of[o.TopicPartition] = new(stableTrack)
	}
	t := c.of[o.TopicPartition]
	if op.Invoke < t.last {
		return
	}
	c.looks, c.filled = c.looks+1, c.filled || o.High > 0
	if n := len(t.rises); n == 0 || o.High > t.rises[n-1].high {
		t.rises = append(t.rises, rise{o.High, judge.Window{From: t.last, To: op.Complete}})
	}
	t.last = op.Invoke
	for len(t.rises) > 0 && t.rises[0].high <= o.Stable {
		t.rises = t.rises[1:]
	}
	if b := t.open; b != nil && (b.Stable != o.Stable || o.Stable >= o.High) {
		if b.last.Invoke-b.written.To > int64(c.bound()) {
			c.over = append(c.over, b)
		}
		t.open = nil
	}
	if o.Stable >= o.High {
		return
	}
	if t.open == nil {
		t.open = &blockage{written: t.rises[0].Window, first: op}
	}
	t.open.StableOffset, t.open.last = o, op
}

func (c *txnHanging) bound() time.Duration { return time.Duration(c.timeout+c.abort) + txnRecovery }

// Finish implements Checker.
func (c *txnHanging) Finish() judge.Verdict {
	var missing []string
	// Faults of single requests keep no coordinator from its work.
	ofRequests := func(f *history.Fault) bool { return chaos.Does(f.Kind, chaos.Intercepting) }
	faults := c.Calm(judge.ForBounds).Ignoring(ofRequests).Disturbances()
	disturbed := c.Calm(judge.ForCoordinators).Ignoring(ofRequests).Besides(c.StepsFelt()...).Disturbances()
	for _, x := range c.abandoned.All {
		if c.abort == 0 && c.outlived(x, disturbed) {
			missing = append(missing, fmt.Sprintf("%s was abandoned and never timed out, and the brokers do not tell how soon it must", x.ID))
		}
	}
	for _, b := range c.over {
		c.overdue(b, disturbed, true)
	}
	partitions := slices.AppendSeq(c.Transactions().Written(), maps.Keys(c.of))
	slices.SortFunc(partitions, state.ComparePartitions)
	for _, p := range slices.Compact(partitions) {
		switch t := c.of[p]; {
		case t != nil && t.open != nil:
			if !c.hangs(t.open, faults) && !c.overdue(t.open, disturbed, false) {
				missing = append(missing, fmt.Sprintf("%s had an open transaction at the last look, too early to say that it hangs", p))
			}
		case c.ended != 0 && (t == nil || t.last < c.ended):
			missing = append(missing, fmt.Sprintf("the last stable offset of %s could not be read at the end", p))
		}
	}
	switch {
	case c.HistoryCut():
		missing = []string{cutHistory}
	case c.ended == 0:
		missing = []string{"the transactional ids were not initialised anew at the end"}
	case len(c.Transactions().Written()) == 0, !c.filled:
		missing = []string{"no transaction wrote a record"}
	}
	holds := fmt.Sprintf("no transaction was open at the end, or for more than %s without faults", c.bound())
	if c.abort == 0 {
		holds = "no transaction was open at the end; how soon this cluster must abort one that timed out is not known"
	}
	return c.verdict(c.looks, "last stable offsets", holds, missing)
}

// workTime is how much of a time the cluster had for its work: what the disturbances leave, without
// a recovery at the beginning of each part.
func workTime(w judge.Window, disturbed []judge.Window, recovery time.Duration) (sum int64) {
	for _, part := range judge.Without([]judge.Window{w}, disturbed) {
		sum += max(0, part.To-part.From-int64(recovery))
	}
	return sum
}

// hangs judges a partition that is blocked at the last look. A slow machine is no excuse here:
// InitProducerId succeeds only when the markers of the id's last transaction are written.
func (c *txnHanging) hangs(b *blockage, faults []judge.Window) bool {
	if c.ended == 0 || workTime(judge.Window{From: max(c.ended, b.written.To), To: b.last.Invoke}, faults, txnRecovery) == 0 {
		return false
	}
	waited := b.last.Invoke - c.ended
	c.blame(b, txnFinding{kind: judge.KindHanging, facts: aboutPartition(b.TopicPartition).Overdue(txnRecovery, waited),
		sentence: fmt.Sprintf("a transaction hangs in %s: read_committed consumers cannot pass offset %d of %d, %s after every transactional id was initialised anew",
			b.TopicPartition, b.Stable, b.High, time.Duration(waited).Round(time.Second))})
	return true
}

// overdue reports a blockage that outlasts the transactions' timeout. It returns whether the
// coordinator had the time to end it.
func (c *txnHanging) overdue(b *blockage, disturbed []judge.Window, ended bool) bool {
	open := judge.Window{From: b.written.To, To: b.last.Invoke}
	if lostLog(c.Shared, judge.KindReadChanged, b.TopicPartition, open.From) != nil {
		open.From = b.first.Complete // the offset may have been given anew since it first appeared
	}
	if c.timeout == 0 || open.To-open.From <= int64(c.bound()) {
		return false
	}
	f := txnFinding{kind: judge.KindTxnOverdue, facts: aboutPartition(b.TopicPartition).Missed(c.bound(), open.To-open.From), during: open}
	f.facts.Unfinished, f.pleas = !ended, c.lackOfTime(b, open, disturbed)
	f.sentence = fmt.Sprintf("an open transaction kept read_committed consumers at offset %d of %s for %s; its timeout allows %s without faults",
		b.Stable, b.TopicPartition, f.facts.Took.Round(time.Second), c.bound())
	c.blame(b, f)
	return f.pleas == nil
}

// longestAbortInterval is presumed of a server that Soak has started, and that does not tell its
// own. It is twelve times Kafka's default.
const longestAbortInterval = int64(2 * time.Minute)

// lackOfTime finds grounds that the coordinator may not have had the time to end a blockage.
func (c *txnHanging) lackOfTime(b *blockage, open judge.Window, disturbed []judge.Window) []judge.Grounds {
	g := judge.Grounds{Place: b.TopicPartition.String(), Window: open}
	switch {
	case c.abort == 0 && c.Traits().OwnCluster && workTime(open, disturbed, txnRecovery) > c.timeout+longestAbortInterval:
		return nil
	case c.abort == 0:
		g.Excuse, g.Why = judge.ExcuseAbortInterval, "the brokers do not tell how often they look for timed-out transactions"
	case workTime(open, disturbed, txnRecovery) > c.timeout+c.abort:
		return nil
	case slices.ContainsFunc(c.abandoned.All, func(x *judge.Abandonment) bool {
		return x.In == b.TopicPartition && x.Stable == b.Stable && c.outlived(x, disturbed)
	}):
		g.Excuse, g.Why = judge.ExcuseLittleCalm, "it was abandoned and never timed out, but the pauses between faults were too short to be sure"
	default:
		g.Excuse, g.Why = judge.ExcuseFaultTime, "faults of nodes, short ISRs or stalls took the time, with the recovery after each"
	}
	return []judge.Grounds{g}
}

// outlived reports whether an abandoned transaction never timed out, though the pauses between
// disturbances add up to the time for that.
func (c *txnHanging) outlived(x *judge.Abandonment, disturbed []judge.Window) bool {
	allowed := cmp.Or(c.abort, int64(usualAbortInterval)) + int64(txnRecovery)
	return x.Passed == 0 && workTime(judge.Window{From: x.Timeout.To, To: x.Open}, disturbed, txnFailover) > allowed
}

// blame reports a blockage, with the transaction that probably causes it.
func (c *txnHanging) blame(b *blockage, f txnFinding) {
	f.facts, f.at, f.written = f.facts.At(b.Stable, b.Stable), b.written.To, max(beforeAll, b.written.From)
	f.by = []*history.Operation{b.cited(b.first), b.cited(b.last)}
	if a := f.anomaly(); !c.Unexcused(a) {
		c.Suspect(a)
		return
	}
	if c.Counted(f.kind) {
		return
	}
	if write := c.strayWrite(b); write != nil {
		r := request(write)
		how := "had no answer"
		if r.Fate == history.FateLate {
			how = fmt.Sprintf("arrived %s late", lateness(write))
		}
		f.sentence += fmt.Sprintf("; probably %s, whose write (Produce v%d) %s", r.Txn, r.Version, how)
		f.facts.Request, f.facts.Cause, f.by = write.ID, heldBy(c.Shared, write), append(f.by, write)
		c.tell(r.Txn, f)
	} else if id, ok := c.soleUncommitted(b); ok {
		f.sentence += fmt.Sprintf("; probably %s, which wrote there then and did not commit", id)
		c.tell(id, f)
	} else {
		c.cite(f.anomaly(), f.by)
	}
}

// cited is a look without the other partitions.
func (b *blockage) cited(op *history.Operation) *history.Operation {
	cut, look := *op, *op.Tagged.Payload.(*history.StableOffsetsOp)
	look.Partitions = slices.DeleteFunc(slices.Clone(look.Partitions), func(o history.StableOffset) bool { return o.TopicPartition != b.TopicPartition })
	cut.Tagged = history.Tag(&look)
	return &cut
}

// strayWrite finds a write that may have reached the partition when the blocking record appeared.
// One whose retry succeeded is left out, because a broker knows it as a duplicate, and so is one
// that was read. One that the broker accepted is preferred to one without an answer, and then the
// earliest.
func (c *txnHanging) strayWrite(b *blockage) (found *history.Operation) {
	x := c.Transactions()
	writes := func(op *history.Operation) bool {
		r := request(op)
		return r != nil && r.Request == history.RequestProduce && slices.Contains(r.Partitions, b.TopicPartition)
	}
	for _, producer := range x.Producers() {
		for _, op := range x.Strays(producer, b.written.From, b.written.To) {
			if !writes(op) || op.Attempt().Code != 0 || arrival(op) > b.written.To || slices.ContainsFunc(x.Attempts(index.TxnOf(op)), func(a *history.Operation) bool {
				return writes(a) && a.Outcome == history.OK && a.Invoke > op.Invoke && a.Attempt().Fate != history.FateLate
			}) {
				continue
			}
			if slices.ContainsFunc(x.Reads(index.TxnOf(op)), func(read *history.Operation) bool {
				return read.Tagged.Payload.(*history.TxnReadOp).TopicPartition == b.TopicPartition
			}) {
				continue
			}
			if found == nil || cmp.Or(judge.Btoi(found.Outcome == history.OK)-judge.Btoi(op.Outcome == history.OK), cmp.Compare(arrival(op), arrival(found))) < 0 {
				found = op
			}
		}
	}
	return found
}

// soleUncommitted finds the transaction that wrote to the partition when the blocking record
// appeared, and did not commit, if there is just one. It reads all transactions, so it does that
// only for the violations that people will read.
func (c *txnHanging) soleUncommitted(b *blockage) (id history.TxnID, ok bool) {
	const searched = 10
	if len(c.Found) >= searched {
		return id, false
	}
	count := 0
	for _, book := range c.Transactions().Books() {
		for _, op := range book.Transactions.All() {
			t := op.Tagged.Payload.(*history.TransactionOp)
			if t.Result != history.TxnCommitted && op.Invoke <= b.written.To && op.Complete >= b.written.From &&
				slices.ContainsFunc(t.Writes, func(w history.TxnWrite) bool { return w.TopicPartition == b.TopicPartition }) {
				id, count = t.Txn, count+1
			}
		}
	}
	return id, count == 1
}
