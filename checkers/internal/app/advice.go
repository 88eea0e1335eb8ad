package app

import (
	"slices"

	"soak/history"
)

// The first guess at a cause goes by what happened to one record. This file holds that guess
// against the recorded requests, so that no remedy asks for what the application does already.

const (
	joinTransaction = "send the records through the producer that has the transaction, between its begin and its commit"
	dropLostWork    = "when partitions are revoked or lost, abort the open transaction and forget its offsets; " +
		"a commit after the next join passes the group's fence"
	seekBack = "after an abort, seek back to the committed offsets"
)

var (
	writesOutside = cause{"its transactions have its offsets, but it wrote the record outside of them", joinTransaction}
	offsetsAhead  = cause{"a transaction committed the record's offset without the record",
		"give a transaction only the offsets of records whose output is in that transaction"}
	offsetsBehind = cause{offsetsOutside.reason, "give each transaction the offsets of all records whose output it has"}
	commitsFailed = cause{"a write failed, and it committed the transaction without the record",
		"abort the transaction if a write fails, and seek back to the committed offsets"}
	commitsAtExit = cause{"a write failed and it exited, but it had committed the record's offset",
		"commit only what is written, also on the way out: closing a consumer commits what it has read"}
	rereadsCommitted = cause{"it read the record again, although its committed offset was beyond it",
		"resume at the committed offset, and do not seek back to an older position"}
	repeatsDespiteOffset = cause{"unknown: its transaction had both the record and its offset, and it processed the record again", ""}
)

const reasonMovedBack = "a stale commit moved the committed offset back, so it processed the record again"

// correctCauses gives losses or duplicates the causes that the requests bear out.
func (s *story) correctCauses(all []damage) {
	for i, d := range all {
		switch shared, is := s.shareCause(d); {
		case is:
			all[i].cause = shared
		case d.out != nil:
			all[i].cause = s.repeatByTraffic(d)
		default:
			all[i].cause = s.lossByTraffic(d)
		}
	}
}

func (s *story) lossByTraffic(d damage) cause {
	switch d.cause {
	case startsAtEnd:
		return cause{d.reason, s.resetRemedy(d.token)}
	case skipsCommitted:
		if s.startsAtBeginning(d.token) {
			return cause{d.reason, "do not seek beyond the committed offset; if the code does not, upgrade the client"}
		}
	case commitAhead, commitsUnanswered:
		if d.commit == nil || d.commit.Request != history.RequestTxnOffsetCommit {
			break
		}
		if s.outsideTransactions && !s.inTransactions {
			return writesOutside
		}
		if s.inTransactions {
			return offsetsAhead
		}
		return cause{d.reason, "send an offset to the transaction only after its record's write has succeeded"}
	case dropsAborted:
		return s.abortByTraffic(d)
	case dropsFailed, ignoresRejection, ignoresResponse, skipsInOutage, skipsInTrouble:
		if s.exitedAfterCommit(d) {
			return commitsAtExit
		}
	}
	return d.cause
}

// resetRemedy is for an application that began behind a record for lack of a committed offset.
func (s *story) resetRemedy(t *token) string {
	commits, earliest := len(s.commits) > 0, s.startsAtBeginning(t)
	switch {
	case commits && earliest:
		return "keep the same group.id at each start, and do not seek to the end"
	case commits:
		return "set auto.offset.reset=earliest"
	case earliest:
		return "commit offsets, and do not seek to the end"
	}
	return startsAtEnd.remedy
}

// abortByTraffic looks at how the transaction of a lost record's last write has ended.
func (s *story) abortByTraffic(d damage) cause {
	var last send
	for _, x := range d.sends {
		if x.batch.Transactional {
			last = x
		}
	}
	end := s.endOf(last.batch.Producer, last.Invoke)
	committed := end != nil && end.Producer != nil && end.Boot == last.Boot && !end.Abort && end.Outcome == history.OK
	switch {
	case committed && last.Outcome != history.OK:
		return commitsFailed
	case !s.sends(history.RequestTxnOffsetCommit):
		return dropsAborted
	case d.commit != nil && d.commit.Request == history.RequestOffsetCommit:
		return cause{d.reason, "switch off the commits outside of its transactions; " + seekBack}
	}
	return cause{d.reason, seekBack}
}

// exitedAfterCommit reports whether the application has noticed the failure: it began no later
// record of the partition, and ended by itself. But its next start was behind the record.
func (s *story) exitedAfterCommit(d damage) bool {
	failed := d.at
	if len(d.sends) > 0 {
		failed = d.sends[len(d.sends)-1].Complete
	}
	restarts := s.restarts(d.token)
	i := slices.IndexFunc(restarts, func(r restart) bool { return r.from > d.At.Offset })
	if i < 0 || d.commit == nil || restarts[i].ended == nil {
		return false
	}
	ended := restarts[i].ended
	for offset := d.At.Offset + 1; offset < restarts[i].from; offset++ {
		if later := s.beside(d.token, offset); later != nil && later.left() > failed && later.left() < ended.Invoke {
			return false
		}
	}
	return ended.Change == history.AppExited && ended.Invoke > failed
}

func (s *story) repeatByTraffic(d damage) cause {
	writes := d.writes(d.out.At.Topic, d.out.Complete)
	earlier := writes[:max(0, len(writes)-1)] // than that of the duplicate
	inTransaction := len(earlier) > 0 && earlier[len(earlier)-1].batch.Transactional
	switch d.cause {
	case sendsAgain:
		if inTransaction {
			return cause{d.reason, "leave retries to the producer; after an error, abort and seek back to the committed offsets"}
		}
		return d.cause
	case replays, replaysToSink, offsetsOutside, twoCopies, afterRebalance:
	default:
		return d.cause
	}
	back, _ := s.movedBack(d)
	sendsOffsets := s.sends(history.RequestTxnOffsetCommit)
	switch {
	case d.out.At.Topic == history.AppSink && back != nil:
		return cause{reasonMovedBack, idempotentSink}
	case d.out.At.Topic == history.AppSink:
		return cause{d.reason, idempotentSink}
	case sendsOffsets && len(earlier) > 0 && !inTransaction:
		return writesOutside
	case back != nil:
		return cause{reasonMovedBack, s.staleRemedy(back)}
	case d.restart.committed > d.At.Offset:
		return rereadsCommitted
	case !sendsOffsets && inTransaction && d.cause != offsetsOutside:
		return cause{d.reason, "send the offsets in the transaction (sendOffsetsToTransaction), with the consumer's group metadata"}
	case !sendsOffsets:
		return d.cause
	case d.cause == twoCopies, d.cause == afterRebalance:
		return cause{d.reason, s.fenceRemedy()}
	case inTransaction && s.committedWith(d.token, earlier[len(earlier)-1]) <= d.At.Offset:
		return offsetsBehind
	}
	return repeatsDespiteOffset
}

// staleRemedy is for a commit that has moved an offset back.
func (s *story) staleRemedy(back *request) string {
	switch {
	case back.Request == history.RequestTxnOffsetCommit:
		return s.fenceRemedy()
	case s.sends(history.RequestTxnOffsetCommit):
		return "switch off the commits outside of its transactions"
	}
	return "when partitions are revoked or lost, forget their offsets; commit in the order of the records"
}

// fenceRemedy is for an application whose transactions commit for a partition that it has lost.
func (s *story) fenceRemedy() string {
	switch s.groupMetadata() {
	case metadataLacking:
		return "give sendOffsetsToTransaction the consumer's group metadata, with its member id and generation"
	case metadataGiven:
		return dropLostWork
	}
	return ""
}
