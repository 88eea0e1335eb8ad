package index

import (
	"cmp"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"slices"
	"sort"

	"soak/history"
)

// Partition is a short name for a topic's partition.
type Partition = history.TopicPartition

// Replica names one node's copy of a partition.
type Replica struct {
	Partition
	Node int32
}

// Drains holds the operations of the final read of the record topics, which is called the drain.
type Drains struct {
	spill  *spill
	run    *history.Run // asked late: a run that is judged while it goes learns its replicas at the end
	pieces map[Replica][]*Piece
	highs  map[Partition]int64 // highest high watermark that any replica reported
	buf    []byte
}

func newDrains(run *history.Run, s *spill) *Drains {
	return &Drains{spill: s, run: run, pieces: map[Replica][]*Piece{}, highs: map[Partition]int64{}}
}

// Piece is one operation of the final read. The operation and its spans may wait in the temporary
// file. The fields that all checkers need stay in memory.
type Piece struct {
	From, To, LogEnd, High int64
	LogStart               int64
	End                    bool
	Dense                  bool // its spans fill Holds, in order, and no record is bad
	Stretches              []history.Stretch
	Invoke, Complete       int64
	First                  int64   // offset of its first span, -1 if it has none
	Holds                  Offsets // between its lowest and its highest offset
	*Oddities

	op   *history.Operation // nil: it is in the temporary file
	wait *spill
	at   int64
	head int32 // size of the operation without its spans, in bytes; the spans follow
	size int32 // size of both
}

// Oddities are what few pieces have. A night has half a million pieces, which share an empty one.
type Oddities struct {
	Bad     []history.BadRecord
	Gaps    []history.SequenceGap
	Markers []int64
}

var noOddities = &Oddities{}

func (d *Drains) piece(op *history.Operation) *Piece {
	o := op.Drain
	x := &Piece{From: o.From, To: o.To, LogEnd: o.LogEnd, High: o.High, LogStart: o.LogStart, End: o.End, Stretches: o.Stretches,
		Oddities: noOddities, Invoke: op.Invoke, Complete: op.Complete, First: -1, Holds: NoOffsets(), op: op}
	if len(o.Bad)+len(o.Gaps)+len(o.Markers) > 0 {
		x.Oddities = &Oddities{o.Bad, o.Gaps, o.Markers}
	}
	x.Dense = len(o.Spans) > 0 && len(o.Bad) == 0
	for i, s := range o.Spans {
		if i == 0 {
			x.First = s.Offset
		}
		x.Dense = x.Dense && s.Count > 0 && (i == 0 || s.Offset == x.Holds.To)
		x.Holds.Cover(s.Offset, s.Offset+int64(s.Count))
	}
	for _, b := range o.Bad {
		x.Holds.Cover(b.Offset, b.Offset+1)
	}
	if d.spill == nil {
		return x
	}
	head, drain := *op, *o
	drain.Spans, head.Drain = nil, &drain
	e := encoded{numbers: append(d.buf[:0], operationJSON(&head)...)}
	x.head = int32(e.size())
	d.spill.writer.spans(o.From, &o.Spans)
	e.take(&d.spill.writer)
	x.op, x.wait, x.at, x.size = nil, d.spill, d.spill.write(e.numbers), int32(e.size())
	d.buf = e.numbers
	x.Stretches = slices.Clone(o.Stretches) // a copy, so that the rest of the operation can be freed
	return x
}

// Operation is the recorded operation. Its spans are missing if it was in the temporary file.
func (x *Piece) Operation() *history.Operation {
	if x.wait == nil {
		return x.op
	}
	op := new(history.Operation)
	if err := json.Unmarshal(x.wait.read(x.at, int(x.head), nil), op); err != nil {
		panic(fmt.Sprintf("index: what was spilled cannot be decoded: %v", err))
	}
	return op
}

// Cited is the operation as evidence: without its spans, and with only those details that matter.
func (x *Piece) Cited(short func(*history.DrainOp)) *history.Operation {
	op := *x.Operation()
	drain := *op.Drain
	drain.Spans, drain.Markers = nil, nil
	short(&drain)
	op.Drain = &drain
	return &op
}

// Spans returns the spans of the piece. They are valid until the buffer is used again.
func (x *Piece) Spans(buf *SpanBuffer) []history.Span {
	if x.wait == nil {
		return x.op.Drain.Spans
	}
	buf.data = x.wait.read(x.at+int64(x.head), int(x.size-x.head), buf.data[:0])
	buf.coder.load(encoded{numbers: buf.data})
	buf.coder.spans(x.From, &buf.spans)
	return buf.spans
}

// SpanBuffer is memory that Piece.Spans uses again.
type SpanBuffer struct {
	data  []byte
	coder coder
	spans []history.Span
}

// add takes an operation. It ignores those that are not of the final read, or that read nothing.
func (d *Drains) add(op *history.Operation) {
	if op.Drain != nil && op.Outcome == history.OK {
		r := Replica{Partition{Topic: op.Drain.Topic, Partition: op.Drain.Partition}, op.Drain.Replica}
		pieces := d.pieces[r]
		at := sort.Search(len(pieces), func(i int) bool { return pieces[i].From > op.Drain.From })
		d.pieces[r] = slices.Insert(pieces, at, d.piece(op))
		d.highs[r.Partition] = max(d.highs[r.Partition], op.Drain.High)
	}
}

// Read is how far a replica was read without a gap, and whether that is its end. It is not the end
// if another replica reported a higher high watermark: then there is more to come.
func (d *Drains) Read(r Replica) (next int64, end bool) {
	for _, op := range d.pieces[r] {
		if op.From > next {
			break
		}
		switch to := op.To; {
		case to > next:
			next, end = to, op.End
		case to == next:
			end = end || op.End
		}
	}
	for _, op := range d.pieces[r] {
		if op.To > next { // something was read after the gap, so the end is not here
			return next, false
		}
	}
	return next, end && next >= d.highs[r.Partition]
}

// Settled is the offset below which a replica was read, and below which its records cannot change.
func (d *Drains) Settled(r Replica) int64 {
	next, _ := d.Read(r)
	return min(next, d.High(r))
}

// High is the highest high watermark that the replica reported, 0 if none.
func (d *Drains) High(r Replica) int64 {
	var high int64
	for _, op := range d.pieces[r] {
		high = max(high, op.High)
	}
	return high
}

// Counts is how many of the wanted replicas were read to their end, and how many are wanted.
func (d *Drains) Counts() (complete, wanted int64) {
	for r := range d.wanted() {
		wanted++
		if _, end := d.Read(r); end {
			complete++
		}
	}
	return complete, wanted
}

// KnownEnd is the highest end that is known of any replica of the partition.
func (d *Drains) KnownEnd(p Partition) int64 {
	var known int64
	for r, pieces := range d.pieces {
		if r.Partition == p {
			for _, op := range pieces {
				known = max(known, op.To, op.LogEnd, op.High)
			}
		}
	}
	return known
}

// Replicas are the nodes of a partition that were read or should have been, ascending.
func (d *Drains) Replicas(p Partition) []Replica {
	var out []Replica
	for r := range d.pieces {
		if r.Partition == p {
			out = append(out, r)
		}
	}
	for r := range d.wanted() {
		if r.Partition == p && !slices.Contains(out, r) {
			out = append(out, r)
		}
	}
	slices.SortFunc(out, func(a, b Replica) int { return cmp.Compare(a.Node, b.Node) })
	return out
}

// Wanted are the replicas that had to be read.
func (d *Drains) Wanted() []Replica { return slices.Collect(d.wanted()) }

func (d *Drains) wanted() iter.Seq[Replica] {
	return func(yield func(Replica) bool) {
		for i := range d.run.RecordTopics {
			t := &d.run.RecordTopics[i]
			for p := range t.Partitions {
				for _, n := range t.ReplicasOf(p) {
					if !yield(Replica{Partition{Topic: t.Name, Partition: p}, n}) {
						return
					}
				}
			}
		}
	}
}

// Pieces are the reads of a replica, by their first offset.
func (d *Drains) Pieces(r Replica) []*Piece { return slices.Clip(d.pieces[r]) }

// All yields Pieces of every replica that was read, in any order.
func (d *Drains) All() iter.Seq2[Replica, []*Piece] { return maps.All(d.pieces) }

// Highest is the highest high watermark that any replica of a partition reported.
func (d *Drains) Highest(p Partition) int64 { return d.highs[p] }

// Reached reports whether any replica of a partition was read.
func (d *Drains) Reached(p Partition) bool {
	_, read := d.highs[p]
	return read
}
