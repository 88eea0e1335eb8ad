package judge

// Kinds of violation of old-data that the table of excuses names.
const (
	KindOldRecordsLost = "old-records-lost" // a replica in sync lacks records of an earlier round
	KindOldOffsetLost  = "old-offset-lost"  // the old group has an offset that it did not commit last
)

// Kinds of violation of keyed-logs that the table of excuses names.
const (
	KindKeyLost           = "key-lost"           // a record is gone without a replacement or deletion, or before delete.retention.ms or min.compaction.lag.ms allow
	KindKeyRevived        = "key-revived"        // a replica keeps a value, and lacks the tombstone or record that replaced it
	KindKeyForked         = "key-forked"         // one offset has two records
	KindKeyDuplicate      = "key-duplicate"      // one batch has two offsets
	KindKeyPhantom        = "key-phantom"        // the log has a batch that nobody sent
	KindKeyAborted        = "key-aborted-read"   // a read_committed fetch got past a transaction that had not committed
	KindKeyHanging        = "key-hanging"        // the last stable offset stays before a transaction that has ended
	KindNeverCompacted    = "never-compacted"    // replaced records are never removed (reference broker, or with `prompt_compaction`)
	KindDeletedBack       = "deleted-came-back"  // a log starts below the offset of an acknowledged DeleteRecords
	KindOffsetWrong       = "offset-wrong"       // ListOffsets or OffsetForLeaderEpoch contradicts the log
	KindTimeMissed        = "timestamp-missed"   // a search by timestamp finds nothing, although the log has such a record
	KindProducerForgotten = "producer-forgotten" // a leader refuses a producer's next or repeated batch, or DescribeProducers contradicts the log
	KindFetchStuck        = "fetch-stuck"        // a fetch below the high watermark returns nothing
	KindValidRefused      = "valid-refused"      // a valid batch is refused as corrupt, invalid or too large
)

// Kinds of violation of admin-state that it names.
const (
	KindTopicStale       = "topic-stale"       // a topic's partitions, configs or elected leader are described as before an acknowledged change
	KindCoordinatorStale = "coordinator-stale" // a group or transactional id is described, or acts, as before an acknowledged change
)

// keyedRewound is what follows in keyed-logs when a partition loses records or markers.
var keyedRewound = kinds{
	KindKeyLost, KindKeyRevived, KindKeyForked, KindKeyDuplicate, KindKeyAborted, KindKeyHanging, KindNeverCompacted,
	KindDeletedBack, KindOffsetWrong, KindTimeMissed, KindProducerForgotten,
}

// Kinds of violation of producer-state that it names.
const (
	KindRetryAppended   = "retry-appended"   // two attempts at one batch were acknowledged at different offsets
	KindBatchDropped    = "batch-dropped"    // a new batch was taken for a duplicate, or got the offset of an earlier one
	KindSequenceIgnored = "sequence-ignored" // a batch was accepted after a gap, or in a producer epoch that was over
	KindSequenceRefused = "sequence-refused" // a producer's next batch, its last one, or the first of its next epoch was refused
	KindRetryUnanswered = "retry-unanswered" // one attempt at a batch timed out, long after the same node had acknowledged another
)

// Kinds of violation of log-retention that it names.
const (
	KindDeletedEarly = "deleted-early" // a log starts after a record that had not expired, or whose topic is only compacted
	KindExpiredKept  = "expired-kept"  // a log of expired records kept its start for longer than the profile's times.retention
)

// Kinds of violation of convergence that it names.
const (
	KindTopicMissing   = "topic-missing"   // a node lacks an acknowledged topic or some of its partitions, or only other nodes auto-create topics
	KindViewsDiffer    = "views-differ"    // two nodes name different leaders, leader epochs or replicas
	KindNotServed      = "not-served"      // a partition has no leader, or its leader refuses ListOffsets
	KindReplicaMissing = "replica-missing" // a replica is not back in the ISR
)

// Kinds of violation of in-sync.
const (
	KindMemberBehind = "member-behind"       // a replica is in the ISR, but its log ends below the leader's high watermark
	KindCommittedCut = "committed-truncated" // a replica truncated committed records, although no fault had touched its disk
	KindLeftEarly    = "left-isr-early"      // a replica left the ISR long before a timeout, or three times in a minute without a fault
	KindLeaderless   = "leaderless"          // a partition stayed without a leader, although its only replica was healthy again
)

// producerRewound follows in producer-state and log-retention when a partition loses records.
var producerRewound = kinds{KindRetryAppended, KindBatchDropped, KindSequenceIgnored, KindSequenceRefused, KindDeletedEarly}

// unsettled is what these three checkers report if a cluster is too slow.
var unsettled = kinds{KindRetryUnanswered, KindExpiredKept, KindTopicMissing, KindViewsDiffer, KindNotServed, KindReplicaMissing}

// Kinds of violation of share-delivery.
const (
	KindShareSkipped = "share-skipped" // an acknowledged record was never delivered, although later ones were
	KindShareDropped = "share-dropped" // a record was neither accepted nor rejected, had attempts left, and did not come again
	KindShareWrong   = "share-wrong"   // an acquired offset has another record than was written there, or none that can be read
	KindShareStuck   = "share-stuck"   // after the last fault, a partition delivered nothing for a minute
)

// Kinds of violation of the other checkers of share groups.
const (
	KindShareReturned = "share-returned" // a fetch that was sent after a confirmed accept or reject acquired the record
	KindLockBroken    = "lock-broken"    // a member acquired a record that another one held
	KindShareAborted  = "share-aborted"  // a member acquired a record of a transaction that was aborted, or still open
)

// Kinds of violation of real-clients.
const (
	KindClientLost  = "client-copy-lost"  // the output lacks a record that a library has stored, or has passed
	KindClientTwice = "client-copy-twice" // a library's transactions have copied a record twice
	KindClientWrong = "client-copy-wrong" // a copy has another key, value, header or partition than its input
	KindClientStuck = "client-stuck"      // after the last fault, two fresh processes of a library copied nothing
)

// ofCopies may follow when a partition or a coordinator loses its log.
var ofCopies = kinds{KindClientLost, KindClientTwice}

// ofShares may follow when a partition or a coordinator loses its log.
var ofShares = kinds{KindShareSkipped, KindShareDropped, KindShareWrong, KindShareStuck, KindShareReturned, KindShareAborted}

// Kinds of violation of operations that known bugs and excuses name.
const (
	KindStateAltered  = "state-altered"  // a setting, ACL or certificate has a value that nobody set
	KindChangeUndone  = "change-undone"  // a broker has gone back on a change
	KindChangeMissing = "change-missing" // a healthy broker lacks an acknowledged change
	KindChangeRefused = "change-refused" // the cluster refuses a kind of change that it accepted before
)
