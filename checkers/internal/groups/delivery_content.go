package groups

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"
	"sync"

	"soak/checkers/internal/judge"
	"soak/history"
)

// contents counts the records whose identity members recorded. Runs before 0.4.0 have none.
type contents struct {
	right      int64
	unverified int64 // the final read did not get there, and no acknowledgement names their offsets
}

// corrupt reports a delivery with records that nobody wrote to the partition. Nothing excuses that.
func (c *groupDelivery) corrupt(op *history.Operation, d *history.DeliveryOp) {
	if d.Got == nil || len(d.Got.Bad) == 0 || c.Counted(KindDeliveryCorrupt) {
		return
	}
	p, first, n := d.TopicPartition, d.Got.Bad[0], len(d.Got.Bad)
	v := judge.Violation{Kind: KindDeliveryCorrupt, Facts: judge.AboutGroup(d.Group, p).At(first.Offset, d.Got.Bad[n-1].Offset)}
	v.Facts.Records = int64(n)
	v.Sentence = fmt.Sprintf("%s of group %s got %s of %s, the first at offset %d (%s)",
		memberName(op), d.Group, judge.Plural(int64(n), "invalid record"), p, first.Offset, first.Why)
	c.ViolateBy(v, op)
}

// expected says which records belong at some offsets of a partition. The final logs decide. Where
// they do not reach, the acknowledgements do.
type expected struct {
	judge.Offsets
	final []judge.FinalLog
	acked func() *judge.FinalLog
}

// expectedAround loads the offsets of a span, and those that its group is likely to read next.
func (c *groupDelivery) expectedAround(p judge.Partition, s history.Span) *expected {
	ahead := c.OffsetsAtOnce / 8
	of := judge.Offsets{From: s.Offset - ahead/8, To: s.Offset + int64(s.Count) + ahead}
	return &expected{of, c.FinalLogs(p, of), sync.OnceValue(func() *judge.FinalLog { return c.ackedLog(p, of) })}
}

// ackedLog is the log that the acknowledgements promise. It knows nothing of other offsets.
func (c *groupDelivery) ackedLog(p judge.Partition, of judge.Offsets) *judge.FinalLog {
	l := &judge.FinalLog{Next: math.MaxInt64, Gone: math.MaxInt64}
	if c.Run.Contract.Acks != judge.AllReplicas { // they promise nothing
		return l
	}
	for _, op := range c.Operations().Sends(p).In(of) {
		if op.Outcome != history.OK {
			continue
		}
		sent := op.Produce
		for i, offset := range sent.Offsets {
			if offset >= 0 && of.Holds(offset) {
				l.Spans = append(l.Spans, history.Span{
					Offset: offset, Producer: sent.Producer, Incarnation: sent.Incarnation, Seq: sent.FirstSeq + uint64(i), Count: 1,
				})
			}
		}
	}
	slices.SortStableFunc(l.Spans, func(a, b history.Span) int { return cmp.Compare(a.Offset, b.Offset) })
	return l
}

// match is what is known of some consecutive records that a member got.
type match struct {
	count   int64
	right   bool
	retired bool            // retention has deleted their offsets from every replica
	against *judge.FinalLog // it has something else at their offsets
	acked   bool            // that is the log of the acknowledgements
}

// at compares the records of s from an offset on. One replica that has them is enough.
func (e *expected) at(offset int64, s history.Span) match {
	m := match{count: s.Offset + int64(s.Count) - offset, retired: len(e.final) > 0}
	read := true
	for i := range e.final {
		same, known, retired, count := e.final[i].At(offset, s)
		if same {
			return match{count: count, right: true}
		}
		if known {
			m.against = &e.final[i]
		}
		m.count, m.retired, read = min(m.count, count), m.retired && retired, read && (known || retired)
	}
	if read && m.against != nil {
		return m
	}
	same, known, _, count := e.acked().At(offset, s)
	if m.count, m.right, m.against = min(m.count, count), same, nil; known && !same {
		m.against, m.acked = e.acked(), true
	}
	return m
}

// identify compares the records that a group got of a partition with those that belong there. It
// reports the first wrong records of each delivery.
func (c *groupDelivery) identify(at groupPartition) {
	log, e := c.Operations().Deliveries(at.group, at.Partition), &expected{}
	c.times = judge.SendTimes{Sent: c.Operations().Sends(at.Partition)}
	for n, op := range log.All() {
		reported := false
		for _, s := range deliveryOf(op).Got.Spans {
			end := s.Offset + int64(s.Count)
			if !e.Holds(s.Offset) || end > e.To {
				e = c.expectedAround(at.Partition, s)
			}
			for offset := s.Offset; offset < end; {
				m := e.at(offset, s)
				switch {
				case m.right:
					c.contents.right += m.count
				case m.against != nil:
					if !reported {
						c.wrong(at, func() *history.Operation { return log.At(n) }, partOf(s, offset, m.count), m)
					}
					reported = true
				case !m.retired: // otherwise nothing is left to compare with
					c.contents.unverified += m.count
				}
				offset += m.count
			}
		}
	}
}

func partOf(s history.Span, offset, count int64) history.Span {
	s.Offset, s.Seq, s.Count = offset, s.Seq+uint64(offset-s.Offset), int32(count)
	return s
}

func recordName(s history.Span) string {
	return fmt.Sprintf("sequence %d of producer %d", s.Seq, s.Producer)
}

// wrong reports records that do not belong at their offsets.
func (c *groupDelivery) wrong(at groupPartition, delivery func() *history.Operation, got history.Span, m match) {
	if c.Counted(judge.KindDeliveryWrong) {
		return
	}
	there := "no record"
	spans := m.against.Spans
	if i := sort.Search(len(spans), func(i int) bool { return spans[i].Offset+int64(spans[i].Count) > got.Offset }); i < len(spans) && spans[i].Offset <= got.Offset {
		there = recordName(partOf(spans[i], got.Offset, 1))
	}
	instead := "the final log has " + there + " there"
	if m.acked {
		instead = there + " was acknowledged there"
	}
	op, count := delivery(), int64(got.Count)
	first := judge.RecordID{Sender: judge.Sender{ID: got.Producer, Incarnation: got.Incarnation}, Seq: got.Seq}
	v := judge.Violation{Kind: judge.KindDeliveryWrong, Facts: judge.AboutGroup(at.group, at.Partition).Span(got.Offset, count)}
	v.Facts = v.Facts.SentBy(first.Sender.Sequences(first.Seq, first.Seq+uint64(count)-1))
	v.Sentence = fmt.Sprintf("%s of group %s got %s at offset %d of %s, but %s", memberName(op), at.group, recordName(got), got.Offset, at.Partition, instead)
	a := judge.Anomaly{Violation: judge.Evidenced(v, op), Written: op.Invoke, Count: count}
	if c.MayRewind(at.Partition) {
		a.Written = min(op.Complete, c.times.Record(first, judge.Never))
		if m.acked { // it may be the acknowledged record that was lost
			a.Written = c.FirstSentFrom(at.Partition, got.Offset, a.Written)
		}
	}
	c.Suspect(a)
}
