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
	clients   []string // ascending
	throttled map[string]int64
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
	return txnReaders{throttled: map[string]int64{}, positions: map[txnConsumer]*readerPosition{}, offers: map[history.TopicPartition][]offer{}}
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
		r.throttled[op.Client] = op.Complete + op.Throttle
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
			if (at.unpassed == nil || s.Offset < at.unpassed.Offset) && !c.mayHavePassed(s.in, at.client, s.Offset) {
				at.unpassed = new(s)
			}
		}
	}
}

// stuckReaders judges the consumers that never got the last committed records of a partition.
func (c *readCommitted) stuckReaders() {
	if c.historyCut() {
		return
	}
	for _, in := range slices.SortedFunc(maps.Keys(c.readers.offers), index.ComparePartitions) {
		for _, at := range c.readers.of(in) {
			if at.unpassed != nil && c.stuck(at, *at.unpassed) {
				continue
			}
			if at.unread == nil {
				continue
			}
			if all, _, _ := c.waited(at, *at.unread); all > stuckAfter {
				c.excuseLoss(partitionOf(in))
			}
		}
	}
}

// waited counts the seconds in which the leader offered records that a consumer never got: all,
// and those without a fault.
func (c *readCommitted) waited(at *readerPosition, unread sighting) (all, calm int64, during window) {
	offers := c.readers.offers[unread.in]
	var quiet []window
	if len(c.run.Noise) == 0 {
		quiet = undisturbed(c.run, faultTimes(c.hindering(history.RequestFetch)), offers[len(offers)-1].at, int64(readerRecovery))
		quiet = without(quiet, c.stallTimes())
	}
	served, servedInQuiet := servedSeconds{}, servedSeconds{}
	for _, o := range offers {
		if o.stable <= max(unread.Offset, at.next) {
			continue
		}
		if c.serve(served, at.position, o.at); covered(&quiet, o.at) {
			c.serve(servedInQuiet, at.position, o.at)
		}
		during = window{cmp.Or(during.from, max(o.at, at.moved)), o.at}
	}
	return int64(len(served)), int64(len(servedInQuiet)), during
}

// stuck reports whether a consumer waited too long for records. The final read got them, and the
// leader offered them all the while. So only a fault, a quota or the machine spares the cluster.
func (c *readCommitted) stuck(at *readerPosition, unread sighting) bool {
	all, calm, during := c.waited(at, unread)
	if all <= stuckAfter {
		return false
	}
	sentence := c.stuckSentence(partitionOf(unread.in), at.position, all)
	why := c.starved(during.from, during.to)
	switch {
	case calm <= stuckAfter:
		why = fmt.Sprintf("only %d s of them were free of faults and stalls", calm)
	case c.readers.throttled[at.client] > during.from:
		why = "a quota throttled it meanwhile"
	}
	if why != "" {
		c.excused = append(c.excused, sentence+"; "+why)
		return true
	}
	first := max(unread.Offset, at.next)
	facts := aboutPartition(unread.in).at(first, first).overdue(stuckAfter*time.Second, during.to-during.from)
	cited := []*history.Operation{unread.op}
	if at.last != nil {
		cited = append(cited, at.last)
	}
	c.cite(Violation{Kind: KindReaderStuck, Facts: facts, Time: during.from,
		Sentence: fmt.Sprintf("%s; the final read got the next committed record, at offset %d", sentence, first)}, cited)
	return true
}
