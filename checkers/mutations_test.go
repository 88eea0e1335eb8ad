package checkers

import (
	"slices"

	"soak/checkers/internal/app"
	"soak/checkers/internal/control"
	"soak/checkers/internal/groups"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/records"
	"soak/checkers/internal/topics"
	"soak/history"
)

// Mutations that fit only some clusters.
const (
	staleOnBrokerZero = "broker 0 shows a lower high watermark"
	twoLeadersSeen    = "brokers name two leaders of one epoch"
	uncleanElection   = "a leader comes from outside the ISR"
)

const serverError = "UNKNOWN_SERVER_ERROR (-1)"

var mutations = map[string][]judgetest.Mutation{
	LinearizableMetadata: {
		{Name: "every creation and deletion succeeds", Kind: judge.KindNotLinearizable, Change: eachOp(judge.OfMetadataWorkload, func(op *history.Operation) { op.Meta.Code = 0 })},
	},
	AckedRecords: {
		{Name: "the logs lack records", Kind: "lost-", Change: eachOp(isFinalRead, func(op *history.Operation) { op.Drain.Spans = op.Drain.Spans[:len(op.Drain.Spans)/2] })},
		{Name: "a replica refuses the final read", Kind: "", Change: oneOp(isFinalRead, judgetest.FailWith("NOT_LEADER_FOR_PARTITION (6)"))},
	},
	AppNoLoss:           {{Name: "a record does not come out", Kind: judge.KindAppLost, Change: loseAnOutput}},
	"app-no-duplicates": {{Name: "a record comes out twice", Kind: judge.KindAppRepeated, Change: repeatAnOutput}},
	app.OrderID:         {{Name: "the output is in reverse order", Kind: judge.KindAppReordered, Change: reverseTheOutput}},
	app.ProgressID:      {{Name: "the application hangs", Kind: judge.KindAppHung, Change: hangAtTheEnd}},
	AppCoverage:         {{Name: "a fault does not hit", Kind: "", Change: missAFault}},
	NoDuplicates:        {{Name: "records are stored again", Kind: judge.KindDuplicate, Change: eachOp(isFinalRead, storeAgain)}},
	"share-delivery": {
		{Name: "an added partition's first records are skipped", Kind: judge.KindShareSkipped, Change: skipAddedPartition},
		{Name: "released records do not come again", Kind: judge.KindShareDropped, Change: dropReleasedRecord},
		{Name: "their first delivery counts as the last", Kind: judge.KindShareDropped, Change: overcountReleasedRecord},
		{Name: "an offset has another record", Kind: judge.KindShareWrong, Change: shiftShareRecords},
		{Name: "a partition delivers nothing", Kind: judge.KindShareStuck, Change: stopShares},
	},
	"real-clients": {
		{Name: "the output lacks a copy", Kind: judge.KindClientLost, Change: eachCopy(func(c *history.ClientCopyOp) { c.Found[0].First++ })},
		{Name: "transactions copy twice", Kind: judge.KindClientTwice, Change: eachCopy(func(c *history.ClientCopyOp) { c.Repeated = c.Found })},
		{Name: "a copy lacks its headers", Kind: judge.KindClientWrong, Change: eachCopy(func(c *history.ClientCopyOp) { c.Damage = "0 headers" })},
	},
	"share-acks":      {{Name: "accepted records come again", Kind: judge.KindShareReturned, Change: releaseMeansAccept}},
	"share-locks":     {{Name: "locks are ignored", Kind: judge.KindLockBroken, Change: ignoreLocks}},
	"share-isolation": {{Name: "an aborted record is delivered", Kind: judge.KindShareAborted, Change: deliverAborted}},
	RecordOrder: {
		{Name: "a late write gets the first offsets", Kind: "real-time-order|nonmonotonic-send", Change: oneOp(isAckedWrite, func(op *history.Operation) {
			for i := range op.Produce.Offsets {
				op.Produce.Offsets[i] = int64(i)
			}
		})},
	},
	"replica-agreement": {{Name: "a replica has other bytes", Kind: judge.KindReplicasDiffer, Change: oneOp(isFinalRead, func(op *history.Operation) { op.Drain.Stretches[0].Hash++ })}},
	"phantom-read": {
		{Name: "a consumer gets another record", Kind: judge.KindReadChanged, Change: oneOp(isRead, func(op *history.Operation) { op.Consume.Spans[0].Seq++ })},
		{Name: "a consumer skips", Kind: judge.KindReadSkipped, Change: oneOp(isRead, func(op *history.Operation) { op.Consume.Spans = op.Consume.Spans[1:] })},
		{Name: "a consumer gets a corrupt batch", Kind: records.KindReadCorrupt, Change: oneOp(isRead, func(op *history.Operation) {
			op.Consume.Spans, op.Consume.Bad = nil, []history.BadRecord{{Offset: op.Consume.From, Why: "corrupt"}}
		})},
		{Name: "consumers get only errors", Kind: "", Change: eachOp(isFetch, judgetest.FailWith(serverError))},
		{Name: "one partition is never read", Kind: "", Change: judgetest.DropFetches(func(f *history.ConsumeOp) bool { return f.Partition == 0 })},
		{Name: "consumers stop for good", Kind: "", Change: judgetest.DropFetches(func(f *history.ConsumeOp) bool { return f.From > 20 })},
	},
	"high-watermark": {
		{Name: "a leader shows a lower high watermark", Kind: records.KindStaleRead, Change: eachOp(isRead, lowerHigh)},
		{Name: staleOnBrokerZero, Kind: records.KindStaleRead, Change: eachOp(func(op *history.Operation) bool { return isRead(op) && op.Node == 0 }, lowerHigh)},
	},
	EpochMonotonic: {
		{Name: "a leader serves an old epoch", Kind: control.KindStaleEpochServed, Change: eachOp(
			func(op *history.Operation) bool { return op.Consume != nil && op.Consume.StaleEpoch },
			func(op *history.Operation) { op.Error = "" })},
		{Name: twoLeadersSeen, Kind: control.KindEpochLeaders, Change: eachEvent(func(b *history.PartitionSeen) { b.LeaderEpoch = 1 })},
		{Name: uncleanElection, Kind: control.KindLeaderOutside, Change: eachEvent(func(a *history.Apply) {
			for i := range a.Changes {
				a.Changes[i].ISR, a.Changes[i].Eligible = []int32{a.Changes[i].Leader}, nil
			}
		})},
	},
	Recovery: {
		{Name: "a failover takes two minutes", Kind: judge.KindFailoverLate, Change: slowFailover},
		{Name: "writes never come back", Kind: judge.KindWriteLate, Change: stopWrites},
		{Name: "replicas never get in sync again", Kind: judge.KindISRLate, Change: eachEvent(func(a *history.Apply) {
			for i := range a.Changes {
				if ch := &a.Changes[i]; ch.PartitionEpoch > 0 {
					ch.ISR = []int32{ch.Leader}
				}
			}
		})},
	},
	"progress": {{Name: "writes stop with the first fault", Kind: judge.KindNoWrites, Change: stopWrites}},
	ErrorsQuiet: {
		{Name: "writes are refused", Kind: judge.KindFailingInQuiet, Change: eachOp(isAckedWrite, judgetest.FailWith("UNSUPPORTED_COMPRESSION_TYPE (76)"))},
		{Name: "fetches are refused", Kind: judge.KindFailingInQuiet, Change: eachOp(isRead, judgetest.FailWith("KAFKA_STORAGE_ERROR (56)"))},
		{Name: "fetches meet an exception", Kind: judge.KindUnexpected, Change: eachOp(isRead, judgetest.FailWith(serverError))},
	},
	NoCrash:  {{Name: "nobody asked a node to exit", Kind: judge.KindExit, Change: exitsUnderLoad}},
	Coverage: {{Name: "nothing was disturbed", Kind: "", Change: func(s *judgetest.Story) { s.Faults = nil }}},

	CommittedOffsets: {
		{Name: "groups lose their offsets", Kind: judge.KindOffsetLost, Change: forgetFinalOffsets},
		{Name: "groups have offsets that nobody committed", Kind: judge.KindOffsetUncommitted, Change: eachFinalOffset(func(o *history.GroupOffset) { o.Offset += 1000 })},
	},
	OneOwner: {{Name: "every member gets one partition", Kind: judge.KindTwoOwners, Change: assignToAll}},
	MembersFenced: {
		{Name: "commits of old generations are accepted", Kind: judge.KindStaleCommit, Change: acceptRefusedCommits},
		{Name: "members join no generation", Kind: groups.KindNoGeneration, Change: eachPayload(func(_ *history.Operation, r *history.GroupRequestOp) { r.Generation = -1 })},
	},
	GroupDelivery: {
		{Name: "groups begin behind their first records", Kind: judge.KindNotDelivered, Change: dropFirstDeliveries},
		{Name: "a member gets records in the wrong order", Kind: judge.KindDeliveryOrder, Change: swapDeliveries},
		{Name: "members get other records under the right offsets", Kind: judge.KindDeliveryWrong, Change: eachPayload(func(_ *history.Operation, d *history.DeliveryOp) {
			if d.Got == nil {
				return
			}
			for i := range d.Got.Spans {
				d.Got.Spans[i].Seq++
			}
		})},
	},
	GroupProgress: {{Name: "groups never commit to the end", Kind: judge.KindGroupStuck, Change: neverCatchUp}},
	TxnAtomic: {
		{Name: "the logs lack committed transactions", Kind: judge.KindCommitLost, Change: eachTxnRead(inFinalRead, func(r *history.TxnReadOp) { r.Spans = nil })},
		{Name: "one partition lacks them", Kind: judge.KindTorn, Change: emptyPartitionZero},
		{Name: "aborted records are committed", Kind: judge.KindAbortedVisible, Change: showAborted(inFinalRead)},
		{Name: "a write is committed twice", Kind: judge.KindTxnDuplicate, Change: eachTxnRead(inFinalRead, repeatFirstSpan)},
		{Name: "the pipeline loses its offsets", Kind: judge.KindTxnOffsetLost, Change: forgetFinalOffsets},
	},
	ReadCommitted: {
		{Name: "a consumer gets aborted records", Kind: judge.KindAbortedRead, Change: showAborted(inLiveReads)},
		{Name: "a consumer skips a transaction", Kind: judge.KindCommitSkipped, Change: skipFirstTxnRead},
		{Name: "records that were read vanish", Kind: judge.KindCommittedGone, Change: emptyPartitionZero},
	},
	ProducersFenced: {
		{Name: "replaced producers commit", Kind: judge.KindFencedCommit, Change: acceptRefusedEnds},
		{Name: "epochs fall", Kind: judge.KindProducerEpochBack, Change: eachFinalSpan(func(s *history.TxnSpan) { s.Producer.Epoch = 1<<14 - s.Producer.Epoch })},
	},
	TxnHanging: {
		{Name: "the first transaction never ends", Kind: KindHanging, Change: neverStable},
		{Name: "it ends only with the run", Kind: KindTxnOverdue, Change: stableAtTheEnd},
	},
	ExactlyOnce: {
		{Name: "the output has the first records again and again", Kind: judge.KindCopiedTwice, Change: eachFinalSpan(func(s *history.TxnSpan) { s.Source = min(s.Source, 0) })},
		{Name: "the output lacks a partition's records", Kind: judge.KindNotCopied, Change: emptyPartitionZero},
		{Name: "records are committed without their offsets", Kind: judge.KindCopiedAhead, Change: forgetFinalOffsets},
	},
	"keyed-logs": {
		{Name: "compaction removes every record", Kind: judge.KindKeyLost, Change: eachPayload(func(_ *history.Operation, r *history.KeyedReadOp) { r.Records = nil })},
		{Name: "deleted records come back", Kind: judge.KindDeletedBack, Change: eachPayload(func(_ *history.Operation, r *history.KeyedReadOp) { r.Start = 0 })},
		{Name: "ListOffsets gives the next offset", Kind: judge.KindOffsetWrong, Change: eachPayload(func(_ *history.Operation, q *history.KeyedLookupOp) {
			if q.Lookup == history.LookupTime && q.Offset >= 0 {
				q.Offset++
			}
		})},
	},
	"producer-state": {{Name: "retries are appended again", Kind: judge.KindRetryAppended,
		Change: eachPayload(func(op *history.Operation, p *history.SequencedOp) { p.Offset = op.Complete })}},
	"log-retention": {{Name: "retention deletes everything", Kind: judge.KindDeletedEarly,
		Change: eachPayload(func(_ *history.Operation, p *history.LogRangeOp) { p.Start = p.High })}},
	"operations": {{Name: "a denied user gets in", Kind: judge.KindStateAltered, Change: eachPayload(func(_ *history.Operation, p *history.LookOp) {
		if len(p.News) == 0 {
			p.News = []history.State{{Of: "the guest's access to the topic a-closed", Value: "allowed"}}
		}
	})}},
	"tiered-logs": {
		{Name: "the remote store has other records", Kind: judge.KindReadChanged, Change: eachRemoteRead(func(r *history.TierReadOp) { r.Spans[0].Seq++ })},
		{Name: "it lacks records", Kind: judge.KindReadSkipped, Change: eachRemoteRead(func(r *history.TierReadOp) { r.Spans = r.Spans[1:] })},
		{Name: "it has corrupt ones", Kind: records.KindReadCorrupt, Change: eachRemoteRead(func(r *history.TierReadOp) {
			r.Bad = []history.BadRecord{{Offset: r.From, Why: "corrupt"}}
		})},
		{Name: "nothing leaves the disks", Kind: "", Change: eachRemoteRead(func(r *history.TierReadOp) { r.Local = 0 })},
		{Name: "logs start where their local segments do", Kind: judge.KindRetainedTooShort,
			Change: eachPayload(func(_ *history.Operation, r *history.TierRangeOp) { r.Start = r.Local })},
	},
	"convergence": {{Name: "a node has lost the idle topics", Kind: judge.KindTopicMissing,
		Change: eachPayload(func(_ *history.Operation, p *history.CensusOp) { p.Views[0].Partitions = nil })}},
	"in-sync": {{Name: "followers lag behind the high watermark", Kind: judge.KindMemberBehind, Change: eachPayload(func(_ *history.Operation, p *history.ReplicasOp) {
		for i := range p.Ends {
			p.Ends[i].End /= 2
		}
	})}},
	AdminState: {
		{Name: "groups forget everything", Kind: judge.KindCoordinatorStale, Change: eachPayload(func(_ *history.Operation, p *history.AdminOp) {
			for i := range p.Saw {
				if p.Object == history.AdminGroup {
					p.Saw[i].Value = ""
				}
			}
		})},
	},
	Responses: mutationsOfResponses,
	"recreated-topics": {
		{Name: "a new topic has a record of the old one", Kind: topics.KindRecordSurvived, Change: keepFirstRecord},
		{Name: "a new topic goes on with old offsets", Kind: topics.KindNotFromZero, Change: eachStampedRecord(func(r *history.StampedRecord) { r.Offset += 10 })},
		{Name: "other records have the acknowledged offsets", Kind: judge.KindIncarnationLost, Change: eachStampedRecord(func(r *history.StampedRecord) { r.Number += 1000 })},
	},
}

func isFinalRead(op *history.Operation) bool  { return op.Drain != nil && len(op.Drain.Spans) > 0 }
func isAckedWrite(op *history.Operation) bool { return op.Produce != nil && op.Outcome == history.OK }
func isFetch(op *history.Operation) bool      { return op.Consume != nil }
func isRead(op *history.Operation) bool       { return op.Consume != nil && judge.GaveRecords(op) }

func eachRemoteRead(change func(*history.TierReadOp)) func(*judgetest.Story) {
	return eachPayload(func(_ *history.Operation, r *history.TierReadOp) {
		if r.From < r.Local && len(r.Spans) > 0 {
			change(r)
		}
	})
}

// eachOp changes all operations of a kind.
func eachOp(is func(*history.Operation) bool, change func(*history.Operation)) func(*judgetest.Story) {
	return func(s *judgetest.Story) {
		for _, op := range s.Ops {
			if is(op) {
				change(op)
			}
		}
	}
}

// oneOp changes the operation in the middle of those of a kind.
func oneOp(is func(*history.Operation) bool, change func(*history.Operation)) func(*judgetest.Story) {
	return func(s *judgetest.Story) {
		if all := slices.DeleteFunc(slices.Clone(s.Ops), func(op *history.Operation) bool { return !is(op) }); len(all) > 0 {
			change(all[len(all)/2])
		}
	}
}

func eachEvent[B history.Body](change func(B)) func(*judgetest.Story) {
	return func(s *judgetest.Story) {
		for _, e := range s.Events {
			if b, ok := e.Body.(B); ok {
				change(b)
			}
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

func stopWrites(s *judgetest.Story) {
	eachOp(func(op *history.Operation) bool { return isAckedWrite(op) && op.Complete >= s.Faults[0].Asked }, judgetest.FailWith("REQUEST_TIMED_OUT (7)"))(s)
}

// slowFailover makes the first fault last two minutes longer, in which nothing happens.
func slowFailover(s *judgetest.Story) {
	first := s.Faults[0]
	asked, effective := first.Asked, first.Effective
	delay := func(times ...*int64) {
		for _, at := range times {
			if *at > asked {
				*at += 120 * judgetest.Second
			}
		}
	}
	for _, e := range s.Events {
		delay(&e.Time)
	}
	for _, op := range s.Ops {
		delay(&op.Invoke, &op.Complete)
	}
	for _, f := range s.Faults {
		delay(&f.Asked, &f.Effective, &f.HealAsked, &f.Healed)
	}
	for i := range s.Run.Phases {
		delay(&s.Run.Phases[i].Start, &s.Run.Phases[i].End)
	}
	first.Effective = effective
}
