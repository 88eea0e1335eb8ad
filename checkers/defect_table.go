package checkers

// area is a set of parts of a server.
type area uint32

const (
	inConsensus    area = 1 << iota
	inLeaders           // of partitions, and ISRs as the controller has them
	inRoles             // a broker's own view of that
	inTopics            // as they are described
	inReplication       // high watermarks, and the replicas' logs
	inRetention         // log starts
	inLoss              // acknowledged records
	inCopies            // what else shows that a log went back: keyed and recreated topics, coordinators
	inReads             // what consumers get
	inLookups           // responses to fetches and to questions for offsets
	inProducers         // sequences, duplicates and order
	inTransactions      // their coordinator, markers and last stable offsets
	inOffsets           // of groups
	inGroups            // members and assignments
	inCrash             // what a node logs as it ends
	inExit              // its end
	inOutage            // all that is late, or never done

	byRequest // stands for the area of the request that the symptom names

	nowhere area = 0
	// inData is all that follows from a log which lacks records. Coordinators have logs too.
	inData     = inLoss | inCopies | inReads | inLookups | inProducers | inTransactions | inOffsets | inGroups | inOutage
	everywhere = byRequest - 1
)

// defectRow is kinds of violation that are alike. "kind:Request" means those with that symptom.
type defectRow struct {
	name         string // "": each kind is a defect of its own name
	kinds        string
	harm         Harm
	area, causes area
	symptoms     symptomUse
}

// defectTable goes from causes to effects. A name may have several rows: its later ones are the
// weaker signs, which another root explains more easily.
var defectTable = []defectRow{
	{"", "ahead-of-disk led-without-quorum raft-forgotten voted-twice two-leaders", HarmProtocol, inConsensus, everywhere, anySymptom},
	{"metadata-differs", "entries-differ changes-differ states-differ", HarmProtocol, inConsensus, everywhere, anySymptom},
	{"non-leader-checks", "check-by-non-leader", HarmProtocol, inConsensus, inConsensus | inLeaders | inOutage, anySymptom},
	{"non-leader-proposes", "proposal-by-non-leader cannot-propose cannot-log foreign-proposer", HarmProtocol, inConsensus, inLeaders | inOutage, anySymptom},
	{"claimed-uncommitted", "claim-before-commit claim-without-entry answer-without-entry", HarmProtocol, inTopics, inTopics, anySymptom},

	{"", "stale-applied expired-broker-chosen", HarmProtocol, inLeaders, inLeaders | inReplication | inData, anySymptom},
	{"epochs-confused", "epoch-back epoch-two-leaders epoch-of-old-boot elected-twice", HarmProtocol, inLeaders, inLeaders | inRoles | inReplication | inData | inCrash, anySymptom},
	{"", "leader-outside-isr fenced-in-isr isr-grown-unasked isr-joined-early", HarmProtocol, inLeaders, inReplication | inData, anySymptom},
	{"", "dropped-early move-below-min-isr", HarmProtocol, inLeaders, inOutage, anySymptom},
	{"dropped-early", "left-isr-early", HarmProtocol, inLeaders, nowhere, anySymptom},
	{"", "change-missing", HarmOutage, inRoles, inTopics | inOutage, anySymptom},
	{"", "state-altered change-undone", HarmWrongData, inTopics, nowhere, anySymptom},
	{"", "change-refused", HarmProtocol, inTopics, nowhere, anySymptom},
	{"role-not-taken", "never-led never-followed", HarmOutage, inRoles, inLookups | inProducers | inTransactions | inOffsets | inGroups | inTopics | inOutage, anySymptom},
	{"stale-epoch-served", "stale-epoch-served old-epoch-served", HarmProtocol, inRoles, inLookups, anySymptom},
	{"", "not-linearizable", HarmWrongData, inTopics, inTopics | inOutage, anySymptom},
	{"not-linearizable", "metadata-stale", HarmProtocol, inTopics, inTopics, anySymptom},
	{"", "record-survived offset-survived", HarmWrongData, inTopics, inCopies, anySymptom},

	{"", "epoch-cache-wrong epoch-end-wrong log-end-wrong", HarmProtocol, inReplication, inReplication | inData | inCrash, anySymptom},
	{"", "isr-lacks-committed", HarmProtocol, inReplication, inReplication | inRetention | inData, firstSymptom},
	{"", "unreplicated-ack last-copy-lost high-watermark-under-min-isr high-watermark-beyond-end", HarmProtocol, inReplication, inReplication | inRetention | inData, anySymptom},
	{"unreplicated-ack", "acked-early", HarmProtocol, inReplication, nowhere, anySymptom},
	{"", "producer-state-wrong", HarmProtocol, inProducers, inData, anySymptom},
	{"producer-id-reused", "producer-id-reused producer-id-shared", HarmProtocol, inTransactions, inData, anySymptom},
	{"start-above-high", "log-start-above-high start-beyond-high", HarmProtocol, inRetention, inRetention | inReplication | inData, anySymptom},
	{"deleted-early", "retained-too-short", HarmLoss, inRetention, inRetention | inData, anySymptom},

	{"records-lost", "lost-prefix lost-middle lost-tail lost-overwritten lost-truncated", HarmLoss, inLoss, inReplication | inRetention | inData, anySymptom},
	{"", "old-records-lost old-topic-lost", HarmLoss, inLoss, inRetention, anySymptom},
	{"records-lost", "inconsistent-offset hole", HarmWrongData, inLoss, inReplication | inRetention | inData, anySymptom},
	{"records-lost", "leader-below-high high-watermark-back", HarmProtocol, inReplication, inReplication | inRetention | inData, anySymptom},
	{"", "member-behind committed-truncated", HarmProtocol, inReplication, nowhere, anySymptom},
	{"replicas-differ", "replicas-differ logs-mismatch", HarmWrongData, inReplication, inData | inCrash, anySymptom},
	{"", "follower-stuck", HarmOutage, inReplication, inOutage, anySymptom},
	{"deleted-early", "deleted-early", HarmLoss, inRetention, inCopies | inLookups, anySymptom},
	{"deleted-came-back", "log-start-back deleted-came-back", HarmWrongData, inRetention | inCopies, inLookups, anySymptom},
	{"deleted-came-back", "deletion-acked-early", HarmProtocol, inRetention | inCopies, nowhere, anySymptom},
	{"records-corrupt", "corrupt misrouted foreign phantom read-corrupt delivery-corrupt txn-corrupt txn-read-corrupt txn-phantom key-corrupt key-phantom",
		HarmWrongData, nowhere, inReads | inCopies, anySymptom},
	{"", "failed-but-visible invalid-accepted", HarmWrongData, inProducers, inProducers, anySymptom},

	{"", "load-differs", HarmProtocol, inOffsets, inTransactions | inOffsets | inGroups | inOutage, anySymptom},
	{"", "timeout-early timeout-missed", HarmProtocol, inGroups, inTransactions | inGroups | inOutage, anySymptom},
	{"", "illegal-txn-change", HarmProtocol, inTransactions, inTransactions | inCopies | inOutage, anySymptom},
	{"", "illegal-group-change", HarmProtocol, inGroups, inGroups | inOffsets | inOutage, anySymptom},
	{"", "wrong-response:InitProducerId wrong-response:EndTxn", HarmProtocol, inTransactions, inTransactions | inProducers | inCopies | inOutage, eachSymptom},
	{"producer-forgotten", "fatal-error:Produce-UNKNOWN_PRODUCER_ID", HarmProtocol, inProducers, inProducers | inTransactions | inCopies | inLookups, anySymptom},
	{"sequence-ignored", "sequence-ignored sequence-gap", HarmWrongData, inProducers, inProducers, anySymptom},
	{"reads-changed", "read-then-changed read-then-gone delivery-wrong", HarmWrongData, inReads, inReads | inCopies | inLookups | inTransactions | inGroups, anySymptom},
	{"records-duplicated", "duplicate retry-appended old-record-duplicated", HarmWrongData, inProducers, inProducers | inCopies, anySymptom},
	{"responses-disordered", "answers-disordered", HarmProtocol, inProducers, inProducers, anySymptom},
	{"records-disordered", "nonmonotonic-send real-time-order disordered-in-batch", HarmWrongData, inProducers, inProducers, anySymptom},
	{"", "batch-dropped", HarmLoss, inProducers, inProducers, anySymptom},
	{"producer-forgotten", "sequence-refused producer-forgotten", HarmProtocol, inProducers | inCopies, inProducers, anySymptom},
	{"sequence-ignored", "appended-out-of-sequence", HarmProtocol, inProducers, nowhere, anySymptom},

	{"producer-not-fenced", "fenced-commit producer-epoch-back unknown-producer-accepted", HarmWrongData, inTransactions, inTransactions, anySymptom},
	{"transaction-hangs", "hanging-transaction txn-overdue key-hanging", HarmOutage, inTransactions, inTransactions | inLookups | inOutage, anySymptom},
	{"transaction-hangs", "marker-missing", HarmOutage, inTransactions, nowhere, anySymptom},
	{"", "unstable-offset-served", HarmProtocol, inOffsets, inOffsets | inGroups | inTransactions, anySymptom},
	{"offset-not-committed", "offset-not-committed", HarmWrongData, inOffsets, inOffsets | inGroups | inTransactions, anySymptom},
	{"offsets-lost", "offset-commit-lost offset-went-back old-offset-lost", HarmLoss, inOffsets, inOffsets | inGroups | inTransactions, anySymptom},
	{"offset-not-committed", "served-offset-wrong", HarmProtocol, inOffsets, inOffsets | inGroups | inTransactions, anySymptom},
	{"transaction-broken", "torn-transaction commit-lost", HarmLoss, inTransactions, inTransactions | inLookups, anySymptom},
	{"transaction-broken", "aborted-visible txn-duplicate", HarmWrongData, inTransactions, inTransactions | inLookups, anySymptom},
	{"transaction-broken", "marker-wrong", HarmProtocol, inTransactions, nowhere, anySymptom},
	{"uncommitted-read", "aborted-read early-read key-aborted-read key-uncommitted", HarmWrongData, inTransactions, inTransactions | inCopies | inLookups, anySymptom},
	{"offset-not-committed", "txn-offset-aborted", HarmWrongData, inOffsets | inTransactions, inTransactions, anySymptom},
	{"offsets-lost", "txn-offset-lost", HarmLoss, inOffsets | inTransactions, inTransactions, anySymptom},
	{"records-skipped", "read-skipped committed-skipped not-delivered not-copied", HarmLoss, inReads | inTransactions | inGroups, inReads, anySymptom},
	{"reads-changed", "committed-gone", HarmWrongData, inReads | inTransactions, inReads, anySymptom},
	{"copied-twice", "copied-twice copied-ahead", HarmWrongData, inTransactions, nowhere, anySymptom},
	{"member-not-fenced", "stale-commit-accepted unknown-member-accepted joined-without-generation", HarmProtocol, inGroups, inGroups | inOffsets, anySymptom},
	{"", "two-owners delivery-order", HarmProtocol, inGroups, inGroups | inOffsets, anySymptom},

	{"share-skipped", "share-skipped share-dropped", HarmLoss, inCopies, nowhere, anySymptom},
	{"", "share-wrong share-returned", HarmWrongData, inCopies, nowhere, anySymptom},
	{"", "share-aborted", HarmWrongData, inCopies | inTransactions, nowhere, anySymptom},
	{"", "lock-broken", HarmProtocol, nowhere, nowhere, anySymptom},

	{"", "client-copy-lost", HarmLoss, inCopies | inTransactions, nowhere, eachSymptom},
	{"", "client-copy-twice client-copy-wrong", HarmWrongData, inCopies | inTransactions, nowhere, eachSymptom},

	{"records-lost", "key-forked incarnation-lost incarnation-forked not-from-zero", HarmWrongData, inCopies, inCopies | inLookups, anySymptom},
	{"records-duplicated", "key-duplicate", HarmWrongData, inCopies | inProducers, inCopies, anySymptom},
	{"", "compacted-early", HarmProtocol, inCopies, inCopies | inLookups, anySymptom},
	{"", "key-lost", HarmLoss, inCopies, inCopies | inLookups, anySymptom},
	{"", "key-revived", HarmWrongData, inCopies, inCopies, anySymptom},
	{"wrong-offset", "offset-wrong timestamp-missed stale-read", HarmProtocol, inLookups, inLookups, anySymptom},
	{"wrong-offset", "latest-offset-wrong", HarmProtocol, inLookups, nowhere, anySymptom},

	{"", "panic fatal", HarmCrash, inCrash, inExit | inOutage, eachSymptom},
	{"", "stop-hung", HarmCrash, nowhere, inOutage, eachSymptom},
	{"", "data-race", HarmCrash, nowhere, inExit | inOutage, anySymptom},
	{"", "unasked-exit", HarmCrash, inCrash | inExit, inOutage, eachSymptom},
	{"", "logged-bug", HarmProtocol, nowhere, nowhere, eachSymptom},

	{"", "stopped-serving", HarmOutage, nowhere, nowhere, firstSymptom}, // package checkers joins its consequences to it
	{"", "request-forgotten", HarmOutage, inOutage, inOutage, anySymptom},
	{"write-unanswered", "answer-late retry-unanswered no-response:Produce", HarmOutage, inOutage, inOutage, anySymptom},
	{"views-differ", "views-differ topic-missing", HarmProtocol, inTopics, inTopics | inOutage, anySymptom},
	{"no-failover", "failover-late no-writes", HarmOutage, inOutage, inOutage, anySymptom},
	{"no-recovery", "core-not-serving unrecovered write-late standstill not-served leaderless endless-error incarnation-stuck", HarmOutage, inOutage, inOutage, anySymptom},
	{"replica-stays-out", "isr-late left-out replica-missing", HarmOutage, inOutage, inOutage, anySymptom},
	{"reader-stuck", "reader-stuck fetch-stuck", HarmOutage, inOutage, inLookups | inOutage, anySymptom},
	{"group-stuck", "group-stuck group-refused partition-unassigned", HarmOutage, inOutage, inGroups | inOutage, anySymptom},
	{"", "no-progress", HarmOutage, inOutage, inOutage, anySymptom},
	{"", "move-stuck move-held not-resigned share-stuck app-hung", HarmOutage, inOutage, nowhere, anySymptom},
	{"", "client-stuck", HarmOutage, inOutage, nowhere, firstSymptom},

	{"", "fatal-error unlisted-error groundless-error wrong-response", HarmProtocol, byRequest, inOutage, eachSymptom},
	{"wrong-response:Fetch", "read-beyond-limit", HarmProtocol, inLookups, nowhere, anySymptom},
	{"", "coordinator-stale topic-stale state-invented", HarmProtocol, byRequest, nowhere, firstOfObject},
	{"fatal-error:UNKNOWN_SERVER_ERROR", "unexpected-error", HarmProtocol, inProducers | inTopics, inOutage, anySymptom},
	{"", "valid-refused", HarmProtocol, inProducers | inTopics, inOutage, anySymptom},
	{"", "no-response never-works", HarmOutage, inOutage, inOutage, eachSymptom},
	{"", "elected-too-often retry-storm spinning failing-in-quiet slow-in-quiet", HarmOutage, inOutage, inOutage, anySymptom},
	{"retention-stopped", "retention-stopped expired-kept", HarmOutage, nowhere, nowhere, anySymptom},
	{"", "not-preferred placement never-compacted fetch-not-held fetch-not-woken amplified busy growth leak", HarmOutage, nowhere, nowhere, anySymptom},

	{"", "unsafe-setting avoided-bug", HarmProtocol, nowhere, nowhere, eachSymptom},

	// The search has nodes of its own, so its findings neither cause nor follow from others.
	{"", "crash", HarmCrash, nowhere, nowhere, eachSymptom},
	{"", "forgotten", HarmWrongData, nowhere, nowhere, eachSymptom},
	{"", "unguarded wrong-value unanswered refused wrong-error probe", HarmProtocol, nowhere, nowhere, eachSymptom},

	{"", "record-lost", HarmLoss, nowhere, nowhere, anySymptom},
	{"", "record-repeated record-reordered count-low count-high", HarmWrongData, nowhere, nowhere, anySymptom},
}
