package records

import (
	"fmt"
	"maps"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// repeat is a record that was found at a second offset.
type repeat struct {
	judge.Partition
	judge.Sender
	seq          uint64
	first, again int64
	from         source // where the second copy was found
}

// NoDuplicatesID is the id in verdicts.
const NoDuplicatesID = "no-duplicates"

// NoDuplicates is a line of the table of checkers.
var NoDuplicates = &judge.Entry{
	Info: judge.Info{
		ID: NoDuplicatesID, Family: familyRecords,
		Short: "idempotent writes are stored once",
		What:  "a record of an idempotent producer is in the log once, however often it was sent",
	},
	Kinds: judge.Kinds{
		judge.KindDuplicate: "partition offsets records producer",
	},
	New: newNoDuplicates,
}

// noDuplicates checks that a record of an idempotent producer is in the log once, however often it
// was sent. acked-records finds the second copies while it reads the logs. Plain producers may send
// a record again, so their duplicates are only counted.
type noDuplicates struct {
	judge.Base
	records *secondCopies
	sent    int64                     // records of idempotent producers
	written map[judge.Partition]int64 // where these may be, and when the last send there began
}

func newNoDuplicates(b judge.Base) judge.Checker {
	return &noDuplicates{Base: b, records: judge.Own[secondCopies](b.Shared), written: map[judge.Partition]int64{}}
}

func (c *noDuplicates) Operation(op *history.Operation) {
	if op.Produce != nil && op.Produce.Idempotent {
		c.sent += int64(op.Produce.Count)
		if op.Outcome != history.Failed {
			p := judge.Partition{Topic: op.Produce.Topic, Partition: op.Produce.Partition}
			c.written[p] = max(c.written[p], op.Invoke)
		}
	}
}

// readBack reports whether the final read could have shown a duplicate in a partition.
func (c *noDuplicates) readBack(p judge.Partition) bool {
	return c.Drains().Highest(p) > 0 && c.written[p] > c.Exempt()[p].Until
}

func (c *noDuplicates) Finish() judge.Verdict {
	if !c.records.audited.Load() {
		return judge.Verdict{Checker: c.ID(), CheckedWhat: "records of idempotent producers", Reason: "acked-records, which reads the logs for it, did not complete"}
	}
	for _, same := range judge.Runs(c.records.repeats, func(first, next *repeat, _ int) bool { return next.Partition == first.Partition }) {
		c.partition(same[0].Partition, same)
	}
	var missing []string
	if c.sent > 0 {
		missing = c.Shortfalls()
		if c.HistoryCut() { // only the sends say which producer was idempotent
			missing = append(missing, "the history is cut")
		}
	}
	holds := fmt.Sprintf("none of %s of idempotent producers was read at two offsets", judge.Plural(c.sent, "record"))
	v := c.Verdict(c.sent, "records of idempotent producers", holds, missing)
	if v.Outcome != judge.Violated && c.sent == 0 {
		v.Outcome, v.Reason = judge.NotApplicable, "no producer was idempotent: others may write a record twice"
		if slices.Contains(c.Run.NotOffered, history.Idempotence) {
			v.Reason = "the server does not offer idempotence, so it may store a record twice"
		}
	}
	if v.Outcome == judge.Holds && !slices.ContainsFunc(slices.Collect(maps.Keys(c.written)), c.readBack) {
		v.Outcome, v.Reason = judge.NotApplicable, "the partitions that idempotent producers wrote to are empty or exempt"
	}
	v.Measures = append(v.Measures, judge.Measure{Name: "duplicates of other producers", Seen: c.records.duplicates - int64(len(c.records.repeats))})
	return v
}

// partition reports the duplicates of one partition.
func (c *noDuplicates) partition(p judge.Partition, found []repeat) {
	times := judge.SendTimes{Sent: c.Operations().Sends(p)}
	of := func(r *repeat) (a judge.Anomaly) {
		a.Violation = judge.Violation{Kind: judge.KindDuplicate, Facts: judge.About(p)}
		a.Written = times.Record(judge.RecordID{Sender: r.Sender, Seq: r.seq}, judge.Never)
		if c.Retention.GoneBefore(p, min(r.first, r.again), max(r.first, r.again)) {
			a = a.Plead(c.Retention.Grounds(p))
		}
		return a
	}
	// No excuse may end within a row.
	all := judge.Runs(found, func(first, next *repeat, n int) bool {
		a, b := of(first), of(next)
		until := c.Exempt()[p].Until
		return next.follows(first, n) && len(a.Pleas) == len(b.Pleas) && (a.Written <= until) == (b.Written <= until)
	})
	senders := map[judge.RecordID][]*history.Operation{}
	for _, run := range all {
		if r := &run[0]; len(senders) < judge.MaxViolations && c.Unexcused(of(r)) {
			senders[judge.RecordID{Sender: r.Sender, Seq: r.seq}] = nil
		}
	}
	findSenders(times.Sent, senders, func(*history.Operation) bool { return true })
	for _, run := range all {
		if r := &run[0]; !c.Counted(judge.KindDuplicate) {
			a := of(r)
			a.Violation, a.Count = c.duplicate(r, len(run), senders[judge.RecordID{Sender: r.Sender, Seq: r.seq}]), int64(len(run))
			c.Suspect(a)
		}
	}
}

// follows reports whether r is the n-th record of a run of duplicates that begins with first.
func (r repeat) follows(first *repeat, n int) bool {
	return r.Partition == first.Partition && r.Sender == first.Sender && r.from.node == first.from.node &&
		r.seq == first.seq+uint64(n) && r.first == first.first+int64(n) && r.again == first.again+int64(n)
}

// duplicate words n duplicates in a row, which begin with r.
func (c *noDuplicates) duplicate(r *repeat, n int, senders []*history.Operation) judge.Violation {
	what, first, again := fmt.Sprintf("sequence %d", r.seq), fmt.Sprint(r.first), fmt.Sprint(r.again)
	if n > 1 {
		last := int64(n) - 1
		what = fmt.Sprintf("sequences %d to %d", r.seq, r.seq+uint64(last))
		first, again = fmt.Sprintf("%d to %d", r.first, r.first+last), fmt.Sprintf("%d to %d", r.again, r.again+last)
	}
	v := judge.Violation{
		Kind: judge.KindDuplicate, Time: r.from.op().Complete, Nodes: []int32{r.from.node},
		// The replica that was read need not be the leader that appended the copy.
		Facts: judge.About(r.Partition).Span(r.again, int64(n)).SentBy(r.Sender.Sequences(r.seq, r.seq+uint64(n)-1)),
		Sentence: fmt.Sprintf("%s holds %s of the idempotent producer %d.%d twice: at %s, and again at %s on n%d",
			r.Partition, what, r.Sender.ID, r.Sender.Incarnation, first, again, r.from.node),
	}
	for _, op := range senders {
		v.Time = op.Complete // when the client saw its end
		if op.Outcome == history.OK && slices.Contains(op.Produce.Offsets, r.again) {
			v.Facts.AtFault, v.Facts.Retried = c.AnswerTo(op).AtFault, op.Produce.Retried
		}
		v.Operations = append(v.Operations, op.ID)
		v.Evidence = append(v.Evidence, judge.OperationLine(op))
	}
	if v.Facts.Retried {
		v.Sentence += "; the acknowledgement of the second copy answered a retry"
	}
	cite(&v, source{piece: holding(c.Drains().Pieces(judge.Replica{Partition: r.Partition, Node: r.from.node}), r.first), node: r.from.node}, r.first)
	cite(&v, r.from, r.again)
	return v
}
