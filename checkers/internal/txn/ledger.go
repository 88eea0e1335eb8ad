package txn

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"

	"soak/checkers/internal/index"
	"soak/checkers/internal/judge"
	"soak/history"
)

// txn is one transaction with all reads of its records.
type txn struct {
	id history.TxnID
	op *history.Operation // nil: it was not recorded
	*history.TransactionOp
	live, final []sighting
}

// sighting is a span of records that a consumer was given.
type sighting struct {
	op *history.Operation
	in history.TopicPartition
	history.TxnSpan
}

func (s sighting) end() int64 { return s.Offset + int64(s.Count) }

// String is "out-1 at offsets 40 to 42".
func (s sighting) String() string {
	return fmt.Sprintf("%s at %s", s.in, offsetWords(s.Offset, s.end()))
}

func (s sighting) facts() judge.Facts { return aboutPartition(s.in).Span(s.Offset, int64(s.Count)) }

func offsetWords(from, to int64) string {
	if to-from == 1 {
		return fmt.Sprintf("offset %d", from)
	}
	return fmt.Sprintf("offsets %d to %d", from, to-1)
}

func aboutPartition(p history.TopicPartition) judge.Facts {
	return judge.About(p)
}

// transactionsOf yields every transaction that was recorded or read. One book is in memory at a
// time.
func transactionsOf(s *judge.Shared) iter.Seq[*txn] {
	return func(yield func(*txn) bool) {
		for _, b := range s.Transactions().Books() {
			for _, t := range load(b) {
				if !yield(t) {
					return
				}
			}
		}
	}
}

func load(b *index.Book) []*txn {
	all := map[history.TxnID]*txn{}
	of := func(op *history.Operation) *txn {
		id := index.TxnOf(op)
		if all[id] == nil {
			all[id] = &txn{id: id}
		}
		return all[id]
	}
	for _, op := range b.Transactions.All() {
		t := of(op)
		t.op, t.TransactionOp = op, op.Tagged.Payload.(*history.TransactionOp)
	}
	for _, op := range b.Reads.All() {
		t, r := of(op), op.Tagged.Payload.(*history.TxnReadOp)
		if seen := (sighting{op, r.TopicPartition, r.Spans[0]}); r.Final {
			t.final = append(t.final, seen)
		} else {
			t.live = append(t.live, seen)
		}
	}
	return slices.SortedFunc(maps.Values(all), func(a, b *txn) int { return cmp.Compare(a.id.Number, b.id.Number) })
}

// visible counts the transaction's records in the final read.
func (t *txn) visible() (records int64) {
	for _, s := range t.final {
		records += int64(s.Count)
	}
	return records
}

// firstHole finds the first numbers of a range that the parts do not cover.
func firstHole(of judge.Offsets, parts []judge.Offsets) (hole judge.Offsets, found bool) {
	slices.SortFunc(parts, func(a, b judge.Offsets) int { return cmp.Compare(a.From, b.From) })
	for _, p := range parts {
		if p.From > of.From {
			of.To = min(of.To, p.From)
			break
		}
		of.From = max(of.From, p.To)
	}
	return of, of.From < of.To
}

// finalEnd is how the final read of a partition ended. It is nil if it did not, or if operations
// may be missing: then a record's absence proves nothing.
func finalEnd(s *judge.Shared, p history.TopicPartition) *history.TxnReadOp {
	op := s.Transactions().End(p)
	if op == nil || s.HistoryCut() {
		return nil
	}
	return op.Tagged.Payload.(*history.TxnReadOp)
}

// readWhole reports whether the final read has all committed records of a partition.
func readWhole(s *judge.Shared, p history.TopicPartition) bool {
	end := finalEnd(s, p)
	return end != nil && end.Stable >= end.High
}

// allRecorded reports whether every transaction of the run is in the history.
func allRecorded(s *judge.Shared) bool { return s.Transactions().FinalRead() && !s.HistoryCut() }

const cutHistory = "operations are missing at the end of the history"

// unreadOf names the partitions whose committed records are not all known.
func unreadOf(s *judge.Shared, partitions []history.TopicPartition) (missing []string) {
	if s.HistoryCut() {
		return []string{cutHistory}
	}
	for _, p := range partitions {
		switch end := finalEnd(s, p); {
		case end == nil:
			missing = append(missing, fmt.Sprintf("the final read of %s did not end", p))
		case end.Stable < end.High:
			missing = append(missing, fmt.Sprintf("the final read of %s stopped at an open transaction, at offset %d of %d", p, end.Stable, end.High))
		}
	}
	return missing
}
