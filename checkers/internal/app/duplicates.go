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
		What:  "faults cause no additional copies of a record in the application's output",
	},
	Needs: judge.OfApp,
	Kinds: judge.Kinds{judge.KindAppRepeated: "records app"},
	New:   func(b judge.Base) judge.Checker { return &noDuplicates{newStory(b)} },
}

type noDuplicates struct{ story }

const idempotentSink = "make the write idempotent, as with an upsert by a unique key, or store the offset in the sink's own transaction"

const fencedOffsets = "write the records and their offsets in one transaction, with the consumer's group metadata"

var (
	retriesPlainly = cause{"its producer sent a write again, and is not idempotent", "set enable.idempotence=true"}
	sendsAgain     = cause{"it wrote the record again as a new one, after a write whose outcome it did not know",
		"leave retries to the idempotent producer, and give it time for them; or use transactions"}
	replays = cause{"it wrote the record, ended before it had committed the offset, and processed the record again",
		"write the records and their offsets in one transaction (sendOffsetsToTransaction), or expect at-least-once"}
	offsetsOutside = cause{"its transaction committed the record but not the offset, so it processed the record again",
		"send the offsets in the transaction (sendOffsetsToTransaction), and switch every other commit off"}
	offByOne = cause{"its transaction committed the record's own offset, so it processed the record again",
		"commit the offset of the next record: the last one that was processed, plus one"}
	replaysToSink = cause{"it wrote the record to the sink, ended before it had committed the offset, and processed the record again", idempotentSink}
	twoCopies     = cause{"two copies of it processed the record, one of them after it had lost the partition",
		fencedOffsets}
	afterRebalance = cause{"it gave the partition up before it had committed the offset, and processed the record again",
		fencedOffsets}
	storesAgain = cause{"it repeated a write whose response was lost",
		"make the write idempotent, as with an upsert by a unique key, or an idempotency key that comes from the record"}
	processesAgain = cause{"unknown: it processed the record twice, and neither a restart nor a rebalance shows why", ""}
)

func (c *noDuplicates) Finish() judge.Verdict {
	if c.settle(); c.app.Count != "" {
		return c.countsInstead("duplicates")
	}
	repeated := c.repetitions()
	if c.app.Promise == history.AtLeastOnce {
		return c.allowed(repeated, "repeated")
	}
	c.correctCauses(repeated)
	repeated = c.accuse(judge.KindAppRepeated, "repeated", repeated, c.repeatSteps)
	var uneven []string
	for w, n := range c.normal {
		if n.most > max(1, n.least) && w.place != c.app.DeadLetters {
			uneven = append(uneven, fmt.Sprintf("without faults, %s had a token %d to %d times, so a duplicate would not show", w.place, n.least, n.most))
		}
	}
	slices.Sort(uneven)
	missing := append(c.unfinished(), slices.Compact(uneven)...)
	out := slices.DeleteFunc(slices.Clone(c.ordered), func(t *token) bool { return len(t.outs) == 0 })
	return c.verdict(out, repeated, "repeated", fmt.Sprintf("none of %d records was repeated", len(out)), missing)
}

// repetitions has an entry for each copy too many that has stayed. Only the calm phase shows how
// many are too many. Dead letters may repeat.
func (s *story) repetitions() (all []damage) {
	if s.calm == nil || s.app.Count != "" {
		return nil
	}
	for _, t := range s.ordered {
		for _, place := range s.app.Outputs {
			most, n := max(1, s.usual(t, place).most), 0
			if t.count(place, nil) <= most || place == s.app.DeadLetters || t.Invalid && t.Probe {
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

// serversDoing returns grounds if the cluster has made the copy, and the application has not.
func (s *story) serversDoing(t *token, topic string) judge.Grounds {
	g := judge.Grounds{Excuse: judge.ExcuseServerRepeats, Place: topic}
	if t.inputRepeated && !slices.ContainsFunc(t.sends, func(x send) bool { return slices.Contains(s.app.Inputs, x.batch.Topic) }) {
		g.Place, g.Why = t.At.Topic, "the cluster has stored it twice in the input"
		return g
	}
	sent := 0
	for _, x := range t.sends {
		sent += judge.Btoi(x.batch.Topic == topic && x.Outcome != history.Failed)
	}
	if distinct := len(t.writes(topic, judge.Never)); distinct <= max(1, s.usual(t, topic).most) && distinct < sent && t.count(topic, nil) <= sent {
		g.Why = "the cluster has stored a retry of an idempotent producer again"
		return g
	}
	return judge.Grounds{}
}

func (s *story) explainRepeat(t *token, out *output) damage {
	d := damage{token: t, out: out, at: out.Complete, cause: processesAgain, plea: s.serversDoing(t, out.At.Topic)}
	var first, second send
	if writes := t.writes(out.At.Topic, out.Complete); len(writes) >= 2 {
		first, second = writes[len(writes)-2], writes[len(writes)-1]
	}
	for _, r := range s.restarts(t) {
		between := first.Operation == nil || first.Boot != second.Boot || first.Invoke < r.resumed.Invoke && r.resumed.Invoke < second.Invoke
		// The instances that start after a crash also rebalance among themselves.
		if r.from <= t.At.Offset && r.at() <= out.Complete && s.leftBefore(t, r) && between && (d.restart == nil || r.ended != nil) {
			d.restart = &r
		}
	}
	unknown := first.Operation != nil && (first.Outcome != history.OK || first.Fate == history.FateAnswerDropped)
	switch r := d.restart; {
	case r == nil && unknown && second.batch.Producer < 0:
		d.cause, d.at = retriesPlainly, first.Invoke
	case r == nil && unknown:
		d.cause, d.at = sendsAgain, first.Invoke
	case r == nil && len(t.stores) > 1 && out.At.Topic == history.AppSink && s.lostResponseOf(t) != nil:
		d.cause, d.at = storesAgain, s.lostResponseOf(t).Effective
	case r == nil:
	case first.Operation != nil && first.batch.Transactional && s.committedWith(t, first) == t.At.Offset:
		d.cause = offByOne
	case r.overlaps:
		d.cause = twoCopies
	case r.ended == nil:
		d.cause = afterRebalance
	case out.At.Topic == history.AppSink:
		d.cause = replaysToSink
	case first.Operation != nil && first.batch.Transactional:
		d.cause = offsetsOutside
	default:
		d.cause = replays
	}
	if d.restart != nil {
		d.at = d.restart.at()
	}
	d.fault = s.faultBefore(d.at)
	return d
}

// lostResponseOf finds a fault that reset a connection between two of a token's writes to a
// dependency. It may have hit the commit of a transaction, which has no token.
func (s *story) lostResponseOf(t *token) *history.Fault {
	for _, f := range s.Faults() {
		if failsDependency(f) && f.Proven() && t.stores[0].Invoke <= f.Healed && f.Asked <= t.stores[len(t.stores)-1].Invoke {
			return f
		}
	}
	return nil
}

// leftBefore reports whether the last owner of the partition may have passed the token on.
func (s *story) leftBefore(t *token, r restart) bool {
	until := r.resumed.Invoke
	if r.ended != nil {
		until = max(until, r.ended.Invoke)
	}
	return t.left() < until+s.slack(t)
}
