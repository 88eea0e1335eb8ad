package checkers

import "soak/checkers/internal/judge"

// Promise says in a few words what a kind of violation breaks, where a checker holds more than its
// Info.Short names. It is "" for other kinds.
func Promise(kind string) string { return promises[kind] }

var promises = map[string]string{
	judge.KindRetainedTooShort: "retention deletes no record early",

	judge.KindReadSkipped: "consumers skip no record",
	"read-corrupt":        "consumers get only what was written",

	judge.KindLeaderShort:          "a new leader has all that is committed",
	judge.KindStartBack:            "the log start never goes back",
	"high-watermark-beyond-end":    "the high watermark stays within the log",
	"high-watermark-under-min-isr": "the high watermark waits for min.insync.replicas",
	"log-start-above-high":         "the log start stays below the high watermark",

	"epoch-two-leaders":  "a leader epoch has one leader",
	"stale-applied":      "a change counts only in its partition epoch",
	"leader-outside-isr": "leaders come from the ISR",
	"epoch-of-old-boot":  "a restarted broker leads in a new epoch",
	"stale-epoch-served": "requests of old leader epochs are refused",

	judge.KindOffsetWentBack:    "committed offsets never go back",
	judge.KindOffsetUncommitted: "a group gets only offsets that it committed",

	judge.KindCommitSkipped: "consumers get every committed record",
	judge.KindReaderStuck:   "consumers get every committed record",
	judge.KindCommittedGone: "records that were read do not vanish",

	judge.KindKeyForked:         "an offset has one record",
	judge.KindKeyDuplicate:      "idempotent writes are stored once",
	judge.KindKeyPhantom:        "consumers get only what was written",
	"key-corrupt":               "consumers get only what was written",
	judge.KindKeyAborted:        "consumers read only committed records",
	"key-uncommitted":           "consumers read only committed records",
	judge.KindKeyLost:           "a record stays until it is replaced or deleted",
	judge.KindKeyHanging:        "no transaction hangs",
	judge.KindNeverCompacted:    "compaction removes replaced records",
	judge.KindExpiredKept:       "retention deletes records in time",
	judge.KindDeletedBack:       "deleted records stay deleted",
	judge.KindOffsetWrong:       "look-ups of offsets agree with the log",
	judge.KindTimeMissed:        "look-ups of offsets agree with the log",
	judge.KindProducerForgotten: "a leader knows the producers of its log",
	judge.KindFetchStuck:        "a fetch gets the records that are there",
	"invalid-accepted":          "invalid batches are refused",
	"old-epoch-served":          "requests of old leader epochs are refused",
	"fetch-not-held":            "a fetch waits until there are records",
	"fetch-not-woken":           "a fetch waits only until there are records",

	judge.KindCommittedCut: "no replica truncates committed records",
	judge.KindLeftEarly:    "only a replica that lags or is silent is dropped",
	judge.KindLeaderless:   "a partition with a healthy replica gets a leader",

	"logs-mismatch":         "the replicas' logs match",
	"epoch-cache-wrong":     "a replica's leader epochs follow from its log",
	"producer-state-wrong":  "a replica's producer state follows from its log",
	"log-end-wrong":         "a replica knows where its log ends",
	"isr-joined-early":      "a replica joins the ISR only when it has caught up",
	"dropped-early":         "only a replica that lags or is silent is dropped",
	"expired-broker-chosen": "a broker without a session joins no ISR",
	"follower-stuck":        "a follower stores what it fetches",

	"led-without-quorum": "an active controller has the votes of a majority",

	"load-differs":       "a coordinator loads what the last one had",
	"timeout-early":      "coordinators wait for the whole timeout",
	"timeout-missed":     "coordinators act when a timeout is over",
	"producer-id-shared": "a producer id is given out once",

	"request-forgotten": "every request gets a response",
	"retention-stopped": "retention removes what has expired",
}
