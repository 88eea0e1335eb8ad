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
)

// txnReaders follows how far each live consumer has read, and how far it could have.
type txnReaders struct {
	clients   []string          // ascending
	throttled map[string]window // from the first wait that a quota asked for to the last
	positions map[txnConsumer]*readerPosition
	offers    map[history.TopicPartition][]offer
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
	at.refusal, at.last = op.Error, op
	for _, s := range read.Spans {
		at.next, at.moved = max(at.next, s.Offset+int64(s.Count)), op.Complete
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

// stuckReaders judges the consumers that never got the last committed records of a partition.
func (c *readCommitted) stuckReaders() {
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
