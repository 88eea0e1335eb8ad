package txn

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// ExactlyOnceID is the id in verdicts.
const ExactlyOnceID = "exactly-once"

// ExactlyOnce is a line of the table of checkers.
var ExactlyOnce = &judge.Entry{
	Info: judge.Info{
		ID: ExactlyOnceID, Family: familyTransactions,
		Short: "a pipeline copies each record once",
		What:  "a consume-transform-produce pipeline's output has each input record once if the record's offset is committed, and otherwise not at all",
	},
	Needs: judge.RecordsOf(history.KindTransaction, history.KindGroupEnd),
	Kinds: judge.Kinds{
		judge.KindCopiedTwice: "topic partition",
		judge.KindNotCopied:   "topic partition",
		judge.KindCopiedAhead: "topic partition",
	},
	Logs: []string{judge.OffsetsLog, judge.TransactionsLog},
	New:  newExactlyOnce,
}

// exactlyOnce compares a pipeline's committed output with its group's final offsets. How often the
// pipeline processed a record does not matter.
type exactlyOnce struct {
	txnChecker
	offsets finalOffsets
	copies  map[int32]*copies // by the number of the partition
	group   string
	input   string
	output  string
	others  bool // a group ran that is no pipeline's
	records int64
}

// copies are the input offsets that one partition of the output has.
type copies struct {
	once  []judge.Offsets // ascending and apart: a single one, unless records are missing
	twice []judge.Offsets
}

func newExactlyOnce(b judge.Base) judge.Checker {
	return &exactlyOnce{txnChecker: txnChecker{b}, copies: map[int32]*copies{}}
}

// Operation implements Checker.
func (c *exactlyOnce) Operation(op *history.Operation) {
	c.offsets.add(op)
	switch p := op.Payload().(type) {
	case *history.MemberOp:
		if c.others = c.others || !p.Pipeline; p.Pipeline {
			c.group = p.Group
		}
	case *history.TransactionOp:
		if p.Group == "" {
			return
		}
		c.group = p.Group
		if len(p.Writes) > 0 && len(p.Offsets) > 0 {
			c.input, c.output = p.Offsets[0].Topic, p.Writes[0].Topic
		}
	case *history.TxnReadOp:
		for _, s := range p.Spans {
			if p.Final && s.Source >= 0 {
				c.of(p.Partition).add(sources(s))
				c.records += int64(s.Count)
			}
		}
	}
}

func sources(s history.TxnSpan) judge.Offsets {
	return judge.Offsets{From: s.Source, To: s.Source + int64(s.Count)}
}

func (c *exactlyOnce) of(partition int32) *copies {
	if c.copies[partition] == nil {
		c.copies[partition] = new(copies)
	}
	return c.copies[partition]
}

func (c *copies) add(s judge.Offsets) {
	first, _ := slices.BinarySearchFunc(c.once, s.From, func(o judge.Offsets, at int64) int { return cmp.Compare(o.To, at) })
	end, merged := first, s
	for ; end < len(c.once) && c.once[end].From <= s.To; end++ {
		o := c.once[end]
		merged.Cover(o.From, o.To)
		both := judge.Offsets{From: max(o.From, s.From), To: min(o.To, s.To)}
		switch n := len(c.twice); {
		case !o.Touches(s):
		case n > 0 && c.twice[n-1].To == both.From:
			c.twice[n-1].To = both.To
		default:
			c.twice = append(c.twice, both)
		}
	}
	c.once = slices.Replace(c.once, first, end, merged)
}

// miscopy is input offsets that are not in the output as they should be.
type miscopy struct {
	kind string
	judge.Offsets
	in        history.TopicPartition // of the input
	committed int64
	copies    []sighting // the first two
	passedBy  *txn       // the transaction that committed the next offset above them
	passedTo  int64
	coveredAt int64 // when the first transaction began that may have committed past them all
}

// Finish implements Checker.
func (c *exactlyOnce) Finish() judge.Verdict {
	switch {
	case c.group == "" && c.others:
		return judge.Verdict{Checker: c.ID(), Outcome: judge.NotApplicable, Reason: "no pipeline ran"}
	case c.input == "":
		return c.verdict(0, "input records", "", []string{"the pipeline committed no record"})
	}
	for in := range c.offsets.offset {
		if in.group == c.group && in.Topic == c.input {
			c.of(in.Partition)
		}
	}
	var outputs []history.TopicPartition
	var found []*miscopy
	for _, n := range slices.Sorted(maps.Keys(c.copies)) {
		outputs = append(outputs, history.TopicPartition{Topic: c.output, Partition: n})
		found = append(found, c.miscopies(n)...)
	}
	for some := range slices.Chunk(found, judge.MaxViolations) {
		if len(c.Found) < judge.MaxViolations { // further ones are only counted
			c.trace(some)
		}
		for _, m := range some {
			c.accuse(m)
		}
	}
	missing := unreadOf(c.Shared, outputs)
	if c.offsets.fetch[c.group] == nil {
		missing = append(missing, unfetched(c.group))
	}
	if c.records == 0 {
		missing = append(missing, "the pipeline committed no record")
	}
	return c.verdict(c.records, "input records", fmt.Sprintf("each of %s is in the committed output once", judge.Plural(c.records, "input record")), missing)
}

func (c *exactlyOnce) miscopies(n int32) (out []*miscopy) {
	in, have := history.TopicPartition{Topic: c.input, Partition: n}, c.copies[n]
	committed := max(0, c.offsets.of(groupInput{c.group, in}))
	add := func(kind string, s judge.Offsets) {
		if s.From < s.To {
			out = append(out, &miscopy{kind: kind, Offsets: s, in: in, committed: committed})
		}
	}
	for _, s := range have.twice {
		add(judge.KindCopiedTwice, s)
	}
	if c.offsets.fetch[c.group] != nil {
		next := int64(0)
		for _, s := range append(have.once, judge.Offsets{From: math.MaxInt64, To: math.MaxInt64}) {
			if readWhole(c.Shared, history.TopicPartition{Topic: c.output, Partition: n}) {
				add(judge.KindNotCopied, judge.Offsets{From: next, To: min(s.From, committed)})
			}
			add(judge.KindCopiedAhead, judge.Offsets{From: max(s.From, committed), To: s.To})
			next = s.To
		}
	}
	return out
}

// logsAtFault finds grounds that the input did not have these records, or had others at their
// offsets, or that the output lost them.
func (c *exactlyOnce) logsAtFault(m *miscopy) (pleas []judge.Grounds) {
	if slices.Contains(c.LostRecords().Partitions, m.in.String()) {
		pleas = append(pleas, judge.Grounds{Excuse: judge.ExcuseInputLost, Place: m.in.String(), Why: fmt.Sprintf("the input %s lost records, so its copy cannot be judged", m.in)})
	}
	if m.kind != judge.KindNotCopied {
		return pleas
	}
	for _, r := range c.Drains().Replicas(m.in) {
		if slices.ContainsFunc(c.Drains().Pieces(r), func(p *judge.Piece) bool { return p.LogStart >= m.To }) {
			pleas = append(pleas, judge.Grounds{Excuse: judge.ExcuseRetention, Place: m.in.String(), Why: fmt.Sprintf("retention may have deleted records of %s before the pipeline read them", m.in)})
		}
	}
	return append(pleas, lostLog(c.Shared, judge.KindCommitLost, history.TopicPartition{Topic: c.output, Partition: m.in.Partition}, max(beforeAll, m.coveredAt))...)
}

// trace finds the transactions that copied the first record of each, or committed past it.
func (c *exactlyOnce) trace(found []*miscopy) {
	for t := range transactionsOf(c.Shared) {
		if t.op != nil && t.Group == "" {
			continue
		}
		for _, m := range found {
			m.consider(t)
		}
	}
}

func (m *miscopy) consider(t *txn) {
	for _, s := range t.final {
		if s.Source >= 0 && s.in.Partition == m.in.Partition && sources(s.TxnSpan).Holds(m.From) && len(m.copies) < 2 {
			m.copies = append(m.copies, s)
		}
	}
	if t.op == nil || t.Result == history.TxnAborted {
		return
	}
	for _, o := range t.Offsets {
		if o.Offset >= m.To && o.TopicPartition == m.in {
			m.coveredAt = min(cmp.Or(m.coveredAt, judge.Never), t.op.Invoke)
		}
		if o.Offset > m.From && o.TopicPartition == m.in && (m.passedBy == nil || cmp.Or(cmp.Compare(o.Offset, m.passedTo), cmp.Compare(m.passedBy.op.Invoke, t.op.Invoke)) < 0) {
			m.passedBy, m.passedTo = t, o.Offset
		}
	}
}

func (c *exactlyOnce) accuse(m *miscopy) {
	if c.Counted(m.kind) {
		return
	}
	f := txnFinding{kind: m.kind, facts: aboutPartition(m.in).Span(m.From, m.To-m.From), explained: byCommit, pleas: c.logsAtFault(m)}
	what := fmt.Sprintf("%s of %s (%s)", judge.Plural(m.To-m.From, "record"), m.in, offsetWords(m.From, m.To))
	slices.SortFunc(m.copies, func(a, b sighting) int { return cmp.Compare(a.Offset, b.Offset) })
	for _, s := range m.copies {
		f.by = append(f.by, s.op)
	}
	switch m.kind {
	case judge.KindCopiedTwice:
		f.sentence = fmt.Sprintf("the pipeline's committed output has %s twice, from the transactions %s and %s", what, m.copies[0].Txn, m.copies[len(m.copies)-1].Txn)
	case judge.KindCopiedAhead:
		f.sentence = fmt.Sprintf("the pipeline's committed output has %s, from transaction %s, but its group would go on from offset %d", what, m.copies[0].Txn, m.committed)
		f.by = append(f.by, c.offsets.fetch[c.group])
	default:
		f.sentence = fmt.Sprintf("the pipeline's committed output lacks %s, though its group has committed the offset %d", what, m.committed)
		f.by, f.explained, f.written = append(f.by, c.offsets.fetch[c.group]), byAbort, m.coveredAt
	}
	switch {
	case len(m.copies) > 0: // the first copy is the one whose offsets did not count
		c.tell(m.copies[0].Txn, f)
	case m.passedBy != nil:
		f.sentence += fmt.Sprintf("; transaction %s committed past them", m.passedBy.id)
		c.tell(m.passedBy.id, f)
	default:
		f.at = f.by[0].Complete
		c.cite(f.anomaly(), f.by)
	}
}
