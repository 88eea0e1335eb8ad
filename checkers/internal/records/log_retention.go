package records

import (
	"fmt"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

const kindStartBeyondHigh = "start-beyond-high" // a leader's earliest offset is above its latest: it deleted records that were not committed

// LogRetention is a line of the table of checkers.
var LogRetention = &judge.Entry{
	Info: judge.Info{
		ID: "log-retention", Family: "log-retention",
		Short: "retention deletes only what has expired",
		What:  "retention deletes expired records, but never unexpired records, records above the high watermark, or records of a topic with cleanup.policy=compact",
	},
	Needs: judge.OwnTopics(history.KindLogRange),
	Kinds: judge.Kinds{kindStartBeyondHigh: "at_fault partition", judge.KindDeletedEarly: "at_fault partition", judge.KindExpiredKept: "at_fault partition bound"},
	New:   func(b judge.Base) judge.Checker { return &logRetention{Base: b, logs: map[judge.Partition]*agedLog{}} },
}

type logRetention struct {
	judge.Base
	logs             map[judge.Partition]*agedLog
	ranges, advances int64
	stalls           []*standingStart
}

// agedLog is one partition.
type agedLog struct {
	writes []*history.Operation // that no log start has passed yet, ascending
	start  int64
	beyond bool           // the last range was reported
	stall  *standingStart // nil: no expired record was seen to wait
}

// standingStart is a time in which one leader showed the same log start, below an expired record.
type standingStart struct {
	at                 judge.Partition
	write, first, last *history.Operation
}

func aged(op *history.Operation) *history.AgedWriteOp { return op.Payload().(*history.AgedWriteOp) }

func (c *logRetention) log(at history.TopicPartition) (judge.Partition, *agedLog) {
	if c.logs[at] == nil {
		c.logs[at] = new(agedLog)
	}
	return at, c.logs[at]
}

// Operation implements Checker.
func (c *logRetention) Operation(op *history.Operation) {
	if op.Tagged == nil || op.Outcome != history.OK {
		return
	}
	switch p := op.Payload().(type) {
	case *history.AgedWriteOp:
		_, l := c.log(p.TopicPartition)
		l.writes = append(l.writes, op)
	case *history.LogRangeOp:
		c.see(op, p)
	}
}

func (c *logRetention) see(op *history.Operation, r *history.LogRangeOp) {
	c.ranges++
	at, l := c.log(r.TopicPartition)
	if r.Start > r.High && !l.beyond {
		c.Suspect(retentionAnomaly(kindStartBeyondHigh, at, fmt.Sprintf("gives %d as the earliest offset, and then %d as the latest", r.Start, r.High), op))
	}
	l.beyond = r.Start > r.High
	var deleted *history.Operation // the youngest
	for len(l.writes) > 0 && aged(l.writes[0]).Offset < r.Start {
		deleted, l.writes = l.writes[0], l.writes[1:]
	}
	if why := mustStay(deleted, op.Complete); why != "" {
		c.Suspect(retentionAnomaly(judge.KindDeletedEarly, at, fmt.Sprintf("starts the log at offset %d, after the record at offset %d, %s", r.Start, aged(deleted).Offset, why), deleted, op))
	}
	if r.Start > l.start {
		l.start, l.stall = r.Start, nil
		c.advances++
	}
	switch {
	case l.stall != nil && l.stall.first.Node == op.Node:
		l.stall.last = op
	case c.oldestIsDue(l):
		l.stall = &standingStart{at, l.writes[0], op, op}
		c.stalls = append(c.stalls, l.stall)
	}
}

// oldestIsDue reports whether retention must delete a log's oldest record. A limit of size takes
// only closed segments, and only an exact server must close one after segment.ms.
func (c *logRetention) oldestIsDue(l *agedLog) bool {
	if len(l.writes) == 0 {
		return false
	}
	fate := aged(l.writes[0]).Fate
	return fate == history.AgingExpired || fate == history.AgingSurplus && len(l.writes) > 2 && c.Traits().Exact
}

// mustStay says why retention may not have deleted a record by a time; "" if it may.
func mustStay(write *history.Operation, by int64) string {
	switch {
	case write == nil:
	case aged(write).Fate == history.AgingCompacted:
		return "the only one of its key in a topic with cleanup.policy=compact"
	case aged(write).Fate == history.AgingYoung && by-write.Invoke < int64(history.AgingRetention/2): // clocks may jump by hours
		return fmt.Sprintf("which was %s old, with a retention of %s", time.Duration(by-write.Invoke).Round(time.Millisecond), history.AgingRetention)
	}
	return ""
}

func retentionAnomaly(kind string, at judge.Partition, did string, by ...*history.Operation) judge.Anomaly {
	node := by[len(by)-1].Node
	v := judge.Violation{Kind: kind, Nodes: []int32{node}, Facts: judge.About(at).By(node), Sentence: fmt.Sprintf("%s: %s %s", at, judge.NodeName(node), did)}
	return judge.Anomaly{Violation: judge.Evidenced(v, by...), Written: by[0].Invoke}
}

// judgeStalls counts only fault-free time: a write that waits for a follower keeps its segment.
func (c *logRetention) judgeStalls(bound time.Duration) {
	quiet := c.Quiet()
	for _, s := range c.stalls {
		for _, w := range quiet {
			if w = w.Within(judge.Window{From: s.first.Complete, To: s.last.Invoke}); w.Length() > int64(bound) {
				did := fmt.Sprintf("kept the %s record at offset %d for %s without a fault; the bound is %s",
					aged(s.write).Fate, aged(s.write).Offset, time.Duration(w.Length()).Round(time.Millisecond), bound)
				a := retentionAnomaly(judge.KindExpiredKept, s.at, did, s.write, s.first, s.last)
				a.During, a.Facts = w, a.Facts.Overdue(bound, w.Length())
				c.Suspect(a)
				break
			}
		}
	}
}

// Finish implements Checker.
func (c *logRetention) Finish() judge.Verdict {
	holds := fmt.Sprintf("%s took only expired, committed records", judge.Plural(c.advances, "deletion"))
	if bound := c.Traits().Bounds.Expiry; bound > 0 {
		c.judgeStalls(bound)
	} else {
		holds += "; not judged: how soon they come"
	}
	c.Settle()
	c.EarliestFirst()
	v := c.Verdict(c.ranges, "log ranges", holds, nil)
	if v.Outcome == judge.Holds && c.advances == 0 {
		v = c.TooLittle(v, "retention", "not enough data: retention deleted nothing during the run")
	}
	return v
}
