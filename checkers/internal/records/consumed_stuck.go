package records

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Consumers are cancelled when the load ends, so the last records always stay unread. These are
// the seconds for which records must have waited in vain until a consumer counts as stuck, beside
// judge.StuckAfter.
const (
	unreadAfter  = 5 // if it never read the partition
	nothingAfter = 2 // if no consumer read anything
)

func (t *trail) move(op *history.Operation) {
	at := t.positions[op.Client]
	if judge.GaveRecords(op) {
		at = judge.Position{Next: op.Consume.To, Moved: op.Complete}
	}
	at.Lane, at.Refusal = judge.Lane{Client: op.Client, Node: op.Node}, cmp.Or(op.Error, at.Refusal)
	t.positions[op.Client] = at
}

// positions are those of a partition's consumers at the end. Fetches without an answer leave no
// record, so a partition without any has one nameless consumer that never moved.
func (c *phantomRead) positions(p judge.Partition) []judge.Position {
	of := c.ends[p]
	if len(of) == 0 {
		return []judge.Position{{}}
	}
	return slices.SortedFunc(maps.Values(of), func(a, b judge.Position) int { return cmp.Compare(a.Client, b.Client) })
}

// stuck names the partitions that consumers never read, or stopped reading for good. The history
// cannot show whether broker or client is to blame, so this is missing evidence.
func (c *phantomRead) stuck() []string {
	if c.Run.Readers == 0 && !c.Traits().AlwaysRead && len(c.Operations().Fetched()) == 0 {
		return nil
	}
	var out []string
	quiet := judge.Without(c.QuietFor(history.RequestFetch), c.StallTimes())
	for p := range c.Partitions() {
		for _, at := range c.positions(p) {
			if waited := c.waited(p, at, quiet); waited > c.patience(at) {
				out = append(out, c.StuckSentence(p, at, waited))
			}
		}
	}
	return out
}

func (c *phantomRead) patience(at judge.Position) int64 {
	switch {
	case len(c.given) == 0:
		return nothingAfter
	case at.Moved == 0:
		return unreadAfter
	}
	// The clock stops while a quota holds the consumer back.
	return (c.throttled[at.Lane].Deadline(at.Moved, judge.StuckAfter*time.Second) - at.Moved) / judge.NanosOfSecond
}

// waited counts the seconds in which a consumer could have read on: those in which the partition
// acknowledged further records. For partitions that are seldom written, quiet time counts too.
func (c *phantomRead) waited(p judge.Partition, at judge.Position, quiet []judge.Window) int64 {
	end := c.LoadEnd()
	first, served := end, judge.ServedSeconds{}
	for _, op := range c.Operations().Sends(p).In(judge.Offsets{From: at.Next, To: judge.AllOffsets.To}) {
		offsets := op.Produce.Offsets
		if len(offsets) == 0 || offsets[len(offsets)-1] < at.Next {
			continue
		}
		first = min(first, op.Complete)
		if op.Complete < end {
			c.Serve(served, at, op.Complete)
		}
	}
	// If the log has lost these records, nothing was left to read.
	if c.Drains().Reached(p) && c.Drains().Highest(p) <= at.Next {
		return 0
	}
	var calm int64
	for _, w := range quiet {
		calm += max(0, w.To-max(w.From, first, at.Moved))
	}
	if !c.Topic(p.Topic).KeepsAll() {
		calm = 0 // retention may have been faster than the consumer
	}
	return max(int64(len(served)), calm/judge.NanosOfSecond)
}
