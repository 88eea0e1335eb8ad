package checkers

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"soak/checkers/internal/index"
	"soak/history"
)

const (
	// keptLooks bounds the looks at a partition that are kept. A consumer that has stopped for good
	// stands still during the last ones.
	keptLooks = 256
	// readerRecovery is how long a consumer may wait, after a fault, for a fetch that it sent before.
	readerRecovery = 3 * time.Second
	// pausedAfter is how many seconds without faults a consumer may wait if it then reads on. It is
	// above stuckAfter, since a client may lose several time-outs and still recover by itself.
	pausedAfter = 30
)

// txnReaders follows how far each live consumer has read, and how far it could have.
type txnReaders struct {
	clients   []string          // ascending
	throttled map[string]window // from the first wait that a quota asked for to the last
	positions map[txnConsumer]*readerPosition
	offers    map[history.TopicPartition][]offer
	pauses    []readerPause // maxViolations at most
}

// readerPause is a long time in which a leader offered records that a consumer got only afterwards.
type readerPause struct {
	position
	in      history.TopicPartition
	first   int64              // the offset that it waited for
	offered []int64            // when
	ended   *history.Operation // the read that got them
}

// readerPosition is where a live consumer stands in a partition.
type readerPosition struct {
	position
	last *history.Operation // its last read, with or without records
	// The first committed records that it never got, and the first of those that it cannot have
	// passed before the partition lost its log.
	unread, unpassed *sighting
}

// offer is a leader's answer that consumers can read up to an offset.
type offer struct{ at, stable int64 }

func newTxnReaders() txnReaders {
	return txnReaders{throttled: map[string]window{}, positions: map[txnConsumer]*readerPosition{}, offers: map[history.TopicPartition][]offer{}}
}

func (r *txnReaders) add(op *history.Operation) {
	switch p := op.Payload().(type) {
	case *history.StableOffsetsOp:
		for _, o := range p.Partitions {
			kept := r.offers[o.TopicPartition]
			r.offers[o.TopicPartition] = append(kept[max(0, len(kept)+1-keptLooks):], offer{op.Complete, o.Stable})
		}
	case *history.TxnReadOp:
		if !p.Final {
			r.read(op, p)
		}
	}
}

func (r *txnReaders) read(op *history.Operation, read *history.TxnReadOp) {
	if i, known := slices.BinarySearch(r.clients, op.Client); !known {
		r.clients = slices.Insert(r.clients, i, op.Client)
	}
	if op.Throttle > 0 {
		r.throttled[op.Client] = r.throttled[op.Client].span(window{op.Invoke, op.Complete + op.Throttle})
	}
	at := r.at(txnConsumer{read.TopicPartition, op.Client})
	if len(read.Spans) > 0 && op.Complete-at.moved > pausedAfter*nanosOfSecond {
		r.notePause(at.position, op, read)
	}
	at.refusal, at.last = op.Error, op
	for _, s := range read.Spans {
		at.next, at.moved = max(at.next, s.Offset+int64(s.Count)), op.Complete
	}
}

func (r *txnReaders) notePause(at position, op *history.Operation, read *history.TxnReadOp) {
	p := readerPause{position: at, in: read.TopicPartition, first: read.Spans[0].Offset, ended: op}
	for _, o := range r.offers[p.in] {
		if o.stable > p.first && o.at > at.moved {
			p.offered = append(p.offered, o.at)
		}
	}
	if len(p.offered) > pausedAfter && p.first >= at.next && len(r.pauses) < maxViolations {
		r.pauses = append(r.pauses, p)
	}
}

func (r *txnReaders) at(k txnConsumer) *readerPosition {
	if r.positions[k] == nil {
		r.positions[k] = &readerPosition{position: position{lane: lane{client: k.client}}}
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
			if s.end() <= at.next {
				continue
			}
			if at.unread == nil || s.Offset < at.unread.Offset {
				at.unread = new(s)
			}
			if (at.unpassed == nil || s.Offset < at.unpassed.Offset) && c.passedBeforeLoss(s.in, at.client, s.Offset) == nil {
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
	for _, in := range slices.SortedFunc(maps.Keys(c.readers.offers), index.ComparePartitions) {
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
func (c *readCommitted) offered(at *readerPosition, unread sighting, within []window) (seconds int64, during window) {
	served := servedSeconds{}
	for _, o := range c.readers.offers[unread.in] {
		if o.stable > max(unread.Offset, at.next) && covered(&within, o.at) {
			c.serve(served, at.position, o.at)
			during = window{cmp.Or(during.from, max(o.at, at.moved)), o.at}
		}
	}
	return int64(len(served)), during
}

// calm is the time in which nothing but the broker can keep a consumer from its records.
func (c *readCommitted) calm(end int64) []window {
	if len(c.run.Noise) > 0 {
		return nil
	}
	return without(undisturbed(c.run, faultTimes(c.hindering(history.RequestFetch)), end, int64(readerRecovery)), c.stallTimes())
}

// stuck reports a consumer that waited too long. The final read got its records, and the leader
// offered them all the while. Nothing speaks against the client, so the stall is the cluster's.
func (c *readCommitted) stuck(at *readerPosition, unread sighting) bool {
	waited, during := c.offered(at, unread, []window{{0, never}})
	if waited <= stuckAfter {
		return false
	}
	first, calm := max(unread.Offset, at.next), c.calm(during.to)
	f := txnFinding{
		kind: KindReaderStuck, facts: aboutPartition(unread.in).at(first, first).overdue(stuckAfter*time.Second, waited*nanosOfSecond),
		at: during.from, during: during, by: []*history.Operation{unread.op}, pleas: c.passedBeforeLoss(unread.in, at.client, unread.Offset),
		sentence: fmt.Sprintf("%s; the final read got the next committed record, at offset %d", c.stuckSentence(partitionOf(unread.in), at.position, waited), first),
	}
	if seconds, _ := c.offered(at, unread, calm); seconds <= stuckAfter {
		f.pleas = append(f.pleas, grounds{excuseLittleCalm, unread.in.String(), during, fmt.Sprintf("only %d s of the wait were free of faults and stalls", seconds)})
	} else if w, was := c.readers.throttled[at.client]; was {
		if seconds, _ := c.offered(at, unread, without(calm, []window{w})); seconds <= stuckAfter {
			f.pleas = append(f.pleas, grounds{excuseQuota, unread.in.String(), w, "a quota throttled it meanwhile"})
		}
	}
	if at.last != nil {
		f.by = append(f.by, at.last)
	}
	c.cite(f.anomaly(c.id), f.by)
	return true
}

// paused reports a consumer that waited too long in time without faults, and then read on.
func (c *readCommitted) paused(p readerPause) {
	seconds := func(calm []window) int64 {
		served := servedSeconds{}
		for _, at := range p.offered {
			if covered(&calm, at) {
				c.serve(served, p.position, at)
			}
		}
		return int64(len(served))
	}
	calm := c.calm(p.ended.Complete)
	waited := seconds(calm)
	if waited <= pausedAfter {
		return
	}
	during := window{p.offered[0], p.ended.Complete}
	f := txnFinding{
		kind: KindReaderStuck, facts: aboutPartition(p.in).at(p.first, p.first).missed(pausedAfter*time.Second, waited*nanosOfSecond),
		at: during.from, during: during, by: []*history.Operation{p.ended},
		sentence: fmt.Sprintf("%s; it got offset %d only at %s", c.stuckSentence(partitionOf(p.in), p.position, waited), p.first, c.clock(during.to)),
	}
	if w, was := c.readers.throttled[p.client]; was && seconds(without(calm, []window{w})) <= pausedAfter {
		f.pleas = []grounds{{excuseQuota, p.in.String(), w, "a quota throttled it meanwhile"}}
	}
	c.cite(f.anomaly(c.id), f.by)
}
