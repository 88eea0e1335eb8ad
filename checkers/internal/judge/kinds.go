package judge

// These are the kinds of violation that the table of excuses names. A kind that nothing excuses is
// declared beside its checker.

// Of linearizable-metadata.
const (
	KindNotLinearizable = "not-linearizable"
)

// Of acked-records.
const (
	KindPhantom = "phantom" // no client sent it
	// KindRetainedTooShort is records that were deleted from the start of a log before the topic's
	// retention allowed it.
	KindRetainedTooShort = "retained-too-short"
)

// Of no-duplicates.
const (
	// KindDuplicate is a record of an idempotent producer that is in the log twice.
	KindDuplicate = "duplicate"
)

// Of record-order.
const (
	KindSendOrder   = "nonmonotonic-send" // of one producer's records in a partition, the later has the lower offset
	KindRealTime    = "real-time-order"   // a record stands before one that was acknowledged before its send
	KindSequenceGap = "sequence-gap"      // a batch is in the log without the one sent before it
)

// Of replica-agreement.
const (
	// KindReplicasDiffer is a range of offsets with different bytes on two replicas, below the high
	// watermarks of both.
	KindReplicasDiffer = "replicas-differ"
)

// Of phantom-read.
const (
	KindReadSkipped = "read-skipped"      // a consumer was led past records that the final log holds
	KindReadGone    = "read-then-gone"    // read below the high watermark, and on no replica in the end
	KindReadChanged = "read-then-changed" // the final log has another record at that offset, or none
)

// Of high-watermark.
const (
	KindHighBack    = "high-watermark-back" // it went back on one replica within one boot
	KindLeaderShort = "leader-below-high"   // a later leader lacks records below it
	KindStartBack   = "log-start-back"      // it went back on one replica within one boot
)

// Of balance.
const (
	KindNotPreferred = "not-preferred" // not led by the preferred replica for many quiet checks
)

// Of recovery.
const (
	// KindLeftOut is a replica that did not get in sync, although nothing kept it from that.
	KindLeftOut       = "left-out"
	KindNeverLed      = "never-led"      // it was elected, and never led
	KindNeverFollowed = "never-followed" // another node was elected, and it never followed
	KindFailoverLate  = "failover-late"  // the fault lasts, and no healthy node took over a partition in time
	KindWriteLate     = "write-late"     // the fault ended, and no write was acknowledged in time
	KindISRLate       = "isr-late"       // the fault ended, and the ISR was not full in time
	// KindCoreNotServing: a majority of the nodes was healthy, and did not serve in time while the
	// other nodes stayed broken.
	KindCoreNotServing = "core-not-serving"
	// KindUnrecovered: all faults were over, and the cluster did not become healthy within the run.
	KindUnrecovered = "unrecovered"
	// KindAnswerLate is a write that waited for a replica that is away. Then the ISR shrank, or
	// another node became the leader, and the write still got no answer.
	KindAnswerLate = "answer-late"
	KindMoveStuck  = "move-stuck" // it did not complete, though all nodes were healthy and no throttle was on
)

// Of progress.
const (
	// KindNoWrites is a partition that acknowledged no write for too long during a fault, although a
	// majority of the nodes was healthy.
	KindNoWrites = "no-writes"
	// KindStandstill is a partition that acknowledges nothing, although a majority of the nodes and
	// enough of its in-sync replicas are healthy.
	KindStandstill = "standstill"
)

// Of latency-quiet.
const (
	// KindSlowInQuiet is a p99 above its bound in time without faults.
	KindSlowInQuiet = "slow-in-quiet"
)

// Of errors-quiet.
const (
	KindFailingInQuiet = "failing-in-quiet" // a share of failed operations that no fault explains
	KindUnexpected     = "unexpected-error" // a server met an error that it has no code for
)

// Of committed-offsets.
const (
	KindOffsetLost        = "offset-commit-lost"
	KindOffsetWentBack    = "offset-went-back"
	KindOffsetUncommitted = "offset-not-committed"
)

// Of one-owner.
const (
	KindTwoOwners = "two-owners"
)

// Of members-fenced.
const (
	KindStaleCommit = "stale-commit-accepted"
)

// Of group-delivery.
const (
	KindNotDelivered  = "not-delivered"
	KindDeliveryOrder = "delivery-order"
	KindDeliveryWrong = "delivery-wrong" // another record belongs at that offset, or none
)

// Of group-progress.
const (
	KindGroupStuck   = "group-stuck"
	KindGroupRefused = "group-refused"
	KindUnassigned   = "partition-unassigned"
)

// Of txn-atomic.
const (
	KindTorn             = "torn-transaction"   // some of its records are committed, and some are not
	KindCommitLost       = "commit-lost"        // it was committed, and has no record
	KindAbortedVisible   = "aborted-visible"    // it was aborted, and has records
	KindTxnDuplicate     = "txn-duplicate"      // one of its records is there twice
	KindTxnOffsetLost    = "txn-offset-lost"    // a committed transaction's offset did not count
	KindTxnOffsetAborted = "txn-offset-aborted" // the group has an offset that no committed transaction sent
)

// Of read-committed.
const (
	KindAbortedRead   = "aborted-read"      // a record of a transaction that never asked to commit
	KindEarlyRead     = "early-read"        // a record that was read before its commit was requested
	KindCommittedGone = "committed-gone"    // a record that was read is not in the final read
	KindCommitSkipped = "committed-skipped" // a consumer read past a committed record
	KindReaderStuck   = "reader-stuck"      // a consumer stopped for good before committed records
)

// Of producers-fenced.
const (
	KindFencedCommit      = "fenced-commit"       // a replaced producer committed
	KindProducerEpochBack = "producer-epoch-back" // a record follows one of a higher epoch
)

// Of txn-hanging.
const (
	KindHanging    = "hanging-transaction" // open though every transactional id was initialised anew
	KindTxnOverdue = "txn-overdue"         // open for longer than its timeout allows
)

// Of exactly-once.
const (
	KindCopiedTwice = "copied-twice" // an input record is in the committed output twice
	KindNotCopied   = "not-copied"   // one below the committed offset is not there
	KindCopiedAhead = "copied-ahead" // one at or above it is there, and would be copied again
)

// Of recreated-topics.
const (
	KindIncarnationLost   = "incarnation-lost"   // another record has the offset of an acknowledged one
	KindIncarnationForked = "incarnation-forked" // two reads got different committed records
	KindIncarnationStuck  = "incarnation-stuck"  // a topic that was created again takes no writes
)

// KindLastCopyLost is of replication: the only member of an ISR came back from a fault without
// committed records.
const KindLastCopyLost = "last-copy-lost"

// Kinds of responses.
const (
	KindGroundless    = "groundless-error"
	KindFatalError    = "fatal-error"
	KindWrongResponse = "wrong-response"
)
