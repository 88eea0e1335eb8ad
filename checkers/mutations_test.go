package checkers

import (
	"regexp"
	"slices"
	"strings"

	"soak/history"
)

// mutation changes a recorded history into one that a broken cluster would have given. It changes
// what is there, and adds no kind of record that Kafka does not give.
type mutation struct {
	name   string
	kind   string // a pattern for the violation's kind; "": the checker must be inconclusive
	change func(*story)
}

func (m mutation) noticed(v Verdict) bool {
	if m.kind == "" {
		return v.Outcome == Inconclusive && !strings.Contains(v.Reason, "crashed")
	}
	kind := regexp.MustCompile(m.kind)
	return v.Outcome == Violated && slices.ContainsFunc(v.Violations, func(x Violation) bool { return kind.MatchString(x.Kind) })
}

// Mutations that fit only some clusters.
const (
	staleOnBrokerZero = "broker 0 shows a lower high watermark"
	twoLeadersSeen    = "brokers name two leaders of one epoch"
	uncleanElection   = "a leader comes from outside the ISR"
)

const serverError = "UNKNOWN_SERVER_ERROR (-1)"

var mutations = map[string][]mutation{
	LinearizableMetadata: {
		{"every creation and deletion succeeds", KindNotLinearizable, eachOp(ofMetadataWorkload, func(op *history.Operation) { op.Meta.Code = codeNone })},
	},
	AckedRecords: {
		{"the logs lack records", lostPrefix, eachOp(isFinalRead, func(op *history.Operation) { op.Drain.Spans = op.Drain.Spans[:len(op.Drain.Spans)/2] })},
		{"a replica refuses the final read", "", oneOp(isFinalRead, failWith("NOT_LEADER_FOR_PARTITION (6)"))},
	},
	NoDuplicates: {{"records are stored again", KindDuplicate, eachOp(isFinalRead, storeAgain)}},
	RecordOrder: {
		{"a late write gets the first offsets", "real-time-order|nonmonotonic-send", oneOp(isAckedWrite, func(op *history.Operation) {
			for i := range op.Produce.Offsets {
				op.Produce.Offsets[i] = int64(i)
			}
		})},
	},
	ReplicaAgreement: {{"a replica has other bytes", KindReplicasDiffer, oneOp(isFinalRead, func(op *history.Operation) { op.Drain.Stretches[0].Hash++ })}},
	PhantomRead: {
		{"a consumer gets another record", KindReadChanged, oneOp(isRead, func(op *history.Operation) { op.Consume.Spans[0].Seq++ })},
		{"a consumer skips", KindReadSkipped, oneOp(isRead, func(op *history.Operation) { op.Consume.Spans = op.Consume.Spans[1:] })},
		{"a consumer gets a corrupt batch", KindReadCorrupt, oneOp(isRead, func(op *history.Operation) {
			op.Consume.Spans, op.Consume.Bad = nil, []history.BadRecord{{Offset: op.Consume.From, Why: "corrupt"}}
		})},
		{"consumers get only errors", "", eachOp(isFetch, failWith(serverError))},
		{"one partition is never read", "", dropFetches(func(f *history.ConsumeOp) bool { return f.Partition == 0 })},
		{"consumers stop for good", "", dropFetches(func(f *history.ConsumeOp) bool { return f.From > 20 })},
	},
	HighWatermark: {
		{"a leader shows a lower high watermark", KindStaleRead, eachOp(isRead, lowerHigh)},
		{staleOnBrokerZero, KindStaleRead, eachOp(func(op *history.Operation) bool { return isRead(op) && op.Node == 0 }, lowerHigh)},
	},
	EpochMonotonic: {
		{"a leader serves an old epoch", KindStaleEpochServed, eachOp(
			func(op *history.Operation) bool { return op.Consume != nil && op.Consume.StaleEpoch },
			func(op *history.Operation) { op.Error = "" })},
		{twoLeadersSeen, KindEpochLeaders, eachEvent(func(b *history.PartitionSeen) { b.LeaderEpoch = 1 })},
		{uncleanElection, KindLeaderOutside, eachEvent(func(a *history.Apply) {
			for i := range a.Changes {
				a.Changes[i].ISR, a.Changes[i].Eligible = []int32{a.Changes[i].Leader}, nil
			}
		})},
	},
	Recovery: {
		{"a failover takes two minutes", KindFailoverLate, slowFailover},
		{"writes never come back", KindWriteLate, stopWrites},
		{"replicas never get in sync again", KindISRLate, eachEvent(func(a *history.Apply) {
			for i := range a.Changes {
				if ch := &a.Changes[i]; ch.PartitionEpoch > 0 {
					ch.ISR = []int32{ch.Leader}
				}
			}
		})},
	},
	Progress: {{"writes stop with the first fault", KindNoWrites, stopWrites}},
	ErrorsQuiet: {
		{"writes are refused", KindFailingInQuiet, eachOp(isAckedWrite, failWith("UNSUPPORTED_COMPRESSION_TYPE (76)"))},
		{"fetches are refused", KindFailingInQuiet, eachOp(isRead, failWith("KAFKA_STORAGE_ERROR (56)"))},
		{"fetches meet an exception", KindUnexpected, eachOp(isRead, failWith(serverError))},
	},
	NoCrash:  {{"nobody asked a node to exit", KindExit, eachEvent(func(b *history.Exit) { b.Asked = false })}},
	Coverage: {{"nothing was disturbed", "", func(s *story) { s.faults = nil }}},

	CommittedOffsets: {
		{"groups lose their offsets", KindOffsetLost, forgetFinalOffsets},
		{"groups have offsets that nobody committed", KindOffsetUncommitted, eachFinalOffset(func(o *history.GroupOffset) { o.Offset += 1000 })},
	},
	OneOwner: {{"every member gets one partition", KindTwoOwners, assignToAll}},
	MembersFenced: {
		{"commits of old generations are accepted", KindStaleCommit, acceptRefusedCommits},
		{"members join no generation", KindNoGeneration, eachPayload(func(_ *history.Operation, r *history.GroupRequestOp) { r.Generation = -1 })},
	},
	GroupDelivery: {
		{"groups begin behind their first records", KindNotDelivered, dropFirstDeliveries},
		{"a member gets records in the wrong order", KindDeliveryOrder, swapDeliveries},
		{"members get other records under the right offsets", KindDeliveryWrong, eachPayload(func(_ *history.Operation, d *history.DeliveryOp) {
			if d.Got == nil {
				return
			}
			for i := range d.Got.Spans {
				d.Got.Spans[i].Seq++
			}
		})},
	},
	GroupProgress: {{"groups never commit to the end", KindGroupStuck, neverCatchUp}},
	TxnAtomic: {
		{"the logs lack committed transactions", KindCommitLost, eachTxnRead(inFinalRead, func(r *history.TxnReadOp) { r.Spans = nil })},
		{"one partition lacks them", KindTorn, emptyPartitionZero},
		{"aborted records are committed", KindAbortedVisible, showAborted(inFinalRead)},
		{"a write is committed twice", KindTxnDuplicate, eachTxnRead(inFinalRead, repeatFirstSpan)},
		{"the pipeline loses its offsets", KindTxnOffsetLost, forgetFinalOffsets},
	},
	ReadCommitted: {
		{"a consumer gets aborted records", KindAbortedRead, showAborted(inLiveReads)},
		{"a consumer skips a transaction", KindCommitSkipped, skipFirstTxnRead},
		{"records that were read vanish", KindCommittedGone, emptyPartitionZero},
	},
	ProducersFenced: {
		{"replaced producers commit", KindFencedCommit, acceptRefusedEnds},
		{"epochs fall", KindProducerEpochBack, eachFinalSpan(func(s *history.TxnSpan) { s.Producer.Epoch = 1<<14 - s.Producer.Epoch })},
	},
	TxnHanging: {
		{"the first transaction never ends", KindHanging, neverStable},
		{"it ends only with the run", KindTxnOverdue, stableAtTheEnd},
	},
	ExactlyOnce: {
		{"the output has the first records again and again", KindCopiedTwice, eachFinalSpan(func(s *history.TxnSpan) { s.Source = min(s.Source, 0) })},
		{"the output lacks a partition's records", KindNotCopied, emptyPartitionZero},
		{"records are committed without their offsets", KindCopiedAhead, forgetFinalOffsets},
	},
	RecreatedTopics: {
		{"a new topic has a record of the old one", KindRecordSurvived, keepFirstRecord},
		{"a new topic goes on with old offsets", KindNotFromZero, eachStampedRecord(func(r *history.StampedRecord) { r.Offset += 10 })},
		{"other records have the acknowledged offsets", KindIncarnationLost, eachStampedRecord(func(r *history.StampedRecord) { r.Number += 1000 })},
	},
}

func isFinalRead(op *history.Operation) bool  { return op.Drain != nil && len(op.Drain.Spans) > 0 }
func isAckedWrite(op *history.Operation) bool { return op.Produce != nil && op.Outcome == history.OK }
func isFetch(op *history.Operation) bool      { return op.Consume != nil }
func isRead(op *history.Operation) bool       { return op.Consume != nil && gave(op) }

// eachOp changes all operations of a kind.
func eachOp(is func(*history.Operation) bool, change func(*history.Operation)) func(*story) {
	return func(s *story) {
		for _, op := range s.ops {
			if is(op) {
				change(op)
			}
		}
	}
}

// oneOp changes the operation in the middle of those of a kind.
func oneOp(is func(*history.Operation) bool, change func(*history.Operation)) func(*story) {
	return func(s *story) {
		if all := slices.DeleteFunc(slices.Clone(s.ops), func(op *history.Operation) bool { return !is(op) }); len(all) > 0 {
			change(all[len(all)/2])
		}
	}
}

func eachEvent[B history.Body](change func(B)) func(*story) {
	return func(s *story) {
		for _, e := range s.events {
			if b, ok := e.Body.(B); ok {
				change(b)
			}
		}
	}
}

func dropFetches(is func(*history.ConsumeOp) bool) func(*story) {
	return func(s *story) {
		s.ops = slices.DeleteFunc(s.ops, func(op *history.Operation) bool { return op.Consume != nil && is(op.Consume) })
	}
}

func failWith(code string) func(*history.Operation) {
	return func(op *history.Operation) {
		op.Outcome, op.Error = history.Failed, code
		if f := op.Consume; f != nil {
			f.To, f.High, f.Spans = f.From, -1, nil
		}
		if op.Produce != nil {
			op.Outcome, op.Produce.Offsets = history.Unknown, nil
		}
	}
}

func lowerHigh(op *history.Operation) { op.Consume.High = 1<<30 - op.Consume.High }

func storeAgain(op *history.Operation) {
	d := op.Drain
	if !d.End {
		return
	}
	for _, s := range d.Spans {
		s.Offset = d.To
		d.Spans, d.To = append(d.Spans, s), d.To+int64(s.Count)
	}
	d.LogEnd, d.High = d.To, d.To
}

func stopWrites(s *story) {
	eachOp(func(op *history.Operation) bool { return isAckedWrite(op) && op.Complete >= s.faults[0].Asked }, failWith("REQUEST_TIMED_OUT (7)"))(s)
}

// slowFailover makes the first fault last two minutes longer, in which nothing happens.
func slowFailover(s *story) {
	first := s.faults[0]
	asked, effective := first.Asked, first.Effective
	delay := func(times ...*int64) {
		for _, at := range times {
			if *at > asked {
				*at += 120 * second
			}
		}
	}
	for _, e := range s.events {
		delay(&e.Time)
	}
	for _, op := range s.ops {
		delay(&op.Invoke, &op.Complete)
	}
	for _, f := range s.faults {
		delay(&f.Asked, &f.Effective, &f.HealAsked, &f.Healed)
	}
	for i := range s.run.Phases {
		delay(&s.run.Phases[i].Start, &s.run.Phases[i].End)
	}
	first.Effective = effective
}
