package records

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/kafka/state"
)

// Kinds of violation of record-order that nothing excuses.
const (
	KindAnswerOrder = "answers-disordered"  // a response came after the response to a later request on the same connection (simulator only)
	KindWithinBatch = "disordered-in-batch" // of two records sent together, the later has the lower offset
)

// RecordOrderID is the id in verdicts.
const RecordOrderID = "record-order"

// RecordOrder is a line of the table of checkers.
var RecordOrder = &judge.Entry{
	Info: judge.Info{
		ID: RecordOrderID, Family: familyRecords,
		Short: "records and responses keep their order",
		What:  "acknowledged records appear in the log in the order in which they were sent, and responses arrive in the order of their requests",
	},
	Kinds: judge.Kinds{
		judge.KindSendOrder:   "partition offsets records producer",
		judge.KindRealTime:    "partition offsets records producer",
		KindAnswerOrder:       "partition records producer",
		KindWithinBatch:       "partition offsets records producer",
		judge.KindSequenceGap: "partition offsets records producer",
	},
	New: newRecordOrder,
}

// recordOrder checks that records stand in the order in which they were sent, without gaps. It needs
// some 60 bytes for each operation of the partition that it judges.
type recordOrder struct {
	judge.Base
	parts map[judge.Partition]bool // partitions with operations to judge

	// anyFirst: the brokers take any sequence as the first of a producer that they do not know, as Apache Kafka does. What that producer had
	// sent before and lost was reported to it as failed.
	anyFirst bool

	located int64 // records of unknown outcome that were found in a log

	acked   []placed // of the partition that is judged; the memory is used again for the next one
	numbers [2][]uint32
}

func newRecordOrder(b judge.Base) judge.Checker {
	return &recordOrder{Base: b, parts: map[judge.Partition]bool{}, anyFirst: b.Traits().AnyFirstSequence}
}

func (c *recordOrder) Operation(op *history.Operation) {
	p := op.Produce
	if p == nil {
		return
	}
	if p.Disordered {
		c.Report(KindAnswerOrder, nil, c.AnswerTo(op),
			fmt.Sprintf("%s got the answer to a produce to %s-%d after that to a later request on the same connection", op.Client, p.Topic, p.Partition), op)
	}
	if judge.HasOffsets(op) || open(op) {
		c.parts[judge.Partition{Topic: p.Topic, Partition: p.Partition}] = true
	}
}

// open reports whether an operation has an unknown outcome, and its records are judged by their
// place in the log if they are there.
func open(op *history.Operation) bool {
	p := op.Produce
	return op.Outcome == history.Unknown && p.Idempotent && p.Acks == judge.AllReplicas && p.Count > 0
}

// Release frees the memory of the longest partition, because other checkers are still to be judged.
func (c *recordOrder) Release() { c.acked, c.numbers = nil, [2][]uint32{} }

func (c *recordOrder) Finish() judge.Verdict {
	parts := slices.SortedFunc(maps.Keys(c.parts), state.ComparePartitions)
	c.Retention.Judge()
	unclaimed := c.Unclaimed(parts)
	var records int64
	for _, p := range parts {
		records += c.partition(p)
	}
	var missing []string
	holds := fmt.Sprintf("all of %s stand in the order in which they were sent", judge.Plural(records, "acknowledged record"))
	switch {
	case unclaimed != "" && records == 0:
		missing = append(missing, unclaimed)
	case unclaimed != "":
		holds += "; " + unclaimed + "; records sent after that are not exempt"
	case records == 0:
		missing = append(missing, "no record was acknowledged with its offset")
	}
	if c.HistoryCut() {
		missing = append(missing, "the history is cut")
	}
	v := c.Verdict(records, "acknowledged records", holds, missing)
	v.Measures = append(v.Measures, judge.Measure{Name: "records of unknown outcome judged by their place in the log", Seen: c.located})
	if v.Outcome != judge.Violated {
		switch {
		case c.Run.Contract.Acks != judge.AllReplicas:
			v.Outcome, v.Reason = judge.NotApplicable, fmt.Sprintf("records were sent with acks=%d, which does not guarantee that they stay where they were acknowledged", c.Run.Contract.Acks)
		case c.Run.Contract.Unclean:
			v.Outcome, v.Reason = judge.NotApplicable, "unclean elections were allowed: acknowledged offsets may be used again"
		}
	}
	return v
}

// partition judges one partition, and returns the number of its records that are guaranteed. If it
// may have lost its log, offsets before and after that cannot be compared.
func (c *recordOrder) partition(p judge.Partition) (records int64) {
	eras := []judge.Window{{From: math.MinInt64, To: judge.Never}}
	if x := c.Exempt()[p]; x.Why != "" {
		eras = []judge.Window{{From: math.MinInt64, To: x.Until}, {From: x.Until, To: judge.Never}}
	}
	var o *partitionOrder
	var all []placed
	for _, era := range eras {
		o = newPartitionOrder(c, p, era)
		found := o.inLog()
		o.realTime(found, o.senders(found))
		all = append(all, found...)
	}
	o.skipped(all)
	return o.records
}

// placed is an operation with the offsets of its first and last record, as acknowledged or as read
// back.
type placed struct {
	seq              uint64 // of the first record
	first, last      int64
	invoke, complete int64
	who              uint32 // index into partitionOrder.producers
	i                int32  // number in the operation log
	sure, idempotent bool   // sure: the operation was acknowledged
	set              bool
}

func (x placed) verb() string {
	if x.sure {
		return "was acknowledged"
	}
	return "stands"
}

// partitionOrder judges one partition.
type partitionOrder struct {
	*recordOrder
	judge.Partition
	sent      *judge.OperationLog
	producers []judge.Sender
	index     map[judge.Sender]uint32
	unknown   map[judge.Sender][]unlocated
	records   int64 // number of acknowledged records
}

// unlocated is an operation of unknown outcome.
type unlocated struct {
	placed // without offsets
	count  int32
}

// newPartitionOrder takes the sends that began after the start of an era, up to its end.
func newPartitionOrder(c *recordOrder, p judge.Partition, era judge.Window) *partitionOrder {
	o := &partitionOrder{recordOrder: c, Partition: p, sent: c.Operations().Sends(p), index: map[judge.Sender]uint32{}, unknown: map[judge.Sender][]unlocated{}}
	o.acked = slices.Grow(o.acked[:0], o.sent.Len())
	for i, op := range o.sent.All() {
		switch {
		case op.Invoke <= era.From || op.Invoke > era.To:
		case judge.HasOffsets(op):
			o.records += int64(op.Produce.Count)
			o.within(i, op)
			x := o.place(i, op)
			x.first, x.last, x.sure = judge.FirstOffset(op), judge.LastOffset(op), true
			o.acked = append(o.acked, x)
		case open(op):
			by := judge.ProducerOf(op.Produce)
			o.unknown[by] = append(o.unknown[by], unlocated{o.place(i, op), op.Produce.Count})
		}
	}
	return o
}

func (o *partitionOrder) place(i int, op *history.Operation) placed {
	by := judge.ProducerOf(op.Produce)
	who, known := o.index[by]
	if !known {
		who = uint32(len(o.producers))
		o.producers, o.index[by] = append(o.producers, by), who
	}
	return placed{seq: op.Produce.FirstSeq, invoke: op.Invoke, complete: op.Complete, who: who, i: int32(i), idempotent: op.Produce.Idempotent, set: true}
}

// within checks the order of the records of one operation.
func (o *partitionOrder) within(n int, op *history.Operation) {
	for i := 1; i < int(op.Produce.Count); i++ {
		before, at := judge.OffsetOf(op.Produce, i-1), judge.OffsetOf(op.Produce, i)
		if at < 0 || before < at {
			continue
		}
		if o.Counted(KindWithinBatch) {
			return
		}
		op := o.sent.At(n)
		v := judge.ShownBy(KindWithinBatch, nil, o.AnswerTo(op).At(at, before),
			fmt.Sprintf("%s: %s was acknowledged at offset %d and the record sent before it at %d", o.Partition, judge.RecordName(judge.ProducerOf(op.Produce), op.Produce.FirstSeq+uint64(i)), at, before), op)
		o.Violate(v) // no loss of a log changes one response
		break
	}
}

// senders checks that each idempotent producer's records stand in the order of their sequences, and
// returns the operations that broke it. If one of two operations has an unknown outcome, they are
// compared only if they were in flight together. A producer that gives up a send goes on under
// another id, and the abandoned records may be appended after the newer ones.
func (o *partitionOrder) senders(found []placed) map[int32]bool {
	of := func(n uint32) *placed { // found is numbered first, and then acked
		if int(n) < len(found) {
			return &found[n]
		}
		return &o.acked[int(n)-len(found)]
	}
	order := o.bySequence(len(found)+len(o.acked), of)
	told := map[int32]bool{}
	var highest, unknown placed // of this producer's operations so far
	for _, n := range order {
		op := *of(n)
		if highest.set && highest.who != op.who {
			highest = placed{}
		}
		if unknown.set && unknown.who != op.who {
			unknown = placed{}
		}
		if misplaced(highest, op) && (op.sure || together(highest, op)) && o.disordered(highest, op) ||
			misplaced(unknown, op) && together(unknown, op) && o.disordered(unknown, op) {
			told[op.i] = true
		}
		if op.sure && (!highest.set || op.first > highest.last) {
			highest = op
		}
		if !op.sure && (!unknown.set || op.last > unknown.last) {
			unknown = op
		}
	}
	return told
}

// bySequence orders those of n operations that are idempotent by producer, and then by sequence.
// Each producer's are nearly in order. So it separates them first: one sort of all takes long.
func (o *partitionOrder) bySequence(n int, of func(uint32) *placed) []uint32 {
	counts := make([]int, len(o.producers))
	for i := range uint32(n) {
		counts[of(i).who] += judge.Btoi(of(i).idempotent)
	}
	order := slices.Grow(o.numbers[0][:0], n)
	lists := make([][]uint32, len(o.producers)) // parts of order
	for _, p := range slices.SortedFunc(slices.Values(o.producers), judge.Sender.Compare) {
		who, at := o.index[p], len(order)
		order = order[:at+counts[who]]
		lists[who] = order[at:at]
	}
	for i := range uint32(n) {
		if op := of(i); op.idempotent {
			lists[op.who] = append(lists[op.who], i)
		}
	}
	for _, list := range lists {
		sortOnce(list, func(a, b uint32) int { return cmp.Compare(of(a).seq, of(b).seq) })
	}
	o.numbers[0] = order
	return order
}

// misplaced reports whether a producer's later records stand before its earlier ones.
func misplaced(earlier, later placed) bool { return earlier.set && later.first <= earlier.last }

// sortOnce sorts stably, and costs nothing if the numbers are in order already.
func sortOnce(x []uint32, by func(a, b uint32) int) {
	if !slices.IsSortedFunc(x, by) {
		slices.SortStableFunc(x, by)
	}
}

// together reports whether the later operation of a producer began before the earlier one ended.
func together(earlier, later placed) bool {
	return earlier.complete == 0 || later.invoke < earlier.complete
}

// disordered reports a producer's operations in the wrong order, and whether that is a violation.
func (o *partitionOrder) disordered(first, second placed) bool {
	if o.Counted(judge.KindSendOrder) {
		return true
	}
	before, at := o.sent.At(int(first.i)), o.sent.At(int(second.i))
	found := judge.Anomaly{Written: min(first.invoke, second.invoke), During: bothAcked(&first, &second)}
	found.Violation = judge.ShownBy(judge.KindSendOrder, nil, o.tooEarly(before, at, &second), fmt.Sprintf("%s: %s %s at offset %d, and sequence %d, which was sent before it, at %d",
		o.Partition, judge.RecordName(judge.ProducerOf(at.Produce), at.Produce.FirstSeq), second.verb(), second.first, before.Produce.FirstSeq+uint64(before.Produce.Count)-1, first.last), before, at)
	// A restarted node forgets a producer without records, and stores again what it repeats.
	if o.Retention.GoneBefore(o.Partition, second.last, first.first) {
		found = found.Plead(o.Retention.Grounds(o.Partition))
	}
	o.Suspect(found)
	return o.Unexcused(found)
}

// byTime returns the indexes of all acknowledged operations in the order of a time, in the n-th
// reused slice.
func (o *partitionOrder) byTime(n int, of func(*placed) int64) []uint32 {
	out := slices.Grow(o.numbers[n][:0], len(o.acked))
	for i := range o.acked {
		out = append(out, uint32(i))
	}
	o.numbers[n] = out
	sortOnce(out, func(a, b uint32) int { return cmp.Compare(of(&o.acked[a]), of(&o.acked[b])) })
	return out
}

// realTime checks all producers' records: what was acknowledged before a send began must have a
// lower offset. Records of unknown outcome are checked the same way. But later records may stand
// before them, because no client was told of their offsets.
func (o *partitionOrder) realTime(found []placed, told map[int32]bool) {
	begun := o.byTime(0, func(x *placed) int64 { return x.invoke })
	o.overtaken(len(begun), func(i int) *placed { return &o.acked[begun[i]] }, told)
	o.overtaken(len(found), func(i int) *placed { return &found[i] }, told)
}

// overtaken takes n operations in the order in which they began.
func (o *partitionOrder) overtaken(n int, begun func(int) *placed, told map[int32]bool) {
	if n == 0 {
		return
	}
	ended := o.byTime(1, func(x *placed) int64 { return x.complete })
	var highest *placed // of the operations that ended before this one began
	for i := range n {
		op := begun(i)
		for len(ended) > 0 && o.acked[ended[0]].complete < op.invoke {
			if x := &o.acked[ended[0]]; highest == nil || x.last > highest.last {
				highest = x
			}
			ended = ended[1:]
		}
		if highest != nil && op.first <= highest.last && !told[op.i] {
			o.behind(highest, op)
		}
	}
}

// behind reports a record with a lower offset than one that was acknowledged before its send began.
func (o *partitionOrder) behind(high, late *placed) {
	found := judge.Anomaly{Violation: judge.Violation{Kind: judge.KindRealTime, Facts: judge.About(o.Partition)}, Written: high.invoke, During: bothAcked(high, late)}
	if o.ExcusedAgain(found) || o.Counted(judge.KindRealTime) {
		return
	}
	highest, op := o.sent.At(int(high.i)), o.sent.At(int(late.i))
	found.Violation = judge.ShownBy(judge.KindRealTime, nil, o.tooEarly(highest, op, late), fmt.Sprintf("%s: %s %s at offset %d, though offset %d had been acknowledged before it was sent",
		o.Partition, judge.RecordName(judge.ProducerOf(op.Produce), op.Produce.FirstSeq), late.verb(), late.first, high.last), highest, op)
	o.Suspect(found)
}

// bothAcked is the time of two acknowledged sends. The place of any other shows only in the end.
func bothAcked(a, b *placed) judge.Window {
	if !a.sure || !b.sure {
		return judge.Window{}
	}
	return judge.Window{From: min(a.invoke, b.invoke), To: max(a.complete, b.complete)}
}

// tooEarly are the facts of a send whose records stand too early.
func (o *partitionOrder) tooEarly(earlier, op *history.Operation, at *placed) judge.Facts {
	f := o.appended(op).At(at.first, at.last)
	if earlier.Node != op.Node { // a new leader rightly reuses offsets that the old one never replicated
		f.AtFault = nil
	}
	return f
}

// appended are the facts of a send that is in the log. Only an acknowledgement shows who put it
// there.
func (o *partitionOrder) appended(op *history.Operation) judge.Facts {
	f := o.AnswerTo(op)
	if op.Outcome != history.OK {
		f.AtFault = nil
	}
	return f
}
