package records

import (
	"maps"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Flags of one (producer, sequence) of a partition.
const (
	flagSent      = 1 << iota // some operation sent it
	flagAcked                 // acknowledged
	flagFailed                // a send of it certainly failed
	flagUnknown               // a send of it has an unknown outcome
	flagRead                  // read back where a consumer can read it
	flagDuplicate             // counted as a duplicate
	flagAbove                 // read back, but only at or above every high watermark
)

// Sizes of the pages that hold offsets, and a producer's sequences. The latter are short, because
// most producers live for a short time and send little to one partition.
const (
	pageSize   = 1024
	recordPage = 64
)

// pages is a sparse array, in pages of the type P. They are allocated on first use, so that a
// single wild index costs one page.
type pages[P any] struct {
	all map[uint64]*P

	number uint64 // number of the last page used, and that page
	used   *P
	spare  *[]*P // pages that can be used again; may be nil
}

// find returns a page, nil if there is none.
func (x *pages[P]) find(n uint64) *P {
	if x.used == nil || x.number != n {
		p := x.all[n]
		if p == nil {
			return nil
		}
		x.number, x.used = n, p
	}
	return x.used
}

// page returns a page, and makes it if need be.
func (x *pages[P]) page(n uint64) *P {
	if p := x.find(n); p != nil {
		return p
	}
	var p *P
	var empty P
	if x.spare != nil && len(*x.spare) > 0 {
		last := len(*x.spare) - 1
		p, *x.spare = (*x.spare)[last], (*x.spare)[:last]
		*p = empty
	} else {
		p = new(P)
	}
	if x.all == nil {
		x.all = map[uint64]*P{}
	}
	x.all[n], x.number, x.used = p, n, p
	return p
}

// drop empties the array, and keeps its pages as spare ones.
func (x *pages[P]) drop() {
	*x.spare = slices.AppendSeq(*x.spare, maps.Values(x.all))
	x.all, x.used = nil, nil
}

// records keeps a byte and an offset for each sequence of a producer. Sequences are dense, so
// arrays need less memory than a map.
type records struct {
	pages[recordsPage]
	idempotent bool // the producer is idempotent
}

type recordsPage struct {
	flags [recordPage]uint8
	at    [recordPage]int64 // offset of the first readable copy, if flagRead is set
}

func (r *records) of(seq uint64) (*recordsPage, int) {
	return r.page(seq / recordPage), int(seq % recordPage)
}

func (r *records) flags(seq uint64) uint8 {
	if r == nil {
		return 0
	}
	if p := r.find(seq / recordPage); p != nil {
		return p.flags[seq%recordPage]
	}
	return 0
}

// readAcked notes that records from a sequence on were read at the offsets from `at` on, below the
// high watermark. It takes at most n, and stops at one that needs judging: it was not acknowledged,
// or was read elsewhere. It returns how many it took.
func (r *records) readAcked(seq uint64, at, n int64) int64 {
	if r == nil {
		return 0
	}
	page := r.find(seq / recordPage)
	if page == nil {
		return 0
	}
	first := int64(seq % recordPage)
	n = max(0, min(n, recordPage-first))
	for i := range n {
		switch flags := &page.flags[first+i]; {
		case *flags&flagAcked == 0:
			return i
		case *flags&flagRead == 0:
			*flags |= flagRead
			page.at[first+i] = at + i
		case page.at[first+i] != at+i:
			return i
		}
	}
	return n
}

// source says where a record at an offset is known from: the final read, or an acknowledgement.
type source struct {
	piece *judge.Piece        // of the final read; nil for an acknowledgement
	sent  *judge.OperationLog // holds the acknowledged operation, as number i
	i     int32
	node  int32 // the replica that was read, or the node that acknowledged; 0 if unknown
}

func (s source) acknowledged() bool { return s.piece == nil }

// alike reports whether records from two sources can be reported in one sentence.
func (s source) alike(x source) bool { return s.node == x.node && s.acknowledged() == x.acknowledged() }

// op is the operation behind the source. Operations of the final read may lack their spans.
func (s source) op() *history.Operation {
	if s.piece != nil {
		return s.piece.Operation()
	}
	return s.sent.At(int(s.i))
}

// value is the record at an offset.
type value struct {
	producer judge.Sender
	seq      uint64
	from     source
}

// slot is a value without pointers, which the garbage collector need not read.
type slot struct {
	producer judge.Sender
	seq      uint64
	source   int // 1 for the first of offsets.sources; 0: no record is there
}

// offsets maps offsets to values.
type offsets struct {
	pages[[pageSize]slot]
	sources []source
}

// from names the source of the records that are put next.
func (o *offsets) from(s source) { o.sources = append(o.sources, s) }

// put sets n records from an offset and a sequence on. Where an offset has a record, that one
// stays. It appends a conflict for each that differs.
func (o *offsets) put(conflicts []conflict, at, n int64, p judge.Sender, seq uint64) []conflict {
	next := slot{p, seq, len(o.sources)}
	for n > 0 {
		slots := o.page(uint64(at / pageSize))[at%pageSize:]
		slots = slots[:min(n, int64(len(slots)))]
		for i := range slots {
			if old := &slots[i]; old.source == 0 {
				*old = next
			} else if old.producer != next.producer || old.seq != next.seq {
				conflicts = append(conflicts, conflict{at + int64(i), o.value(*old), o.value(next)})
			}
			next.seq++
		}
		at, n = at+int64(len(slots)), n-int64(len(slots))
	}
	return conflicts
}

func (o *offsets) value(s slot) value { return value{s.producer, s.seq, o.sources[s.source-1]} }

// reset removes all records, and keeps their memory.
func (o *offsets) reset() {
	o.drop()
	o.sources = o.sources[:0]
}

// sends is what is known of the records that clients sent to one partition.
type sends struct {
	producers map[judge.Sender]*records // exists only while the partition is audited, to save memory
	truncated []judge.LogChange         // truncations that brokers reported
	spare     *[]*recordsPage
}

func (s *sends) records(p judge.Sender) *records {
	r := s.producers[p]
	if r == nil {
		r = &records{pages: pages[recordsPage]{spare: s.spare}}
		s.producers[p] = r
	}
	return r
}

// drop removes what index made, and keeps the pages for the next partition.
func (s *sends) drop() {
	for _, r := range s.producers {
		r.drop()
	}
	s.producers = nil
}

// allAckedRead reports whether every acknowledged record was read back.
func (s *sends) allAckedRead() bool {
	for _, r := range s.producers {
		for _, page := range r.all {
			for _, flags := range &page.flags {
				if flags&(flagAcked|flagRead) == flagAcked {
					return false
				}
			}
		}
	}
	return true
}

// index notes the outcomes of all produce operations, record by record.
func (s *sends) index(t *judge.OperationLog) {
	s.producers = map[judge.Sender]*records{}
	for _, op := range t.All() {
		s.note(op)
	}
}

func (s *sends) note(op *history.Operation) {
	p := op.Produce
	flag := uint8(flagSent)
	switch op.Outcome {
	case history.OK:
		flag |= flagAcked
	case history.Failed:
		flag |= flagFailed
	case history.Unknown:
		flag |= flagUnknown
	}
	r := s.records(judge.Sender{ID: p.Producer, Incarnation: p.Incarnation})
	r.idempotent = r.idempotent || p.Idempotent
	for left, seq := max(0, p.Count), p.FirstSeq; left > 0; {
		page, n := r.of(seq)
		for ; left > 0 && n < recordPage; n++ {
			page.flags[n] |= flag
			left, seq = left-1, seq+1
		}
	}
}
