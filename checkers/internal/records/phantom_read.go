package records

import (
	"fmt"
	"slices"
	"sync"

	"soak/checkers/internal/judge"
	"soak/history"
)

// PhantomReadID is the id in verdicts.
const PhantomReadID = "phantom-read"

// PhantomRead is a line of the table of checkers.
var PhantomRead = &judge.Entry{
	Info: judge.Info{
		ID: PhantomReadID, Family: familyRecords,
		Short: "records that were read do not vanish",
		What:  "consumers get the same records, at the same offsets, as the log has at the end of the run; no record is skipped or corrupt",
	},
	Kinds: judge.Kinds{
		judge.KindReadSkipped: "partition offsets",
		KindReadCorrupt:       "partition",
		judge.KindReadGone:    "partition offsets records producer",
		judge.KindReadChanged: "partition offsets records producer",
	},
	Aside: true,
	New:   newPhantomRead,
}

// phantomRead compares what consumers read during the run with the final log. A record below the
// high watermark must be in the final log, at its offset. This also finds lost records that
// acked-records cannot report, because no client had an acknowledgement for them.
type phantomRead struct {
	judge.Base
	given     map[judge.Partition]bool // partitions that consumers read records of
	throttled map[judge.Lane]judge.Waits
	times     judge.SendTimes                               // of the partition that is judged
	deleted   judge.Deletions                               // the same
	trail     trail                                         // the same
	ends      map[judge.Partition]map[string]judge.Position // by consumer

	records, unknown, retired int64
}

func newPhantomRead(b judge.Base) judge.Checker {
	return &phantomRead{Base: b, given: map[judge.Partition]bool{}, throttled: map[judge.Lane]judge.Waits{}}
}

func (c *phantomRead) Operation(op *history.Operation) {
	f := op.Consume
	if f == nil || f.StaleEpoch {
		return
	}
	c.corrupt(op)
	if op.Throttle > 0 {
		l := judge.Lane{Client: op.Client, Node: op.Node}
		c.throttled[l] = append(c.throttled[l], judge.Window{From: op.Invoke, To: op.Complete + op.Throttle})
	}
	if judge.GaveRecords(op) {
		c.given[judge.Partition{Topic: f.Topic, Partition: f.Partition}] = true
	}
}

// replicaLogs are the final logs around a stretch of offsets. One replica that holds a record is
// enough, so the others are read only if the first lacks one.
type replicaLogs struct {
	first judge.FinalLog
	all   func() []judge.FinalLog
}

func (c *phantomRead) replicaLogs(p judge.Partition, of judge.Offsets, buf []history.Span) *replicaLogs {
	logs := &replicaLogs{all: sync.OnceValue(func() []judge.FinalLog { return c.FinalLogs(p, of) })}
	if replicas := c.Drains().Replicas(p); len(replicas) > 0 {
		logs.first = c.FinalLog(replicas[0], of, buf)
	}
	return logs
}

// audit compares one span that a consumer read with the final logs.
func (c *phantomRead) audit(t *judge.OperationLog, i int, op *history.Operation, s history.Span, replicas *replicaLogs) {
	limit := s.Offset + int64(s.Count)
	if high := op.Consume.High; high >= 0 {
		limit = min(limit, high) // records above the high watermark may go away
	}
	if limit <= s.Offset {
		return
	}
	if replicas.first.Holds(s, limit) {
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
			same, knows, retired, count := logs[i].At(offset, s)
			step = min(step, count)
			found, known = found || same, known && (knows || retired)
			above = above && offset >= logs[i].Next
			all = all && retired
		}
		c.records += step
		if all {
			c.retired += step
			c.deleted.Add(step, op.Complete)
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

func (c *phantomRead) gone(t *judge.OperationLog, i int, op *history.Operation, s history.Span, offset, count int64, above bool) {
	kind, what := judge.KindReadChanged, "the final log has something else there"
	if above {
		kind, what = judge.KindReadGone, "every replica ends below it"
	}
	p := judge.Partition{Topic: op.Consume.Topic, Partition: op.Consume.Partition}
	seq := s.Seq + uint64(offset-s.Offset)
	last := judge.RecordID{Sender: judge.Sender{ID: s.Producer, Incarnation: s.Incarnation}, Seq: seq + uint64(count) - 1}
	found := judge.Anomaly{Violation: judge.Violation{Kind: kind, Facts: judge.About(p)}, Written: min(op.Complete, c.times.Record(last, judge.Never)), Count: count}
	if c.ExcusedAgain(found) || c.Counted(kind) {
		return
	}
	op = t.At(i)
	facts := c.AnswerTo(op).Span(offset, count).SentBy(judge.Sender{ID: s.Producer, Incarnation: s.Incarnation}.Sequences(seq, seq+uint64(count)-1))
	found.Violation = judge.ShownBy(kind, []int32{op.Node}, facts,
		fmt.Sprintf("%s read %s of %s from offset %d on (producer %d, sequence %d) below the high watermark %d, and %s",
			op.Client, judge.Plural(count, "record"), p, offset, s.Producer, seq, op.Consume.High, what), op)
	c.Suspect(found)
}

// partition compares what consumers read of one partition. If the final log waits in the temporary
// file, it reads only what the next fetches need.
func (c *phantomRead) partition(p judge.Partition) {
	t := c.Operations().Fetches(p)
	if !c.Spilled() {
		logs := c.replicaLogs(p, judge.AllOffsets, nil)
		for i, op := range t.All() {
			c.fetch(t, i, op, logs)
		}
		return
	}
	atATime := c.FetchesAtOnce
	var parts []judge.Offsets
	for i, op := range t.All() {
		if i%atATime == 0 {
			parts = append(parts, judge.NoOffsets)
		}
		if judge.GaveRecords(op) {
			for _, s := range op.Consume.Spans {
				parts[len(parts)-1].Cover(s.Offset, s.Offset+int64(s.Count))
			}
		}
	}
	logs := &replicaLogs{}
	for i, op := range t.All() {
		if i%atATime == 0 {
			logs = c.replicaLogs(p, parts[i/atATime], logs.first.Spans)
		}
		c.fetch(t, i, op, logs)
	}
}

func (c *phantomRead) fetch(t *judge.OperationLog, i int, op *history.Operation, logs *replicaLogs) {
	c.trail.follow(i, op)
	if judge.GaveRecords(op) {
		for _, s := range op.Consume.Spans {
			c.audit(t, i, op, s, logs)
		}
	}
}

func (c *phantomRead) Finish() judge.Verdict {
	parts := c.Operations().Fetched()
	c.Retention.Judge()
	unclaimed := c.Unclaimed(parts)
	c.ends = map[judge.Partition]map[string]judge.Position{}
	for _, p := range parts {
		c.ends[p] = map[string]judge.Position{}
		c.trail = trail{refused: map[string]skip{}, positions: c.ends[p]}
		c.times, c.deleted = judge.SendTimes{Sent: c.Operations().Sends(p)}, judge.Deletions{}
		c.partition(p)
		c.ReportDeleted(c.deleted, judge.KindReadGone, p, "consumed record")
		c.skipped(p)
	}
	c.times = judge.SendTimes{}
	stuck := c.stuck()
	missing := slices.Clone(stuck)
	if c.unknown > 0 {
		missing = append(missing, judge.Plural(c.unknown, "record")+" that consumers read, but not every replica was read back there")
		missing = append(missing, c.Shortfalls()...)
	}
	holds := fmt.Sprintf("all of %s are in the final log", givenRecords(c.records-c.retired))
	if unclaimed != "" && !c.readAfterLosses(parts) {
		missing = append(missing, unclaimed)
	}
	v := c.Verdict(c.records, "records read by consumers", holds, missing)
	switch {
	case v.Outcome == judge.Violated, len(stuck) > 0:
	case c.Run.Contract.Unclean:
		v.Outcome, v.Reason = judge.NotApplicable, "unclean elections were allowed: records that were read may be lost"
	case len(c.given) == 0:
		v = c.TooLittle(v, "consume", "no consumer read a record during the run")
	case v.Outcome == judge.Holds && c.records == c.retired:
		v.Outcome, v.Reason = judge.NotApplicable, "all that consumers read was deleted by retention, or above the high watermark"
	}
	return v
}

// readAfterLosses reports whether consumers read anything that no loss of a log could excuse.
func (c *phantomRead) readAfterLosses(parts []judge.Partition) bool {
	for _, p := range parts {
		for _, op := range c.Operations().Fetches(p).All() {
			if judge.GaveRecords(op) && op.Invoke > c.Exempt()[p].Until {
				return true
			}
		}
	}
	return false
}

func givenRecords(n int64) string { return judge.Plural(n, "record") + " that consumers read" }
