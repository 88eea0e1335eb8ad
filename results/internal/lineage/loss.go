package lineage

import (
	"fmt"
	"slices"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/internal/kafka/state"
	"soak/results/narrate"
	"soak/results/words"
)

// LostWrite is what the clients saw of lost records: the write that lost the first, and the next
// write that was given its offset. The links tell what the nodes did with it.
type LostWrite struct {
	Partition history.TopicPartition
	Offset    int64   // of the first lost record; -1: the client was not told
	Changes   []int64 // when a node led without that record, and when one truncated it

	write        *history.Operation
	seq          uint64             // of the first lost record
	overwrite    *history.Operation // nil if no other write got the offset
	leaderStates []*history.Event   // of the partition, from the node that acknowledged the write
}

// The states of the node that acknowledged are kept from so long before the write, up to so many.
const (
	statesBefore    = int64(3 * time.Second)
	maxLeaderStates = 256
)

// lostWriteOf finds the first lost record of a violation. It returns nil for other violations.
func lostWriteOf(v *checkers.Violation) *LostWrite {
	if !narrate.IsLoss(v) || len(v.Evidence) == 0 {
		return nil
	}
	write, err := history.ParseOperation([]byte(v.Evidence[0]))
	if err != nil || write.Produce == nil {
		return nil
	}
	sent := write.Produce
	l := &LostWrite{
		Partition: history.TopicPartition{Topic: sent.Topic, Partition: sent.Partition},
		Offset:    -1,
		write:     write,
		seq:       sent.FirstSeq,
	}
	end := sent.FirstSeq + uint64(max(sent.Count, 1))
	if p := v.Facts.Producer; p != nil && sent.FirstSeq <= p.FirstSeq && p.FirstSeq < end {
		l.seq = p.FirstSeq
	}
	if i := int(l.seq - sent.FirstSeq); i < len(sent.Offsets) {
		l.Offset = sent.Offsets[i]
	}
	for _, change := range []*checkers.LogChange{v.Facts.Takeover, v.Facts.Truncation} {
		if change != nil {
			l.Changes = append(l.Changes, change.Time)
		}
	}
	return l
}

// wants reports whether an event may show the high watermark at an acknowledgement.
func (l *LostWrite) wants(line *EventLine) bool {
	inTime := line.Time >= l.write.Invoke-statesBefore && len(l.leaderStates) < maxLeaderStates
	return inTime && string(line.Kind) == "partition" && line.Node() == l.write.Node
}

// event keeps the state that a leader reports, if it is of the lost record's partition.
func (l *LostWrite) event(e *history.Event) {
	p, _ := partitionOf(e)
	if replica, ok := e.Body.(*history.Partition); ok && p == l.Partition && replica.Role == "leader" {
		l.leaderStates = append(l.leaderStates, e)
	}
}

// WantsWrite reports whether an acknowledged write may be the first that reused the lost offset.
func (l *LostWrite) WantsWrite(to history.TopicPartition, complete int64) bool {
	earliest := l.overwrite == nil || complete < l.overwrite.Complete
	return l.Offset >= 0 && to == l.Partition && earliest
}

// TakeWrite takes a write that WantsWrite has asked for.
func (l *LostWrite) TakeWrite(op *history.Operation) {
	if op.Produce != nil && slices.Contains(op.Produce.Offsets, l.Offset) {
		l.overwrite = op
	}
}

// IsWrite reports whether an operation is the write that lost the first record.
func (l *LostWrite) IsWrite(op *history.Operation) bool { return op.ID == l.write.ID }

// IsOverwrite reports whether an operation is the other write that got the lost record's offset.
func (l *LostWrite) IsOverwrite(op *history.Operation) bool {
	return l.overwrite != nil && op.ID == l.overwrite.ID
}

// Until is the time of the last thing that happened to the lost record; 0 if nothing is known.
func (l *LostWrite) Until() int64 {
	var last int64
	for _, at := range l.Changes {
		last = max(last, at)
	}
	if l.overwrite != nil {
		last = max(last, l.overwrite.Complete)
	}
	return last
}

// Reuse says that the overwrite's offset is also that of the lost record.
func (l *LostWrite) Reuse() string {
	when := "was acknowledged before"
	if l.overwrite.Complete < l.write.Complete {
		when = "will be acknowledged again"
	}
	return fmt.Sprintf("Offset %d %s, for %s", l.Offset, when, l.record())
}

// record names the first lost record.
func (l *LostWrite) record() string {
	return fmt.Sprintf("producer %d.%d sequence %d", l.write.Produce.Producer, l.write.Produce.Incarnation, l.seq)
}

// Holds says what a replica holds instead of the first lost record; "" if the read does not tell.
func (l *LostWrite) Holds(op *history.Operation) string {
	d := op.Drain
	if l.Offset < 0 || op.Outcome != history.OK || l.Partition != (history.TopicPartition{Topic: d.Topic, Partition: d.Partition}) {
		return ""
	}
	promised := fmt.Sprintf("where %s was acknowledged", l.record())
	for _, s := range d.Spans {
		if i := l.Offset - s.Offset; i >= 0 && i < int64(s.Count) {
			return fmt.Sprintf("n%d holds producer %d.%d sequence %d at offset %d, %s", d.Replica, s.Producer, s.Incarnation, s.Seq+uint64(i), l.Offset, promised)
		}
	}
	switch {
	case d.From > l.Offset:
		return ""
	case d.To > l.Offset:
		return fmt.Sprintf("n%d holds no record of this run at offset %d, %s", d.Replica, l.Offset, promised)
	case d.End:
		return fmt.Sprintf("n%d holds %s up to %d only and nothing at offset %d, %s", d.Replica, l.Partition, d.To, l.Offset, promised)
	}
	return ""
}

// AboveWatermark says that a leader acknowledged a write that it had not committed; "" unless its
// states prove that. The proof is its next state in the same epoch: a high watermark only grows,
// and that one is still not past the write's last offset.
func (l *LostWrite) AboveWatermark(op *history.Operation) string {
	acknowledged := op.Produce != nil && op.Outcome == history.OK && len(op.Produce.Offsets) > 0
	if !acknowledged || op.Node != l.write.Node {
		return ""
	}
	last := slices.Max(op.Produce.Offsets)
	var was, is *history.Event
	for _, e := range l.leaderStates {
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

// InSync says which replicas had to hold the first lost record; "" if that is not known. A polled
// ISR may be too old to show that the node which acknowledged had left it.
func (l *LostWrite) InSync(states state.History, polled bool) string {
	sent, by := l.write.Produce, l.write.Node
	refused := sent.Wire != nil && sent.Wire.Code != 0
	if sent.Acks != -1 || refused { // replication has no part in it
		return ""
	}
	then := states.At(l.write.Complete)
	if !then.Exists() || len(then.ISR) == 0 {
		return ""
	}
	isr := words.Nodes(then.ISR)
	switch {
	case !polled && by != 0 && !slices.Contains(then.ISR, by):
		return fmt.Sprintf("When n%d acknowledged the first record, it was no longer an in-sync replica of %s. The ISR was %s.",
			by, l.Partition, isr)
	case len(then.ISR) == 1:
		return fmt.Sprintf("When the first record was acknowledged, %s was the only in-sync replica of %s.", isr, l.Partition)
	}
	return fmt.Sprintf("When the first record was acknowledged, the in-sync replicas of %s were %s. "+
		"With acks=all, each of them must hold a record before it is acknowledged.", l.Partition, isr)
}
