package checkers

import (
	"soak/history"
)

// producer is one incarnation of a producer: its sequences are dense from 0 in each partition.
type producer struct{ id, incarnation uint32 }

// recordID identifies one record of a partition.
type recordID struct {
	producer
	seq uint64
}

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
	p := new(P)
	if x.spare != nil && len(*x.spare) > 0 {
		last := len(*x.spare) - 1
		p, *x.spare = (*x.spare)[last], (*x.spare)[:last]
		*p = *new(P)
	}
	if x.all == nil {
		x.all = map[uint64]*P{}
	}
	x.all[n], x.number, x.used = p, n, p
	return p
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

// source says where a record at an offset is known from: the final read, or an acknowledgement.
type source struct {
	piece *piece        // of the final read; nil for an acknowledgement
	sent  *operationLog // holds the acknowledged operation, as number i
	i     int32
	node  int32 // the replica that was read, or the node that acknowledged; 0 if unknown
}

func (s source) acknowledged() bool { return s.piece == nil }

// alike reports whether records from two sources can be reported in one sentence.
func (s source) alike(x source) bool { return s.node == x.node && s.acknowledged() == x.acknowledged() }

func (s source) known() bool { return s.piece != nil || s.sent != nil }

// op is the operation behind the source. Operations of the final read may lack their spans.
func (s source) op() *history.Operation {
	if s.piece != nil {
		return s.piece.Operation()
	}
	return s.sent.At(int(s.i))
}

// value is the record at an offset.
type value struct {
	producer producer
	seq      uint64
	from     source // unknown: no record is there
}

// offsets maps offsets to values.
type offsets struct{ pages[[pageSize]value] }

// put sets the record at an offset if there is none, and returns the one that is there.
func (o *offsets) put(at int64, v value) value {
	slot := &o.page(uint64(at / pageSize))[at%pageSize]
	if !slot.from.known() {
		*slot = v
	}
	return *slot
}

// sends is what is known of the records that clients sent to one partition.
type sends struct {
	producers map[producer]*records // exists only while the partition is audited, to save memory
	truncated []LogChange           // truncations that brokers reported
	spare     *[]*recordsPage
}

func (s *sends) records(p producer) *records {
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
		for _, p := range r.all {
			*s.spare = append(*s.spare, p)
		}
	}
	s.producers = nil
}

// index notes the outcomes of all produce operations, record by record.
func (s *sends) index(t *operationLog) {
	s.producers = map[producer]*records{}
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
	r := s.records(producer{p.Producer, p.Incarnation})
	r.idempotent = r.idempotent || p.Idempotent
	for left, seq := max(0, p.Count), p.FirstSeq; left > 0; {
		page, n := r.of(seq)
		for ; left > 0 && n < recordPage; n++ {
			page.flags[n] |= flag
			left, seq = left-1, seq+1
		}
	}
}

// offsetOf is the acknowledged offset of an operation's i-th record, -1 if unknown.
func offsetOf(p *history.ProduceOp, i int) int64 {
	if i < len(p.Offsets) {
		return p.Offsets[i]
	}
	return -1
}
