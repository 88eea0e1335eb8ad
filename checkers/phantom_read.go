package checkers

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"sync"

	"soak/history"
)

// Kinds of violation of phantom-read.
const (
	KindReadGone    = "read-then-gone"    // read below the high watermark, and on no replica in the end
	KindReadChanged = "read-then-changed" // the final log has another record at that offset, or none
)

// phantomRead compares what consumers read during the run with the final log. A record below the
// high watermark must be in the final log, at its offset. This also finds lost records that
// acked-records cannot report, because no client had an acknowledgement for them.
type phantomRead struct {
	violations
	given     map[partition]bool // partitions that consumers read records of
	throttled map[lane]waits
	times     sendTimes // of the partition that is judged
	deleted   deletions // the same

	records, unknown, retired int64
}

func newPhantomRead(s *shared) *phantomRead {
	return &phantomRead{violations: violations{shared: s, id: PhantomRead}, given: map[partition]bool{}, throttled: map[lane]waits{}}
}

func (c *phantomRead) Operation(op *history.Operation) {
	f := op.Consume
	if f == nil || f.StaleEpoch {
		return
	}
	c.corrupt(op)
	if op.Throttle > 0 {
		l := lane{op.Client, op.Node}
		c.throttled[l] = append(c.throttled[l], window{op.Invoke, op.Complete + op.Throttle})
	}
	if gave(op) {
		c.given[partition{Topic: f.Topic, Number: f.Partition}] = true
	}
}

// gave reports whether a fetch returned records.
func gave(op *history.Operation) bool { return op.Outcome == history.OK && len(op.Consume.Spans) > 0 }

// finalLog is what one replica held in the end, in and around a stretch of offsets: spans sorted by
// offset, and how far the replica was read.
type finalLog struct {
	spans []history.Span
	next  int64
	end   bool
	gone  int64 // below it, records may have been deleted by retention
	near  int   // the span that a consumer will most likely read next
}

func (c *shared) finalLogs(p partition, of stretchOf) []finalLog {
	var out []finalLog
	for _, r := range c.Drains().Replicas(p) {
		out = append(out, c.finalLog(r, of, nil))
	}
	return out
}

// finalLog reads the spans into buf, if they fit.
func (c *shared) finalLog(r replica, of stretchOf, buf []history.Span) finalLog {
	l := finalLog{spans: buf[:0], gone: c.kept.gone(r)}
	l.next, l.end = c.Drains().Read(r)
	var piece spanBuffer
	for _, x := range c.Drains().Pieces(r) {
		if x.Holds.From < of.To && x.Holds.To > of.From {
			l.spans = append(l.spans, x.Spans(&piece)...)
		}
	}
	byOffset := func(a, b history.Span) int { return cmp.Compare(a.Offset, b.Offset) }
	if !slices.IsSortedFunc(l.spans, byOffset) {
		slices.SortStableFunc(l.spans, byOffset)
	}
	return l
}

// replicaLogs are the final logs around a stretch of offsets. One replica that holds a record is
// enough, so the others are read only if the first lacks one.
type replicaLogs struct {
	first finalLog
	all   func() []finalLog
}

func (c *phantomRead) replicaLogs(p partition, of stretchOf, buf []history.Span) *replicaLogs {
	logs := &replicaLogs{all: sync.OnceValue(func() []finalLog { return c.finalLogs(p, of) })}
	if replicas := c.Drains().Replicas(p); len(replicas) > 0 {
		logs.first = c.finalLog(replicas[0], of, buf)
	}
	return logs
}

// holds reports whether one span of the log, and no other, has the records of s below a limit.
func (l *finalLog) holds(s history.Span, limit int64) bool {
	i := l.near
	if i >= len(l.spans) || l.spans[i].Offset != s.Offset {
		i = sort.Search(len(l.spans), func(i int) bool { return l.spans[i].Offset > s.Offset }) - 1
	}
	l.near = i + 1
	if i < 0 || i > 0 && l.spans[i-1].Offset == s.Offset || i+1 < len(l.spans) && l.spans[i+1].Offset < limit {
		return false
	}
	x := &l.spans[i]
	return limit <= min(l.next, x.Offset+int64(x.Count)) &&
		x.Producer == s.Producer && x.Incarnation == s.Incarnation && x.Seq+uint64(s.Offset-x.Offset) == s.Seq
}

// at compares a log with the span s from an offset on. It returns what is true of the next count
// records: whether the log holds the same ones (same), whether it is known what it holds (known),
// and whether retention may have deleted them (retired).
func (l *finalLog) at(offset int64, s history.Span) (same, known, retired bool, count int64) {
	rest := s.Offset + int64(s.Count) - offset
	if offset >= l.next {
		if offset < l.gone {
			return false, false, true, min(rest, l.gone-offset)
		}
		return false, l.end, false, rest
	}
	rest = min(rest, l.next-offset)
	i, exact := slices.BinarySearchFunc(l.spans, offset, func(x history.Span, at int64) int { return cmp.Compare(x.Offset, at) })
	if !exact && i > 0 {
		if x := l.spans[i-1]; offset < x.Offset+int64(x.Count) {
			i--
			exact = true
		}
	}
	if !exact { // no record, or an invalid one
		if i < len(l.spans) {
			rest = min(rest, l.spans[i].Offset-offset)
		}
		if offset < l.gone {
			return false, false, true, min(rest, l.gone-offset)
		}
		return false, true, false, rest
	}
	x := l.spans[i]
	rest = min(rest, x.Offset+int64(x.Count)-offset)
	same = x.Producer == s.Producer && x.Incarnation == s.Incarnation && x.Seq+uint64(offset-x.Offset) == s.Seq+uint64(offset-s.Offset)
	return same, true, false, rest
}

// audit compares one span that a consumer read with the final logs.
func (c *phantomRead) audit(t *operationLog, i int, op *history.Operation, s history.Span, replicas *replicaLogs) {
	limit := s.Offset + int64(s.Count)
	if high := op.Consume.High; high >= 0 {
		limit = min(limit, high) // records above the high watermark may go away
	}
	if limit <= s.Offset {
		return
	}
	if replicas.first.holds(s, limit) {
		c.records += limit - s.Offset
		return
	}
	logs := replicas.all()
	var begin, count int64 // the wrong records found in a row
	var isAbove bool
	tell := func() {
		if count > 0 {
			c.gone(t, i, op, s, begin, count, isAbove)
		}
		count = 0
	}
	for offset := s.Offset; offset < limit; {
		step := limit - offset
		found, known, above, all := false, true, true, len(logs) > 0
		for i := range logs {
			same, knows, retired, count := logs[i].at(offset, s)
			step = min(step, count)
			found, known = found || same, known && (knows || retired)
			above = above && offset >= logs[i].next
			all = all && retired
		}
		c.records += step
		if all {
			c.retired += step
			c.deleted.add(step, op.Complete)
			found = true
		}
		wrong := !found && known && len(logs) > 0
		if !wrong || above != isAbove {
			tell()
		}
		switch {
		case wrong:
			if count == 0 {
				begin, isAbove = offset, above
			}
			count += step
		case !found: // a replica that was not read so far may hold it
			c.unknown += step
		}
		offset += step
	}
	tell()
}

func (c *phantomRead) gone(t *operationLog, i int, op *history.Operation, s history.Span, offset, count int64, above bool) {
	kind, what := KindReadChanged, "the final log has something else there"
	if above {
		kind, what = KindReadGone, "every replica ends below it"
	}
	p := partition{Topic: op.Consume.Topic, Number: op.Consume.Partition}
	seq := s.Seq + uint64(offset-s.Offset)
	last := recordID{producer{s.Producer, s.Incarnation}, seq + uint64(count) - 1}
	found := anomaly{Violation: Violation{Kind: kind, Facts: about(p)}, written: min(op.Complete, c.times.record(last, never)), count: count}
	if c.excusedAgain(found) || c.counted(kind) {
		return
	}
	op = t.At(i)
	facts := c.answerTo(op).span(offset, count).sentBy(producer{s.Producer, s.Incarnation}, seq, seq+uint64(count)-1)
	found.Violation = shownBy(kind, []int32{op.Node}, facts,
		fmt.Sprintf("%s read %s of %s from offset %d on (producer %d, sequence %d) below the high watermark %d, and %s",
			op.Client, plural(count, "record"), p, offset, s.Producer, seq, op.Consume.High, what), op)
	c.suspect(found)
}

// fetchesAtATime is how many fetches are compared with the final logs together. Consumers read on
// from where they were, so these fetches lie close to each other.
const fetchesAtATime = 4096

// partition compares what consumers read of one partition. If the final log waits in the temporary
// file, it reads only what the next fetches need.
func (c *phantomRead) partition(p partition) {
	t := c.Operations().Fetches(p)
	if !c.Spilled() {
		logs := c.replicaLogs(p, everywhere, nil)
		for i, op := range t.All() {
			c.fetch(t, i, op, logs)
		}
		return
	}
	atATime := c.fetchesAtOnce
	var parts []stretchOf
	for i, op := range t.All() {
		if i%atATime == 0 {
			parts = append(parts, nothing)
		}
		if gave(op) {
			for _, s := range op.Consume.Spans {
				parts[len(parts)-1].Cover(s.Offset, s.Offset+int64(s.Count))
			}
		}
	}
	logs := &replicaLogs{}
	for i, op := range t.All() {
		if i%atATime == 0 {
			logs = c.replicaLogs(p, parts[i/atATime], logs.first.spans)
		}
		c.fetch(t, i, op, logs)
	}
}

func (c *phantomRead) fetch(t *operationLog, i int, op *history.Operation, logs *replicaLogs) {
	if gave(op) {
		for _, s := range op.Consume.Spans {
			c.audit(t, i, op, s, logs)
		}
	}
}

func (c *phantomRead) Finish() Verdict {
	parts := c.Operations().Fetched()
	c.kept.judge()
	unclaimed := c.unclaimed(parts)
	for _, p := range parts {
		c.times, c.deleted = sendTimes{sent: c.Operations().Sends(p)}, deletions{}
		c.partition(p)
		c.reportDeleted(c.deleted, KindReadGone, p, "consumed record")
		c.skipped(p)
	}
	c.times = sendTimes{}
	stuck := c.stuck()
	missing := slices.Clone(stuck)
	if c.unknown > 0 {
		missing = append(missing, plural(c.unknown, "record")+" that consumers read, but not every replica was read back there")
		missing = append(missing, c.shortfalls()...)
	}
	holds := fmt.Sprintf("all of %s are in the final log", givenRecords(c.records-c.retired))
	if unclaimed != "" && !c.readAfterLosses(parts) {
		missing = append(missing, unclaimed)
	}
	v := c.verdict(c.records, "records read by consumers", holds, missing)
	switch {
	case v.Outcome == Violated, len(stuck) > 0:
	case c.run.Contract.Unclean:
		v.Outcome, v.Reason = NotApplicable, "unclean elections were allowed: records that were read may be lost"
	case len(c.given) == 0:
		v.Outcome, v.Reason = NotApplicable, "no consumer read a record during the run"
	case v.Outcome == Holds && c.records == c.retired:
		v.Outcome, v.Reason = NotApplicable, "all that consumers read was deleted by retention, or above the high watermark"
	}
	return v
}

// readAfterLosses reports whether consumers read anything that no loss of a log could excuse.
func (c *phantomRead) readAfterLosses(parts []partition) bool {
	for _, p := range parts {
		for _, op := range c.Operations().Fetches(p).All() {
			if gave(op) && op.Invoke > c.exempt()[p].until {
				return true
			}
		}
	}
	return false
}

func givenRecords(n int64) string { return plural(n, "record") + " that consumers read" }
