package records

import (
	"cmp"
	"fmt"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Kinds of violation of phantom-read that only consumers see. The final read asks as a debugging
// replica, so a broker may answer it correctly and consumers wrongly. Nothing excuses this one.
const (
	KindReadCorrupt = "read-corrupt" // a consumer got a wrong checksum, a foreign record, or bytes that are no batch
)

// corrupt reports a fetch with invalid contents. No fault and no election excuses that.
func (c *phantomRead) corrupt(op *history.Operation) {
	f := op.Consume
	var what string
	switch {
	case len(f.Bad) > 0:
		what = fmt.Sprintf("%s, the first at offset %d (%s)", judge.Plural(int64(len(f.Bad)), "invalid record"), f.Bad[0].Offset, f.Bad[0].Why)
	case op.Outcome == history.Failed && f.High >= 0: // an error code would have left High unknown
		what = "bytes that are no record batch: " + op.Error
	default:
		return
	}
	if !c.Counted(KindReadCorrupt) {
		facts := c.AnswerTo(op)
		if n := len(f.Bad); n > 0 {
			facts = facts.At(f.Bad[0].Offset, f.Bad[n-1].Offset)
			facts.Records = int64(n)
		}
		c.Report(KindReadCorrupt, []int32{op.Node}, facts,
			fmt.Sprintf("%s fetched %s from %s, and got %s", op.Client, judge.Partition{Topic: f.Topic, Partition: f.Partition}, judge.NodeName(op.Node), what), op)
	}
}

// skip is a range of offsets that a consumer passed without getting a record.
type skip struct {
	judge.Offsets
	fetch int   // number in the operation log
	since int64 // when the consumer first asked for them
}

// trail follows the consumers of one partition through their fetches.
type trail struct {
	skips     []skip
	refused   map[string]skip // by consumer: a refusal may move it to an alleged log start
	positions map[string]judge.Position
}

func (t *trail) follow(i int, op *history.Operation) {
	t.move(op)
	f := op.Consume
	next, since := f.From, op.Invoke
	if at, was := t.refused[op.Client]; was {
		next, since = min(next, at.From), at.since
	}
	if op.Outcome != history.OK {
		t.refused[op.Client] = skip{Offsets: judge.Offsets{From: next}, since: since}
		return
	}
	delete(t.refused, op.Client)
	if len(f.Bad) > 0 {
		return // reported as corrupt
	}
	pass := func(to int64) {
		if to = min(to, f.To); next < to {
			t.skips = append(t.skips, skip{judge.Offsets{From: next, To: to}, i, since})
		}
	}
	for _, s := range f.Spans {
		pass(s.Offset)
		next = s.Offset + int64(s.Count)
	}
	pass(f.To)
}

// skipped reports skips over records of the final log. Other offsets may be empty by design:
// retention, compaction and the markers of transactions leave such.
func (c *phantomRead) skipped(p judge.Partition) {
	var deleted int64
	for _, r := range c.Drains().Replicas(p) {
		deleted = max(deleted, c.Retention.Gone(r))
	}
	t := c.Operations().Fetches(p)
	for skips := range slices.Chunk(c.trail.skips, judge.FetchesAtATime) {
		around := judge.NoOffsets
		for _, s := range skips {
			around.Cover(s.From, s.To)
		}
		logs := c.FinalLogs(p, around)
		for _, s := range skips {
			s.From = max(s.From, deleted)
			if !slices.ContainsFunc(logs, func(l judge.FinalLog) bool { return l.HoldsAny(s.Offsets) }) || c.Counted(judge.KindReadSkipped) {
				continue
			}
			op := t.At(s.fetch)
			v := judge.ShownBy(judge.KindReadSkipped, []int32{op.Node}, c.AnswerTo(op).At(s.From, s.To-1),
				fmt.Sprintf("%s let %s skip the offsets %d to %d of %s, where the final log has records",
					judge.NodeName(op.Node), cmp.Or(op.Client, "a consumer"), s.From, s.To-1, p), op)
			c.Suspect(judge.Anomaly{Violation: v, Written: s.since})
		}
	}
}
