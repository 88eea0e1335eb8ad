package index

import (
	"fmt"
	"math"
	"strconv"

	"github.com/goccy/go-json"

	"soak/history"
)

// coder writes fields to the end of its numbers and texts, or reads them in that order. So the
// fields of a record are listed once, for both ways. Its data comes from this process. Data that
// does not fit is a bug, so it panics.
type coder struct {
	numbers []int64
	texts   []byte
	at      int // the next number to read

	reads bool
	names *interner
	time  int64   // of the record before; times are written as differences
	holds Offsets // the range of all offsets that were written
	ids   bool    // read the IDs of operations as well

	// What the last operation was read into. The next one uses the memory again.
	operation history.Operation
	produce   history.ProduceOp
	consume   history.ConsumeOp
	tagged    history.Tagged
	commit    history.OffsetCommitOp
	fetch     history.OffsetFetchOp
	delivery  history.DeliveryOp
}

// number codes a number. Small ones take one byte, whatever their sign.
func number[N ~int | ~int16 | ~int32 | ~int64 | ~uint32 | ~uint64](c *coder, v *N) {
	if c.reads {
		*v = N(c.next())
	} else {
		c.put(int64(*v))
	}
}

func (c *coder) put(n int64) { c.numbers = append(c.numbers, n) }

func (c *coder) next() int64 {
	c.at++
	return c.numbers[c.at-1]
}

// after codes a number as its difference from another one.
func (c *coder) after(base int64, v *int64) {
	if c.reads {
		*v = base + c.next()
	} else {
		c.put(*v - base)
	}
}

func (c *coder) flag(v *bool) {
	switch {
	case c.reads:
		*v = c.next() != 0
	case *v:
		c.put(1)
	default:
		c.put(0)
	}
}

// name codes a string that stands in many records.
func name[S ~string](c *coder, s *S) {
	if c.reads {
		*s = S(c.names.list[c.next()])
	} else {
		c.put(c.names.of(string(*s)))
	}
}

// text codes a string that few records have.
func (c *coder) text(s *string) {
	if !c.reads {
		c.put(int64(len(*s)))
		c.texts = append(c.texts, *s...)
	} else if n := c.next(); n == 0 {
		*s = ""
	} else {
		*s, c.texts = string(c.texts[:n]), c.texts[n:]
	}
}

// length codes the length of a list. A list that is read uses its memory again.
func length[T any](c *coder, all *[]T) {
	n := len(*all)
	number(c, &n)
	if n > cap(*all) {
		*all = make([]T, n)
	}
	*all = (*all)[:n]
}

// elements codes a list one by one.
func elements[T any](c *coder, all *[]T, code func(*T)) {
	length(c, all)
	for i := range *all {
		code(&(*all)[i])
	}
}

// id codes the ID of an operation. Nearly all are a common beginning and a number.
func (c *coder) id(id *string) {
	const none = -1
	if c.reads && !c.ids && c.numbers[c.at+1] != none {
		c.at += 2 // past its prefix and number, as most readers need no ID
		return
	}
	var prefix string
	var n int64
	if !c.reads {
		var ok bool
		if prefix, n, ok = history.SplitID(*id); !ok {
			prefix, n = *id, none
		}
	}
	name(c, &prefix)
	number(c, &n)
	switch {
	case !c.reads:
	case n == none:
		*id = prefix
	default:
		*id = prefix + strconv.FormatInt(n, 10)
	}
}

func (c *coder) spans(end int64, all *[]history.Span) {
	length(c, all)
	for i := range *all {
		s := &(*all)[i]
		c.after(end, &s.Offset)
		number(c, &s.Producer)
		number(c, &s.Incarnation)
		number(c, &s.Seq)
		number(c, &s.Count)
		end = s.Offset + int64(s.Count)
		c.holds.Cover(s.Offset, end)
	}
}

// partitionCodec codes the operations on one partition, without the partition's name.
type partitionCodec Partition

// sentOrRead codes a produce operation or a fetch of a partition. One that is read is valid until
// the next one.
func (p partitionCodec) sentOrRead(c *coder, op *history.Operation) *history.Operation {
	if c.reads {
		op = &c.operation
		op.ID, op.Produce, op.Consume = "", nil, nil // head sets the rest
	}
	sent := op.Produce != nil
	c.flag(&sent)
	c.head(op)
	switch {
	case sent && c.reads:
		c.produce = history.ProduceOp{Topic: p.Topic, Partition: p.Partition, Offsets: c.produce.Offsets}
		op.Produce = &c.produce
	case c.reads:
		c.consume = history.ConsumeOp{Topic: p.Topic, Partition: p.Partition, Spans: c.consume.Spans}
		op.Consume = &c.consume
	}
	if sent {
		c.sent(op.Produce)
	} else {
		c.read(op.Consume)
	}
	return op
}

// head codes the fields that every operation has.
func (c *coder) head(op *history.Operation) {
	c.id(&op.ID)
	name(c, &op.Client)
	name(c, &op.Library)
	number(c, &op.Node)
	c.after(c.time, &op.Invoke)
	c.time = op.Invoke
	c.after(op.Invoke, &op.Complete)
	if c.unusual(op.Outcome != history.OK || op.Error != "" || op.Throttle != 0) {
		name(c, &op.Outcome)
		c.text(&op.Error)
		number(c, &op.Throttle)
	} else if c.reads {
		op.Outcome, op.Error, op.Throttle = history.OK, "", 0
	}
}

// unusual codes whether fields follow that few records need. A reader ignores the argument.
func (c *coder) unusual(is bool) bool {
	c.flag(&is)
	return is
}

func (c *coder) sent(p *history.ProduceOp) {
	c.flag(&p.Idempotent)
	number(c, &p.Producer)
	number(c, &p.Incarnation)
	number(c, &p.FirstSeq)
	number(c, &p.Count)
	number(c, &p.Acks)
	number(c, &p.Acked)
	c.offsets(p.Acked, &p.Offsets)
	if !c.unusual(p.Disordered || p.Retried || p.Sent != 0 || p.Wire != nil) {
		return
	}
	c.flag(&p.Disordered)
	c.flag(&p.Retried)
	number(c, &p.Sent)
	if !c.unusual(p.Wire != nil) {
		return
	}
	if c.reads {
		p.Wire = new(history.ProduceWire)
	}
	number(c, &p.Wire.Producer.ID)
	number(c, &p.Wire.Producer.Epoch)
	number(c, &p.Wire.Sequence)
	number(c, &p.Wire.Code)
}

// offsets codes the offsets of records that were sent together: as runs, because nearly all follow
// each other.
func (c *coder) offsets(before int64, all *[]int64) {
	length(c, all)
	for rest := *all; len(rest) > 0; {
		n := 1
		for !c.reads && n < len(rest) && rest[n] == rest[0]+int64(n) {
			n++
		}
		number(c, &n)
		c.after(before, &rest[0])
		if end := rest[0] + int64(n); end > 0 { // an unknown offset is -1
			c.holds.Cover(max(0, rest[0]), end)
		}
		for i := 1; i < n; i++ {
			rest[i] = rest[i-1] + 1
		}
		before, rest = rest[n-1], rest[n:]
	}
}

func (c *coder) read(f *history.ConsumeOp) {
	number(c, &f.LeaderEpoch)
	number(c, &f.From)
	c.after(f.From, &f.To)
	c.after(f.To, &f.High)
	c.spans(f.From, &f.Spans)
	if c.unusual(f.Repeats != 0 || f.StaleEpoch || len(f.Bad) > 0) {
		number(c, &f.Repeats)
		c.flag(&f.StaleEpoch)
		c.badRecords(&f.Bad)
	}
}

func (c *coder) badRecords(all *[]history.BadRecord) {
	elements(c, all, func(b *history.BadRecord) {
		number(c, &b.Offset)
		name(c, &b.Why)
	})
}

// event codes an event of one boot: the state of a replica, which is what most are, field by field,
// and any other body as JSON. One that is read may be kept.
func (b Boot) event(c *coder, e *history.Event) *history.Event {
	var kind string
	if !c.reads {
		kind = e.Body.Kind()
	}
	name(c, &kind)
	switch {
	case !c.reads:
	case kind == new(history.Partition).Kind():
		x := &struct { // one allocation for all
			event history.Event
			state history.Partition
			isr   [4]int32
		}{}
		e, x.state.ISR = &x.event, x.isr[:0]
		e.Node, e.Boot, e.Body = b.Node, b.Number, &x.state
	default:
		e = &history.Event{Body: history.NewBody(kind)}
	}
	number(c, &e.Seq)
	c.after(c.time, &e.Time)
	c.time = e.Time
	state, isState := e.Body.(*history.Partition)
	if !isState {
		number(c, &e.Node) // the tape of Entries has events of all boots
		number(c, &e.Boot)
		c.body(e.Body)
		return e
	}
	name(c, &state.Topic)
	number(c, &state.Partition)
	name(c, &state.Role)
	number(c, &state.Leader)
	number(c, &state.LeaderEpoch)
	number(c, &state.PartitionEpoch)
	elements(c, &state.ISR, func(id *int32) { number(c, id) })
	number(c, &state.HighWatermark)
	c.after(state.HighWatermark, &state.LogEnd)
	number(c, &state.LogStart)
	name(c, &state.Cause)
	return e
}

func (c *coder) body(body history.Body) {
	var text []byte
	var err error
	if c.reads {
		size := c.next()
		text, c.texts = c.texts[:size], c.texts[size:]
		err = json.Unmarshal(text, body)
	} else {
		text, err = json.Marshal(body)
		c.put(int64(len(text)))
		c.texts = append(c.texts, text...)
	}
	if err != nil {
		panic(fmt.Sprintf("index: coding a %s event: %v", body.Kind(), err))
	}
}

// Offsets is a range of offsets, excluding To.
type Offsets struct{ From, To int64 }

// AllOffsets holds every offset.
func AllOffsets() Offsets { return Offsets{math.MinInt64, math.MaxInt64} }

// NoOffsets is the empty range, from which Cover starts.
func NoOffsets() Offsets { return Offsets{math.MaxInt64, math.MinInt64} }

func (w Offsets) Holds(at int64) bool { return at >= w.From && at < w.To }

func (w Offsets) Touches(x Offsets) bool { return w.From < x.To && w.To > x.From }

// Cover extends a range to the offsets from `from` up to `to`.
func (w *Offsets) Cover(from, to int64) { w.From, w.To = min(w.From, from), max(w.To, to) }
