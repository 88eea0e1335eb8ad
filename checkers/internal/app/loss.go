package app

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// NoLossID is the id in verdicts.
const NoLossID = "app-no-loss"

// NoLoss is a line of the table of checkers.
var NoLoss = &judge.Entry{
	Info: judge.Info{
		ID: NoLossID, Family: NoLossID,
		Short: "the application loses no record",
		What:  "every record that the application was given is in its output",
	},
	Needs: judge.OfApp,
	Kinds: judge.Kinds{judge.KindAppLost: "records app"},
	New:   func(b judge.Base) judge.Checker { return &noLoss{newStory(b)} },
}

type noLoss struct{ story }

var (
	commitAhead = cause{"it committed the offset before the record was in the output",
		"commit an offset only after its record is processed: switch automatic commits off, and wait for each write to be acknowledged first"}
	startsAtEnd = cause{"it had no committed offset, and began behind the record",
		"commit offsets, and set auto.offset.reset=earliest"}
	skipsCommitted = cause{"it resumed beyond its committed offset",
		"upgrade the client, which may take a late OffsetFetch for a missing offset; set auto.offset.reset=earliest, and do not seek to the end"}
	answersEarly = cause{"it accepted the record before a broker had acknowledged it",
		"wait for the write's acknowledgement before you respond, or keep the record in an outbox"}
	dropsFailed = cause{"a write failed, and it went on without the record",
		"check the result of each write; on an error, retry or exit without committing"}
	dropsAborted = cause{"its transaction did not commit, and it went on without the record",
		"send the offsets in the transaction, and seek back to the committed offsets after an abort"}
	weakAcks       = cause{"it took the write for done without acks=all", "set acks=all"}
	reusedSequence = cause{"its client gave the record the sequence number of an earlier one, so the broker dropped it as a retry",
		"upgrade the client, and do not let it cancel idempotent writes that are under way"}
	ackedAbsent = cause{"a broker acknowledged the write, and the output does not have it",
		"this is a bug of the client or of the broker, unless the application passes it on through another topic; try --profile kafka, or another version of the client"}
	removedFromSink = cause{"the sink had the record, and lost it",
		"do not truncate or replace the sink at a start, and make each write durable"}
	skipsInTrouble = cause{"it skipped the record while its requests were failing",
		"look for an error that the code or the client swallows; on an error, retry or exit without committing"}
	skipsInCalm = cause{"it skipped the record, and no fault shows why", "if it filters, give --sample a record that always passes"}
)

func (c *noLoss) Finish() judge.Verdict {
	c.settle()
	lost := c.losses()
	if c.app.Promise == history.AtMostOnce {
		return c.allowed(lost, "lost")
	}
	filter := slices.IndexFunc(lost, func(d damage) bool { return d.unexplained && !d.inputLost })
	for i := range lost {
		switch d := &lost[i]; {
		case d.inputLost:
			d.plea = judge.Grounds{Excuse: judge.ExcuseInputLost, Place: d.At.Topic, Why: "the cluster has lost it from the input"}
		case filter >= 0 && !d.intended:
			d.plea = judge.Grounds{Excuse: judge.ExcuseFilter, Place: "the application",
				Why: fmt.Sprintf("no fault explains why %s is missing, so the application may filter", c.name(lost[filter].token))}
		}
	}
	var convicted []damage
	for _, group := range grouped(lost) {
		v := c.violation(judge.KindAppLost, "lost", group, c.lossSteps(group[0]))
		a := judge.Anomaly{Violation: v, Count: int64(len(group))}.Plead(group[0].plea)
		if c.Unexcused(a) {
			convicted = append(convicted, group...)
		}
		c.Suspect(a)
	}
	owed := c.owedUpTo(c.done)
	holds, missing := fmt.Sprintf("all %d records are in the output", len(owed)), c.unfinished()
	for _, place := range c.app.Outputs {
		switch lacking, late := c.lackedInCalm(place); {
		case len(missing) > 0 || lacking == 0:
		case 2*late > lacking:
			missing = append(missing, fmt.Sprintf("%s got its records only after the calm phase, so a loss there would not show; raise --patience", place))
		default:
			holds += fmt.Sprintf("; %s gets only some of them, so one that it lacks is not counted", place)
		}
	}
	return c.verdict(owed, convicted, "lost", holds, missing)
}

// lackedInCalm counts the tokens of the calm phase that an output did not have at its end, and
// those of them that came later.
func (s *story) lackedInCalm(place string) (lacking, late int) {
	for _, t := range s.calmTokens() {
		if t.count(place, func(o output) bool { return o.Complete <= s.calm.Complete }) == 0 {
			lacking++
			late += judge.Btoi(t.count(place, nil) > 0)
		}
	}
	return lacking, late
}

// losses are the missing tokens that the application has dealt with. Later ones may still wait.
func (s *story) losses() (all []damage) {
	for _, t := range s.owedUpTo(s.done) {
		if s.missing(t) {
			all = append(all, s.explainLoss(t))
		}
	}
	return all
}

func (s *story) explainLoss(t *token) damage {
	d := damage{token: t, at: cmp.Or(t.overtaken, t.in.Complete), intended: len(t.sends)+len(t.outs) > 0}
	restarts := s.restarts(t)
	if i := slices.IndexFunc(restarts, func(r restart) bool { return r.from > t.At.Offset }); i >= 0 && s.inHand(t, restarts[i].ended) {
		d.restart, d.at = &restarts[i], restarts[i].started.Invoke
	}
	// A write that reached an output is not the one that is missing in another.
	sends := slices.DeleteFunc(slices.Clone(t.sends), func(x send) bool {
		return t.count(x.batch.Topic, nil) >= max(1, s.normal[x.batch.Topic].least)
	})
	gone := slices.IndexFunc(t.outs, func(o output) bool { return o.Copies < 0 })
	switch {
	case gone >= 0:
		d.cause, d.at, d.restart = removedFromSink, t.outs[gone].Complete, nil
	case len(sends) > 0:
		s.explainSent(&d, sends[len(sends)-1])
	case d.restart != nil:
		d.cause = d.restart.cause(t)
	case t.At.Topic == "" && s.endedWith(t) != nil:
		d.cause, d.at = answersEarly, s.endedWith(t).Invoke
	case s.troubled(t) != nil:
		d.cause, d.at = skipsInTrouble, s.troubled(t).Asked
	default:
		d.cause, d.unexplained = skipsInCalm, true
		return d
	}
	d.fault = s.faultBefore(d.at)
	return d
}

// explainSent goes by the last write of a record that is missing.
func (s *story) explainSent(d *damage, last send) {
	held := last.Fate == history.FateDropped
	if !held && last.Code != 0 || d.restart == nil {
		d.at = last.Invoke
	}
	switch {
	case last.Acks != -1 && last.Outcome == history.OK, last.Acks == 0 && !held:
		d.cause, d.at, d.restart = weakAcks, last.Invoke, nil
	case last.Outcome == history.OK && s.reusesSequence(last):
		d.cause, d.at, d.restart = reusedSequence, last.Invoke, nil
	case last.Code == 0 && d.restart != nil && (last.Outcome != history.OK || last.batch.Transactional):
		d.cause = d.restart.cause(d.token)
	case held && d.At.Topic == "":
		d.cause = answersEarly
	case last.batch.Transactional:
		d.cause, d.restart = dropsAborted, nil
	case last.Outcome != history.OK:
		d.cause, d.restart = dropsFailed, nil
	case d.restart != nil && !slices.Contains(s.app.Outputs, last.batch.Topic):
		d.cause = commitAhead // of a topic in between
	default:
		d.cause, d.at, d.restart = ackedAbsent, last.Invoke, nil
	}
}

// cause says why a boot began behind a token.
func (r *restart) cause(t *token) cause {
	switch committed, has := offsetOf(t, r.started.Offsets); {
	case !has:
		return startsAtEnd
	case committed <= t.At.Offset:
		return skipsCommitted
	}
	return commitAhead
}

// slack is how long before a fault a record may have been overtaken, and still be in work.
func (s *story) slack(t *token) int64 {
	if !s.reorders && t.At.Topic != "" {
		return int64(time.Second) // batches linger, and a sink is read only now and then
	}
	return max(2*s.latency, int64(time.Second))
}

// inHand reports whether the application may have been working on a token when it ended.
func (s *story) inHand(t *token, ended *event) bool {
	from := ended.Invoke
	if f := s.faultBefore(from); f != nil && judge.Touches(f, from) {
		from = min(from, f.Effective)
	}
	return t.overtaken == 0 || t.overtaken > from-s.slack(t) || len(t.sends) > 0
}

// endedWith is the end of the boot that was handed a token, if it may have been working on it.
func (s *story) endedWith(t *token) (first *event) {
	for _, b := range s.boots {
		if e := b.ended; e != nil && e.Invoke > t.in.Invoke && (first == nil || e.Invoke < first.Invoke) {
			first = e
		}
	}
	if first == nil || !s.inHand(t, first) {
		return nil
	}
	return first
}

// troubled is a fault that made requests fail while a token was under way; nil if there is none.
func (s *story) troubled(t *token) *history.Fault {
	for _, f := range s.Faults() {
		fails := len(f.Nodes) > 0 || s.failing[f.ID]
		if fails && f.Proven() && f.Asked <= cmp.Or(t.overtaken, judge.Never) && t.in.Invoke <= f.Healed {
			return f
		}
	}
	return nil
}

// reusesSequence reports whether an earlier batch had the same numbers, and other records.
func (s *story) reusesSequence(x send) bool {
	b := x.batch
	return b.Producer >= 0 && slices.ContainsFunc(s.ordered, func(t *token) bool {
		return !slices.Contains(b.Tokens, t.Token) && slices.ContainsFunc(t.sends, func(o send) bool { return o.Invoke < x.Invoke && sameNumbers(o.batch, b) })
	})
}

func sameNumbers(a, b *history.AppBatch) bool {
	return a.TopicPartition == b.TopicPartition && a.Producer == b.Producer && a.Epoch == b.Epoch && a.Sequence == b.Sequence
}
