package checkers

import (
	"slices"
	"sync"
)

// Excuse names a reason for which an anomaly may be no violation. docs/checkers.md lists them.
type Excuse string

const (
	excuseUnsynced       Excuse = "unsynced-loss"
	excuseDiskLoss       Excuse = "disk-loss"
	excuseCoordinatorLog Excuse = "coordinator-log-lost"
	excuseUnclean        Excuse = "unclean-elections"
	excuseWeakAcks       Excuse = "weak-acks"
	excuseRetention      Excuse = "retention"
	excuseClocks         Excuse = "changed-clocks"
	excuseHistoryCut     Excuse = "history-cut"
	excuseQuota          Excuse = "quota"
	excuseLeaderMove     Excuse = "leader-move"
	excuseWarmUp         Excuse = "warm-up"
	excuseDisturbed      Excuse = "disturbed-server"
	excuseResent         Excuse = "resent-request"
	excuseNewProducer    Excuse = "unknown-producer"
	excuseDeposed        Excuse = "deposed-coordinator"
	excuseUnknownBoot    Excuse = "unknown-boot"
	excuseUnstableFetch  Excuse = "unstable-fetch"
	excuseClient         Excuse = "client-fault"
	excuseRecordsLost    Excuse = "records-lost"
	excuseUnrecorded     Excuse = "unrecorded-attempts"
	excuseUnknownCause   Excuse = "unknown-cause"
	excuseInputLost      Excuse = "input-lost"
	excuseFaultTime      Excuse = "time-of-faults"
	excuseLittleCalm     Excuse = "too-little-calm"
	excuseAbortInterval  Excuse = "unknown-abort-interval"
	excuseHarness        Excuse = "harness-failure"
	excuseUnhealed       Excuse = "not-healed"
	excuseStall          Excuse = "stall"
	excuseStarvation     Excuse = "cpu-starvation"
)

// kinds are kinds of anomaly: values of Violation.Kind.
type kinds []string

// excuseEntry is one excuse, with what it makes of each kind of anomaly.
type excuseEntry struct {
	Excuse
	means, place, until string // for the manual: its evidence, where it applies, and when it ends
	// find looks for grounds that cover an anomaly. If it is nil, only a checker can plead them.
	find func(*shared, *anomaly) (grounds, bool)

	tolerated, inconclusive kinds
}

// excuseTable is the only place that says what is excused. Of two excuses with the same ruling, the
// first is named.
func excuseTable() []excuseEntry {
	lost := kinds{"lost-prefix", "lost-middle", "lost-tail", "lost-overwritten", "lost-truncated"}
	reordered := kinds{KindSendOrder, KindRealTime, KindSequenceGap}
	// What follows when a log loses its end, and its offsets are used again.
	rewound := slices.Concat(lost, reordered, kinds{
		KindReplicasDiffer, KindReadGone, KindReadChanged, KindReadSkipped, KindDeliveryWrong,
		KindHighBack, KindStartBack, KindLeaderShort, KindIncarnationLost, KindIncarnationForked,
	})
	destroyed := slices.Concat(rewound, kinds{KindDuplicate, KindRetainedTooShort, KindIncarnationStuck})
	late := kinds{
		KindFailoverLate, KindWriteLate, KindISRLate, KindAnswerLate, KindCoreNotServing, KindUnrecovered,
		KindLeftOut, KindMoveStuck, KindNoWrites, KindStandstill, KindSlowInQuiet,
	}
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
	unseen := slices.Concat(miscopied, kinds{KindDeliveryOrder, KindTorn, KindCommitLost, KindCommittedGone, KindCommitSkipped, KindReaderStuck})
	return []excuseEntry{
		{
			Excuse: excuseRetention, means: "retention was allowed to delete the records, or the first copy of a duplicate",
			place: "a partition", until: "the last deletion",
			tolerated: kinds{"lost-prefix", KindReadGone, KindNotDelivered, KindDuplicate, KindSendOrder}, inconclusive: kinds{KindNotCopied},
		},
		{
			Excuse: excuseUnsynced, means: "with `flush: none`, the last in-sync replica lost what it had not synced",
			place: "a partition", until: "that replica is back",
			find: (*shared).findUnsynced, tolerated: destroyed, inconclusive: unseen,
		},
		{
			Excuse: excuseDiskLoss, means: "every replica that was in sync or eligible to lead lost its disk",
			place: "a partition", until: "those replicas are back",
			find: (*shared).findErased, tolerated: destroyed, inconclusive: unseen,
		},
		{
			Excuse: excuseCoordinatorLog, means: "the same happened to a partition of a coordinator's log",
			place: "that log", until: "those replicas are back",
			find: (*shared).findErasedCoordinator, inconclusive: slices.Concat(ofGroups, ofTransactions),
		},
		{
			Excuse: excuseUnclean, means: "the run's contract allows unclean elections",
			place: "a partition", until: "the run ends",
			find: (*shared).findUnclean, tolerated: rewound, inconclusive: kinds{KindDeliveryOrder},
		},
		{
			Excuse: excuseWeakAcks, means: "the run's contract has no `acks=all`",
			place: "a partition", until: "the run ends",
			find: (*shared).findWeakAcks, tolerated: lost, inconclusive: kinds{KindDeliveryOrder},
		},
		{
			Excuse: excuseClocks, means: "a fault changed clocks, and the leader's decision to delete is among missing events",
			place: "a partition", until: "the deletion",
			inconclusive: kinds{KindRetainedTooShort},
		},
		{
			Excuse: excuseHistoryCut, means: "operations are missing at the end of the history",
			place: "the history", until: "the run ends",
			find: (*shared).findHistoryCut, inconclusive: kinds{
				KindPhantom, KindTxnOffsetLost, KindTxnOffsetAborted, KindCommitSkipped, KindReaderStuck, KindTxnOverdue, KindCopiedAhead,
			},
		},
		{
			Excuse: excuseResent, means: "a Kafka broker may send a topic operation to the controller twice",
			place: "a topic name", until: "the last response",
			tolerated: kinds{KindNotLinearizable},
		},
		{
			Excuse: excuseNewProducer, means: "other servers accept any first sequence from a producer that they do not know",
			place: "a partition", until: "the producer's first batch",
			tolerated: kinds{KindSequenceGap},
		},
		{
			Excuse: excuseQuota, means: "a broker asked the client to wait",
			place: "a partition, or a kind of operation", until: "the wait ends",
			tolerated: kinds{KindWriteLate, KindNoWrites, KindStandstill, KindFailingInQuiet}, inconclusive: kinds{KindReaderStuck},
		},
		{
			Excuse: excuseLeaderMove, means: "a former leader refused, at most 9 times",
			place: "a kind of operation", until: "the last refusal",
			tolerated: kinds{KindFailingInQuiet},
		},
		{
			Excuse: excuseWarmUp, means: "another server is cold, or clients give up what they sent before",
			place: "a kind of operation", until: "10 s into the load, or those batches are given up",
			tolerated: kinds{KindFailingInQuiet},
		},
		{
			Excuse: excuseDisturbed, means: "a coordinator, or a server other than Kafka that Soak started, has no better error code during a fault",
			place: "a node", until: "quiet time begins",
			tolerated: kinds{KindUnexpected},
		},
		{
			Excuse: excuseDeposed, means: "a group's coordinator was replaced in the same boot, and may not know",
			place: "that node", until: "a minute after its fault, or 30 s after a handover",
			tolerated: staleOffsets,
		},
		{
			Excuse: excuseUnknownBoot, means: "the same, but the node may have restarted meanwhile",
			place: "that node", until: "the same",
			inconclusive: staleOffsets,
		},
		{
			Excuse: excuseUnstableFetch, means: "a fetch of offsets did not ask for `require_stable`",
			place: "a group", until: "a minute after the latest commit and fault",
			tolerated: staleOffsets,
		},
		{
			Excuse: excuseClient, means: "no request of the members kept failing, and another group read the same partition",
			place: "those members", until: "the group moves on",
			tolerated: kinds{KindGroupStuck},
		},
		{
			Excuse: excuseRecordsLost, means: "`acked-records` found lost records there, so offsets may have been used again",
			place: "a partition", until: "the last lost record",
			inconclusive: kinds{KindDeliveryOrder},
		},
		{
			Excuse: excuseUnrecorded, means: "the run was cut short, so requests of its last 10 minutes may be unrecorded",
			place: "the history", until: "the run ends",
			inconclusive: slices.Concat(staleOffsets, groupStalls, kinds{KindOffsetUncommitted, KindNotDelivered}),
		},
		{
			Excuse: excuseInputLost, means: "`acked-records` found that the pipeline's input lost records",
			place: "that partition", until: "the run ends",
			inconclusive: miscopied,
		},
		{
			Excuse: excuseFaultTime, means: "the bound is kept without faults of nodes, short ISRs and stalls, and 10 s after each",
			place: "a partition", until: "the last stable offset moves",
			tolerated: kinds{KindTxnOverdue},
		},
		{
			Excuse: excuseLittleCalm, means: "a consumer, a group or an abandoned transaction waited long, but too little of that time in a row was free of faults",
			place: "a partition, or a group", until: "the wait ends",
			inconclusive: kinds{KindTxnOverdue, KindReaderStuck, KindGroupStuck},
		},
		{
			Excuse: excuseAbortInterval, means: "the brokers do not tell how often they look for timed-out transactions",
			place: "a partition", until: "the last stable offset moves",
			tolerated: kinds{KindTxnOverdue},
		},
		{
			Excuse: excuseHarness, means: "Soak itself failed",
			place: "the run", until: "the run ends",
			find: (*shared).findHarnessFailure, inconclusive: slices.Concat(late, idle, kinds{KindFailingInQuiet}),
		},
		{
			Excuse: excuseUnhealed, means: "a fault was not healed, or something else that is named kept the cluster from recovering",
			place: "the cluster", until: "the run ends",
			inconclusive: kinds{KindGroupStuck, KindUnrecovered},
		},
		{
			Excuse: excuseStall, means: "the machine, its disk or a node without a fault [stalled](troubleshooting.md#the-machine-stalls)",
			place: "the machine, or that node", until: "the stall ends",
			find: (*shared).findStall, tolerated: kinds{KindFailingInQuiet},
			inconclusive: slices.Concat(late, groupStalls, kinds{KindNotPreferred, KindIncarnationStuck}),
		},
		{
			Excuse: excuseStarvation, means: "the mean CPU pressure was 80 % or more while the time was lost",
			place: "the machine", until: "the pressure falls",
			find:         (*shared).findStarvation,
			inconclusive: slices.Concat(late, idle, groupStalls, kinds{KindFailingInQuiet, KindNotPreferred, KindIncarnationStuck, KindTxnOverdue, KindReaderStuck}),
		},
		{
			Excuse: excuseUnknownCause, means: "a group stalled, and nothing shows whether the cluster or a client caused that",
			place: "a group", until: "the group moves on",
			inconclusive: kinds{KindGroupStuck},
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
	out, table := map[string][]excuseRow{}, excuseTable()
	for i := range table {
		e := &table[i]
		for _, kind := range e.tolerated {
			out[kind] = append(out[kind], excuseRow{e, RulingTolerated})
		}
		for _, kind := range e.inconclusive {
			out[kind] = append(out[kind], excuseRow{e, RulingInconclusive})
		}
	}
	return out
})
