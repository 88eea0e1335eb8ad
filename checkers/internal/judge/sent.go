package judge

import (
	"cmp"
	"slices"

	"soak/history"
)

// When records were sent decides whether the loss of a log explains an anomaly (anomaly.written).

// SendTimes knows when the records of one partition were first sent. It reads the partition's
// sends at its first use, so only anomalies cost time and memory.
type SendTimes struct {
	Sent *OperationLog
	of   map[Sender][]sendTime // by sequence
}

type sendTime struct {
	seq    uint64 // of the first record
	invoke int64
}

// Record is when a record was first sent, or else `unknown`.
func (t *SendTimes) Record(r RecordID, unknown int64) int64 {
	if t.of == nil {
		t.read()
	}
	sends := t.of[r.Sender]
	i, exact := slices.BinarySearchFunc(sends, r.Seq, func(s sendTime, seq uint64) int { return cmp.Compare(s.seq, seq) })
	switch {
	case exact:
		return sends[i].invoke
	case i > 0:
		return sends[i-1].invoke
	}
	return unknown
}

func (t *SendTimes) read() {
	t.of = map[Sender][]sendTime{}
	for _, op := range t.Sent.All() {
		by := ProducerOf(op.Produce)
		t.of[by] = append(t.of[by], sendTime{op.Produce.FirstSeq, op.Invoke})
	}
	for by, sends := range t.of {
		slices.SortFunc(sends, func(a, b sendTime) int { return cmp.Or(cmp.Compare(a.seq, b.seq), cmp.Compare(a.invoke, b.invoke)) })
		t.of[by] = slices.CompactFunc(sends, func(a, b sendTime) bool { return a.seq == b.seq })
	}
}

// FirstSentFrom is when the first recorded send began that was acknowledged at an offset or above,
// but no later than `latest`. A partition that cannot have lost its log is not searched.
func (s *Shared) FirstSentFrom(p Partition, offset, latest int64) int64 {
	if !s.MayRewind(p) {
		return latest
	}
	for _, op := range s.Operations().Sends(p).In(Offsets{From: offset, To: AllOffsets.To}) {
		if op.Outcome == history.OK && LastOffset(op) >= offset {
			return min(latest, op.Invoke)
		}
	}
	return latest
}

// ReachedBeforeLoss is one above the highest offset of the records that a partition may have lost.
func (s *Shared) ReachedBeforeLoss(p Partition) (end int64) {
	x := s.Exempt()[p]
	if x.Why == "" {
		return 0
	}
	for _, op := range s.Operations().Sends(p).All() {
		if op.Outcome == history.OK && op.Invoke <= x.Until {
			end = max(end, LastOffset(op)+1)
		}
	}
	return end
}

// InEpoch is a time at which a leader reported something, or the end of its epoch if that was
// earlier. A leader that was paused or cut off may speak of its old log long after that.
func (s *Shared) InEpoch(p Lived, epoch int32, at int64) int64 {
	for _, st := range s.Timeline().Log(p.Partition) {
		if st.LeaderEpoch > epoch && s.Events().TopicLife(p.Topic, st.Index) == p.Life {
			at = min(at, st.Time)
		}
	}
	return at
}

// ByNodes is the time up to which a node reported an anomaly, if its clock can be trusted.
func (s *Shared) ByNodes(at int64) Window {
	if !s.MayTrustClocks() {
		return Window{}
	}
	return Window{From: at, To: at}
}

// RunnersTime is a time of a node's clock, for anomaly.written. If a fault changed clocks, it may
// be any time, so it counts as the earliest.
func (s *Shared) RunnersTime(at int64) int64 {
	if !s.MayTrustClocks() {
		return 1
	}
	return at
}
