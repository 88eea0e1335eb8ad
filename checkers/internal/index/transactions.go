package index

import (
	"cmp"
	"maps"
	"slices"

	"soak/history"
	"soak/internal/kafka/state"
)

// bookSize is how many transactions a checker holds in memory at a time.
const bookSize = 4096

// Transactions keeps all that is known of transactions, in books. Operations from its tapes have
// their IDs, and may be kept.
type Transactions struct {
	spill  *spill
	books  map[history.TxnID]*Book // by the lowest id that each may have
	strays map[uint32]*OperationLog
	starts map[string]*OperationLog
	ends   map[history.TopicPartition]*history.Operation

	written   map[history.TopicPartition]bool
	finalRead bool
}

// Book is about transactions of one transactional id, with neighbouring numbers. The offsets of its
// tapes are these numbers.
type Book struct {
	Transactions OperationLog
	Attempts     OperationLog // TxnRequestOp and OffsetCommitOp
	Reads        OperationLog // live and final, each cut down to one span
}

func newTransactions(s *spill) *Transactions {
	return &Transactions{
		spill: s, books: map[history.TxnID]*Book{}, strays: map[uint32]*OperationLog{}, starts: map[string]*OperationLog{},
		ends: map[history.TopicPartition]*history.Operation{}, written: map[history.TopicPartition]bool{},
	}
}

func (x *Transactions) add(op *history.Operation) {
	if op.Tagged == nil {
		return
	}
	switch p := op.Tagged.Payload.(type) {
	case *history.TransactionOp:
		x.open(p.Txn).Transactions.add(op)
		for _, w := range p.Writes {
			x.written[w.TopicPartition] = true
		}
	case *history.OffsetCommitOp:
		if p.Txn.Producer != 0 {
			x.open(p.Txn).Attempts.add(op)
		}
	case *history.TxnRequestOp:
		x.request(op, p)
	case *history.TxnReadOp:
		x.read(op, p)
	}
}

func (x *Transactions) request(op *history.Operation, r *history.TxnRequestOp) {
	if r.Request == history.RequestInitProducerID {
		if op.Outcome == history.OK && r.Granted != nil {
			timeline(x.spill, x.starts, r.TransactionalID).add(op)
		}
		return
	}
	if r.Txn.Producer == 0 {
		return
	}
	x.open(r.Txn).Attempts.add(op)
	if r.Fate == history.FateLate || op.Outcome == history.Unknown && r.Code == 0 {
		timeline(x.spill, x.strays, r.Txn.Producer).add(op)
	}
}

func (x *Transactions) read(op *history.Operation, r *history.TxnReadOp) {
	x.finalRead = x.finalRead || r.Final
	for i, s := range r.Spans {
		cut := *op
		cut.Tagged = history.Tag(&history.TxnReadOp{TopicPartition: r.TopicPartition, Final: r.Final, Remote: r.Remote, Spans: r.Spans[i : i+1]})
		x.open(s.Txn).Reads.add(&cut)
	}
	if r.Final && r.End && op.Outcome == history.OK {
		cut := *op
		cut.Tagged = history.Tag(&history.TxnReadOp{TopicPartition: r.TopicPartition, Final: true, End: true, Stable: r.Stable, High: r.High})
		x.ends[r.TopicPartition] = &cut
	}
}

func bookOf(id history.TxnID) history.TxnID {
	id.Number -= id.Number % bookSize
	return id
}

func (x *Transactions) open(id history.TxnID) *Book {
	id = bookOf(id)
	if b := x.books[id]; b != nil {
		return b
	}
	tape := OperationLog{spill: x.spill, code: byNumber}
	b := &Book{tape, tape, tape}
	x.books[id] = b
	id.Number -= bookSize
	if old := x.books[id]; old != nil {
		old.Transactions.rest()
		old.Attempts.rest()
		old.Reads.rest()
	}
	return b
}

// timeline is a tape whose offsets are times.
func timeline[K comparable](s *spill, of map[K]*OperationLog, key K) *OperationLog {
	if of[key] == nil {
		of[key] = &OperationLog{spill: s, code: byTime}
	}
	return of[key]
}

// Books are all books, those with early transactions first.
func (x *Transactions) Books() (out []*Book) {
	for _, id := range slices.SortedFunc(maps.Keys(x.books), func(a, b history.TxnID) int {
		return cmp.Or(cmp.Compare(a.Number, b.Number), cmp.Compare(a.Producer, b.Producer))
	}) {
		out = append(out, x.books[id])
	}
	return out
}

// Transaction finds the TransactionOp of an id, nil if none was recorded.
func (x *Transactions) Transaction(id history.TxnID) *history.Operation {
	if b := x.books[bookOf(id)]; b != nil {
		if found := numbered(&b.Transactions, id); len(found) > 0 {
			return found[0]
		}
	}
	return nil
}

// Attempts finds the requests of a transaction, but for InitProducerId, in the order recorded.
func (x *Transactions) Attempts(id history.TxnID) []*history.Operation {
	if b := x.books[bookOf(id)]; b != nil {
		return numbered(&b.Attempts, id)
	}
	return nil
}

// Reads finds the reads of a transaction's records.
func (x *Transactions) Reads(id history.TxnID) []*history.Operation {
	if b := x.books[bookOf(id)]; b != nil {
		return numbered(&b.Reads, id)
	}
	return nil
}

func numbered(t *OperationLog, id history.TxnID) (out []*history.Operation) {
	for _, op := range t.In(Offsets{int64(id.Number), int64(id.Number) + 1}) {
		if TxnOf(op) == id {
			out = append(out, op)
		}
	}
	return out
}

// Strays finds a producer's requests that were delivered late or had no answer, and were under way
// at some time from one instant to another.
func (x *Transactions) Strays(producer uint32, from, to int64) []*history.Operation {
	return during(x.strays[producer], from, to)
}

// Producers are those that have strays, ascending.
func (x *Transactions) Producers() []uint32 { return slices.Sorted(maps.Keys(x.strays)) }

// Starts finds the successful attempts of InitProducerId for a transactional id, likewise.
func (x *Transactions) Starts(id string, from, to int64) []*history.Operation {
	return during(x.starts[id], from, to)
}

func during(t *OperationLog, from, to int64) (out []*history.Operation) {
	for _, op := range t.In(Offsets{from, to + 1}) {
		if op.Invoke <= to && op.Complete >= from {
			out = append(out, op)
		}
	}
	return out
}

// End is the last piece of a partition's final read, without its records; nil if there is none.
func (x *Transactions) End(p history.TopicPartition) *history.Operation { return x.ends[p] }

// FinalRead reports whether the final read began.
func (x *Transactions) FinalRead() bool { return x.finalRead }

// Written are the partitions that transactions wrote to, ascending.
func (x *Transactions) Written() []history.TopicPartition {
	return slices.SortedFunc(maps.Keys(x.written), state.ComparePartitions)
}

// TxnOf is the transaction that an operation of a book is about.
func TxnOf(op *history.Operation) history.TxnID {
	switch p := op.Tagged.Payload.(type) {
	case *history.TransactionOp:
		return p.Txn
	case *history.TxnRequestOp:
		return p.Txn
	case *history.OffsetCommitOp:
		return p.Txn
	case *history.TxnReadOp:
		if len(p.Spans) > 0 {
			return p.Spans[0].Txn
		}
	}
	return history.TxnID{}
}
