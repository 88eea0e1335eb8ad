// Package shares judges the workload share: what a share group delivers, and to whom.
//
// Its checkers read one ledger, which has for each offset who acquired it and what they said of it.
// Kafka promises no order, no exact count of deliveries, and not even that only one accept
// succeeds. So none of that is checked.
//
// Package checkers lists the entries in its table. This package must not import another family.
package shares

import (
	"fmt"
	"iter"
	"maps"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/kafka/state"
)

const family = "shares"

var needs = judge.RecordsOf(history.KindShareStep)

const located = "at_fault partition offsets"

// The ledger keeps all until the end. Past mostKept it takes no more, and no checker holds.
const (
	mostKept      = 256 << 20 // bytes
	operationSize = 500
	offsetSize    = 100 // each time that it is acquired or acknowledged
)

// ledger is the history of the group.
type ledger struct {
	last       *history.Operation // each checker offers each operation
	start, end *history.Operation
	group      string
	setup      *history.ShareSetup
	partitions map[judge.Partition]*partition
	txns       map[uint32]*history.Operation // their ends
	served     map[int32]*history.Operation  // by session: its last request that found it alive

	kept int                // bytes
	cut  *history.Operation // the first that did not fit
}

// partition has its lists in the order of completion.
type partition struct {
	judge.Partition
	added, idle *history.Operation
	trimmedTo   int64 // the records before this offset may have been deleted
	writes      []write
	fetches     []fetch // that acquired something
	lost        []fetch // that may have
	failed      []fetch // with an error of the partition, which may come after records were acquired
	requests    []request
	offsets     map[int64]*course
}

type write struct {
	op *history.Operation
	*history.ShareWriteOp
}

type request struct {
	op *history.Operation
	*history.ShareRequest
}

type fetch struct {
	op *history.Operation
	*history.ShareFetchOp
}

// course is what happened to one offset.
type course struct {
	deliveries []delivery
	acks       []ack
}

type delivery struct {
	fetch
	history.ShareAcquired
}

type ack struct {
	request
	verb string // "accepted", "rejected" released or renewed
}

const released, renewed = "released", "renewed"

// isFinal reports whether the member is done with the record, if the broker has taken that.
func (a ack) isFinal() bool { return a.verb != released && a.verb != renewed }

// checker is what the four have in common.
type checker struct {
	judge.Base
	*ledger
}

func newChecker(b judge.Base) checker { return checker{b, judge.Own[ledger](b.Shared)} }

// Operation implements judge.Checker.
func (c *checker) Operation(op *history.Operation) {
	if op.Tagged == nil || op == c.last || c.cut != nil {
		return
	}
	if c.last = op; c.partitions == nil {
		c.partitions, c.txns, c.served = map[judge.Partition]*partition{}, map[uint32]*history.Operation{}, map[int32]*history.Operation{}
	}
	if c.kept += sizeOf(op.Payload()); c.kept > mostKept {
		c.cut = op
		return
	}
	switch p := op.Payload().(type) {
	case *history.ShareStepOp:
		c.step(op, p)
	case *history.ShareWriteOp:
		of := c.partition(p.TopicPartition)
		of.writes = append(of.writes, write{op, p})
	case *history.ShareFetchOp:
		c.request(op, &p.ShareRequest).fetch(fetch{op, p})
	case *history.ShareAckOp:
		of, r := c.request(op, &p.ShareRequest), request{op, &p.ShareRequest}
		of.ack(ack{r, "accepted"}, p.Accepted)
		of.ack(ack{r, "rejected"}, p.Rejected)
		of.ack(ack{r, released}, p.Released)
		of.ack(ack{r, renewed}, p.Renewed)
	}
}

// sizeOf estimates the bytes that the ledger keeps of an operation.
func sizeOf(p history.Payload) int {
	switch p := p.(type) {
	case *history.ShareStepOp, *history.ShareWriteOp:
		return operationSize
	case *history.ShareFetchOp:
		return operationSize + offsetSize*len(p.Acquired)
	case *history.ShareAckOp:
		return operationSize + offsetSize*(len(p.Accepted)+len(p.Rejected)+len(p.Released)+len(p.Renewed))
	}
	return 0
}

func (l *ledger) step(op *history.Operation, p *history.ShareStepOp) {
	switch p.Step {
	case history.ShareStart:
		l.start, l.group, l.setup = op, p.Group, p.Setup
	case history.ShareEnd:
		l.end = op
	case history.ShareAdded:
		l.partition(p.TopicPartition).added = op
	case history.ShareIdle:
		l.partition(p.TopicPartition).idle = op
	case history.ShareTrim:
		of := l.partition(p.TopicPartition)
		of.trimmedTo = max(of.trimmedTo, p.Offset)
	case history.ShareCommit, history.ShareAbort:
		l.txns[p.Txn] = op
	}
}

func (l *ledger) partition(key history.TopicPartition) *partition {
	if l.partitions[key] == nil {
		l.partitions[key] = &partition{Partition: key, offsets: map[int64]*course{}}
	}
	return l.partitions[key]
}

func (l *ledger) request(op *history.Operation, r *history.ShareRequest) *partition {
	if r.InSession {
		l.served[r.Session] = op
	}
	p := l.partition(r.TopicPartition)
	p.requests = append(p.requests, request{op, r})
	return p
}

func (p *partition) fetch(f fetch) {
	if f.op.Outcome == history.Unknown {
		p.lost = append(p.lost, f)
	} else if len(f.Acquired) > 0 || f.Damage != "" {
		p.fetches = append(p.fetches, f)
	} else if f.op.Outcome == history.Failed && f.InSession {
		p.failed = append(p.failed, f)
	}
	for _, a := range f.Acquired {
		of := p.course(a.Offset)
		of.deliveries = append(of.deliveries, delivery{f, a})
	}
}

func (p *partition) ack(a ack, offsets []int64) {
	for _, offset := range offsets {
		of := p.course(offset)
		of.acks = append(of.acks, a)
	}
}

func (p *partition) course(offset int64) *course {
	if p.offsets[offset] == nil {
		p.offsets[offset] = new(course)
	}
	return p.offsets[offset]
}

// all lists the partitions in order.
func (l *ledger) all() []*partition {
	return slices.SortedFunc(maps.Values(l.partitions), func(a, b *partition) int { return state.ComparePartitions(a.Partition, b.Partition) })
}

// courses lists those of offsets with a record, ascending. Markers are acquired too.
func (p *partition) courses() iter.Seq2[int64, *course] {
	return func(yield func(int64, *course) bool) {
		for _, offset := range slices.Sorted(maps.Keys(p.offsets)) {
			if of := p.offsets[offset]; len(of.deliveries) > 0 && of.deliveries[0].Record != 0 && !yield(offset, of) {
				return
			}
		}
	}
}

// ended reports whether a transaction's end is this step.
func (l *ledger) ended(txn uint32, by history.ShareStep) bool {
	return l.txns[txn] != nil && l.txns[txn].Payload().(*history.ShareStepOp).Step == by
}

// anomaly is shown by operations, of which the last gives its time and its node. It rests on all
// that the group has stored since its start, and is complete with that operation.
func (c *checker) anomaly(kind string, p *partition, first, last int64, sentence string, by ...*history.Operation) judge.Anomaly {
	by = slices.DeleteFunc(by, func(op *history.Operation) bool { return op == nil })
	shown := by[len(by)-1]
	facts := judge.AboutGroup(c.group, p.Partition).At(first, last).By(shown.Node)
	v := judge.Evidenced(judge.Violation{Kind: kind, Nodes: []int32{shown.Node}, Facts: facts, Sentence: sentence}, by...)
	return judge.Anomaly{Violation: v, Written: c.start.Invoke, During: judge.Window{From: shown.Invoke, To: shown.Complete}}
}

func (p *partition) grounds(excuse judge.Excuse, from, to *history.Operation, why string) judge.Grounds {
	return judge.Grounds{Excuse: excuse, Place: p.String(), Window: judge.Window{From: from.Invoke, To: to.Complete}, Why: why}
}

// verdict is not HOLDS if the ledger lacks the end of the history.
func (c *checker) verdict(checked int64, what, holds string, missing []string) judge.Verdict {
	if c.cut != nil {
		missing = append(missing, fmt.Sprintf("the share group's history exceeds the budget of %d MiB at %s: shorten the run, or raise share.every", mostKept>>20, c.Clock(c.cut.Complete)))
	}
	return c.Verdict(checked, what, holds, missing)
}

// unstarted is the verdict on a group that never began.
func (c *checker) unstarted() judge.Verdict {
	return c.Verdict(0, "records", "", []string{"the share group has not started"})
}

// unless is a reason for INCONCLUSIVE if nothing was checked.
func unless(checked int64, reason string) []string {
	if checked == 0 {
		return []string{reason}
	}
	return nil
}

func offsetWords(first, last int64) string {
	if first == last {
		return fmt.Sprintf("offset %d", first)
	}
	return fmt.Sprintf("offsets %d to %d", first, last)
}
