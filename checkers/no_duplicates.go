package checkers

import (
	"fmt"
	"maps"
	"slices"

	"soak/history"
)

// KindDuplicate is a record of an idempotent producer that is in the log twice.
const KindDuplicate = "duplicate"

// repeat is a record that was found at a second offset.
type repeat struct {
	partition
	producer
	seq          uint64
	first, again int64
	from         source // where the second copy was found
}

// noDuplicates checks that a record of an idempotent producer is in the log once, however often it
// was sent. acked-records finds the second copies while it reads the logs. Plain producers may send
// a record again, so their duplicates are only counted.
type noDuplicates struct {
	violations
	records *ackedRecords
	sent    int64               // records of idempotent producers
	written map[partition]int64 // where these may be, and when the last send there began
}

func newNoDuplicates(r *ackedRecords) *noDuplicates {
	return &noDuplicates{violations: violations{shared: r.shared, id: NoDuplicates}, records: r, written: map[partition]int64{}}
}

func (c *noDuplicates) Operation(op *history.Operation) {
	if op.Produce != nil && op.Produce.Idempotent {
		c.sent += int64(op.Produce.Count)
		if op.Outcome != history.Failed {
			p := partition{Topic: op.Produce.Topic, Number: op.Produce.Partition}
			c.written[p] = max(c.written[p], op.Invoke)
		}
	}
}

// readBack reports whether the final read could have shown a duplicate in a partition.
func (c *noDuplicates) readBack(p partition) bool {
	return c.Drains().Highest(p) > 0 && c.written[p] > c.exempt()[p].until
}

func (c *noDuplicates) Finish() Verdict {
	if !c.records.audited.Load() {
		return Verdict{Checker: c.id, CheckedWhat: "records of idempotent producers", Reason: "acked-records, which reads the logs for it, did not complete"}
	}
	for _, same := range runs(c.records.repeats, func(first, next *repeat, _ int) bool { return next.partition == first.partition }) {
		c.partition(same[0].partition, same)
	}
	var missing []string
	if c.sent > 0 {
		missing = c.shortfalls()
		if c.historyCut() { // only the sends say which producer was idempotent
			missing = append(missing, "the history is cut")
		}
	}
	holds := fmt.Sprintf("none of %s of idempotent producers was read at two offsets", plural(c.sent, "record"))
	v := c.verdict(c.sent, "records of idempotent producers", holds, missing)
	if v.Outcome != Violated && c.sent == 0 {
		v.Outcome, v.Reason = NotApplicable, "no producer was idempotent: others may write a record twice"
	}
	if v.Outcome == Holds && !slices.ContainsFunc(slices.Collect(maps.Keys(c.written)), c.readBack) {
		v.Outcome, v.Reason = NotApplicable, "the partitions that idempotent producers wrote to are empty or exempt"
	}
	v.Measures = append(v.Measures, Measure{Name: "duplicates of other producers", Seen: c.records.duplicates - int64(len(c.records.repeats))})
	return v
}

// partition reports the duplicates of one partition.
func (c *noDuplicates) partition(p partition, found []repeat) {
	times := sendTimes{sent: c.Operations().Sends(p)}
	of := func(r *repeat) (a anomaly) {
		a.Violation = Violation{Kind: KindDuplicate, Facts: about(p)}
		a.written = times.record(recordID{r.producer, r.seq}, never)
		if c.kept.goneBefore(p, min(r.first, r.again), max(r.first, r.again)) {
			a = a.plead(c.kept.grounds(p))
		}
		return a
	}
	// No excuse may end within a row.
	all := runs(found, func(first, next *repeat, n int) bool {
		a, b := of(first), of(next)
		until := c.exempt()[p].until
		return next.follows(first, n) && len(a.pleas) == len(b.pleas) && (a.written <= until) == (b.written <= until)
	})
	senders := map[recordID][]*history.Operation{}
	for _, run := range all {
		if r := &run[0]; len(senders) < maxViolations && c.unexcused(of(r)) {
			senders[recordID{r.producer, r.seq}] = nil
		}
	}
	findSenders(times.sent, senders, func(*history.Operation) bool { return true })
	for _, run := range all {
		if r := &run[0]; !c.counted(KindDuplicate) {
			a := of(r)
			a.Violation, a.count = c.duplicate(r, len(run), senders[recordID{r.producer, r.seq}]), int64(len(run))
			c.suspect(a)
		}
	}
}

// follows reports whether r is the n-th record of a run of duplicates that begins with first.
func (r repeat) follows(first *repeat, n int) bool {
	return r.partition == first.partition && r.producer == first.producer && r.from.node == first.from.node &&
		r.seq == first.seq+uint64(n) && r.first == first.first+int64(n) && r.again == first.again+int64(n)
}

// duplicate words n duplicates in a row, which begin with r.
func (c *noDuplicates) duplicate(r *repeat, n int, senders []*history.Operation) Violation {
	what, first, again := fmt.Sprintf("sequence %d", r.seq), fmt.Sprint(r.first), fmt.Sprint(r.again)
	if n > 1 {
		last := int64(n) - 1
		what = fmt.Sprintf("sequences %d to %d", r.seq, r.seq+uint64(last))
		first, again = fmt.Sprintf("%d to %d", r.first, r.first+last), fmt.Sprintf("%d to %d", r.again, r.again+last)
	}
	v := Violation{
		Kind: KindDuplicate, Time: r.from.op().Complete, Nodes: []int32{r.from.node},
		// The replica that was read need not be the leader that appended the copy.
		Facts: about(r.partition).span(r.again, int64(n)).sentBy(r.producer, r.seq, r.seq+uint64(n)-1),
		Sentence: fmt.Sprintf("%s holds %s of the idempotent producer %d.%d twice: at %s, and again at %s on n%d",
			r.partition, what, r.producer.id, r.producer.incarnation, first, again, r.from.node),
	}
	for _, op := range senders {
		v.Time = op.Complete // when the client saw its end
		if op.Outcome == history.OK && slices.Contains(op.Produce.Offsets, r.again) {
			v.Facts.AtFault, v.Facts.Retried = c.answerTo(op).AtFault, op.Produce.Retried
		}
		v.Operations = append(v.Operations, op.ID)
		v.Evidence = append(v.Evidence, opLine(op))
	}
	if v.Facts.Retried {
		v.Sentence += "; the acknowledgement of the second copy answered a retry"
	}
	cite(&v, source{piece: holding(c.Drains().Pieces(replica{Partition: r.partition, Node: r.from.node}), r.first), node: r.from.node}, r.first)
	cite(&v, r.from, r.again)
	return v
}
