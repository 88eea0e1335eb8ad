package records

import (
	"cmp"
	"fmt"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// audit compares one partition's acknowledgements with what its replicas hold.
type audit struct {
	checker   *ackedRecords
	partition judge.Partition
	sends     *sends
	sent      *judge.OperationLog
	replicas  []judge.Replica

	stretch   judge.Offsets // the offsets that are being compared
	values    *offsets      // at the offsets in stretch
	buf       judge.SpanBuffer
	visible   int64 // highest high watermark that any replica reported: consumers can read records below it
	conflicts []conflict
	strangers []unexpectedRecord
	judged    map[int64]bool // offsets with a record that was reported as unexpected, on any replica

	spans []ackSpan // nil until a loss needs them
}

// conflict is one offset with two different records.
type conflict struct {
	offset        int64
	first, second value
}

// unexpectedRecord is a record that should not be in the log.
type unexpectedRecord struct {
	kind           string
	offset         int64
	what           string // description; those with the same one are reported together
	judge.RecordID        // which record, if it can be identified
	from           source
}

func (a *audit) run() {
	a.judged = map[int64]bool{}
	a.sends.index(a.sent)
	defer a.sends.drop()
	a.visible = a.checker.Drains().Highest(a.partition)
	for _, a.stretch = range a.stretches() {
		if a.checker.promised() {
			a.acknowledged()
		}
		for _, r := range a.replicas {
			for _, x := range a.checker.Drains().Pieces(r) {
				if x.Holds.From < a.stretch.To && x.Holds.To > a.stretch.From {
					a.compare(r, x)
				}
			}
		}
		a.values.reset()
	}
	for _, r := range a.replicas {
		for _, x := range a.checker.Drains().Pieces(r) {
			a.piece(r, x)
		}
	}
	a.reportConflicts()
	a.reportStrangers()
	a.reportLost()
	a.countWeakLosses()
	if !a.checker.Run.Contract.Transactions { // transactions write control records, which take offsets of their own
		for _, r := range a.replicas {
			a.holes(r)
		}
	}
}

// mostStretches bounds the number of passes over a partition whose offsets are so far apart that no
// log can have them.
const mostStretches = 1 << 12

// stretches splits a long partition whose records wait in the temporary file. Records in memory are
// compared in one go.
func (a *audit) stretches() []judge.Offsets {
	high := a.sent.Reach()
	for _, r := range a.replicas {
		for _, x := range a.checker.Drains().Pieces(r) {
			high = max(high, x.Holds.To)
		}
	}
	if !a.checker.Spilled() {
		return []judge.Offsets{judge.AllOffsets}
	}
	long := a.checker.OffsetsAtOnce
	n := high / long
	if n == 0 || n > mostStretches {
		return []judge.Offsets{judge.AllOffsets}
	}
	out := make([]judge.Offsets, 0, n+1)
	for i := range n + 1 {
		out = append(out, judge.Offsets{From: i * long, To: (i + 1) * long})
	}
	out[0].From, out[n].To = judge.AllOffsets.From, judge.AllOffsets.To
	return out
}

// acknowledged enters the records that clients have an acknowledgement for, at their offsets. One
// that may be lost would hide what stands at its offset now, so reportLost alone judges it.
func (a *audit) acknowledged() {
	for n, op := range a.sent.In(a.stretch) {
		if op.Outcome != history.OK || op.Produce.Acks != judge.AllReplicas || !a.checker.claimed(a.partition, op) {
			continue
		}
		a.values.from(source{sent: a.sent, i: int32(n), node: op.Node})
		p := op.Produce
		offsets := p.Offsets[:min(len(p.Offsets), max(0, int(p.Count)))]
		for i := 0; i < len(offsets); {
			first := i
			for i++; i < len(offsets) && offsets[first] >= 0 && offsets[i] == offsets[i-1]+1; {
				i++
			}
			if at := offsets[first]; at >= 0 {
				a.enter(at, int64(i-first), judge.ProducerOf(p), p.FirstSeq+uint64(first))
			}
		}
	}
}

// enter takes n records from an offset and a sequence on, as far as they are in the stretch.
func (a *audit) enter(at, n int64, p judge.Sender, seq uint64) {
	from := max(at, a.stretch.From)
	n = min(n-(from-at), a.stretch.To-from)
	a.conflicts = a.values.put(a.conflicts, from, n, p, seq+uint64(from-at))
}

// compare enters the records that one operation of the final read found on a replica. Records above
// the replica's high watermark of that moment do not count: followers may truncate them.
func (a *audit) compare(r judge.Replica, x *judge.Piece) {
	a.values.from(source{piece: x, node: r.Node})
	for _, span := range x.Spans(&a.buf) {
		a.enter(span.Offset, below(x.High, span.Offset, int64(span.Count)), judge.Sender{ID: span.Producer, Incarnation: span.Incarnation}, span.Seq)
	}
}

// below counts those of n records from an offset on that are below a limit.
func below(limit, at, n int64) int64 {
	if at >= limit {
		return 0
	}
	return min(n, limit-at)
}

// piece checks what one operation of the final read found on a replica, record by record.
func (a *audit) piece(r judge.Replica, x *judge.Piece) {
	high := x.High // of that moment: records above it may have been truncated since
	from := source{piece: x, node: r.Node}
	for _, span := range x.Spans(&a.buf) {
		p := judge.Sender{ID: span.Producer, Incarnation: span.Incarnation}
		sent := a.sends.producers[p]
		count := max(0, int64(span.Count))
		committed := below(min(high, a.visible), span.Offset, count)
		a.checker.read += count
		for i := int64(0); ; i++ {
			if i += sent.readAcked(span.Seq+uint64(i), span.Offset+i, committed-i); i >= count {
				break
			}
			at, seq := span.Offset+i, span.Seq+uint64(i)
			if at < a.visible {
				a.seen(at, p, sent, seq, from, at < high)
			} else if sent.flags(seq)&flagSent != 0 {
				page, n := sent.of(seq)
				page.flags[n] |= flagAbove
			}
		}
	}
	for _, bad := range x.Bad {
		kind := KindForeign
		switch bad.Why {
		case "corrupt":
			kind = KindCorrupt
		case "misrouted":
			kind = KindMisrouted
		}
		a.stranger(unexpectedRecord{kind: kind, offset: bad.Offset, what: "holds what this run did not write there: " + bad.Why, from: from})
	}
}

// nowhere is the offset of a record that was read only above the high watermark of its replica.
const nowhere = -1

// seen takes a record that consumers can read. If its own replica does not know yet that it is
// committed, the replica may still truncate it. Then its offset does not prove that it is a second
// copy.
func (a *audit) seen(at int64, p judge.Sender, sent *records, seq uint64, from source, committed bool) {
	flags := sent.flags(seq)
	switch {
	case flags&flagSent == 0, flags&(flagAcked|flagUnknown) == 0 && a.checker.HistoryCut(): // a later send may be missing
		a.stranger(unexpectedRecord{judge.KindPhantom, at, "holds a record that nobody sent", judge.RecordID{Sender: p, Seq: seq}, from})
		return
	case flags&flagFailed != 0 && flags&(flagAcked|flagUnknown) == 0:
		a.stranger(unexpectedRecord{KindFailedVisible, at, "holds a record whose send certainly failed", judge.RecordID{Sender: p, Seq: seq}, from})
	}
	page, n := sent.of(seq)
	switch {
	case flags&flagRead == 0:
		page.flags[n] |= flagRead
		page.at[n] = nowhere
		if committed {
			page.at[n] = at
		}
		if flags&flagUnknown != 0 && flags&flagAcked == 0 {
			a.checker.unknownVisible++
		}
	case !committed:
	case page.at[n] == nowhere:
		page.at[n] = at
	case page.at[n] != at && flags&flagDuplicate == 0:
		page.flags[n] |= flagDuplicate
		a.checker.duplicates++
		if sent.idempotent {
			a.checker.repeats = append(a.checker.repeats, repeat{Partition: a.partition, Sender: p, seq: seq, first: page.at[n], again: at, from: from})
		}
	}
}

func (a *audit) stranger(s unexpectedRecord) {
	if !a.judged[s.offset] {
		a.judged[s.offset] = true
		a.strangers = append(a.strangers, s)
	}
}

func (a *audit) reportStrangers() {
	slices.SortStableFunc(a.strangers, func(x, y unexpectedRecord) int { return cmp.Compare(x.offset, y.offset) })
	groups := judge.Runs(a.strangers, func(first, next *unexpectedRecord, n int) bool {
		return next.kind == first.kind && next.what == first.what && next.offset == first.offset+int64(n)
	})
	senders := a.failedSenders(groups)
	for _, g := range groups {
		if a.checker.Counted(g[0].kind) {
			continue
		}
		first, n := g[0], len(g)
		sentence := fmt.Sprintf("%s at offset %d on n%d %s", a.partition, first.offset, first.from.node, first.what)
		if n > 1 {
			sentence = fmt.Sprintf("%s at each of the offsets %d to %d on n%d %s", a.partition, first.offset, first.offset+int64(n)-1, first.from.node, first.what)
		}
		facts := judge.About(a.partition).By(first.from.node).Span(first.offset, int64(n))
		if first.kind == judge.KindPhantom || first.kind == KindFailedVisible {
			sentence += ": " + judge.RecordName(first.Sender, first.Seq)
			facts = facts.SentBy(first.Sender.Sequences(first.Seq, first.Seq))
		}
		v := judge.Violation{Kind: first.kind, Sentence: sentence, Time: first.from.op().Complete, Nodes: []int32{first.from.node}, Facts: facts}
		cite(&v, first.from, first.offset)
		if first.kind == KindFailedVisible {
			for _, op := range senders[first.RecordID] {
				v.Operations = append(v.Operations, op.ID)
				v.Evidence = append(v.Evidence, judge.OperationLine(op))
			}
		}
		a.checker.Suspect(judge.Anomaly{Violation: v, Count: int64(n)})
	}
}

// failedSenders finds the failed sends of the first record of each group that is reported.
func (a *audit) failedSenders(groups [][]unexpectedRecord) map[judge.RecordID][]*history.Operation {
	senders := map[judge.RecordID][]*history.Operation{}
	for _, g := range groups[:min(len(groups), judge.MaxViolations)] {
		if g[0].kind == KindFailedVisible {
			senders[g[0].RecordID] = nil
		}
	}
	findSenders(a.sent, senders, func(op *history.Operation) bool { return op.Outcome == history.Failed })
	return senders
}

// findSenders finds who sent some records, in one pass over their partition.
func findSenders(sent *judge.OperationLog, of map[judge.RecordID][]*history.Operation, wanted func(*history.Operation) bool) {
	if len(of) == 0 {
		return
	}
	for i, op := range sent.All() {
		if !wanted(op) {
			continue
		}
		var whole *history.Operation
		p := op.Produce
		for k := range max(0, p.Count) {
			r := judge.RecordID{Sender: judge.ProducerOf(p), Seq: p.FirstSeq + uint64(k)}
			if list, found := of[r]; found {
				if whole == nil {
					whole = sent.At(i)
				}
				of[r] = append(list, whole)
			}
		}
	}
}

func (a *audit) reportConflicts() {
	slices.SortStableFunc(a.conflicts, func(x, y conflict) int {
		one, two := x.second.from, y.second.from
		return cmp.Or(cmp.Compare(judge.Btoi(!one.acknowledged()), judge.Btoi(!two.acknowledged())), cmp.Compare(one.node, two.node), cmp.Compare(x.offset, y.offset))
	})
	alike := func(first, next *conflict, n int) bool {
		return next.offset == first.offset+int64(n) && next.first.from.alike(first.first.from) && next.second.from.alike(first.second.from)
	}
	for _, run := range judge.Runs(a.conflicts, alike) {
		if a.checker.Counted(KindInconsistent) {
			continue
		}
		first, n := run[0], len(run)
		v := judge.Violation{Kind: KindInconsistent, Sentence: a.conflictSentence(first, n), Time: first.at(), Nodes: first.blame(a.checker.Run)}
		v.Facts = a.conflictFacts(first, n)
		if older, _ := first.inOrder(); older.from.acknowledged() && !a.wasRead(older) {
			a.blameLossyLeader(&v, older.from.op(), first.offset)
		}
		if a.givenTwice(first, v.Facts) {
			v.Facts.Symptom = judge.GivenTwice
			v.Sentence = fmt.Sprintf("different records were acknowledged at the same offset of %s: %s", a.partition, v.Sentence)
		}
		for _, s := range []source{first.first.from, first.second.from} {
			cite(&v, s, first.offset)
		}
		a.checker.Violate(v)
	}
}

// settlesWithin is how long after a fault a deposed leader may still acknowledge a write.
const settlesWithin = 10 * judge.NanosOfSecond

// givenTwice reports whether both records were acknowledged, and nothing can have removed the first
// in between. Otherwise the conflict only follows from a loss.
func (a *audit) givenTwice(c conflict, facts judge.Facts) bool {
	first, second := c.inOrder()
	if !first.from.acknowledged() || !second.from.acknowledged() {
		return false
	}
	if facts.Takeover != nil || facts.Truncation != nil {
		return false
	}
	from, to := first.from.op().Invoke-settlesWithin, second.from.op().Complete
	if first.from.node == second.from.node { // only a fault after its first response can have removed the record
		from = first.from.op().Complete
	}
	return !slices.ContainsFunc(a.checker.Faults(), func(f *history.Fault) bool {
		began := f.Asked != 0 && f.Asked <= to
		endedEarlier := f.Healed != 0 && f.Healed < from
		return began && !endedEarlier
	})
}

// cite adds a source to a violation's evidence. Of the final read it shows only the records next to
// the offset.
func cite(v *judge.Violation, s source, offset int64) {
	var op *history.Operation
	if s.acknowledged() {
		op = s.op()
	} else {
		op = s.piece.Cited(func(d *history.DrainOp) {
			for _, span := range s.piece.Spans(new(judge.SpanBuffer)) {
				if span.Offset <= offset+1 && offset-1 < span.Offset+int64(span.Count) {
					d.Spans = append(d.Spans, span)
				}
			}
			d.Bad = slices.DeleteFunc(slices.Clone(d.Bad), func(b history.BadRecord) bool { return b.Offset != offset })
		})
	}
	v.Operations = append(v.Operations, op.ID)
	v.Evidence = append(v.Evidence, judge.OperationLine(op))
}
