package app

import (
	"fmt"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// NoDuplicatesID is the id in verdicts.
const NoDuplicatesID = "app-no-duplicates"

// NoDuplicates is a line of the table of checkers.
var NoDuplicates = &judge.Entry{
	Info: judge.Info{
		ID: NoDuplicatesID, Family: NoDuplicatesID,
		Short: "the application repeats no record",
		What:  "no record is in the application's output more often than without faults",
	},
	Needs: judge.OfApp,
	Kinds: judge.Kinds{judge.KindAppRepeated: "records app"},
	New:   func(b judge.Base) judge.Checker { return &noDuplicates{newStory(b)} },
}

type noDuplicates struct{ story }

const idempotentSink = "make the write idempotent, as with an upsert by a unique key, or store the offset in the sink's own transaction"

var (
	retriesPlainly = cause{"its producer sent a write again, and is not idempotent", "set enable.idempotence=true"}
	sendsAgain     = cause{"it wrote the record again as a new one, after a write whose outcome it did not know",
		"leave retries to the idempotent producer, and give it time for them; or use transactions"}
	replays = cause{"it wrote the record, ended before it had committed the offset, and processed the record again",
		"write the records and their offsets in one transaction (sendOffsetsToTransaction), or expect at-least-once"}
	offsetsOutside = cause{"its transaction committed the record but not the offset, so it processed the record again",
		"send the offsets in the transaction (sendOffsetsToTransaction), and switch every other commit off"}
	replaysToSink = cause{"it wrote the record to the sink, ended before it had committed the offset, and processed the record again", idempotentSink}
	twoCopies     = cause{"two copies of it processed the record, one of them after it had lost the partition",
		"send the offsets in a transaction, with the consumer's group metadata; for a sink, " + idempotentSink}
	processesAgain = cause{"it processed the record twice without a restart, as after a rebalance or a failed commit",
		"send the offsets in a transaction; for a sink, " + idempotentSink}
)

func (c *noDuplicates) Finish() judge.Verdict {
	c.settle()
	repeated := c.repetitions()
	if c.app.Promise == history.AtLeastOnce {
		return c.allowed(repeated, "repeated")
	}
	for _, group := range grouped(repeated) {
		c.Violate(c.violation(judge.KindAppRepeated, "repeated", group, c.repeatSteps(group[0])))
	}
	missing := c.unfinished()
	for _, place := range c.app.Outputs {
		if n := c.normal[place]; n.most > max(1, n.least) {
			missing = append(missing, fmt.Sprintf("without faults, %s had a token %d to %d times, so a duplicate would not show", place, n.least, n.most))
		}
	}
	out := slices.DeleteFunc(slices.Clone(c.ordered), func(t *token) bool { return len(t.outs) == 0 })
	return c.verdict(out, repeated, "repeated", fmt.Sprintf("none of %d records was repeated", len(out)), missing)
}

// repetitions has an entry for each copy too many that has stayed. Only the calm phase shows how
// many are too many.
func (s *story) repetitions() (all []damage) {
	if s.calm == nil {
		return nil
	}
	for _, t := range s.ordered {
		for _, place := range s.app.Outputs {
			most, n := max(1, s.normal[place].most), 0
			if t.count(place, nil) <= most {
				continue
			}
			for i, o := range t.outs {
				if o.At.Topic == place {
					if n += o.Copies; n > most && o.Copies > 0 {
						all = append(all, s.explainRepeat(t, &t.outs[i]))
					}
				}
			}
		}
	}
	return all
}

// writes lists the different ones that may have brought a token to a topic by then. A retry of an
// idempotent producer is none.
func (t *token) writes(topic string, until int64) (all []send) {
	for _, x := range t.sends {
		retry := x.batch.Producer >= 0 && slices.ContainsFunc(all, func(o send) bool { return sameNumbers(o.batch, x.batch) })
		if x.batch.Topic == topic && x.Invoke <= until && x.Outcome != history.Failed && !retry {
			all = append(all, x)
		}
	}
	return all
}

func (s *story) explainRepeat(t *token, out *output) damage {
	d := damage{token: t, out: out, at: out.Complete, cause: processesAgain}
	writes, restarts := t.writes(out.At.Topic, out.Complete), s.restarts(t)
	for i, r := range restarts {
		if r.from <= t.At.Offset && r.started.Invoke <= out.Complete && t.left() < max(r.ended.Invoke, r.resumed.Invoke)+s.slack(t) {
			d.restart = &restarts[i]
		}
	}
	var first, second send
	if n := len(writes); n >= 2 {
		first, second = writes[n-2], writes[n-1]
	}
	switch again := first.Operation != nil && first.Boot == second.Boot; {
	case again && (first.Outcome != history.OK || first.Fate == history.FateAnswerDropped) && second.batch.Producer < 0:
		d.cause, d.restart, d.at = retriesPlainly, nil, first.Invoke
	case again && (first.Outcome != history.OK || first.Fate == history.FateAnswerDropped):
		d.cause, d.restart, d.at = sendsAgain, nil, first.Invoke
	case again || d.restart == nil:
		d.restart = nil
	case d.restart.ended.Invoke > d.restart.started.Invoke:
		d.cause = twoCopies
	case out.At.Topic == history.AppSink:
		d.cause = replaysToSink
	case first.Operation != nil && first.batch.Transactional:
		d.cause = offsetsOutside
	default:
		d.cause = replays
	}
	if d.restart != nil {
		d.at = d.restart.started.Invoke
	}
	d.fault = s.faultBefore(d.at)
	return d
}
