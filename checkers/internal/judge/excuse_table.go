package judge

import (
	"slices"
	"sync"
)

// Excuse names a reason for which an anomaly may be no violation. `soak checkers` explains it.
type Excuse string

// The excuses. The table below says what each means.
const (
	ExcuseUnsynced       Excuse = "unsynced-loss"
	ExcuseDiskLoss       Excuse = "disk-loss"
	ExcuseCoordinatorLog Excuse = "coordinator-log-lost"
	ExcuseUnclean        Excuse = "unclean-elections"
	ExcuseWeakAcks       Excuse = "weak-acks"
	ExcuseRetention      Excuse = "retention"
	ExcuseOverlap        Excuse = "overlapping-segments"
	ExcuseSegmentSize    Excuse = "unknown-segments"
	ExcuseClocks         Excuse = "changed-clocks"
	ExcuseStep           Excuse = "clock-step"
	ExcuseHistoryCut     Excuse = "history-cut"
	ExcuseQuota          Excuse = "quota"
	ExcuseBadDisk        Excuse = "bad-disk"
	ExcuseDeletion       Excuse = "topic-deletion"
	ExcuseLeaderMove     Excuse = "leader-move"
	ExcuseWarmUp         Excuse = "warm-up"
	ExcuseDisturbed      Excuse = "disturbed-server"
	ExcuseResent         Excuse = "resent-request"
	ExcuseStaleLookup    Excuse = "stale-lookup"
	ExcuseDeposedLeader  Excuse = "deposed-leader"
	ExcuseNewProducer    Excuse = "unknown-producer"
	ExcuseDeposed        Excuse = "deposed-coordinator"
	ExcuseUnknownBoot    Excuse = "unknown-boot"
	ExcuseLaggingRead    Excuse = "lagging-read"
	ExcuseRemovalLost    Excuse = "unreplicated-removal"
	ExcuseLazyStart      Excuse = "unsaved-log-start"
	ExcuseOneSegment     Excuse = "one-segment-searched"
	ExcuseUnstableFetch  Excuse = "unstable-fetch"
	ExcuseLostFetch      Excuse = "lost-fetch"
	ExcuseOtherLeader    Excuse = "other-leader"
	ExcuseLateAck        Excuse = "late-acknowledgement"
	ExcuseUnknownLimit   Excuse = "unknown-attempts"
	ExcuseClient         Excuse = "client-fault"
	ExcuseOtherLibrary   Excuse = "other-library"
	ExcuseOlderProtocol  Excuse = "older-transactions"
	ExcuseRecordsLost    Excuse = "records-lost"
	ExcuseUnrecorded     Excuse = "unrecorded-attempts"
	ExcuseUnknownCause   Excuse = "unknown-cause"
	ExcuseFilter         Excuse = "filter"
	ExcuseSoakAborted    Excuse = "aborted-by-soak"
	ExcuseServerRepeats  Excuse = "server-duplicate"
	ExcuseInputLost      Excuse = "input-lost"
	ExcuseFaultTime      Excuse = "time-of-faults"
	ExcuseOtherFault     Excuse = "other-fault"
	ExcuseLittleCalm     Excuse = "too-little-calm"
	ExcuseAbortInterval  Excuse = "unknown-abort-interval"
	ExcuseSetting        Excuse = "setting"
	ExcuseUnseenState    Excuse = "unseen-state"
	ExcuseUnsteady       Excuse = "unsteady-cluster"
	ExcuseChangedTopic   Excuse = "changed-topic"
	ExcuseOtherClients   Excuse = "other-clients"
	ExcuseServersDiffer  Excuse = "servers-differ"
	ExcuseSharedStorage  Excuse = "shared-storage"
	ExcuseHarness        Excuse = "harness-failure"
	ExcuseLimit          Excuse = "machine-limit"
	ExcuseShutdown       Excuse = "shutdown"
	ExcuseHinderedStop   Excuse = "hindered-stop"
	ExcuseStopOrDamage   Excuse = "stop-or-damage"
	ExcuseSlowSnapshot   Excuse = "slow-snapshot"
	ExcuseUnhealed       Excuse = "not-healed"
	ExcuseLockout        Excuse = "lockout"
	ExcuseStall          Excuse = "stall"
	ExcuseStarvation     Excuse = "cpu-starvation"
)

// kinds are kinds of anomaly: values of Violation.Kind.
type kinds []string

// excuseEntry is one excuse, with what it makes of each kind of anomaly.
type excuseEntry struct {
	Excuse
	Means, Place, Until string // for `soak checkers`: its evidence, where it applies, and when it ends
	// Refuted says what makes the nearest anomaly a violation. An excuse that tolerates must have
	// it, as it would otherwise cover a defect for ever.
	Refuted string
	// find looks for grounds that cover an anomaly. If it is nil, only a checker can plead them.
	find func(*Shared, *Anomaly) (Grounds, bool)

	Tolerated, Inconclusive kinds
}

// ExcuseTable is the only place that says what is excused. Of two excuses with the same ruling, the
// first is named.
func ExcuseTable() []excuseEntry {
	lost := kinds{"lost-prefix", "lost-middle", "lost-tail", "lost-overwritten", "lost-truncated"}
	reordered := kinds{KindSendOrder, KindRealTime, KindSequenceGap}
	// What follows when a log loses its end, and its offsets are used again.
	rewound := slices.Concat(lost, reordered, producerRewound, kinds{
		KindReplicasDiffer, KindReadGone, KindReadChanged, KindReadSkipped, KindDeliveryWrong,
		KindHighBack, KindStartBack, KindLeaderShort, KindIncarnationLost, KindIncarnationForked,
		KindGroundless, KindFatalError, KindWrongResponse, KindMemberBehind, KindCommittedCut,
	})
	destroyed := slices.Concat(rewound, keyedRewound, kinds{KindDuplicate, KindRetainedTooShort, KindIncarnationStuck, KindLastCopyLost, KindOldRecordsLost})
	late := kinds{
		KindFailoverLate, KindWriteLate, KindISRLate, KindAnswerLate, KindCoreNotServing, KindUnrecovered,
		KindLeftOut, KindMoveStuck, KindNoWrites, KindStandstill, KindNoProgress, KindSlowInQuiet, KindShareStuck, KindChangeMissing,
		KindLeftEarly, KindLeaderless, KindStopHung, KindClientStuck,
	}
	late = append(late, unsettled...)
	idle := kinds{KindNeverLed, KindNeverFollowed}
	staleOffsets := kinds{KindOffsetLost, KindOffsetWentBack}
	groupStalls := kinds{KindGroupStuck, KindGroupRefused, KindUnassigned}
	ofGroups := slices.Concat(staleOffsets, groupStalls, kinds{
		KindOffsetUncommitted, KindTwoOwners, KindStaleCommit, KindNotDelivered, KindDeliveryOrder,
	})
	ofTransactions := kinds{
		KindTorn, KindCommitLost, KindAbortedVisible, KindTxnDuplicate, KindTxnOffsetLost, KindTxnOffsetAborted,
		KindAbortedRead, KindEarlyRead, KindCommittedGone, KindFencedCommit,
		KindProducerEpochBack, KindHanging, KindTxnOverdue, KindCopiedTwice, KindNotCopied, KindCopiedAhead,
	}
	miscopied := kinds{KindCopiedTwice, KindNotCopied, KindCopiedAhead}
	// A log that loses records hides whether they were committed and delivered as they should be.
	unseen := slices.Concat(miscopied, ofShares, ofCopies, kinds{KindDeliveryOrder, KindTorn, KindCommitLost, KindCommittedGone, KindCommitSkipped, KindReaderStuck})
	refusals := kinds{KindGroundless, KindFatalError, KindEndless}
	responses := slices.Concat(refusals, kinds{KindUnlisted, KindWrongResponse})
	return []excuseEntry{
		{
			Excuse: ExcuseRetention, Means: "retention was allowed to delete the records, or the first copy of a duplicate",
			Place: "a partition", Until: "the last deletion",
			Refuted:   "the record was too young, and the log too small",
			Tolerated: kinds{"lost-prefix", KindReadGone, KindNotDelivered, KindDuplicate, KindSendOrder, KindKeyDuplicate}, Inconclusive: kinds{KindNotCopied},
		},
		{
			Excuse: ExcuseOverlap, Means: "a tiered log lacks at most one segment of its `retention.bytes` for each new leader, whose first upload may repeat records",
			Place: "a partition", Until: "those records are deleted",
			Refuted:   "more is missing",
			Tolerated: kinds{KindRetainedTooShort},
		},
		{
			Excuse: ExcuseSegmentSize, Means: "as for `overlapping-segments`, but the topic has neither `segment_bytes` nor `segment.ms`",
			Place: "a partition", Until: "those records are deleted",
			Inconclusive: kinds{KindRetainedTooShort},
		},
		{
			Excuse: ExcuseUnsynced, Means: "with `flush: none`, the last in-sync replica lost what it had not synced",
			Place: "a partition", Until: "that replica is back",
			Refuted: "the record was sent later, or another replica was in sync",
			find:    (*Shared).FindUnsynced, Tolerated: destroyed, Inconclusive: unseen,
		},
		{
			Excuse: ExcuseDiskLoss, Means: "every replica that was in sync or eligible to lead lost its disk, or may have truncated its log at a flipped bit",
			Place: "a partition", Until: "those replicas are back",
			Refuted: "the record was sent later, or one such replica was spared",
			find:    (*Shared).FindErased, Tolerated: destroyed, Inconclusive: append(kinds{KindStopped}, unseen...),
		},
		{
			Excuse: ExcuseCoordinatorLog, Means: "as for `disk-loss`, but in a partition of a coordinator's log",
			Place: "that log", Until: "those replicas are back",
			find: (*Shared).findErasedCoordinator, Inconclusive: slices.Concat(ofGroups, ofTransactions, ofShares, ofCopies, kinds{
				KindCoordinatorStale, KindKeyLost, KindKeyAborted, KindKeyHanging, KindOldOffsetLost, KindStateAltered,
			}),
		},
		{
			Excuse: ExcuseUnclean, Means: "the run's contract allows unclean elections",
			Place: "a partition", Until: "the run ends",
			Refuted: "no lost record explains it",
			find:    (*Shared).findUnclean, Tolerated: rewound, Inconclusive: slices.Concat(kinds{KindDeliveryOrder}, ofShares, ofCopies),
		},
		{
			Excuse: ExcuseWeakAcks, Means: "the run's contract has no `acks=all`",
			Place: "a partition", Until: "the run ends",
			Refuted: "it is anything but a loss",
			find:    (*Shared).findWeakAcks, Tolerated: lost, Inconclusive: kinds{KindDeliveryOrder},
		},
		{
			Excuse: ExcuseClocks, Means: "a fault changed clocks, and writes were late, or the leader's decision to delete is among missing events",
			Place: "a partition, or the cluster", Until: "the next write, or the deletion",
			Inconclusive: kinds{KindRetainedTooShort, KindWriteLate, KindNoWrites, KindStandstill},
		},
		{
			Excuse: ExcuseStep, Means: "a record, lock or session expired early or late by no more than a `clock-jump`",
			Place: "a partition, or a group", Until: "the healing; after a forward step, that much later",
			Refuted: "the step is too small",
			find:    (*Shared).findStep, Tolerated: kinds{KindRetainedTooShort, KindLockBroken, KindExpiredKept},
			Inconclusive: kinds{KindGroupStuck, KindShareStuck, KindKeyHanging, KindStopped},
		},
		{
			Excuse: ExcuseHistoryCut, Means: "operations are missing at the end of the history",
			Place: "the history", Until: "the run ends",
			find: (*Shared).findHistoryCut, Inconclusive: kinds{
				KindPhantom, KindTxnOffsetLost, KindTxnOffsetAborted, KindCommitSkipped, KindReaderStuck, KindTxnOverdue, KindCopiedAhead,
				KindKeyPhantom, KindKeyLost, KindKeyAborted, KindShareSkipped, KindShareDropped, KindShareStuck, KindLockBroken,
			},
		},
		{
			Excuse: ExcuseResent, Means: "a Kafka broker may send a topic operation to the controller twice, and the log or a disturbance suggests that it did",
			Place: "a topic name", Until: "the last response",
			Refuted:   "a second execution explains no order either",
			Tolerated: kinds{KindNotLinearizable, KindTopicStale},
		},
		{
			Excuse: ExcuseStaleLookup, Means: "around a fault or an election, a Kafka controller that is not active may tell a deletion that the topic is unknown",
			Place: "a topic name", Until: "the last response",
			Refuted:   "no fault or election was near",
			Tolerated: kinds{KindNotLinearizable},
		},
		{
			Excuse: ExcuseDeposedLeader, Means: "another node had acknowledged the producer's last batch, and this one did not acknowledge the next",
			Place: "that node", Until: "its response",
			Refuted:   "the same node acknowledges the next batch",
			Tolerated: kinds{KindSequenceRefused},
		},
		{
			Excuse: ExcuseNewProducer, Means: "other servers accept any first sequence from a producer that they do not know",
			Place: "a partition", Until: "the producer's first batch",
			Refuted:   "the gap follows a stored batch",
			Tolerated: kinds{KindSequenceGap},
		},
		{
			Excuse: ExcuseQuota, Means: "a broker asked the client to wait",
			Place: "a partition, or a kind of operation", Until: "the wait ends",
			Refuted:   "the bound is missed without those waits",
			Tolerated: kinds{KindWriteLate, KindNoWrites, KindStandstill, KindNoProgress, KindFailingInQuiet}, Inconclusive: kinds{KindReaderStuck},
		},
		{
			Excuse: ExcuseBadDisk, Means: "the leader ran on with a slow or failing disk",
			Place: "a partition", Until: "it exits, or another node leads",
			Refuted:   "the profile has `times.bad_disk`",
			Tolerated: kinds{KindNoWrites},
		},
		{
			Excuse: ExcuseDeletion, Means: "while a replica is unavailable, each deleted topic can keep a Kafka broker from applying metadata for 10 s",
			Place: "that node", Until: "it has cleaned up",
			Refuted:   "no topic was deleted during the fault, or it is later still. ISRs may be late only if one replica of `__consumer_offsets` was left in sync. If a partition is never seen to recover, nothing in that backlog is excused",
			Tolerated: kinds{KindAnswerLate, KindISRLate, KindLeftOut, KindWriteLate},
		},
		{
			Excuse: ExcuseLeaderMove, Means: "a former leader refused, at most 9 times without a minute's rest",
			Place: "a kind of operation", Until: "the last refusal",
			Refuted:   "the refusals go on",
			Tolerated: kinds{KindFailingInQuiet},
		},
		{
			Excuse: ExcuseWarmUp, Means: "another server is cold, or clients give up what they sent before",
			Place: "a kind of operation", Until: "10 s into the load, or those batches are given up",
			Refuted:   "the failures go on, or come at once with an error that no slow node explains",
			Tolerated: kinds{KindFailingInQuiet, KindNoProgress},
		},
		{
			Excuse: ExcuseDisturbed, Means: "a coordinator, or a server other than Kafka that Soak started, has no better error code during a fault",
			Place: "a node", Until: "fault-free time begins",
			Refuted:   "it comes in fault-free time, or only planned restarts and faults of other nodes were near",
			Tolerated: kinds{KindUnexpected},
		},
		{
			Excuse: ExcuseDeposed, Means: "a coordinator was replaced in the same boot, and may not know",
			Place: "that node", Until: "a minute after its fault, or 30 s after a handover. For `admin-state`: it acknowledges a change",
			Refuted:   "the node is stale after that, or after a restart",
			Tolerated: slices.Concat(staleOffsets, kinds{KindCoordinatorStale}),
		},
		{
			Excuse: ExcuseUnknownBoot, Means: "a coordinator was replaced and may not know, but its node may have restarted meanwhile",
			Place: "that node", Until: "a minute after its fault, or 30 s after a handover",
			Inconclusive: staleOffsets,
		},
		{
			Excuse: ExcuseUnstableFetch, Means: "a fetch of offsets did not ask for `require_stable`",
			Place: "a group", Until: "a minute after the latest commit and fault",
			Refuted:   "a later fetch is stale",
			Tolerated: staleOffsets,
		},
		{
			Excuse: ExcuseLaggingRead, Means: "another server describes topics and groups from copies that lag",
			Place: "a topic, or a group", Until: "20 s after the load; for a group, its coordinator acknowledges a change",
			Refuted:   "it lasts for 20 s of fault-free time (a group: a minute), or the response shows a later change",
			Tolerated: kinds{KindTopicStale, KindCoordinatorStale},
		},
		{
			Excuse: ExcuseRemovalLost, Means: "Kafka 3 acknowledges that a member, an offset or a group is gone before that is replicated",
			Place: "a group", Until: "the same coordinator acknowledges another change",
			Refuted:   "it comes back after that",
			Tolerated: kinds{KindCoordinatorStale},
		},
		{
			Excuse: ExcuseLazyStart, Means: "Kafka saves a log's start once a minute, and a replica had a fault during or after DeleteRecords",
			Place: "that replica", Until: "the run ends",
			Refuted:   "no node had a fault within 2 minutes of the deletion",
			Tolerated: kinds{KindDeletedBack},
		},
		{
			Excuse: ExcuseOneSegment, Means: "Kafka searches one segment for a timestamp, whose record may be removed or uncommitted",
			Place: "a partition", Until: "the run ends",
			Refuted:   "no record was deleted or compacted, and the timestamp is a plain one",
			Tolerated: kinds{KindTimeMissed},
		},
		{
			Excuse: ExcuseLostFetch, Means: "so many share fetches got no response that they may have used up the record's attempts",
			Place: "a partition", Until: "the group has passed the record",
			Refuted:   "an attempt was left",
			Tolerated: kinds{KindShareSkipped, KindShareDropped}, Inconclusive: kinds{KindClientLost},
		},
		{
			Excuse: ExcuseOtherLeader, Means: "only a leader's memory has locks, and the leader changed; or a deposed leader handed out what its successor had finished",
			Place: "a partition", Until: "the last such fetch",
			Refuted:   "one leader did both",
			Tolerated: kinds{KindLockBroken, KindShareReturned},
		},
		{
			Excuse: ExcuseLateAck, Means: "the lock of the record's last attempt had expired. Kafka then confirms an acknowledgement without storing it",
			Place: "a partition", Until: "the last such fetch",
			Refuted:   "the lock was still held",
			Tolerated: kinds{KindShareReturned},
		},
		{
			Excuse: ExcuseUnknownLimit, Means: "brokers hide the limit of attempts, which may be below 5",
			Place: "a partition", Until: "the run ends",
			Inconclusive: kinds{KindShareSkipped, KindShareDropped, KindShareReturned},
		},
		{
			Excuse: ExcuseClient, Means: "no request of the members kept failing, and another group read the same partition",
			Place: "those members", Until: "the group moves on",
			Refuted:   "a request keeps failing, or no group reads on",
			Tolerated: kinds{KindGroupStuck},
		},
		{
			Excuse: ExcuseOtherLibrary, Means: "the client library has another version than the pinned one, so the bug may be its own",
			Place: "that library", Until: "the run ends",
			Inconclusive: append(kinds{KindClientWrong}, ofCopies...),
		},
		{
			Excuse: ExcuseOlderProtocol, Means: "a library's transactions keep their epoch, and a fault may have delayed one of their requests (KAFKA-17754)",
			Place: "that library", Until: "the run ends",
			Inconclusive: ofCopies,
		},
		{
			Excuse: ExcuseRecordsLost, Means: "`acked-records` found lost records there, so offsets may have been used again",
			Place: "a partition", Until: "the last lost record",
			Inconclusive: kinds{KindDeliveryOrder},
		},
		{
			Excuse: ExcuseUnrecorded, Means: "the run was cut short, so requests of its last 10 minutes may be unrecorded",
			Place: "the history", Until: "the run ends",
			Inconclusive: slices.Concat(staleOffsets, groupStalls, refusals, kinds{KindOffsetUncommitted, KindNotDelivered}),
		},
		{
			Excuse: ExcuseInputLost, Means: "the cluster lost records of a pipeline's or an application's input",
			Place: "that partition", Until: "the run ends",
			Inconclusive: slices.Concat(miscopied, kinds{KindAppLost, KindAppCountLow}),
		},
		{
			Excuse: ExcuseFilter, Means: "an application never sent the record on, and skipped some record while no fault was near",
			Place: "the application", Until: "the run ends",
			Inconclusive: kinds{KindAppLost},
		},
		{
			Excuse: ExcuseSoakAborted, Means: "an application tried to commit a transaction that Soak had aborted after a kill",
			Place: "that transaction", Until: "the run ends",
			Inconclusive: kinds{KindAppLost, KindAppCountLow},
		},
		{
			Excuse: ExcuseServerRepeats, Means: "the cluster stored an application's input, or a retry of its idempotent producer, twice",
			Place: "that record", Until: "the run ends",
			Inconclusive: kinds{KindAppRepeated, KindAppCountHigh},
		},
		{
			Excuse: ExcuseFaultTime, Means: "the bound is kept without faults of nodes, short ISRs and stalls, and 10 s after each",
			Place: "a partition", Until: "the last stable offset moves",
			Refuted:   "fault-free time exceeds the bound",
			Tolerated: kinds{KindTxnOverdue},
		},
		{
			Excuse: ExcuseOtherFault, Means: "another fault overlapped this one, or ended shortly before it",
			Place: "a partition", Until: "the cluster has had a failover's time to recover from the other fault",
			Refuted:   "the bound is missed after that, too",
			Tolerated: kinds{KindFailoverLate, KindWriteLate, KindNoWrites},
		},
		{
			Excuse: ExcuseLittleCalm, Means: "a client, a group or an abandoned transaction waited long, but too little of that time in a row was free of faults",
			Place: "a partition, or a group", Until: "the wait ends",
			Inconclusive: kinds{KindTxnOverdue, KindReaderStuck, KindGroupStuck, KindNoProgress, KindFailoverLate, KindWriteLate, KindNoWrites},
		},
		{
			Excuse: ExcuseAbortInterval, Means: "the brokers do not tell how often they look for timed-out transactions",
			Place: "a partition", Until: "the last stable offset moves",
			Refuted:   "it is open at the end; on a fresh cluster, also 2 fault-free minutes after its timeout",
			Tolerated: kinds{KindTxnOverdue},
		},
		{
			Excuse: ExcuseSetting, Means: "a setting that can cause this error code is set, or the settings are not known. `soak checkers ERROR_CODE` names them",
			Place: "a node, a partition or a group", Until: "the last such response",
			Refuted:   "the known settings rule it out. Unless the code says \"forbidden\": the request never works",
			Tolerated: slices.Concat(refusals, kinds{KindValidRefused}), Inconclusive: slices.Concat(groupStalls, kinds{KindNoProgress, KindClientStuck}),
		},
		{
			Excuse: ExcuseUnseenState, Means: "the node need not have known better: its metadata may lag, or it may have been deposed",
			Place: "a node", Until: "the last such response",
			Refuted:   "the node keeps responding like that for 25 s without a fault, or for the failover bound if longer",
			Tolerated: slices.Concat(refusals, kinds{KindWrongResponse, KindMemberBehind}),
		},
		{
			Excuse: ExcuseUnsteady, Means: "a start, a fault, a stall or a change of leader was near, and can cause this response, or this illegal state in a log",
			Place: "a node", Until: "the last such response",
			Refuted:   "it comes in steady time, or the request never works",
			Tolerated: append(kinds{KindLoggedBug}, responses...),
		},
		{
			Excuse: ExcuseChangedTopic, Means: "the topic may have been deleted, altered or compacted",
			Place: "a node", Until: "the last such response",
			Refuted:   "the request never works; UNKNOWN_SERVER_ERROR also 25 s after the last other change",
			Tolerated: slices.Concat(refusals, kinds{KindWrongResponse}),
		},
		{
			Excuse: ExcuseOtherClients, Means: "a Go test's own clients may have used the group",
			Place: "a node", Until: "the last such response",
			Refuted:   "the run has no such clients",
			Tolerated: kinds{KindGroundless, KindFatalError, KindNoProgress},
		},
		{
			Excuse: ExcuseServersDiffer, Means: "the reference broker never gives this response, but Kafka or another server does, and clients cope. A profile with `exact` gets it only where Kafka does",
			Place: "a node, or a partition", Until: "the last such response",
			Refuted:   "the request never works, or the profile has `exact`",
			Tolerated: slices.Concat(responses, kinds{KindValidRefused, KindOffsetWrong, KindTwoOwners, KindStaleCommit, KindMemberBehind, KindCommittedCut, KindLeftEarly, KindLeaderless}),
		},
		{
			Excuse: ExcuseSharedStorage, Means: "the profile has shared storage (docs/profiles.md#shared-storage-and-gateways)",
			Place: "a partition", Until: "the last such write",
			Refuted:   "the record is lost",
			Tolerated: kinds{KindUnreplicated},
		},
		{
			Excuse: ExcuseHarness, Means: "Soak itself failed",
			Place: "the run", Until: "the run ends",
			find: (*Shared).findHarnessFailure, Inconclusive: slices.Concat(late, idle, kinds{KindFailingInQuiet, KindNeverWorks}),
		},
		{
			Excuse: ExcuseLimit, Means: "a node reached a limit of the machine (docs/results.md#limits-of-the-machine), and was not seen to use more than the load explains",
			Place: "that node's crash; else the cluster", Until: "a minute later. After a crash: the run ends",
			find: (*Shared).findLimit,
			Inconclusive: slices.Concat(late, idle, groupStalls, refusals, kinds{
				KindStopped, KindExit, KindFatal, KindPanic, KindUnexpected, KindUnlisted, KindNeverWorks, KindFailingInQuiet, KindNotPreferred,
				KindIncarnationStuck, KindTxnOverdue, KindHanging, KindReaderStuck, KindKeyHanging, KindNeverCompacted,
			}),
		},
		{
			Excuse: ExcuseShutdown, Means: "the run was over, and Soak was closing its clients and stopping all nodes",
			Place: "the cluster", Until: "the run ends",
			Refuted:   "it came earlier",
			Tolerated: kinds{KindExit, KindFatal, KindUnexpected},
		},
		{
			Excuse: ExcuseStopOrDamage, Means: "the node was shutting down, or a fault had hit its disk. Data that another node has lost excuses only an `IllegalStateException`",
			Place: "that node", Until: "it has stopped, or a minute after the healing",
			Refuted:   "it is logged at another time",
			Tolerated: kinds{KindLoggedBug},
		},
		{
			Excuse: ExcuseHinderedStop, Means: "a stop may wait while another fault is in force, or most controllers are down (on other servers: any node). Or Soak killed the node early",
			Place: "that node", Until: "it is killed",
			Refuted:   "it had 30 s without these, and three session timeouts",
			Tolerated: kinds{KindStopHung},
		},
		{
			Excuse: ExcuseSlowSnapshot, Means: "a fault slowed links, so a controller's majority may have been busy with a snapshot. DescribeQuorum does not show such fetches",
			Place: "that controller", Until: "the fault ends",
			Refuted:   "no link was slow or lost packets",
			Tolerated: kinds{KindNotResigned},
		},
		{
			Excuse: ExcuseUnhealed, Means: "a fault was not healed, or something else that is named kept the cluster from recovering",
			Place: "the cluster", Until: "the run ends",
			Inconclusive: kinds{KindGroupStuck, KindUnrecovered, KindShareStuck, KindNoProgress, KindClientStuck},
		},
		{
			Excuse: ExcuseLockout, Means: "brokers refused new connections or logins (docs/your-cluster.md#limits), or no token could be had",
			Place: "Soak's clients", Until: "the last refusal",
			find:         (*Shared).findLockout,
			Inconclusive: slices.Concat(groupStalls, kinds{KindWriteLate, KindNoWrites, KindStandstill, KindNoProgress, KindSlowInQuiet, KindFailingInQuiet, KindReaderStuck, KindShareStuck, KindNeverWorks, KindStopped}),
		},
		{
			Excuse: ExcuseStall, Means: "the machine, its disk or a node without a fault stalled (docs/results.md#a-busy-machine)",
			Place: "the machine, or that node", Until: "the stall ends",
			Refuted: "the failures go on without a stall",
			find:    (*Shared).findStall, Tolerated: kinds{KindFailingInQuiet},
			Inconclusive: slices.Concat(late, groupStalls, kinds{KindNotPreferred, KindIncarnationStuck, KindKeyHanging, KindNeverCompacted, KindAppHung, KindStopped}),
		},
		{
			Excuse: ExcuseStarvation, Means: "the machine was starved while the time was lost, or for as long as the bound was missed (docs/results.md#a-busy-machine)",
			Place: "who waited", Until: "the pressure falls",
			Refuted:      "requests are refused at once, and no slow node explains that",
			find:         (*Shared).findStarvation,
			Inconclusive: slices.Concat(late, idle, groupStalls, kinds{KindFailingInQuiet, KindNotPreferred, KindIncarnationStuck, KindTxnOverdue, KindReaderStuck, KindKeyHanging, KindNeverCompacted, KindAppHung, KindStopped, KindUnexpected, KindMoveHeld}),
		},
		{
			Excuse: ExcuseUnknownCause, Means: "a group stalled, and nothing shows whether the cluster or a client caused that. Or work waited on an attached cluster, or on a server that promises no times",
			Place: "a group, a partition or a producer", Until: "it moves on",
			Refuted:      "on a fresh cluster, work still waits at the end, 45 s after the last fault",
			Inconclusive: kinds{KindGroupStuck, KindNoProgress, KindFailingInQuiet},
		},
	}
}

// excuseRow is one cell of the table.
type excuseRow struct {
	excuse *excuseEntry
	ruling Ruling
}

// rowsByKind is the table, by kind of anomaly.
var rowsByKind = sync.OnceValue(func() map[string][]excuseRow {
	out, table := map[string][]excuseRow{}, ExcuseTable()
	for i := range table {
		e := &table[i]
		for _, kind := range e.Tolerated {
			out[kind] = append(out[kind], excuseRow{e, RulingTolerated})
		}
		for _, kind := range e.Inconclusive {
			out[kind] = append(out[kind], excuseRow{e, RulingInconclusive})
		}
	}
	return out
})
