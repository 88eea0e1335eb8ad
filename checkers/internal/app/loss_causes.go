package app

import (
	"cmp"
	"slices"

	"soak/history"
)

var (
	commitAhead = cause{"it committed the offset before the record was in the output",
		"commit an offset only after its record's write is acknowledged; if the client commits automatically, switch that off"}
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
	ackedAbsent     = cause{"a broker acknowledged the write, and the output does not have it: the client or the broker may be at fault", ""}
	removedFromSink = cause{"the sink had the record, and lost it",
		"do not truncate or replace the sink at a start, and make each write durable"}
	skipsInTrouble = cause{"it skipped the record while its requests were failing",
		"look for an error that the code or the client swallows; on an error, retry or exit without committing"}
	skipsInCalm = cause{"unknown: it skipped the record, and no fault shows why", ""}

	commitAtShutdown = cause{"after SIGTERM it committed the offset of a record that it had not processed",
		"at shutdown, finish the batch or commit only what is done; closing a consumer also commits, and calls its revoke callback"}
	commitAtRevoke = cause{"it committed the offset during a rebalance, before the record was in the output",
		"in the revoke callback, flush what is buffered before you commit, or commit only what is written"}
	dropsInRebalance = cause{"it dropped the record in a rebalance, and went on behind it",
		"when partitions are revoked, flush what is buffered, or seek back to the committed offset"}
	commitPastUnfinished = cause{"it committed the offset of a later record while this one was unfinished",
		"commit only up to the lowest unfinished offset of each partition"}
	skipsAsSeen = cause{"it was given the record again after a crash, and skipped it",
		"write the marker of a seen record and its effect in one transaction, or use an outbox"}
	publishesOnce = cause{"it was given the record again after a crash, and did not send it again",
		"use an outbox: store the message in the transaction that stores the row, and publish it from there"}
	storedNotSent = cause{"it stored the record and committed the offset, but did not send the record again after a crash",
		"delete or mark an outbox entry only once a broker has acknowledged it; without an outbox, wait for that before you commit"}
	notSentAgain = cause{"it committed the offset before the record was in the output, and did not send it again after a crash",
		"wait for the broker's acknowledgement before you commit; with an outbox, before you delete or mark the entry"}
	commitsUnanswered = cause{"it committed the offset while its write of the record had no response",
		"commit only once the write has succeeded, and do not go on after a timeout; if the client commits automatically, switch that off"}
	relaySkips = cause{"it stored the record later than others that it had begun after it, and never sent it on",
		"have the outbox's relay delete or mark what it has sent; one that reads on from a position skips entries that commit late"}
	neverSent         = cause{"it sent the record to a dependency, and never to the output", ""}
	storesOffsetFirst = cause{"it keeps its own offsets, and stored one before the record was in the output",
		"store the offset in the transaction that writes the record"}
	skipsInOutage = cause{"it skipped the record while a dependency was failing",
		"retry until the write succeeds, or exit without committing; look for an error handler that gives up, as Spring Kafka's default one does"}
	ignoresRejection = cause{"a write failed for good, and it went on without the record",
		"check the result of each write, as a flush also returns after a failure; on an error, retry, write a dead letter, or exit without committing"}
	ignoresResponse = cause{"a dependency responded with an error, and it went on without the record",
		"check the status of each response; on an error, retry until the write succeeds, write a dead letter, or exit without committing"}
	skipsAtStart = cause{"it skipped the record after a start at which a dependency was failing",
		"tell a failing dependency from a malformed record: skip only the latter, and else retry or exit without committing"}
	neverAgain = cause{"it ended before the record was in the output, and was not given it again", ""}
)

// unawaited is the cause for an application that waits for some of its writes.
func unawaited(topic string) cause {
	return cause{"it committed the offset without waiting for its write to " + topic,
		"wait for the acknowledgement of each write before you commit, also of those to " + topic}
}

func (s *story) explainLoss(t *token) damage {
	d := damage{token: t, at: cmp.Or(t.overtaken, t.in.Complete)}
	d.commit = s.firstCommit(t, 0, func(r request) bool { return r.Outcome != history.Failed })
	restarts := s.restarts(t)
	if i := slices.IndexFunc(restarts, func(r restart) bool { return r.ended != nil && r.from > t.At.Offset }); i >= 0 && s.inHand(t, restarts[i].ended) {
		d.restart, d.at = &restarts[i], restarts[i].at()
	}
	// A write that reached an output is not the one that is missing in another.
	sends := slices.DeleteFunc(slices.Clone(t.sends), func(x send) bool {
		return t.count(x.batch.Topic, nil) >= max(1, s.usual(t, x.batch.Topic).least)
	})
	gone := slices.IndexFunc(t.outs, func(o output) bool { return o.Copies < 0 })
	skipped := s.skippedAgain(t, restarts, sends)
	// A write since the record was last read explains more than the moment of the commit does.
	unsent := len(sends) == 0 || slices.ContainsFunc(restarts, func(r restart) bool {
		return r.from <= t.At.Offset && r.resumed.Invoke > sends[len(sends)-1].Invoke
	})
	committedInHand := unsent && d.commit != nil && s.inHandAt(t, d.commit.Invoke)
	met, ignored := s.unhandled(t, sends)
	switch {
	case met != nil && len(t.outs) == 0, met != nil && ignored == ignoresRejection:
		d.cause, d.at, d.restart = ignored, met.Effective, nil
	case gone >= 0:
		d.cause, d.at, d.restart = removedFromSink, t.outs[gone].Complete, nil
	case skipped != nil:
		if d.cause, d.at, d.restart = skipsAsSeen, skipped.at(), skipped; s.lacksTopic(t) {
			d.cause = publishesOnce
		}
	case committedInHand && s.shutdownAt(d.commit.Invoke) != nil:
		d.cause, d.at = commitAtShutdown, d.commit.Invoke
	case committedInHand && s.rejoinAfter(t, d.commit) != nil:
		d.cause, d.at, d.restart = commitAtRevoke, d.commit.Invoke, nil
	case len(sends) > 0:
		s.explainSent(&d, sends[len(sends)-1])
	case d.restart != nil:
		d.cause = s.whyBeyond(d, "")
	case t.At.Topic == "" && s.endedWith(t) != nil:
		d.cause, d.at = answersEarly, s.endedWith(t).Invoke
	case len(restarts) == 0 && len(s.commits) == 0 && s.endedWith(t) != nil: // as in a share group
		d.cause, d.at = neverAgain, s.endedWith(t).Invoke
	case s.delayed(t) != nil:
		if d.cause, d.at = skipsInOutage, s.delayed(t).Effective; s.storedOnly(t) {
			d.cause = relaySkips
		}
	case s.troubled(t) != nil:
		if d.cause, d.at = skipsInTrouble, s.troubled(t).Asked; failsDependency(s.troubled(t)) {
			d.cause = skipsInOutage
		}
	case s.rebalanceAround(t) != nil:
		if d.cause, d.at = dropsInRebalance, s.rebalanceAround(t).Invoke; s.storedOnly(t) {
			d.cause = neverSent
		}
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
		d.cause = s.whyBeyond(*d, last.batch.Topic)
	case held && d.At.Topic == "":
		d.cause = answersEarly
	case last.batch.Transactional:
		d.cause, d.restart = dropsAborted, nil
	case held && d.commit == nil && s.endedWith(d.token) != nil:
		d.cause, d.restart = neverAgain, nil
	case last.Outcome != history.OK:
		d.cause, d.restart = dropsFailed, nil
	case d.restart != nil && !slices.Contains(s.app.Outputs, last.batch.Topic):
		d.cause = commitAhead // of a topic in between
	default:
		d.cause, d.at, d.restart = ackedAbsent, last.Invoke, nil
	}
}

// whyBeyond says why a boot began behind a token. topic is that of its last write, if it had one.
func (s *story) whyBeyond(d damage, topic string) cause {
	r := d.restart
	switch {
	case r.committed < 0 && len(s.commits) == 0 && s.hasStore() && s.hadBacklog(d.token, r):
		return storesOffsetFirst
	case r.committed < 0:
		return startsAtEnd
	case r.committed <= d.At.Offset:
		return skipsCommitted
	case d.commit == nil:
		return commitAhead
	}
	later, _ := s.finishedBefore(d.token, d.commit)
	stored := s.lacksTopic(d.token) && slices.ContainsFunc(d.stores, func(x store) bool { return x.Outcome == history.OK && x.Complete < d.commit.Invoke })
	switch f := s.faultBefore(d.at); {
	case topic != "" && (topic == s.app.DeadLetters || len(d.outs) > 0 && d.outs[0].At.Topic != history.AppSink):
		return unawaited(topic)
	case stored && len(d.sends) == 0 && f != nil && slices.Contains(s.app.Dependencies, f.Target):
		return neverSent // writes to Kafka passed, so it is not that one was still queued
	case stored && d.count(history.AppSink, nil) > 0:
		return storedNotSent
	case later != nil:
		return commitPastUnfinished
	case stored: // or only looked up
		return notSentAgain
	case len(d.stores) > 0 && d.stores[len(d.stores)-1].Fate == history.FateDropped && d.stores[len(d.stores)-1].Invoke < d.commit.Invoke:
		return commitsUnanswered
	}
	return commitAhead
}
