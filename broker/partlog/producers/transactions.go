package producers

import (
	"cmp"
	"slices"

	"soak/broker/partlog/batch"
)

// Span is a transaction's part of a log.
type Span struct {
	ProducerID int64
	First      int64 // offset of its first record
	Marker     int64 // offset of its marker
}

// aborted is a Span that read_committed consumers skip.
type aborted struct {
	Span
	stable int64 // no transaction that ends later began below this offset
}

// Status is what is known of one producer.
type Status struct {
	ID           int64
	Epoch        int16
	LastSequence int32 // -1: no batch in this epoch
	LastTime     int64 // of its last batch or marker, in ms since 1970
	Ended        int32 // number of its last marker, 0 if there is none
	First        int64 // offset at which its open transaction begins, -1 if there is none
}

// Status describes a producer, also one that is unknown: its epoch is -1.
func (t *Table) Status(id int64) Status {
	p := t.byID[id]
	if p == nil {
		return Status{ID: id, Epoch: -1, LastSequence: -1, First: -1}
	}
	s := Status{ID: id, Epoch: p.epoch, LastSequence: -1, LastTime: p.time, Ended: p.ended, First: p.first}
	if p.count > 0 {
		last := p.batches[p.count-1]
		s.LastSequence = Next(last.Sequence, last.Records-1)
	}
	return s
}

// All describes every producer, the one whose last batch is the oldest first.
func (t *Table) All() []Status {
	var all []Status
	for p := t.first; p != nil; p = p.after {
		all = append(all, t.Status(p.id))
	}
	return all
}

func (t *Table) begin(p *producer, offset int64) {
	p.first = offset
	t.open = append(t.open, p)
}

// end takes a marker. Under the older protocol the epoch stays, and sequences go on.
func (t *Table) end(p *producer, h batch.Header) {
	p.ended = max(p.ended, h.Marker.Number)
	if p.first < 0 {
		return
	}
	span := Span{ProducerID: p.id, First: p.first, Marker: h.BaseOffset}
	p.first = -1
	t.open = slices.DeleteFunc(t.open, func(o *producer) bool { return o == p })
	t.unstable = append(t.unstable, span)
	if !h.Marker.Commit {
		stable := h.NextOffset()
		if len(t.open) > 0 {
			stable = t.open[0].first
		}
		t.aborted = append(t.aborted, aborted{span, stable})
	}
}

// LastStable is the last stable offset at a high watermark: below it, every transaction has a
// marker that is replicated. The high watermark must not be below that of Settle.
func (t *Table) LastStable(highWatermark int64) int64 {
	stable := highWatermark
	if len(t.open) > 0 {
		stable = min(stable, t.open[0].first)
	}
	for _, s := range slices.Backward(t.unstable) {
		if s.Marker < highWatermark {
			break
		}
		stable = min(stable, s.First)
	}
	return stable
}

// Settle forgets what no reader needs any more, given the log's start and high watermark.
func (t *Table) Settle(start, highWatermark int64) {
	for len(t.unstable) > 0 && t.unstable[0].Marker < highWatermark {
		t.unstable = t.unstable[1:]
	}
	for len(t.aborted) > 0 && t.aborted[0].Marker < start {
		t.aborted = t.aborted[1:]
	}
}

// Aborted lists the aborted transactions that overlap the offsets from from up to before to.
func (t *Table) Aborted(from, to int64) []Span {
	i, _ := slices.BinarySearchFunc(t.aborted, from, func(a aborted, offset int64) int { return cmp.Compare(a.Marker, offset) })
	var spans []Span
	for _, a := range t.aborted[i:] {
		if a.First < to {
			spans = append(spans, a.Span)
		}
		if a.stable >= to {
			break
		}
	}
	return spans
}
