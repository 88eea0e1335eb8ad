package history

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/goccy/go-json"
)

// pack is one line of a history that stands for many operations, in their order: produce and consume operations that were answered with ok and
// are in no way peculiar, which are nearly all of a long run. Each field of them is a column, as differences from what is to be
// expected, which compresses to a third of what the operations' own lines do. Any other operation has its own line, which ends the pack before
// it. A pack can be read by itself.
type pack struct {
	Kinds      string          `json:"pack"` // a letter an operation: p produce, c consume
	Senders    []packSender    `json:"senders,omitempty"`
	Partitions []packPartition `json:"partitions"`

	Sender    []int64 `json:"sender"`    // index into Senders
	Number    []int64 `json:"number"`    // the id behind the sender's prefix, less the number of the sender's operation before (0 at first)
	Node      []int64 `json:"node"`      // as it is
	Invoke    []int64 `json:"invoke"`    // less that of the operation before (0 at first)
	Took      []int64 `json:"took"`      // complete less invoke
	Partition []int64 `json:"partition"` // index into Partitions
	Offset    []int64 `json:"offset"`    // produce: the first; consume: from. Less the next offset after the sender's kind of operation in this partition before (0 at first)
	Known     []int64 `json:"known"`     // produce: offset less acked; consume: high less to
	Count     []int64 `json:"count"`     // produce: records; consume: to less from
	Spans     []int64 `json:"spans"`     // consume: how many; produce: 0

	Seq   []int64 `json:"seq,omitempty"`   // produce: first_seq less the sequence after the producer's operation in this partition before (0 at first)
	Epoch []int64 `json:"epoch,omitempty"` // consume: leader_epoch

	// Of each span: offset less the end of the span before, at first less from; seq less the end of the span before of that producer in this partition (0 at first).
	SpanOffset      []int64 `json:"span_offset,omitempty"`
	SpanProducer    []int64 `json:"span_producer,omitempty"`
	SpanIncarnation []int64 `json:"span_incarnation,omitempty"`
	SpanSeq         []int64 `json:"span_seq,omitempty"`
	SpanCount       []int64 `json:"span_count,omitempty"`
}

// packSender is what operations of one client have in common.
type packSender struct {
	Prefix      string `json:"id"` // what stands before the number in an operation's id
	Client      string `json:"client,omitempty"`
	Producer    uint32 `json:"producer,omitempty"`
	Incarnation uint32 `json:"incarnation,omitempty"`
	Acks        int16  `json:"acks,omitempty"`
	Idempotent  bool   `json:"idempotent,omitempty"`

	Library Library `json:"library,omitempty"`
}

type packPartition struct {
	Topic  string `json:"topic"`
	Number int32  `json:"number"`
}

// maxPack bounds the operations in a pack. At 5,000 records a second in batches of five it is two seconds' worth.
const maxPack = 4096

// packer writes operations to the columns of a pack, or reads them from there. So the fields of an
// operation are listed once, for both ways.
type packer struct {
	pack
	reads bool
	short bool // a column that is read has ended too early

	senders    map[packSender]int64
	partitions map[packPartition]int64
	kinds      []byte // pack's Kinds so far
	records    int    // spans, which bound a line's length too

	// What differences are taken from.
	invoke  int64
	numbers expected[int64] // by sender
	next    expected[packPlace]
	sent    expected[packSeries]
	given   expected[packSeries]
}

// expected holds the next value of each series. It is 0 at first.
type expected[K comparable] map[K]*int64

func (e expected[K]) of(series K) *int64 {
	next := e[series]
	if next == nil {
		next = new(int64)
		e[series] = next
	}
	return next
}

// packPlace is where one kind of operation stands in a partition: all producers share it, each consumer has its own.
type packPlace struct{ sender, partition int64 }

type packSeries struct {
	partition             int64
	producer, incarnation uint32
}

func newPacker() *packer {
	return &packer{
		senders: map[packSender]int64{}, partitions: map[packPartition]int64{},
		numbers: expected[int64]{}, next: expected[packPlace]{}, sent: expected[packSeries]{}, given: expected[packSeries]{},
	}
}

// column writes a value to the end of a column, less what is to be expected, or reads it from the
// front.
func column[N ~int | ~int32 | ~int64 | ~uint32 | ~uint64](k *packer, c *[]int64, expected int64, v *N) {
	switch {
	case !k.reads:
		*c = append(*c, int64(*v)-expected)
	case len(*c) == 0:
		k.short = true
	default:
		*v = N(expected + (*c)[0])
		*c = (*c)[1:]
	}
}

// listed writes a value as its index in a list of different ones, or reads it. It answers the
// index.
func listed[T comparable](k *packer, c *[]int64, known map[T]int64, list *[]T, v *T) int64 {
	var i int64
	if !k.reads {
		var old bool
		if i, old = known[*v]; !old {
			i = int64(len(*list))
			known[*v] = i
			*list = append(*list, *v)
		}
	}
	column(k, c, 0, &i)
	if i < 0 || i >= int64(len(*list)) {
		k.short = true
		return 0
	}
	*v = (*list)[i]
	return i
}

// SplitID takes the number from an id's end. The bool is false where it cannot be put together again.
func SplitID(id string) (prefix string, number int64, ok bool) {
	at := len(id)
	for at > 0 && id[at-1] >= '0' && id[at-1] <= '9' {
		at--
	}
	number, err := strconv.ParseInt(id[at:], 10, 64)
	return id[:at], number, err == nil && (id[at] != '0' || at+1 == len(id))
}

// plain reports whether an operation may go into a pack.
func plain(op *Operation) bool {
	if _, set := op.payload(); set != 1 || op.Outcome != OK || op.Error != "" || op.Throttle != 0 {
		return false
	}
	switch p, c := op.Produce, op.Consume; {
	case p != nil:
		if p.Disordered || p.Retried || p.Sent != 0 || p.Wire != nil || p.Count < 1 || len(p.Offsets) != int(p.Count) || p.FirstSeq > 1<<62 {
			return false
		}
		for i, o := range p.Offsets {
			if o != p.Offsets[0]+int64(i) {
				return false
			}
		}
		return true
	case c != nil:
		return len(c.Bad) == 0 && !c.StaleEpoch && c.Repeats == 0 && !slices.ContainsFunc(c.Spans, func(s Span) bool { return s.Seq > 1<<62 })
	}
	return false
}

// add takes an operation, or answers false: it must have a line of its own, behind the pack.
func (k *packer) add(op *Operation) bool {
	if _, _, ok := SplitID(op.ID); !ok || !plain(op) {
		return false
	}
	if op.Produce != nil {
		k.kinds = append(k.kinds, 'p')
	} else {
		k.kinds = append(k.kinds, 'c')
		k.records += len(op.Consume.Spans)
	}
	k.operation(op)
	return true
}

// operation writes an operation, or reads the next one of its kind.
func (k *packer) operation(op *Operation) {
	s, number := packSender{Client: op.Client, Library: op.Library}, int64(0)
	if !k.reads {
		s.Prefix, number, _ = SplitID(op.ID)
	}
	if p := op.Produce; p != nil {
		s.Producer, s.Incarnation, s.Acks, s.Idempotent = p.Producer, p.Incarnation, p.Acks, p.Idempotent
	}
	sender := listed(k, &k.Sender, k.senders, &k.Senders, &s)
	last := k.numbers.of(sender)
	column(k, &k.Number, *last, &number)
	*last = number
	column(k, &k.Node, 0, &op.Node)
	column(k, &k.Invoke, k.invoke, &op.Invoke)
	k.invoke = op.Invoke
	column(k, &k.Took, op.Invoke, &op.Complete)
	if k.reads {
		op.ID = string(strconv.AppendInt(append(make([]byte, 0, 64), s.Prefix...), number, 10))
		op.Client, op.Outcome = s.Client, OK
		op.Library = s.Library
	}
	if p := op.Produce; p != nil {
		p.Producer, p.Incarnation, p.Acks, p.Idempotent = s.Producer, s.Incarnation, s.Acks, s.Idempotent
		k.produce(p)
	} else {
		k.consume(op.Consume, sender)
	}
}

func (k *packer) partition(topic *string, number *int32) int64 {
	p := packPartition{*topic, *number}
	at := listed(k, &k.Partition, k.partitions, &k.Partitions, &p)
	*topic, *number = p.Topic, p.Number
	return at
}

// noSender is the sender in the place that producers share.
const noSender = -1

func (k *packer) produce(p *ProduceOp) {
	at := k.partition(&p.Topic, &p.Partition)
	count := int64(p.Count)
	column(k, &k.Count, 0, &count)
	if count < 1 || count > maxBatch { // before memory is taken for it
		k.short = true
		return
	}
	if k.reads {
		p.Count, p.Offsets = int32(count), make([]int64, count)
	}
	next, seq := k.next.of(packPlace{noSender, at}), k.sent.of(packSeries{at, p.Producer, p.Incarnation})
	column(k, &k.Offset, *next, &p.Offsets[0])
	first := p.Offsets[0]
	for i := range p.Offsets {
		p.Offsets[i] = first + int64(i)
	}
	known := first - p.Acked
	column(k, &k.Known, 0, &known)
	p.Acked = first - known
	column(k, &k.Seq, *seq, &p.FirstSeq)
	*next, *seq = first+count, int64(p.FirstSeq)+count
	spans := 0
	column(k, &k.Spans, 0, &spans)
	k.short = k.short || spans != 0
}

func (k *packer) consume(c *ConsumeOp, sender int64) {
	at := k.partition(&c.Topic, &c.Partition)
	next := k.next.of(packPlace{sender, at})
	column(k, &k.Offset, *next, &c.From)
	column(k, &k.Count, c.From, &c.To)
	column(k, &k.Known, c.To, &c.High)
	column(k, &k.Epoch, 0, &c.LeaderEpoch)
	*next = c.To
	spans := len(c.Spans)
	column(k, &k.Spans, 0, &spans)
	if k.reads && spans > 0 && spans <= len(k.SpanOffset) {
		c.Spans = make([]Span, spans)
	}
	k.short = k.short || spans != len(c.Spans)
	end := c.From
	for i := range c.Spans {
		s := &c.Spans[i]
		column(k, &k.SpanOffset, end, &s.Offset)
		column(k, &k.SpanProducer, 0, &s.Producer)
		column(k, &k.SpanIncarnation, 0, &s.Incarnation)
		column(k, &k.SpanCount, 0, &s.Count)
		seq := k.given.of(packSeries{at, s.Producer, s.Incarnation})
		column(k, &k.SpanSeq, *seq, &s.Seq)
		*seq = int64(s.Seq) + int64(s.Count)
		end = s.Offset + int64(s.Count)
	}
}

// full reports whether the pack should be written.
func (k *packer) full() bool { return len(k.kinds)+k.records >= maxPack }

func (k *packer) empty() bool { return len(k.kinds) == 0 }

// line is the pack as its line.
func (k *packer) line() ([]byte, error) {
	k.Kinds = string(k.kinds)
	return json.Marshal(&k.pack)
}

// packed begins each pack's line: Kinds is its first field.
const packed = `{"pack":"`

func isPack(line []byte) bool { return bytes.HasPrefix(line, []byte(packed)) }

// errPack says that a pack's columns do not fit together.
var errPack = errors.New("its columns do not fit together")

// unpack gives each operation of a pack's line to take, whose error it returns at once. They come one by
// one: all of a damaged line may claim more records than memory holds.
func unpack(line []byte, take func(*Operation) error) error {
	k := newPacker()
	k.reads = true
	if err := json.Unmarshal(line, &k.pack); err != nil {
		return fmt.Errorf("reading a pack of operations: %w", err)
	}
	for i, kind := range k.Kinds {
		var op *Operation
		switch kind {
		case 'p':
			both := new(struct { // one allocation
				Operation
				produce ProduceOp
			})
			op, both.Produce = &both.Operation, &both.produce
		case 'c':
			op = &Operation{Consume: &ConsumeOp{}}
		default:
			return fmt.Errorf("reading a pack of operations: %w", errPack)
		}
		if k.operation(op); k.short {
			return fmt.Errorf("reading operation %d of a pack: %w", i+1, errPack)
		}
		if err := op.check(); err != nil {
			return fmt.Errorf("reading operation %d of a pack: %w", i+1, err)
		}
		if err := take(op); err != nil {
			return err
		}
	}
	for _, left := range [][]int64{k.Sender, k.Number, k.Node, k.Invoke, k.Took, k.Partition, k.Offset, k.Known, k.Count, k.Spans, k.Seq, k.Epoch,
		k.SpanOffset, k.SpanProducer, k.SpanIncarnation, k.SpanSeq, k.SpanCount} {
		if len(left) > 0 {
			return fmt.Errorf("reading a pack of operations: %w", errPack)
		}
	}
	return nil
}
