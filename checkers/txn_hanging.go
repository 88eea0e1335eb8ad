package checkers

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"soak/chaos"
	"soak/checkers/internal/index"
	"soak/history"
)

// Kinds of violation of txn-hanging.
const (
	KindHanging    = "hanging-transaction" // open though every transactional id was initialised anew
	KindTxnOverdue = "txn-overdue"         // open for longer than its timeout allows
)

// txnRecovery is how long a coordinator may take to load its state and write markers, after a
// fault, a timeout or the end of a transaction.
const txnRecovery = 10 * time.Second

const (
	// txnFailover is what a coordinator needs of that at least, after a fault.
	txnFailover = 2 * time.Second
	// usualAbortInterval is Kafka's default.
	usualAbortInterval = 10 * time.Second
)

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

	abandoned abandonments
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
	window
}

// blockage is a time in which the last stable offset stood still below the high watermark.
type blockage struct {
	history.StableOffset
	written     window // when the record at the last stable offset appeared
	first, last *history.Operation
}

func newTxnHanging(s *shared) Checker {
	return &txnHanging{txnChecker: newTxnChecker(s, TxnHanging), of: map[history.TopicPartition]*stableTrack{}}
}

// Operation implements Checker.
func (c *txnHanging) Operation(op *history.Operation) {
	c.abandoned.add(op)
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
		t.rises = append(t.rises, rise{o.High, window{t.last, op.Complete}})
	}
	t.last = op.Invoke
	for len(t.rises) > 0 && t.rises[0].high <= o.Stable {
		t.rises = t.rises[1:]
	}
	if b := t.open; b != nil && (b.Stable != o.Stable || o.Stable >= o.High) {
		if b.last.Invoke-b.written.to > int64(c.bound()) {
			c.over = append(c.over, b)
		}
		t.open = nil
	}
	if o.Stable >= o.High {
		return
	}
	if t.open == nil {
		t.open = &blockage{written: t.rises[0].window, first: op}
	}
	t.open.StableOffset, t.open.last = o, op
}

func (c *txnHanging) bound() time.Duration { return time.Duration(c.timeout+c.abort) + txnRecovery }

// Finish implements Checker.
func (c *txnHanging) Finish() Verdict {
	var missing []string
	faults := c.nodeFaults()
	disturbed := slices.Concat(faults, c.shrunk(), c.stallTimes())
	for _, x := range c.abandoned.all {
		if c.abort == 0 && c.outlived(x, disturbed) {
			missing = append(missing, fmt.Sprintf("%s was abandoned and never timed out, and the brokers do not tell how soon it must", x.id))
		}
	}
	for _, b := range c.over {
		c.overdue(b, disturbed, true)
	}
	partitions := slices.AppendSeq(c.Transactions().Written(), maps.Keys(c.of))
	slices.SortFunc(partitions, index.ComparePartitions)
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
	case c.historyCut():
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

// nodeFaults are the times of all faults but those of single requests, which keep no coordinator
// from its work.
func (c *txnHanging) nodeFaults() []window {
	return faultTimes(slices.DeleteFunc(slices.Clone(c.Faults()), func(f *history.Fault) bool {
		return chaos.Does(f.Kind, chaos.Intercepting)
	}))
}

// workTime is how much of a time the cluster had for its work: what the disturbances leave, without
// a recovery at the beginning of each part.
func workTime(w window, disturbed []window, recovery time.Duration) (sum int64) {
	for _, part := range without([]window{w}, disturbed) {
		sum += max(0, part.to-part.from-int64(recovery))
	}
	return sum
}

// hangs judges a partition that is blocked at the last look. A slow machine is no excuse here:
// InitProducerId succeeds only when the markers of the id's last transaction are written.
func (c *txnHanging) hangs(b *blockage, faults []window) bool {
	if c.ended == 0 || workTime(window{max(c.ended, b.written.to), b.last.Invoke}, faults, txnRecovery) == 0 {
		return false
	}
	waited := b.last.Invoke - c.ended
	c.blame(b, txnFinding{kind: KindHanging, facts: aboutPartition(b.TopicPartition).overdue(txnRecovery, waited),
		sentence: fmt.Sprintf("a transaction hangs in %s: read_committed consumers cannot pass offset %d of %d, %s after every transactional id was initialised anew",
			b.TopicPartition, b.Stable, b.High, time.Duration(waited).Round(time.Second))})
	return true
}

// overdue reports a blockage that outlasts the transactions' timeout. It returns whether the
// coordinator had the time to end it.
func (c *txnHanging) overdue(b *blockage, disturbed []window, ended bool) bool {
	open := window{b.written.to, b.last.Invoke}
	if c.lostLog(b.TopicPartition, open.from) != nil {
		open.from = b.first.Complete // the offset may have been given anew since it first appeared
	}
	if c.timeout == 0 || open.to-open.from <= int64(c.bound()) {
		return false
	}
	f := txnFinding{kind: KindTxnOverdue, facts: aboutPartition(b.TopicPartition).missed(c.bound(), open.to-open.from), during: open}
	f.facts.Unfinished, f.pleas = !ended, c.lackOfTime(b, open, disturbed)
	f.sentence = fmt.Sprintf("an open transaction kept read_committed consumers at offset %d of %s for %s; its timeout allows %s without faults",
		b.Stable, b.TopicPartition, f.facts.Took.Round(time.Second), c.bound())
	c.blame(b, f)
	return f.pleas == nil
}

// lackOfTime finds grounds that the coordinator may not have had the time to end a blockage.
func (c *txnHanging) lackOfTime(b *blockage, open window, disturbed []window) []grounds {
	g := grounds{place: b.TopicPartition.String(), window: open}
	switch {
	case c.abort == 0:
		g.excuse, g.why = excuseAbortInterval, "the brokers do not tell how often they look for timed-out transactions"
	case workTime(open, disturbed, txnRecovery) > c.timeout+c.abort:
		return nil
	case slices.ContainsFunc(c.abandoned.all, func(x *abandonment) bool {
		return x.in == b.TopicPartition && x.stable == b.Stable && c.outlived(x, disturbed)
	}):
		g.excuse, g.why = excuseLittleCalm, "it was abandoned and never timed out, but the pauses between faults were too short to be sure"
	default:
		g.excuse, g.why = excuseFaultTime, "faults of nodes, short ISRs or stalls took the time, with the recovery after each"
	}
	return []grounds{g}
}

// outlived reports whether an abandoned transaction never timed out, though the pauses between
// disturbances add up to the time for that.
func (c *txnHanging) outlived(x *abandonment, disturbed []window) bool {
	allowed := cmp.Or(c.abort, int64(usualAbortInterval)) + int64(txnRecovery)
	return x.passed == 0 && workTime(window{x.timeout.to, x.open}, disturbed, txnFailover) > allowed
}

// blame reports a blockage, with the transaction that probably causes it.
func (c *txnHanging) blame(b *blockage, f txnFinding) {
	f.facts, f.at, f.written = f.facts.at(b.Stable, b.Stable), b.written.to, max(beforeAll, b.written.from)
	f.by = []*history.Operation{b.cited(b.first), b.cited(b.last)}
	if a := f.anomaly(c.id); !c.unexcused(a) {
		c.suspect(a)
		return
	}
	if c.counted(f.kind) {
		return
	}
	if write := c.strayWrite(b); write != nil {
		r := request(write)
		how := "had no answer"
		if r.Fate == history.FateLate {
			how = fmt.Sprintf("arrived %s late", lateness(write))
		}
		f.sentence += fmt.Sprintf("; probably %s, whose write (Produce v%d) %s", r.Txn, r.Version, how)
		f.facts.Request, f.facts.Cause, f.by = write.ID, c.heldBy(write), append(f.by, write)
		c.tell(r.Txn, f)
	} else if id, ok := c.soleUncommitted(b); ok {
		f.sentence += fmt.Sprintf("; probably %s, which wrote there then and did not commit", id)
		c.tell(id, f)
	} else {
		c.cite(f.anomaly(c.id), f.by)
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
		for _, op := range x.Strays(producer, b.written.from, b.written.to) {
			if !writes(op) || op.Attempt().Code != 0 || arrival(op) > b.written.to || slices.ContainsFunc(x.Attempts(index.TxnOf(op)), func(a *history.Operation) bool {
				return writes(a) && a.Outcome == history.OK && a.Invoke > op.Invoke && a.Attempt().Fate != history.FateLate
			}) {
				continue
			}
			if slices.ContainsFunc(x.Reads(index.TxnOf(op)), func(read *history.Operation) bool {
				return read.Tagged.Payload.(*history.TxnReadOp).TopicPartition == b.TopicPartition
			}) {
				continue
			}
			if found == nil || cmp.Or(btoi(found.Outcome == history.OK)-btoi(op.Outcome == history.OK), cmp.Compare(arrival(op), arrival(found))) < 0 {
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
	if len(c.found) >= searched {
		return id, false
	}
	count := 0
	for _, book := range c.Transactions().Books() {
		for _, op := range book.Transactions.All() {
			t := op.Tagged.Payload.(*history.TransactionOp)
			if t.Result != history.TxnCommitted && op.Invoke <= b.written.to && op.Complete >= b.written.from &&
				slices.ContainsFunc(t.Writes, func(w history.TxnWrite) bool { return w.TopicPartition == b.TopicPartition }) {
				id, count = t.Txn, count+1
			}
		}
	}
	return id, count == 1
}
