package txn

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/kafka/state"
)

const (
	// keptLooks bounds the looks at a partition that are kept. A consumer that has stopped for good
	// stands still during the last ones.
	keptLooks = 256
	// pausedAfter is how many seconds without faults a consumer may wait if it then reads on. It is
	// above StuckAfter, since a client may lose several time-outs and still recover by itself.
	pausedAfter = 30
)

// txnReaders follows how far each live consumer has read, and how far it could have.
type txnReaders struct {
	clients   []string                // ascending
	throttled map[string]judge.Window // from the first wait that a quota asked for to the last
	positions map[txnConsumer]*readerPosition
	offers    map[history.TopicPartition][]offer
	pauses    []readerPause // MaxViolations at most
}

// readerPause is a long time in which a leader offered records that a consumer got only afterwards.
type readerPause struct {
	judge.Position
	in      history.TopicPartition
	first   int64              // the offset that it waited for
	offered []int64            // when
	ended   *history.Operation // the read that got them
}

// readerPosition is where a live consumer stands in a partition.
type readerPosition struct {
	judge.Position
	last *history.Operation // its last read, with or without records
	// The first committed records that it never got, and the first of those that it cannot have
	// passed before the partition lost its log.
	unread, unpassed *sighting
}

// offer is a leader's answer that consumers can read up to an offset.
type offer struct{ at, stable int64 }

func newTxnReaders() txnReaders {
	return txnReaders{throttled: map[string]judge.Window{}, positions: map[txnConsumer]*readerPosition{}, offers: map[history.TopicPartition][]offer{}}
}

func (r *txnReaders) add(op *history.Operation) {
	switch p := op.Payload().(type) {
	case *history.StableOffsetsOp:
		for _, o := range p.Partitions {
			kept := r.offers[o.TopicPartition]
			r.offers[o.TopicPartition] = append(kept[max(0, len(kept)+1-keptLooks):], offer{op.Complete, o.Stable})
		}
	case *history.TxnReadOp:
		if !p.Final && !p.Remote { // a client that returns to old offsets has no position
			r.read(op, p)
		}
	}
}

func (r *txnReaders) read(op *history.Operation, read *history.TxnReadOp) {
	if i, known := slices.BinarySearch(r.clients, op.Client); !known {
		r.clients = slices.Insert(r.clients, i, op.Client)
	}
	if op.Throttle > 0 {
		r.throttled[op.Client] = r.throttled[op.Client].Span(judge.Window{From: op.Invoke, To: op.Complete + op.Throttle})
	}
	at := r.at(txnConsumer{read.TopicPartition, op.Client})
	if len(read.Spans) > 0 && op.Complete-at.Moved > pausedAfter*judge.NanosOfSecond {
		r.notePause(at.Position, op, read)
	}
	at.Refusal, at.last = op.Error, op
	for _, s := range read.Spans {
		at.Next, at.Moved = max(at.Next, s.Offset+int64(s.Count)), op.Complete
	}
}

func (r *txnReaders) notePause(at judge.Position, op *history.Operation, read *history.TxnReadOp) {
	p := readerPause{Position: at, in: read.TopicPartition, first: read.Spans[0].Offset, ended: op}
	for _, o := range r.offers[p.in] {
		if o.stable > p.first && o.at > at.Moved {
			p.offered = append(p.offered, o.at)
		}
	}
	if len(p.offered) > pausedAfter && p.first >= at.Next && len(r.pauses) < judge.MaxViolations {
		r.pauses = append(r.pauses, p)
	}
}

func (r *txnReaders) at(k txnConsumer) *readerPosition {
	if r.positions[k] == nil {
		r.positions[k] = &readerPosition{Position: judge.Position{Lane: judge.Lane{Client: k.client}}}
	}
	return r.positions[k]
}

// of lists the positions of all consumers: each reads every partition. Empty fetches leave no
// record, so a run without any read has one nameless consumer that never moved.
func (r *txnReaders) of(in history.TopicPartition) (out []*readerPosition) {
	for _, client := range r.clients {
		out = append(out, r.at(txnConsumer{in, client}))
	}
	if out == nil {
		return []*readerPosition{r.at(txnConsumer{in: in})}
	}
	return out
}

// noteUnread finds the transaction's committed records that lie beyond a consumer's last one.
func (c *readCommitted) noteUnread(t *txn) {
	for _, s := range t.final {
		for _, at := range c.readers.of(s.in) {
			if s.end() <= at.Next {
				continue
			}
			if at.unread == nil || s.Offset < at.unread.Offset {
				at.unread = new(s)
			}
			if (at.unpassed == nil || s.Offset < at.unpassed.Offset) && c.passedBeforeLoss(s.in, at.Client, s.Offset) == nil {
				at.unpassed = new(s)
			}
		}
	}
}

// stuckReaders judges the consumers that got committed records late, or never.
func (c *readCommitted) stuckReaders() {
	for _, p := range c.readers.pauses {
		c.paused(p)
	}
	for _, in := range slices.SortedFunc(maps.Keys(c.readers.offers), state.ComparePartitions) {
		for _, at := range c.readers.of(in) {
			for _, unread := range []*sighting{at.unpassed, at.unread} {
				if unread != nil && c.stuck(at, *unread) {
					break
				}
			}
		}
	}
}

// offered counts the seconds of some windows in which the leader offered a consumer records that it
// never got.
func (c *readCommitted) offered(at *readerPosition, unread sighting, within []judge.Window) (seconds int64, during judge.Window) {
	served := judge.ServedSeconds{}
	for _, o := range c.readers.offers[unread.in] {
		if o.stable > max(unread.Offset, at.Next) && judge.Covered(&within, o.at) {
			c.Serve(served, at.Position, o.at)
			during = judge.Window{From: cmp.Or(during.From, max(o.at, at.Moved)), To: o.at}
		}
	}
	return int64(len(served)), during
}

// stuck reports a consumer that waited too long. The final read got its records, and the leader
// offered them all the while. Nothing speaks against the client, so the stall is the cluster's.
func (c *readCommitted) stuck(at *readerPosition, unread sighting) bool {
	waited, during := c.offered(at, unread, []judge.Window{{From: 0, To: judge.Never}})
	if waited <= judge.StuckAfter {
		return false
	}
	first, calm := max(unread.Offset, at.Next), c.Calm(judge.ForReaders).Until(during.To)
	f := txnFinding{
		kind: judge.KindReaderStuck, facts: aboutPartition(unread.in).At(first, first).Overdue(judge.StuckAfter*time.Second, waited*judge.NanosOfSecond),
		at: during.From, during: during, by: []*history.Operation{unread.op}, pleas: c.passedBeforeLoss(unread.in, at.Client, unread.Offset),
		sentence: fmt.Sprintf("%s; the final read got the next committed record, at offset %d", c.StuckSentence(unread.in, at.Position, waited), first),
	}
	if seconds, _ := c.offered(at, unread, calm); seconds <= judge.StuckAfter {
		f.pleas = append(f.pleas, judge.Grounds{Excuse: judge.ExcuseLittleCalm, Place: unread.in.String(), Window: during, Why: fmt.Sprintf("only %d s of the wait were free of faults and stalls", seconds)})
	} else if w, was := c.readers.throttled[at.Client]; was {
		if seconds, _ := c.offered(at, unread, judge.Without(calm, []judge.Window{w})); seconds <= judge.StuckAfter {
			f.pleas = append(f.pleas, judge.Grounds{Excuse: judge.ExcuseQuota, Place: unread.in.String(), Window: w, Why: "a quota throttled it meanwhile"})
		}
	}
	if at.last != nil {
		f.by = append(f.by, at.last)
	}
	c.cite(f.anomaly(), f.by)
	return true
}

// paused reports a consumer that waited too long in time without faults, and then read on.
func (c *readCommitted) paused(p readerPause) {
	seconds := func(calm []judge.Window) int64 {
		served := judge.ServedSeconds{}
		for _, at := range p.offered {
			if judge.Covered(&calm, at) {
				c.Serve(served, p.Position, at)
			}
		}
		return int64(len(served))
	}
	calm := c.Calm(judge.ForReaders).Until(p.ended.Complete)
	waited := seconds(calm)
	if waited <= pausedAfter {
		return
	}
	during := judge.Window{From: p.offered[0], To: p.ended.Complete}
	f := txnFinding{
		kind: judge.KindReaderStuck, facts: aboutPartition(p.in).At(p.first, p.first).Missed(pausedAfter*time.Second, waited*judge.NanosOfSecond),
		at: during.From, during: during, by: []*history.Operation{p.ended},
		sentence: fmt.Sprintf("%s; it got offset %d only at %s", c.StuckSentence(p.in, p.Position, waited), p.first, c.Clock(during.To)),
	}
	if w, was := c.readers.throttled[p.Client]; was && seconds(judge.Without(calm, []judge.Window{w})) <= pausedAfter {
		f.pleas = []judge.Grounds{{Excuse: judge.ExcuseQuota, Place: p.in.String(), Window: w, Why: "a quota throttled it meanwhile"}}
	}
	c.cite(f.anomaly(), f.by)
}
