package judge

// Kinds of violation of keyed-logs that the table of excuses names.
const (
	KindKeyLost           = "key-lost"           // a record is gone, and nothing has replaced or deleted it
	KindKeyRevived        = "key-revived"        // a replica keeps a value, and lacks what replaced it
	KindKeyForked         = "key-forked"         // one offset has two records
	KindKeyDuplicate      = "key-duplicate"      // one batch has two offsets
	KindKeyPhantom        = "key-phantom"        // a batch that nobody has sent
	KindKeyAborted        = "key-aborted-read"   // read_committed gave a record before its commit
	KindKeyHanging        = "key-hanging"        // a transaction stays open after a new epoch
	KindNeverCompacted    = "never-compacted"    // replaced records stay
	KindDeletedBack       = "deleted-came-back"  // a log starts below an acknowledged deletion
	KindOffsetWrong       = "offset-wrong"       // a look-up contradicts the log
	KindTimeMissed        = "timestamp-missed"   // a look-up by time finds nothing, though there is a record
	KindProducerForgotten = "producer-forgotten" // a leader refuses or misdescribes a producer that its log has
	KindFetchStuck        = "fetch-stuck"        // a fetch below the high watermark does not move on
)

// Kinds of violation of admin-state that it names.
const (
	KindTopicStale       = "topic-stale"       // a topic shows what an acknowledged change has replaced
	KindCoordinatorStale = "coordinator-stale" // a group or a transactional id does
)

// keyedRewound is what follows in keyed-logs when a partition loses records or markers.
var keyedRewound = kinds{
	KindKeyLost, KindKeyRevived, KindKeyForked, KindKeyDuplicate, KindKeyAborted, KindKeyHanging, KindNeverCompacted,
	KindDeletedBack, KindOffsetWrong, KindTimeMissed, KindProducerForgotten,
}
