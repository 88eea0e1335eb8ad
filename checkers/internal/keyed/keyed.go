// Package keyed judges the workload keyed: compaction, DeleteRecords, and look-ups of offsets.
//
// Committed offsets never change. So all acknowledgements and reads together give one log for each
// partition (log.go), with which each response is compared afterwards (reads.go, lookups.go).
//
// Package checkers lists its entry in the table. It must not import another family.
package keyed

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/kafka/state"
)

// KeyedLogsID is the id in verdicts.
const KeyedLogsID = "keyed-logs"

// Kinds of violation that nothing excuses.
const (
	kindCorrupt     = "key-corrupt"      // a record is not as it was written
	kindAccepted    = "invalid-accepted" // the log has a batch that had to be refused
	kindUncommitted = "key-uncommitted"  // a fetch returns a record beyond its high watermark or last stable offset (reference broker only)
	kindOldEpoch    = "old-epoch-served" // a node responds for a leader epoch that it knows to be over
	kindNotHeld     = "fetch-not-held"   // a fetch that should wait returns empty at once (reference broker only)
	kindNotWoken    = "fetch-not-woken"  // a fetch keeps waiting although a record has arrived (reference broker only)
)

const located = "at_fault partition"

// Reads and look-ups are kept until the end, when the log is known. Past mostKept, only the final
// ones are: the rest of the memory grows with the writes alone.
const (
	mostKept     = 256 << 20 // bytes
	responseSize = 400
	recordSize   = 64
)

// KeyedLogs is a line of the table of checkers.
var KeyedLogs = &judge.Entry{
	Info: judge.Info{
		ID: KeyedLogsID, Family: KeyedLogsID,
		Short: "compaction keeps each key's last value",
		What:  "compaction keeps each key's last value, DeleteRecords removes what it was asked to and no more, and look-ups of offsets agree with the log",
	},
	Needs: &judge.Evidence{
		Lack:    "no topic is compacted on a cluster that Soak did not start",
		Profile: func(*history.Run) bool { return true }, Records: []history.PayloadKind{history.KindKeyedTopic},
	},
	Kinds: judge.Kinds{
		judge.KindKeyLost: located, judge.KindKeyRevived: located, judge.KindKeyForked: located, judge.KindKeyDuplicate: located,
		judge.KindKeyPhantom: located, judge.KindKeyAborted: located, judge.KindDeletedBack: located, judge.KindOffsetWrong: located,
		judge.KindTimeMissed: located, judge.KindProducerForgotten: located, judge.KindFetchStuck: located,
		kindCorrupt: located, kindAccepted: located, kindUncommitted: located, kindOldEpoch: located, kindNotHeld: located,
		judge.KindValidRefused: located, kindNotWoken: located + " bound took", judge.KindKeyHanging: located + " bound took", judge.KindNeverCompacted: located + " bound took",
	},
	Logs: []string{judge.TransactionsLog},
	New: func(b judge.Base) judge.Checker {
		return &keyedLogs{Base: b, room: mostKept, enforced: map[string]bool{}, logs: map[judge.Partition]*log{}, ends: map[uint32]*history.Operation{}}
	},
}

type keyedLogs struct {
	judge.Base
	creation *history.Operation
	topic    *history.KeyedTopicOp
	logs     map[judge.Partition]*log
	ends     map[uint32]*history.Operation // by transaction
	visible  map[uint32]bool               // transactions of which read_committed gave a record
	enforced map[string]bool               // the flaws for which a batch was refused

	traits judge.Traits
	clocks bool // no fault has changed a clock

	room                            int // what is left of mostKept
	responses, compacted, deletions int64

	// What was not judged.
	dropped, unscanned, epochEnds int64
	unjudged                      []string
}

// keeps reports whether there is room for a response.
func (c *keyedLogs) keeps(records int) bool {
	if c.room <= 0 {
		c.dropped++
		return false
	}
	c.room -= responseSize + records*recordSize
	return true
}

// Operation implements Checker.
func (c *keyedLogs) Operation(op *history.Operation) {
	if op.Tagged == nil {
		return
	}
	switch p := op.Payload().(type) {
	case *history.KeyedTopicOp:
		c.creation, c.topic = op, p
	case *history.KeyedEndOp:
		c.ends[p.Txn] = op
	case *history.KeyedWriteOp:
		l := c.logOf(p.TopicPartition)
		l.writes = append(l.writes, write{op, p})
		if callsInvalid(p.Code) {
			c.enforced[p.Invalid] = true
		}
	case *history.KeyedReadOp:
		if l := c.logOf(p.TopicPartition); p.Pass > 0 || c.keeps(len(p.Records)) {
			l.reads = append(l.reads, read{op, p})
		}
	case *history.KeyedLookupOp:
		if l := c.logOf(p.TopicPartition); p.Final || p.Lookup == history.LookupDelete || c.keeps(len(p.Producers)) {
			l.lookups = append(l.lookups, lookup{op, p})
		}
	}
}

func (c *keyedLogs) logOf(p history.TopicPartition) *log {
	if c.logs[p] == nil {
		c.logs[p] = &log{c: c, p: p, batches: map[uint32]*batch{}, at: map[int64]*entry{}, byKey: map[int32]*key{}, reported: map[finding]bool{}}
	}
	return c.logs[p]
}

// Finish implements Checker.
func (c *keyedLogs) Finish() judge.Verdict {
	c.traits, c.clocks, c.visible = c.Traits(), c.MayTrustClocks(), map[uint32]bool{}
	var logs []*log
	if c.topic != nil {
		for _, p := range slices.SortedFunc(maps.Keys(c.logs), state.ComparePartitions) {
			logs = append(logs, c.logs[p])
		}
	}
	for _, l := range logs { // what one partition shows of a transaction holds for all
		l.admit()
		l.build()
	}
	var missing []string
	var records int64
	for _, l := range logs {
		l.judgeWrites()
		l.judgeReads()
		l.judgeLookups()
		records += int64(len(l.entries))
		if len(l.entries) > 0 && !slices.ContainsFunc(l.reads, func(r read) bool { return r.Pass > 0 && !r.Replica }) {
			missing = append(missing, fmt.Sprintf("%s was not read to its end", l.p))
		}
	}
	c.EarliestFirst()
	holds := fmt.Sprintf("all responses agreed with %s, of which compaction removed %d, and with %s",
		judge.Plural(records, "record"), c.compacted, judge.Plural(c.deletions, "deletion"))
	v := c.Verdict(c.responses, "responses", holds, missing)
	if v.Outcome == judge.Holds && records == 0 {
		v = c.TooLittle(v, "keyed", "not enough data: no record with a key was acknowledged or read")
	}
	if gaps := c.gaps(); v.Outcome == judge.Holds && len(gaps) > 0 {
		v.Reason += "; not judged: " + strings.Join(gaps, "; ")
	}
	return v
}

// gaps are what a verdict that holds says nothing about.
func (c *keyedLogs) gaps() (all []string) {
	if c.topic != nil && c.topic.Compact && c.compacted == 0 {
		all = append(all, "compaction, of which the final read saw nothing")
	}
	if c.unscanned > 0 {
		all = append(all, judge.Plural(c.unscanned, "replica")+" whose final read did not reach the end")
	}
	if c.epochEnds > 0 {
		all = append(all, judge.Plural(c.epochEnds, "response")+" to OffsetForLeaderEpoch, beyond what the records show")
	}
	if c.dropped > 0 {
		all = append(all, fmt.Sprintf("%s after the first %d MiB", judge.Plural(c.dropped, "response"), mostKept>>20))
	}
	if len(c.unjudged) > 0 {
		all = append(all, judge.Listed(c.unjudged))
	}
	return all
}

// finding is what is reported once.
type finding struct {
	kind   string
	offset int64
}

// anomaly is a wrong response, the last of the operations. It rests on the others, which may be
// nil. It has no end: a log that is lost later uses its offsets again, and so seems to contradict
// earlier responses.
func (l *log) anomaly(kind string, offset int64, what string, by ...*history.Operation) judge.Anomaly {
	by = slices.Compact(slices.DeleteFunc(by, func(op *history.Operation) bool { return op == nil }))
	op, since := by[len(by)-1], by[0].Invoke
	for _, earlier := range by {
		since = min(since, earlier.Invoke)
	}
	v := judge.Violation{
		Kind: kind, Nodes: []int32{op.Node}, Facts: judge.About(l.p).At(offset, offset).By(op.Node),
		Sentence: fmt.Sprintf("%s on %s %s", l.p, judge.NodeName(op.Node), what),
	}
	return judge.Anomaly{Violation: judge.Evidenced(v, by...), Written: since, During: judge.Window{From: since, To: judge.Never}}
}

// report leaves out what was reported of the same offset, unless that was excused.
func (l *log) report(a judge.Anomaly) {
	f := finding{a.Kind, -1}
	if a.Facts.Offsets != nil {
		f.offset = a.Facts.Offsets.First
	}
	if !l.reported[f] {
		l.reported[f] = l.c.Unexcused(a)
		l.c.Suspect(a)
	}
}

func (l *log) accuse(kind string, offset int64, what string, by ...*history.Operation) {
	l.report(l.anomaly(kind, offset, what, by...))
}

func (l *log) grounds(e judge.Excuse, a judge.Anomaly, why string) judge.Grounds {
	return judge.Grounds{Excuse: e, Place: l.p.String(), Window: a.During, Why: why}
}
