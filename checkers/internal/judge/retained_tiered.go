package judge

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"soak/history"
)

// Watched judges the log starts that clients saw during the run, by the rules for those of the
// final read. Later writes would hide that a log was too short for a while. The operations are
// TierRangeOps of one record partition, with rising starts.
func (c *retained) Watched(p Partition, ranges []*history.Operation) (early []Anomaly) {
	j := partitionRetention{retained: c, Partition: p, topic: c.Topic(p.Topic), dropped: c.Exempt()[p].Why != "", trusted: true}
	sent := sendsOf(c.Operations().Sends(p))
	var start int64
	for _, op := range ranges {
		r := op.Payload().(*history.TierRangeOp)
		m := move{Replica: Replica{Partition: p, Node: op.Node}, from: start, to: r.Start, at: op.Complete, end: sent.endAtMost(op.Complete, r.High), seen: op}
		if by := j.allowedTo(m, basis{at: m.at, end: m.end, slack: clocksAgree}); by < m.to {
			early = append(early, j.tooEarly(m, max(by, m.from)).Plead(j.overlaps(m)...).Plead(j.stepped(m)...))
		}
		start = r.Start
	}
	return early
}

// sends are the writes to one partition that may be in its log, by the time of their sending.
type sends []send

type send struct {
	invoke   int64
	ackedEnd int64 // behind all records that were sent until then, and were acknowledged at any time
	lastAck  int64 // when the last write until then was sent that had an acknowledgement within unsettledFor
	unknown  int64 // number of records until then whose offsets are not known
}

// unsettledFor is how long a write without a response may take to reach a log that takes others.
const unsettledFor = int64(time.Minute)

func sendsOf(log *OperationLog) (all sends) {
	for _, op := range log.All() {
		switch s := (send{invoke: op.Invoke}); {
		case HasOffsets(op):
			if s.ackedEnd = LastOffset(op) + 1; op.Complete-op.Invoke < unsettledFor {
				s.lastAck = op.Invoke
			}
			all = append(all, s)
		case op.Outcome != history.Failed:
			s.unknown = int64(op.Produce.Count)
			all = append(all, s)
		}
	}
	slices.SortStableFunc(all, func(a, b send) int { return cmp.Compare(a.invoke, b.invoke) })
	for i := 1; i < len(all); i++ {
		s, before := &all[i], all[i-1]
		s.ackedEnd, s.lastAck, s.unknown = max(s.ackedEnd, before.ackedEnd), max(s.lastAck, before.lastAck), s.unknown+before.unknown
	}
	return all
}

// until sums up the writes that were sent by a time.
func (all sends) until(at int64) send {
	if i := sort.Search(len(all), func(i int) bool { return all[i].invoke > at }); i > 0 {
		return all[i-1]
	}
	return send{}
}

// endAtMost bounds the end of a leader's log. Retention also counts the records above the high
// watermark, which no client sees.
func (all sends) endAtMost(at, high int64) int64 {
	now := all.until(at)
	return max(high, now.ackedEnd) + now.unknown - all.until(now.lastAck-unsettledFor).unknown
}

// overlaps finds grounds for a tiered log that is a little short of its retention by size. Replicas
// roll their segments at different offsets. So a new leader's first upload repeats up to one
// segment of records, and Kafka counts both copies.
func (c *partitionRetention) overlaps(m move) []Grounds {
	t := c.topic
	if !t.Tiered || t.RetentionBytes == 0 {
		return nil
	}
	floor := c.sizeFloor(m.end)
	kept := c.between(move{Replica: m.Replica, to: m.end, at: m.at}, floor)
	if len(kept) == 0 {
		return nil
	}
	var changes, twice int64
	leader := int32(NoPartitionLeader)
	for _, s := range c.Timeline().Log(c.Partition) {
		if s.Leader == NoPartitionLeader || s.Leader == leader {
			continue
		}
		if leader != NoPartitionLeader && kept[0].millis <= s.Time/1e6 && s.Time <= m.at {
			changes, twice = changes+1, twice+c.repeated(kept, s.Time/1e6)
		}
		leader = s.Leader
	}
	if changes > 0 && t.SegmentMillis == 0 && t.SegmentBytes == 0 {
		return []Grounds{{ExcuseSegmentSize, c.Partition.String(), Window{To: m.at},
			"a new leader may have uploaded a segment twice, and the topic has neither segment_bytes nor segment.ms"}}
	}
	if m.to > floor+twice {
		return nil
	}
	return []Grounds{{ExcuseOverlap, c.Partition.String(), Window{To: m.at},
		fmt.Sprintf("after %s, the remote store may have had %s twice", Plural(changes, "new leader"), Plural(twice, "record"))}}
}

// repeated bounds the records that a leader uploads again, if it takes over at a time in ms. A
// segment rolls at the first of its limits. Bytes count as records of the size in sizeFloor.
func (c *partitionRetention) repeated(kept []ackedAt, at int64) int64 {
	t, size := c.topic, int64(cmp.Or(c.Run.Contract.SmallestValue, c.Run.Contract.ValueBytes))+recordOverhead
	bySize, byAge := (t.SegmentBytes+size-1)/size, lastSegment(kept, at, t.SegmentMillis)
	if t.SegmentBytes > 0 && (t.SegmentMillis == 0 || bySize < byAge) {
		return bySize
	}
	return byAge
}

// lastSegment counts the records of the last stretch of writes before a time. All are in ms.
func lastSegment(acked []ackedAt, before, length int64) (records int64) {
	var last int64
	for _, a := range acked {
		if a.millis <= before {
			last = max(last, a.millis)
		}
	}
	for _, a := range acked {
		if last-length < a.millis && a.millis <= last {
			records += a.last - a.first + 1
		}
	}
	return records
}
