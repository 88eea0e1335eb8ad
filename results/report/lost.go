package report

import (
	"fmt"
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/internal/kafka/state"
	"soak/results/narrate"
	"soak/results/words"
)

// lostStory is what the clients saw of lost records: the send that lost the first, and the next
// send that was given its offset. The lineage tells what the nodes did with it.
type lostStory struct {
	partition history.TopicPartition
	op        *history.Operation // the first send that lost records
	offset    int64              // of the first lost record; -1: the client was not told
	seq       uint64             // of that record

	took *history.Operation
	fate []int64          // when a node led without it, and when one cut it off
	said []*history.Event // the partition's states by the word of whom acknowledged it
}

// maxSaid bounds the states that are kept of the node that acknowledged.
const maxSaid = 256

// newLostStory reads the first lost record off a violation; nil if it is of another kind.
func newLostStory(v *checkers.Violation) *lostStory {
	if !narrate.IsLoss(v) || len(v.Evidence) == 0 {
		return nil
	}
	_, op := evidence(v.Evidence[0])
	if op == nil || op.Produce == nil {
		return nil
	}
	l := &lostStory{partition: history.TopicPartition{Topic: op.Produce.Topic, Partition: op.Produce.Partition}, op: op, offset: -1, seq: op.Produce.FirstSeq}
	if p := v.Facts.Producer; p != nil && p.FirstSeq >= l.seq && p.FirstSeq < l.seq+uint64(max(op.Produce.Count, 1)) {
		l.seq = p.FirstSeq
	}
	if i := int(l.seq - op.Produce.FirstSeq); i < len(op.Produce.Offsets) {
		l.offset = op.Produce.Offsets[i]
	}
	for _, change := range []*checkers.LogChange{v.Facts.Takeover, v.Facts.Truncation} {
		if change != nil {
			l.fate = append(l.fate, change.Time)
		}
	}
	return l
}

// wants reports whether a state may tell the high watermark at an acknowledgement.
func (l *lostStory) wants(kind []byte, at int64, line []byte) bool {
	return string(kind) == "partition" && at >= l.op.Invoke-before && len(l.said) < maxSaid && int32(field(line, `"node":`)) == l.op.Node
}

// event takes a state of the partition.
func (l *lostStory) event(e *history.Event) {
	b, ok := e.Body.(*history.Partition)
	if ok && l.partition == (history.TopicPartition{Topic: b.Topic, Partition: b.Partition}) && e.Node == l.op.Node && b.Role == "leader" && len(l.said) < maxSaid {
		l.said = append(l.said, e)
	}
}

// operation looks for the first send that was given the first lost record's offset.
func (l *lostStory) operation(h opHead, whole func() (*history.Operation, error)) {
	if l.offset < 0 || h.kind != "produce" || string(h.outcome) != string(history.OK) {
		return
	}
	if string(h.topic) != l.partition.Topic || h.partition != l.partition.Partition {
		return
	}
	if l.took != nil && h.complete >= l.took.Complete {
		return
	}
	if op, err := whole(); err == nil && op.Produce != nil && slices.Contains(op.Produce.Offsets, l.offset) {
		l.took = op
	}
}

// until is the last instant that the story must reach.
func (l *lostStory) until() int64 {
	at := int64(0)
	for _, t := range l.fate {
		at = max(at, t)
	}
	if l.took != nil {
		at = max(at, l.took.Complete)
	}
	return at
}

// record names the first lost record.
func (l *lostStory) record() string {
	return fmt.Sprintf("producer %d.%d sequence %d", l.op.Produce.Producer, l.op.Produce.Incarnation, l.seq)
}

// holds says what a replica holds in place of the first lost record; "" if the read does not tell.
func (l *lostStory) holds(op *history.Operation) string {
	d := op.Drain
	if l.offset < 0 || op.Outcome != history.OK || l.partition != (history.TopicPartition{Topic: d.Topic, Partition: d.Partition}) {
		return ""
	}
	promised := fmt.Sprintf("where %s was acknowledged", l.record())
	for _, s := range d.Spans {
		if i := l.offset - s.Offset; i >= 0 && i < int64(s.Count) {
			return fmt.Sprintf("n%d holds producer %d.%d sequence %d at offset %d, %s", d.Replica, s.Producer, s.Incarnation, s.Seq+uint64(i), l.offset, promised)
		}
	}
	switch {
	case d.From > l.offset:
		return ""
	case d.To > l.offset:
		return fmt.Sprintf("n%d holds no record of this run at offset %d, %s", d.Replica, l.offset, promised)
	case d.End:
		return fmt.Sprintf("n%d holds %s up to %d only and nothing at offset %d, %s", d.Replica, l.partition, d.To, l.offset, promised)
	}
	return ""
}

// above tells that a node acknowledged what it did not take for committed: the first state that it
// told afterwards, still as the leader of the same epoch, has a high watermark no higher than the
// last offset of the send, and a high watermark only grows meanwhile. "" where its states do not
// prove that.
func (l *lostStory) above(op *history.Operation) string {
	if op.Produce == nil || op.Outcome != history.OK || op.Node != l.op.Node || len(op.Produce.Offsets) == 0 {
		return ""
	}
	last := slices.Max(op.Produce.Offsets)
	var was, is *history.Event
	for _, e := range l.said {
		switch {
		case e.Time <= op.Complete && (was == nil || e.Time >= was.Time):
			was = e
		case e.Time > op.Complete && (is == nil || e.Time < is.Time):
			is = e
		}
	}
	if was == nil || is == nil || was.Boot != is.Boot {
		return ""
	}
	a, b := was.Body.(*history.Partition), is.Body.(*history.Partition)
	switch {
	case a.LeaderEpoch != b.LeaderEpoch || b.HighWatermark > last:
		return ""
	case a.HighWatermark == b.HighWatermark:
		return fmt.Sprintf("although its high watermark is %d", b.HighWatermark)
	}
	return fmt.Sprintf("although its high watermark is at most %d", b.HighWatermark)
}

// period says when lost records were acknowledged.
func (c *collected) period(from, to int64) string {
	if from == to {
		return "at " + c.Clock(from)
	}
	return fmt.Sprintf("from %s to %s", c.Clock(from), c.Clock(to))
}

// lostInAll tells how much was lost in the whole run; "" where nothing was.
func (c *collected) lostInAll() string {
	for _, v := range c.broken() {
		if lost := narrate.Lost(v); lost != "" {
			return fmt.Sprintf("In all, %s, acknowledged %s.", lost, c.period(v.Totals.Lost.From, v.Totals.Lost.To))
		}
	}
	return ""
}

// Lost tells how much was lost, in all and in this story, when, and how the offsets lie.
func (s *story) Lost() string {
	if s.lost == nil {
		return ""
	}
	all := s.c.lostInAll()
	var acked state.Window
	sends := int64(0)
	for _, op := range s.operations {
		if op.Produce == nil || !slices.Contains(s.V.Operations, op.ID) {
			continue
		}
		sends++
		if op.Complete != 0 {
			acked = acked.Span(state.Window{From: op.Complete, To: op.Complete})
		}
	}
	n := s.V.Facts.Records
	if sends == 0 || n == 0 {
		return all
	}
	text := fmt.Sprintf("%s This story is about %s, acknowledged in %s %s.", all,
		words.Plural(n, "record"), words.Plural(sends, "write"), s.c.period(acked.From, acked.To))
	if o := s.V.Facts.Offsets; o != nil && o.Last-o.First+1 > n {
		text += fmt.Sprintf(" They have %s of the %s offsets from %d to %d. Other offsets belong to other writes.",
			words.Count(n), words.Count(o.Last-o.First+1), o.First, o.Last)
	}
	return strings.TrimSpace(text)
}

// inSync says which replicas had to hold the first lost record; "" if that is not known.
func (s *story) inSync() string {
	if s.lost == nil || s.lost.op.Produce.Acks != -1 {
		return ""
	}
	if w := s.lost.op.Produce.Wire; w != nil && w.Code != 0 { // replication has no part in it
		return ""
	}
	state := s.c.states.placings[s.lost.partition].At(s.lost.op.Complete)
	if !state.Exists() || len(state.ISR) == 0 {
		return ""
	}
	isr := state.ISR
	// The ISR of another server is polled, and may be too old to say this.
	if by := s.lost.op.Node; !s.c.Run.Outside() && by != 0 && !slices.Contains(isr, by) {
		return fmt.Sprintf("When n%d acknowledged the first record, it was no longer an in-sync replica of %s. The ISR was %s.",
			by, s.lost.partition, words.Nodes(isr))
	}
	if len(isr) == 1 {
		return fmt.Sprintf("When the first record was acknowledged, n%d was the only in-sync replica of %s.", isr[0], s.lost.partition)
	}
	return fmt.Sprintf("When the first record was acknowledged, the in-sync replicas of %s were %s. With acks=all, each of them must hold a record before it is acknowledged.",
		s.lost.partition, words.Nodes(isr))
}
