package keyed

import (
	"fmt"
	"slices"
	"sort"

	"soak/checkers/internal/judge"
	"soak/history"
)

func (l *log) judgeLookups() {
	var high *lookup // the final one
	for _, q := range l.lookups {
		if q.op.Outcome != history.OK {
			continue
		}
		l.c.responses++
		l.judgeEpoch(q.op, q.LeaderEpoch)
		switch q.Lookup {
		case history.LookupEarliest:
			l.judgeStart(q.op, q.Offset)
			l.judgeNotBelowStart(q.op, q.LeaderEpoch, false, q.Offset)
		case history.LookupDelete:
			if l.judgeStart(q.op, q.Offset); q.Offset < q.Asked {
				l.accuse(judge.KindDeletedBack, q.Asked, fmt.Sprintf("acknowledges a deletion below offset %d, and says that it starts at %d", q.Asked, q.Offset), q.op)
			}
		case history.LookupLatest:
			if l.judgeLatest(q); q.Final && !q.Committed {
				high = &q
			} else if q.Final && high != nil {
				l.judgeHanging(q, *high)
			}
		case history.LookupTime:
			l.judgeTime(q)
		case history.LookupMaxTime:
			l.judgeMaxTime(q)
		case history.LookupEpochEnd:
			l.judgeEpochEnd(q)
		case history.LookupProducers:
			l.judgeLatest(q)
			l.judgeProducers(q)
		}
	}
}

// readable is the offset below which the node surely lets a look-up see the log.
func (l *log) readable(q lookup) mark {
	if !q.Committed {
		return l.highs.binding(q.op, q.LeaderEpoch, q.Final)
	}
	if m := l.stables.binding(q.op, q.LeaderEpoch, q.Final); m.value > l.deletable(q.op.Complete) {
		return m // a lower one may have been the log's start
	}
	return mark{}
}

// catchesUp reports whether a look-up of the latest offset is behind other nodes only: its own node
// has not yet shown a higher high watermark.
func (l *log) catchesUp(q lookup) bool {
	return q.Lookup == history.LookupLatest && !q.Final && !slices.ContainsFunc(l.highs, func(s sourceMarks) bool {
		return s.node == q.op.Node && s.before(q.op.Invoke).value > q.Offset
	})
}

// lostRecords reports whether writes or reads have shown that the log lost its end, excused or not.
func (l *log) lostRecords() bool {
	for f := range l.reported {
		if f.kind == judge.KindKeyLost || f.kind == judge.KindKeyForked {
			return true
		}
	}
	return false
}

func (l *log) judgeLatest(q lookup) {
	what := "high watermark"
	if q.Committed {
		what = "last stable offset"
	}
	if m := l.readable(q); q.Offset < m.value {
		a := l.anomaly(judge.KindOffsetWrong, q.Offset, fmt.Sprintf("gives %d as its %s, which had been %d", q.Offset, what, m.value), m.op, q.op)
		if l.catchesUp(q) && !l.lostRecords() {
			l.c.Observe(judge.BehindOthersOnly, a.Violation)
		}
		l.report(a)
	}
	if !q.Committed {
		return
	}
	// Only the last transaction can be open: one producer writes them all.
	if all := l.inTxnsBelow(q.Offset); len(all) > 0 && l.open(all[len(all)-1], q.op) {
		e := all[len(all)-1]
		l.accuse(judge.KindKeyAborted, e.offset, fmt.Sprintf("gives %d as its %s, while the transaction of offset %d is open", q.Offset, what, e.offset), e.batch.op, q.op)
	}
}

// open reports whether a record's transaction had not ended when a response came, and still had all
// its records.
func (l *log) open(e *entry, op *history.Operation) bool {
	return e.batch.Txn != 0 && l.committed(e.batch) && !l.mayCount(e.batch, op.Complete) && l.firstOf(e).offset >= l.deletable(op.Complete)
}

// firstOf is the first record of a record's transaction.
func (l *log) firstOf(e *entry) *entry {
	for _, earlier := range slices.Backward(l.inTxnsBelow(e.offset)) {
		if earlier.batch.Txn != e.batch.Txn {
			break
		}
		e = earlier
	}
	return e
}

func (l *log) judgeHanging(stable, high lookup) {
	fence := l.c.ends[0]
	if fence == nil || stable.Offset >= high.Offset || stable.op.Invoke-fence.Complete < int64(finalBound) {
		return
	}
	what := fmt.Sprintf("has the last stable offset %d below its high watermark %d, though its producer has a new epoch", stable.Offset, high.Offset)
	a := l.anomaly(judge.KindKeyHanging, stable.Offset, what, fence, stable.op)
	a.Facts, a.Written = a.Facts.Overdue(finalBound, stable.op.Invoke-fence.Complete), l.c.creation.Invoke
	a.During.To = stable.op.Complete
	l.report(a)
}

// judgeFound compares the record that a look-up by time names with the log.
func (l *log) judgeFound(q lookup) {
	e := l.at[q.Offset]
	switch {
	case e == nil: // a marker, or a record that nobody has seen
	case e.Time != q.Time:
		l.accuse(judge.KindOffsetWrong, q.Offset, fmt.Sprintf("gives offset %d for timestamp %d, but that record has %d", q.Offset, q.Time, e.Time), e.batch.op, q.op)
	case q.Epoch >= 0 && e.batch.epoch >= 0 && e.batch.base == e.offset-int64(e.index) && q.Epoch != e.batch.epoch:
		l.accuse(judge.KindOffsetWrong, q.Offset, fmt.Sprintf("gives leader epoch %d for offset %d, which is of epoch %d", q.Epoch, q.Offset, e.batch.epoch), e.batch.op, q.op)
	}
}

// passedOver returns the first record from a timestamp on that a look-up must have met below an
// offset, or nil.
func (l *log) passedOver(q lookup, timestamp, end int64) *entry {
	all := l.from(l.deletable(q.op.Complete))
	for _, e := range all[sort.Search(len(all), func(i int) bool { return all[i].latest >= timestamp }):] {
		if e.offset >= end {
			break
		}
		if e.Time >= timestamp && !l.mayLack(e, moment{at: q.op.Complete}) {
			return e
		}
	}
	return nil
}

// judgeNotFound judges a look-up by time that gives no offset.
func (l *log) judgeNotFound(q lookup) {
	m := l.readable(q)
	e := l.passedOver(q, q.Asked, m.value)
	if e == nil {
		return
	}
	a := l.anomaly(judge.KindTimeMissed, e.offset, fmt.Sprintf("finds no record from timestamp %d on, though it has %s", q.Asked, e), e.batch.op, m.op, q.op)
	if l.c.traits.MaySearchOneSegment && (q.Lookup == history.LookupMaxTime || l.c.topic.Compact || l.deletable(q.op.Complete) > 0) {
		a = a.Plead(l.grounds(judge.ExcuseOneSegment, a, "the record that it looked for may have been removed, or not committed yet"))
	}
	l.report(a)
}

func (l *log) judgeTime(q lookup) {
	if q.Offset < 0 {
		l.judgeNotFound(q)
		return
	}
	l.judgeFound(q)
	l.judgeNotBelowStart(q.op, q.LeaderEpoch, false, q.Offset)
	if q.Time < q.Asked {
		l.accuse(judge.KindOffsetWrong, q.Offset, fmt.Sprintf("gives a record of timestamp %d, when asked for one from %d on", q.Time, q.Asked), q.op)
	} else if e := l.passedOver(q, q.Asked, q.Offset); e != nil {
		l.accuse(judge.KindOffsetWrong, q.Offset, fmt.Sprintf("gives offset %d as the first from timestamp %d on, and passes over %s", q.Offset, q.Asked, e), e.batch.op, q.op)
	}
}

// judgeMaxTime lets the offset lie below the log's start, as Kafka's does until its segment goes.
func (l *log) judgeMaxTime(q lookup) {
	if q.Offset < 0 {
		l.judgeNotFound(q)
		return
	}
	l.judgeFound(q)
	m := l.readable(q)
	if e := l.passedOver(q, q.Time+1, m.value); e != nil {
		l.accuse(judge.KindOffsetWrong, q.Offset, fmt.Sprintf("gives %d as its latest timestamp, though %s has %d", q.Time, e, e.Time), e.batch.op, m.op, q.op)
	}
}

// judgeEpochEnd looks at the records on both sides of the end. A replica that has copied a
// compacted log knows only the epochs of the records that were left.
func (l *log) judgeEpochEnd(q lookup) {
	if !l.c.Traits().VirtualTime { // there, the checker replication has the leader's log
		l.c.epochEnds++
	}
	if q.Offset < 0 && q.LeaderEpoch >= 0 && q.Asked > int64(q.LeaderEpoch) {
		return // that epoch has not begun
	}
	m := l.readable(q)
	wrong := func(why string, e *entry) {
		what := fmt.Sprintf("says that leader epoch %d ends at offset %d, when asked for epoch %d", q.Epoch, q.Offset, q.Asked)
		if e == nil {
			l.accuse(judge.KindOffsetWrong, q.Offset, what+why, q.op)
		} else {
			l.accuse(judge.KindOffsetWrong, q.Offset, fmt.Sprintf("%s; but offset %d is of epoch %d", what, e.offset, e.batch.epoch), e.batch.op, m.op, q.op)
		}
	}
	if q.Offset < 0 || int64(q.Epoch) > q.Asked {
		wrong(fmt.Sprintf(" as the leader in epoch %d", q.LeaderEpoch), nil)
		return
	}
	dated := func(e *entry) bool { return e.batch.epoch >= 0 && e.batch.base == e.offset-int64(e.index) }
	deletable := l.deletable(q.op.Complete)
	for _, e := range l.from(max(q.Offset, deletable)) {
		if e.offset >= m.value || dated(e) && int64(e.batch.epoch) > q.Asked {
			break
		}
		if dated(e) {
			wrong("", e)
			return
		}
	}
	for _, e := range slices.Backward(l.below(min(q.Offset, m.value))) {
		if e.offset < deletable || dated(e) && e.batch.epoch <= q.Epoch {
			break
		}
		if dated(e) && !l.mayLack(e, moment{at: q.op.Complete}) {
			wrong("", e)
			return
		}
	}
	if last := l.at[q.Offset-1]; last != nil && dated(last) && last.batch.epoch < q.Epoch && q.Epoch < q.LeaderEpoch && q.Offset <= m.value {
		l.judgeEmptyEpoch(q, last)
	}
}

// judgeEmptyEpoch refuses a past epoch in which the log has no record: the response must name the
// largest one that it has (KIP-279). Kafka repeats the asked epoch only if it has no older record.
func (l *log) judgeEmptyEpoch(q lookup, last *entry) {
	kept := func(e *entry) bool { return !l.mayLack(e, moment{at: q.op.Complete}) }
	if !slices.ContainsFunc(l.below(q.Offset), kept) {
		return
	}
	what := fmt.Sprintf("says that leader epoch %d ends at offset %d, although its log has no record of that epoch: offset %d is of epoch %d",
		q.Epoch, q.Offset, last.offset, last.batch.epoch)
	a := l.anomaly(judge.KindOffsetWrong, q.Offset, what, last.batch.op, q.op)
	if !l.c.Traits().Exact {
		a = a.Plead(l.grounds(judge.ExcuseServersDiffer, a, "a server with a raft log for each partition has epochs without records"))
	}
	l.report(a)
}
