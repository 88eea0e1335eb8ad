package judge

// These are the kinds of violation that the table of excuses or a sign names. Any other kind is
// declared beside its checker.

// Of linearizable-metadata.
const (
	KindNotLinearizable = "not-linearizable" // no order of the operations on one topic name explains all their responses
)

// Of no-crash.
const (
	KindExit  = "unasked-exit" // a node exited, and neither a fault nor the end of the run had asked for that
	KindFatal = "fatal"        // a node's log contains a fatal error
	KindPanic = "panic"        // a node's log contains a panic

	KindStopHung = "stop-hung" // a node of a healthy cluster got SIGTERM, and did not stop

	KindLoggedBug = "logged-bug" // a node logged a programming error, and ran on
)

// Of acked-records.
const (
	KindInconsistent = "inconsistent-offset" // one offset has two different records, by their acknowledgements or on two replicas

	KindPhantom = "phantom" // the log holds a record that no client sent
	// KindRetainedTooShort: records were deleted from the start of a log before the topic's retention
	// allowed it.
	KindRetainedTooShort = "retained-too-short"
)

// Of no-duplicates.
const (
	// KindDuplicate: a record of an idempotent producer is in the log twice.
	KindDuplicate = "duplicate"
)

// Of record-order.
const (
	KindSendOrder   = "nonmonotonic-send" // of two records of an idempotent producer in one partition, the later has the lower offset
	KindRealTime    = "real-time-order"   // a record has a lower offset than one that was acknowledged before its send began
	KindSequenceGap = "sequence-gap"      // a batch of an idempotent producer is in the log without the batch before it
)

// Of replica-agreement.
const (
	// KindReplicasDiffer: two replicas hold different bytes in a range of offsets below the high
	// watermarks of both.
	KindReplicasDiffer = "replicas-differ"
)

// Of phantom-read.
const (
	KindReadSkipped = "read-skipped"      // a response or a false log start led a consumer past records that the final log holds
	KindReadGone    = "read-then-gone"    // a consumer read a record, and every replica now ends below its offset
	KindReadChanged = "read-then-changed" // a consumer read a record, and the final log has another record at that offset, or none
)

// Of high-watermark.
const (
	KindHighBack    = "high-watermark-back" // a replica's high watermark went back within one boot, or the replica truncated its log below it
	KindLeaderShort = "leader-below-high"   // a leader's log ends below a high watermark of an earlier leader epoch
	KindStartBack   = "log-start-back"      // a replica's log start went back within one boot
)

// Of balance.
const (
	KindNotPreferred = "not-preferred" // another replica than the preferred one led a partition through 5 fault-free leader checks in a row
)

// Of recovery.
const (
	// KindLeftOut: a replica stayed out of the ISR, although it and the leader were healthy.
	KindLeftOut       = "left-out"
	KindNeverLed      = "never-led"      // a node applied its own election as a partition's leader, and never led the partition
	KindNeverFollowed = "never-followed" // a node applied the election of another leader, and never followed that leader
	KindFailoverLate  = "failover-late"  // a partition's leader was down, paused or cut off, and no other node took over in time
	KindWriteLate     = "write-late"     // a fault ended, and a partition acknowledged no write in time
	KindISRLate       = "isr-late"       // a fault ended, and a partition's ISR was not full in time
	// KindCoreNotServing: in the liveness phase, a healthy majority of the nodes did not serve in
	// time while the other nodes stayed broken.
	KindCoreNotServing = "core-not-serving"
	// KindUnrecovered: the cluster was not healthy at the end of the run, or never became ready.
	KindUnrecovered = "unrecovered"
	// KindAnswerLate: a write waited for an unavailable replica, and got no response in time after
	// the ISR or the leader had changed.
	KindAnswerLate = "answer-late"
	KindMoveStuck  = "move-stuck" // a reassignment did not complete, although all nodes were healthy and no throttle was on

	KindMoveHeld    = "move-held"    // a reassignment had its new replicas in sync, and waited for a replica that it does not move
	KindNotResigned = "not-resigned" // a controller went on as the active controller, long after a majority had last fetched from it

	// KindMoveBelowMinISR: a reassignment took the ISR below min.insync.replicas.
	KindMoveBelowMinISR = "move-below-min-isr"
)

// Of progress.
const (
	// KindNoWrites: during a node's outage, a bad disk or a reassignment, a partition
	// acknowledged no write for too long.
	KindNoWrites = "no-writes"
	// KindStandstill: a partition acknowledged no write for too long while nodes were down or cut
	// off, and no fault began or ended.
	KindStandstill = "standstill"
	// KindNoProgress: without a fault, writes, reads, commits, a rebalance, transactions or topic
	// changes waited too long.
	KindNoProgress = "no-progress"
	// KindStopped: writes, reads, groups, transactions or administration failed for all clients, and
	// still did 45 s after the last fault.
	KindStopped = "stopped-serving"
)

// Of latency-quiet.
const (
	// KindSlowInQuiet: the p99 of writes or of reads was above 2 s in fault-free time.
	KindSlowInQuiet = "slow-in-quiet"
)

// Of errors-quiet.
const (
	KindFailingInQuiet = "failing-in-quiet" // in fault-free time, more than 5 % of the operations of one kind failed or timed out
	KindUnexpected     = "unexpected-error" // a server responded with UNKNOWN_SERVER_ERROR
)

// Of committed-offsets.
const (
	KindOffsetLost        = "offset-commit-lost"   // OffsetFetch returned an older value than that of an acknowledged commit
	KindOffsetWentBack    = "offset-went-back"     // no order of the commits explains a fetch together with earlier fetches, although no acknowledged commit is missing
	KindOffsetUncommitted = "offset-not-committed" // OffsetFetch returned a value that nobody had committed, or whose commit was refused or aborted
)

// Of one-owner.
const (
	KindTwoOwners = "two-owners" // two SyncGroup responses in one generation, or two KIP-848 assignments at one epoch, share a partition
)

// Of members-fenced.
const (
	KindStaleCommit = "stale-commit-accepted" // a coordinator acknowledged a commit of an old generation
)

// Of group-delivery.
const (
	KindNotDelivered  = "not-delivered"  // no member processed a record that lies below the group's final offset
	KindDeliveryOrder = "delivery-order" // a member went back in a partition within one assignment
	KindDeliveryWrong = "delivery-wrong" // a member got a record at an offset where the log has another record, or none
)

// Of group-progress.
const (
	KindGroupStuck   = "group-stuck"          // a group did not advance in a partition, and neither did new members after healing
	KindGroupRefused = "group-refused"        // a partition lagged while its group got no responses, only coordinator errors, or REBALANCE_IN_PROGRESS for every JoinGroup
	KindUnassigned   = "partition-unassigned" // a KIP-848 coordinator gave a lagging partition to nobody, while members committed other partitions
)

// Of txn-atomic.
const (
	KindTorn             = "torn-transaction"   // the final read has some of a transaction's acknowledged records, but not all
	KindCommitLost       = "commit-lost"        // the final read has no record of a committed transaction
	KindAbortedVisible   = "aborted-visible"    // the final read has a record of an aborted transaction
	KindTxnDuplicate     = "txn-duplicate"      // the final read has a transaction's record twice
	KindTxnOffsetLost    = "txn-offset-lost"    // a pipeline's final offset is older than the offset of a committed transaction
	KindTxnOffsetAborted = "txn-offset-aborted" // a pipeline's final offset belongs to no committed transaction
)

// Of read-committed.
const (
	KindAbortedRead   = "aborted-read"      // a consumer or the final read got a record of an aborted transaction
	KindEarlyRead     = "early-read"        // a consumer got a record before its commit was requested
	KindCommittedGone = "committed-gone"    // a consumer got a record that the final read lacks at that offset
	KindCommitSkipped = "committed-skipped" // a consumer read past a committed record
	KindReaderStuck   = "reader-stuck"      // a consumer did not get committed records in time, although the leader had them
)

// Of producers-fenced.
const (
	KindFencedCommit      = "fenced-commit"       // a commit took effect, although it was first requested after a successor's InitProducerId had succeeded
	KindProducerEpochBack = "producer-epoch-back" // in the final read, a record follows a record with a higher epoch of the same producer id
)

// Of txn-hanging.
const (
	KindHanging    = "hanging-transaction" // a transaction is open at the end, although every transactional id was initialised anew
	KindTxnOverdue = "txn-overdue"         // the last stable offset stayed below a record for longer than the transaction timeout allows
)

// Of exactly-once.
const (
	KindCopiedTwice = "copied-twice" // an input record is in the committed output twice
	KindNotCopied   = "not-copied"   // an input record below the group's final offset is not in the output
	KindCopiedAhead = "copied-ahead" // an input record at or above the group's final offset is in the output
)

// Of recreated-topics.
const (
	KindIncarnationLost   = "incarnation-lost"   // another record was acknowledged or committed at the offset of an acknowledged record
	KindIncarnationForked = "incarnation-forked" // two reads got different records at one offset, both below the high watermark
	KindIncarnationStuck  = "incarnation-stuck"  // for 25 s without faults, a topic could not be created, written, replicated, read back or deleted
)

// KindLastCopyLost: the only member of an ISR restarted after a fault, and its log then lacked
// committed records.
const KindLastCopyLost = "last-copy-lost"

// Kinds of responses.
const (
	KindUnlisted      = "unlisted-error"   // `soak checkers ERROR_CODE` does not list that request and version
	KindEndless       = "endless-error"    // a transient error lasted without a fault: for 15 s, or for 3 s in a simulation without noise
	KindNeverWorks    = "never-works"      // a type or version of request never succeeded, and kept failing without a fault
	KindUnreplicated  = "unreplicated-ack" // a write with `acks=all` was acknowledged while confirmed faults kept it from `min.insync.replicas` nodes
	KindGroundless    = "groundless-error" // nothing in the run explains an error
	KindFatalError    = "fatal-error"      // nothing in the run explains an error, and retrying cannot fix it
	KindWrongResponse = "wrong-response"   // a response does not match its request, contradicts itself, is out of date, or came from a node that was not the leader
)
