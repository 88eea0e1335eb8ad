package checkers

import (
	"soak/checkers/internal/control"
	"soak/checkers/internal/groups"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/liveness"
	"soak/checkers/internal/records"
	"soak/checkers/internal/resources"
	"soak/checkers/internal/responses"
	"soak/checkers/internal/topics"
	"soak/checkers/internal/txn"
)

// Kinds of violation of single-leader-proposing.
const (
	KindCheckByOther    = control.KindCheckByOther    // a leader check by a node that is not the term's raft leader
	KindProposalByOther = control.KindProposalByOther // a proposal attempted by such a node
	KindTwoLeaders      = control.KindTwoLeaders      // two nodes led, or acted as leader in, one term
	KindForeignProposer = control.KindForeignProposer // a committed entry whose proposer is not the leader of its term
	KindTwiceElected    = control.KindTwiceElected    // two committed elections for one partition and partition epoch
)

// Kinds of violation of zero-proposal-errors.
const (
	KindCannotPropose = control.KindCannotPropose // a node attempted a proposal without being raft leader
	KindCannotLog     = control.KindCannotLog     // a node's log holds "Cannot propose"
)

// Kinds of violation of linearizable-metadata.
const (
	KindNotLinearizable = judge.KindNotLinearizable
)

// Kinds of violation of acked-records. Lost records have the kind "lost-" with one of the classes
// prefix, middle, tail, overwritten and truncated.
const (
	KindInconsistent  = records.KindInconsistent // one offset with two different records
	KindPhantom       = judge.KindPhantom        // no client sent it
	KindCorrupt       = records.KindCorrupt
	KindMisrouted     = records.KindMisrouted
	KindForeign       = records.KindForeign // from another run, or not written by Soak
	KindFailedVisible = records.KindFailedVisible
	KindHole          = records.KindHole // a replica has no record at an offset below its own high watermark
	// KindRetainedTooShort is records that were deleted from the start of a log before the topic's
	// retention allowed it.
	KindRetainedTooShort = judge.KindRetainedTooShort
)

// Kinds of violation of no-duplicates.
const (
	// KindDuplicate is a record of an idempotent producer that is in the log twice.
	KindDuplicate = judge.KindDuplicate
)

// Kinds of violation of record-order.
const (
	KindSendOrder   = judge.KindSendOrder     // of one producer's records in a partition, the later has the lower offset
	KindRealTime    = judge.KindRealTime      // a record stands before one that was acknowledged before its send
	KindAnswerOrder = records.KindAnswerOrder // an answer came after the answer to a later request on the same connection
	KindWithinBatch = records.KindWithinBatch // of records sent together, the later has the lower offset
	KindSequenceGap = judge.KindSequenceGap   // a batch is in the log without the one sent before it
)

// Kinds of violation of replica-agreement.
const (
	// KindReplicasDiffer is a range of offsets with different bytes on two replicas, below the high
	// watermarks of both.
	KindReplicasDiffer = judge.KindReplicasDiffer
)

// Kinds of violation of phantom-read.
const (
	KindReadSkipped = judge.KindReadSkipped   // a consumer was led past records that the final log holds
	KindReadCorrupt = records.KindReadCorrupt // a consumer got records or batches that nobody wrote
	KindReadGone    = judge.KindReadGone      // read below the high watermark, and on no replica in the end
	KindReadChanged = judge.KindReadChanged   // the final log has another record at that offset, or none
)

// Kinds of violation of high-watermark.
const (
	KindHighBack      = judge.KindHighBack        // it went back on one replica within one boot
	KindHighBeyondEnd = records.KindHighBeyondEnd // it is above the replica's own log end
	KindLeaderShort   = judge.KindLeaderShort     // a later leader lacks records below it
	KindStartAbove    = records.KindStartAbove    // records above it were deleted from the start of the log
	KindStartBack     = judge.KindStartBack       // it went back on one replica within one boot
	KindStaleRead     = records.KindStaleRead     // a later fetch from the same leader and epoch got a lower one
)

// Kinds of violation of epoch-monotonic.
const (
	KindEpochBack      = control.KindEpochBack    // a leader or partition epoch went back, or a partition epoch did not rise
	KindEpochLeaders   = control.KindEpochLeaders // one leader epoch has two leaders
	KindStaleApplied   = control.KindStaleApplied // a command changed another partition epoch than it was made for
	KindLeaderOutside  = control.KindLeaderOutside
	KindEpochOfOldBoot = control.KindEpochOfOldBoot // a restarted broker leads in an epoch of an earlier boot
	// KindStaleEpochServed is a violation of epoch-monotonic: a leader answered a fetch for an older
	// leader epoch than its own.
	KindStaleEpochServed = control.KindStaleEpochServed
)

// Kinds of violation of metadata-agreement.
const (
	KindEntriesDiffer = control.KindEntriesDiffer // two nodes applied different entries at one raft index
	KindChangesDiffer = control.KindChangesDiffer // the same entry had different results; the hash covers all earlier results too
	KindStatesDiffer  = control.KindStatesDiffer  // the hashes of the whole state differ
)

// Kinds of violation of claims.
const (
	KindClaimEarly  = control.KindClaimEarly  // the node had not applied the entry that it names
	KindClaimUnborn = control.KindClaimUnborn // there is no such entry, or it has other content
	KindAnswerUnfit = control.KindAnswerUnfit
)

// Kinds of violation of balance.
const (
	KindNotPreferred   = judge.KindNotPreferred // not led by the preferred replica for many quiet checks
	KindPlacement      = control.KindPlacement  // the preferred replicas of a new topic are not spread evenly over the live nodes
	KindElectedTooMuch = control.KindElectedTooMuch
)

// Kinds of violation of recovery.
const (
	// KindLeftOut is a replica that did not get in sync, although nothing kept it from that.
	KindLeftOut       = judge.KindLeftOut
	KindNeverLed      = judge.KindNeverLed      // it was elected, and never led
	KindNeverFollowed = judge.KindNeverFollowed // another node was elected, and it never followed
	KindFailoverLate  = judge.KindFailoverLate  // the fault lasts, and no healthy node took over a partition in time
	KindWriteLate     = judge.KindWriteLate     // the fault ended, and no write was acknowledged in time
	KindISRLate       = judge.KindISRLate       // the fault ended, and the ISR was not full in time
	// KindCoreNotServing: a majority of the nodes was healthy, and did not serve in time while the
	// other nodes stayed broken.
	KindCoreNotServing = judge.KindCoreNotServing
	// KindUnrecovered: all faults were over, and the cluster did not become healthy within the run.
	KindUnrecovered = judge.KindUnrecovered
	// KindAnswerLate is a write that waited for a replica that is away. Then the ISR shrank, or
	// another node became the leader, and the write still got no answer.
	KindAnswerLate = judge.KindAnswerLate
	KindMoveStuck  = judge.KindMoveStuck // it did not complete, though all nodes were healthy and no throttle was on
	KindMoveHeld   = judge.KindMoveHeld  // it could have ended, and waited for a replica that it does not move
	// KindMoveBelowMinISR: it removed a replica in sync, and too few were left to take writes.
	KindMoveBelowMinISR = liveness.KindMoveBelowMinISR
	// KindNotResigned is a controller that led on without a majority.
	KindNotResigned = judge.KindNotResigned
)

// Kinds of violation of progress.
const (
	// KindNoWrites is a partition that acknowledged no write for too long during a fault, although a
	// majority of the nodes was healthy.
	KindNoWrites = judge.KindNoWrites
	// KindStandstill is a partition that acknowledges nothing, although a majority of the nodes and
	// enough of its in-sync replicas are healthy.
	KindStandstill = judge.KindStandstill
)

// Kinds of violation of latency-quiet.
const (
	// KindSlowInQuiet is a p99 above its bound in time without faults.
	KindSlowInQuiet = judge.KindSlowInQuiet
)

// Kinds of violation of errors-quiet.
const (
	KindFailingInQuiet = judge.KindFailingInQuiet // a share of failed operations that no fault explains
	KindUnexpected     = judge.KindUnexpected     // a server met an error that it has no code for
)

// Kinds of violation of resources.
const (
	// KindBusy is a node that takes much more processor time than its load explains.
	KindBusy = resources.KindBusy
	// KindLeak is a resource that a node takes with one fault after the other, and does not give back.
	KindLeak = resources.KindLeak
	// KindGrowth is a resource that a process uses more and more of, though the cluster stores no more
	// than before.
	KindGrowth = resources.KindGrowth
)

// Kinds of violation of no-crash.
const (
	KindExit     = judge.KindExit
	KindPanic    = judge.KindPanic
	KindFatal    = judge.KindFatal
	KindDataRace = resources.KindDataRace
	KindStopHung = judge.KindStopHung
)

// KindStopped is a cluster that has stopped serving, as a whole or in one function.
const KindStopped = judge.KindStopped

// StopFacts are in Facts.Stop of such a violation.
type StopFacts = judge.StopFacts

// Kinds of violation of committed-offsets.
const (
	KindOffsetLost        = judge.KindOffsetLost
	KindOffsetWentBack    = judge.KindOffsetWentBack
	KindOffsetUncommitted = judge.KindOffsetUncommitted
)

// Kinds of violation of one-owner.
const (
	KindTwoOwners = judge.KindTwoOwners
)

// Kinds of violation of members-fenced.
const (
	KindStaleCommit   = judge.KindStaleCommit
	KindNoGeneration  = groups.KindNoGeneration // a commit in generation -1 is never fenced
	KindUnknownMember = groups.KindUnknownMember
)

// Kinds of violation of group-delivery.
const (
	KindNotDelivered    = judge.KindNotDelivered
	KindDeliveryOrder   = judge.KindDeliveryOrder
	KindDeliveryWrong   = judge.KindDeliveryWrong    // another record belongs at that offset, or none
	KindDeliveryCorrupt = groups.KindDeliveryCorrupt // nobody wrote the record to that partition
)

// Kinds of violation of group-progress.
const (
	KindGroupStuck   = judge.KindGroupStuck
	KindGroupRefused = judge.KindGroupRefused
	KindUnassigned   = judge.KindUnassigned
)

// Kinds of violation of txn-atomic.
const (
	KindTorn             = judge.KindTorn             // some of its records are committed, and some are not
	KindCommitLost       = judge.KindCommitLost       // it was committed, and has no record
	KindAbortedVisible   = judge.KindAbortedVisible   // it was aborted, and has records
	KindTxnDuplicate     = judge.KindTxnDuplicate     // one of its records is there twice
	KindTxnPhantom       = txn.KindTxnPhantom         // a record that no transaction wrote there
	KindTxnCorrupt       = txn.KindTxnCorrupt         // a record that is not of this run, or was changed
	KindTxnOffsetLost    = judge.KindTxnOffsetLost    // a committed transaction's offset did not count
	KindTxnOffsetAborted = judge.KindTxnOffsetAborted // the group has an offset that no committed transaction sent
)

// Kinds of violation of read-committed.
const (
	KindAbortedRead    = judge.KindAbortedRead   // a record of a transaction that never asked to commit
	KindEarlyRead      = judge.KindEarlyRead     // a record that was read before its commit was requested
	KindCommittedGone  = judge.KindCommittedGone // a record that was read is not in the final read
	KindCommitSkipped  = judge.KindCommitSkipped // a consumer read past a committed record
	KindTxnReadCorrupt = txn.KindTxnReadCorrupt  // a record that is not of this run, or was changed
	KindReaderStuck    = judge.KindReaderStuck   // a consumer stopped for good before committed records
)

// Kinds of violation of producers-fenced.
const (
	KindFencedCommit      = judge.KindFencedCommit      // a replaced producer committed
	KindProducerEpochBack = judge.KindProducerEpochBack // a record follows one of a higher epoch
	KindUnknownProducer   = txn.KindUnknownProducer
)

// Kinds of violation of txn-hanging.
const (
	KindHanging    = judge.KindHanging    // open though every transactional id was initialised anew
	KindTxnOverdue = judge.KindTxnOverdue // open for longer than its timeout allows
)

// Kinds of violation of exactly-once.
const (
	KindCopiedTwice = judge.KindCopiedTwice // an input record is in the committed output twice
	KindNotCopied   = judge.KindNotCopied   // one below the committed offset is not there
	KindCopiedAhead = judge.KindCopiedAhead // one at or above it is there, and would be copied again
)

// Kinds of violation of recreated-topics.
const (
	KindRecordSurvived    = topics.KindRecordSurvived   // it is in a later incarnation than the one that got it
	KindOffsetSurvived    = topics.KindOffsetSurvived   // a group has the offset that it committed for an earlier incarnation
	KindNotFromZero       = topics.KindNotFromZero      // a log does not hold its own records at 0, 1, 2, …
	KindIncarnationLost   = judge.KindIncarnationLost   // another record has the offset of an acknowledged one
	KindIncarnationForked = judge.KindIncarnationForked // two reads got different committed records
	KindIncarnationStuck  = judge.KindIncarnationStuck  // a topic that was created again takes no writes
)

// Kinds of violation of responses.
const (
	KindUnlistedError   = judge.KindUnlisted       // Kafka never gives that code to that request
	KindGroundlessError = judge.KindGroundless     // the history rules its reason out
	KindFatalError      = judge.KindFatalError     // the same, and no retry gets a client past it
	KindEndlessError    = judge.KindEndless        // it should have passed
	KindNoResponse      = responses.KindNoResponse // a node that could answer did not
	KindWrongResponse   = judge.KindWrongResponse  // it does not match its request
)
