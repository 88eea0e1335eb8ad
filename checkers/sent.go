package checkers

import (
	"cmp"
	"slices"

	"soak/history"
)

// When records were sent decides whether the loss of a log explains an anomaly (anomaly.written).

// sendTimes knows when the records of one partition were first sent. It reads the partition's
// sends at its first use, so only anomalies cost time and memory.
type sendTimes struct {
	sent *operationLog
	of   map[producer][]sendTime // by sequence
}

type sendTime struct {
	seq    uint64 // of the first record
	invoke int64
}

// record is when a record was first sent, or else `unknown`.
func (t *sendTimes) record(r recordID, unknown int64) int64 {
	if t.of == nil {
		t.read()
	}
	sends := t.of[r.producer]
	i, exact := slices.BinarySearchFunc(sends, r.seq, func(s sendTime, seq uint64) int { return cmp.Compare(s.seq, seq) })
	switch {
	case exact:
		return sends[i].invoke
	case i > 0:
		return sends[i-1].invoke
	}
	return unknown
}

func (t *sendTimes) read() {
	t.of = map[producer][]sendTime{}
	for _, op := range t.sent.All() {
		by := producerOf(op.Produce)
		t.of[by] = append(t.of[by], sendTime{op.Produce.FirstSeq, op.Invoke})
	}
	for by, sends := range t.of {
		slices.SortFunc(sends, func(a, b sendTime) int { return cmp.Or(cmp.Compare(a.seq, b.seq), cmp.Compare(a.invoke, b.invoke)) })
		t.of[by] = slices.CompactFunc(sends, func(a, b sendTime) bool { return a.seq == b.seq })
	}
}

// firstSentFrom is when the first recorded send began that was acknowledged at an offset or above,
// but no later than `latest`. A partition that cannot have lost its log is not searched.
func (s *shared) firstSentFrom(p partition, offset, latest int64) int64 {
	if !s.mayRewind(p) {
		return latest
	}
	for _, op := range s.Operations().Sends(p).In(stretchOf{From: offset, To: everywhere.To}) {
		if op.Outcome == history.OK && lastOffset(op) >= offset {
			return min(latest, op.Invoke)
		}
	}
	return latest
}

// reachedBeforeLoss is one above the highest offset of the records that a partition may have lost.
func (s *shared) reachedBeforeLoss(p partition) (end int64) {
	x := s.exempt()[p]
	if x.why == "" {
		return 0
	}
	for _, op := range s.Operations().Sends(p).All() {
		if op.Outcome == history.OK && op.Invoke <= x.until {
			end = max(end, lastOffset(op)+1)
		}
	}
	return end
}

// inEpoch is a time at which a leader reported something, or the end of its epoch if that was
// earlier. A leader that was paused or cut off may speak of its old log long after that.
func (s *shared) inEpoch(p lived, epoch int32, at int64) int64 {
	s.Entries().InOrder(func(_ *history.Event, a *history.Apply) {
		for _, ch := range a.Changes {
			if ch.Topic == p.Topic && ch.Partition == p.Number && ch.LeaderEpoch > epoch && s.Events().TopicLife(p.Topic, a.Index) == p.life {
				at = min(at, s.Entries().Time(a.Index))
			}
		}
	})
	return at
}

// byNodes is the time up to which a node reported an anomaly, if its clock can be trusted.
func (s *shared) byNodes(at int64) window {
	if !s.mayTrustClocks() {
		return window{}
	}
	return window{at, at}
}

// runnersTime is a time of a node's clock, for anomaly.written. If a fault changed clocks, it may
// be any time, so it counts as the earliest.
func (s *shared) runnersTime(at int64) int64 {
	if !s.mayTrustClocks() {
		return 1
	}
	return at
}
