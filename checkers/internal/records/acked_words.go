package records

import (
	"fmt"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// partitionEvent keeps who led a partition and who truncated its log. This explains how a record
// was lost.
func (c *ackedRecords) partitionEvent(e *history.Event, b *history.Partition) {
	p := judge.Partition{Topic: b.Topic, Partition: b.Partition}
	if b.Cause == "truncation" {
		s := c.partition(p)
		s.truncated = append(s.truncated, judge.LogChange{Node: e.Node, Time: e.Time, LeaderEpoch: b.LeaderEpoch, LogEnd: b.LogEnd})
	}
	if b.Role != "leader" {
		return
	}
	list := c.tenures[p]
	for i := len(list) - 1; i >= 0; i-- {
		if t := &list[i]; t.LeaderEpoch == b.LeaderEpoch && t.Node == e.Node {
			if e.Time < t.Time {
				t.Time, t.LogEnd = e.Time, b.LogEnd
			}
			return
		}
	}
	c.tenures[p] = append(list, judge.LogChange{Node: e.Node, Time: e.Time, LeaderEpoch: b.LeaderEpoch, LogEnd: b.LogEnd})
}

// acknowledgement is who acknowledged a send, and in which leader epoch, as far as that is known.
type acknowledgement struct {
	who   string
	node  int32 // -1 if unknown
	at    int64 // when the client got it
	epoch int32 // the leader epoch
	known bool  // epoch is known
}

// before reports whether something that happened in a leader epoch came after the acknowledgement.
// Only a later leader epoch than the acknowledging one can have lost the record. An earlier
// takeover or truncation made room for it, even if the send had begun before. If the epoch is
// unknown, times are compared instead.
func (k acknowledgement) before(epoch int32, at int64) bool {
	if !k.known {
		return at >= k.at
	}
	return epoch > k.epoch
}

// acknowledgement finds who acknowledged a send. If the operation does not name the node, it is the
// node that last reported to lead the partition.
func (a *audit) acknowledgement(op *history.Operation) acknowledgement {
	out := acknowledgement{who: "a node", node: -1, at: op.Complete}
	var led *judge.LogChange
	tenures := a.checker.tenures[a.partition]
	for i := range tenures {
		if t := &tenures[i]; t.Time <= op.Complete && (op.Node == 0 || t.Node == op.Node) && (led == nil || t.LeaderEpoch > led.LeaderEpoch) {
			led = t
		}
	}
	if led != nil {
		out.node, out.epoch, out.known = led.Node, led.LeaderEpoch, true
		out.who = fmt.Sprintf("the leader of %s (n%d, by its own events)", a.partition, led.Node)
	}
	if a.checker.Run.IsNode(op.Node) {
		out.node, out.who = op.Node, judge.NodeName(op.Node)
	}
	return out
}

// aftermath explains from the nodes' events what happened to a lost record: who took over as leader
// with a log that ends below it, and who truncated it.
func (a *audit) aftermath(op *history.Operation, offset int64) string {
	text := ""
	if op.Produce.Retried {
		text = ". The acknowledgement of " + op.ID + " answered a retry"
	}
	took, cut := a.fate(a.acknowledgement(op), offset)
	if took != nil {
		text += fmt.Sprintf(". n%d took over as the partition's leader at %s (leader epoch %d) with a log that ended at offset %d", took.Node, a.checker.Clock(took.Time), took.LeaderEpoch, took.LogEnd)
	}
	if cut != nil {
		text += fmt.Sprintf(". n%d cut its log back to offset %d at %s", cut.Node, cut.LogEnd, a.checker.Clock(cut.Time))
	}
	return text
}

// lostSentence says who acknowledged the records, when, and that they are gone.
func (a *audit) lostSentence(run []loss, held []int32) string {
	first, last := run[0], run[len(run)-1]
	p := first.op.Produce
	where := "at an unknown offset"
	if first.offset >= 0 {
		where = fmt.Sprintf("offset %d", first.offset)
	}
	if len(run) > 1 && last.offset >= 0 && first.offset >= 0 {
		where = fmt.Sprintf("offsets %d to %d", first.offset, last.offset)
	}
	seqs, them := fmt.Sprintf("sequence %d", first.seq), "it"
	if len(run) > 1 {
		seqs, them = fmt.Sprintf("sequences %d to %d", first.seq, last.seq), "them"
	}
	whom := "No replica was read that holds " + them
	switch len(held) {
	case 0:
	case 1:
		whom = fmt.Sprintf("%s does not hold %s in the end", judge.NodeNames(held), them)
	default:
		whom = fmt.Sprintf("None of %s holds %s in the end", judge.NodeNames(held), them)
	}
	return fmt.Sprintf("%s acknowledged %s of %s at %s (%s; producer %d.%d %s). %s: %s%s", first.by,
		judge.Plural(int64(len(run)), "record"), a.partition, a.checker.Clock(first.op.Complete), where, p.Producer, p.Incarnation, seqs, whom, classWords(first.class, len(run)), a.aftermath(first.op, first.offset))
}

// classWords says in words how records were lost.
func classWords(class string, n int) string {
	switch class {
	case "tail":
		return "lost from the end of the log"
	case "truncated":
		return "lost where a replica cut its log"
	case "middle":
		return "lost from among later ones that are there"
	case "overwritten":
		if n > 1 {
			return "lost, with other records at their offsets"
		}
		return "lost, with another record at its offset"
	case "prefix":
		return "lost from before the first record that was read"
	}
	return "lost (" + class + ")"
}

// conflictSentence says which nodes acknowledged, or hold, two records at one offset.
func (a *audit) conflictSentence(c conflict, n int) string {
	where, other, each := fmt.Sprintf("offset %d", c.offset), "another record", ""
	if n > 1 {
		where, other, each = fmt.Sprintf("each of the offsets %d to %d", c.offset, c.offset+int64(n)-1), "other records", ", beginning with "
	}
	one := func(v value) string {
		record := judge.RecordName(v.producer, v.seq)
		if n == 1 {
			return " (" + record + ")"
		}
		return each + record
	}
	first, second := c.inOrder()
	what := "a record"
	if n > 1 {
		what = "records"
	}
	var text string
	if first.from.acknowledged() {
		text = fmt.Sprintf("%s acknowledged %s at %s of %s at %s%s", a.acknowledgement(first.from.op()).who, what, where, a.partition, a.checker.Clock(first.from.op().Complete), one(first))
	} else {
		text = fmt.Sprintf("n%d holds %s at %s of %s%s", first.from.node, what, where, a.partition, one(first))
	}
	if second.from.acknowledged() {
		text += fmt.Sprintf(". Then %s acknowledged %s there at %s%s. One offset has one record: one of the two acknowledgements is broken",
			a.acknowledgement(second.from.op()).who, other, a.checker.Clock(second.from.op().Complete), one(second))
	} else {
		text += fmt.Sprintf(". But n%d holds %s there%s", second.from.node, other, one(second))
	}
	if second.from.acknowledged() && second.from.op().Produce.Retried {
		text += ". The second answered a retry"
	}
	if first.from.acknowledged() {
		text += a.aftermath(first.from.op(), c.offset)
	}
	return text
}

// inOrder puts an acknowledged record first, and of two the earlier one.
func (c conflict) inOrder() (first, second value) {
	first, second = c.first, c.second
	if !first.from.acknowledged() && second.from.acknowledged() || first.from.acknowledged() && second.from.acknowledged() && second.from.op().Complete < first.from.op().Complete {
		first, second = second, first
	}
	return first, second
}

// at is when a conflict came up: with the second of two acknowledgements, or with the only one.
func (c conflict) at() int64 {
	switch one, two := c.first.from, c.second.from; {
	case one.acknowledged() && two.acknowledged():
		return max(one.op().Complete, two.op().Complete)
	case one.acknowledged():
		return one.op().Complete
	case two.acknowledged():
		return two.op().Complete
	default:
		return two.op().Complete
	}
}

// blame lists the nodes of a conflict: those that acknowledged the records, and those that hold
// them.
func (c conflict) blame(run *history.Run) []int32 {
	var out []int32
	for _, s := range []source{c.first.from, c.second.from} {
		if n := s.node; run.IsNode(n) && !slices.Contains(out, n) {
			out = append(out, n)
		}
	}
	return out
}
