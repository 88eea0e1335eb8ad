package defect

// area is a set of parts of a server.
type area uint32

const (
	consensus    area = 1 << iota
	leaders           // of partitions, and ISRs as the controller has them
	roles             // a broker's own view of that
	topics            // as they are described
	replication       // high watermarks, and the replicas' logs
	retention         // log starts
	loss              // acknowledged records
	copies            // what else shows that a log went back: keyed and recreated topics, coordinators
	reads             // what consumers get
	lookups           // responses to fetches and to questions for offsets
	producers         // sequences, duplicates and order
	transactions      // their coordinator, markers and last stable offsets
	offsets           // of groups
	groups            // members and assignments
	crash             // what a node logs as it ends
	exit              // its end
	outage            // all that is late, or never done

	byRequest // stands for the area of the request that the symptom names

	none area = 0
	// data is all that follows from a log which lacks records, since coordinators have logs too.
	data = loss | copies | reads | lookups | producers | transactions | offsets | groups | outage
	all  = byRequest - 1
)

// row is kinds of violation that are alike. "kind:Request" stands for those with that symptom.
type row struct {
	name         string // "": each kind is a defect of its own name
	kinds        string
	harm         int
	area, causes area
	symptoms     Symptoms
}

// table goes from causes to effects. A name may have several rows: its later ones are the weaker
// signs, which another root explains more easily.
var table = []row{
	{"", "ahead-of-disk led-without-quorum raft-forgotten voted-twice two-leaders", Protocol, consensus, all, Ignored},
	{"metadata-differs", "entries-differ changes-differ states-differ", Protocol, consensus, all, Ignored},
	{"non-leader-checks", "check-by-non-leader", Protocol, consensus, consensus | leaders | outage, Ignored},
	{"non-leader-proposes", "proposal-by-non-leader cannot-propose cannot-log foreign-proposer", Protocol, consensus, leaders | outage, Ignored},
	{"claimed-uncommitted", "claim-before-commit claim-without-entry answer-without-entry", Protocol, topics, topics, Ignored},

	{"", "stale-applied expired-broker-chosen", Protocol, leaders, leaders | replication | data, Ignored},
	{"epochs-confused", "epoch-back epoch-two-leaders epoch-of-old-boot elected-twice", Protocol, leaders, leaders | roles | replication | data | crash, Ignored},
	{"", "leader-outside-isr fenced-in-isr isr-grown-unasked isr-joined-early", Protocol, leaders, replication | data, Ignored},
	{"", "dropped-early move-below-min-isr", Protocol, leaders, outage, Ignored},
	{"dropped-early", "left-isr-early", Protocol, leaders, none, Ignored},
	{"", "change-missing", Outage, roles, topics | outage, Ignored},
	{"", "state-altered change-undone", WrongData, topics, none, Ignored},
	{"", "change-refused", Protocol, topics, none, Ignored},
	{"role-not-taken", "never-led never-followed", Outage, roles, lookups | producers | transactions | offsets | groups | topics | outage, Ignored},
	{"stale-epoch-served", "stale-epoch-served old-epoch-served", Protocol, roles, lookups, Ignored},
	{"", "not-linearizable", WrongData, topics, topics | outage, Ignored},
	{"not-linearizable", "metadata-stale", Protocol, topics, topics, Ignored},
	{"", "record-survived offset-survived", WrongData, topics, copies, Ignored},

	{"", "epoch-cache-wrong epoch-end-wrong log-end-wrong", Protocol, replication, replication | data | crash, Ignored},
	{"", "isr-lacks-committed", Protocol, replication, replication | retention | data, First},
	{"", "unreplicated-ack last-copy-lost high-watermark-under-min-isr high-watermark-beyond-end", Protocol, replication, replication | retention | data, Ignored},
	{"unreplicated-ack", "acked-early", Protocol, replication, none, Ignored},
	{"", "producer-state-wrong", Protocol, producers, data, Ignored},
	{"producer-id-reused", "producer-id-reused producer-id-shared", Protocol, transactions, data, Ignored},
	{"start-above-high", "log-start-above-high start-beyond-high", Protocol, retention, retention | replication | data, Ignored},
	{"deleted-early", "retained-too-short", Loss, retention, retention | data, Ignored},

	{"records-lost", "lost-prefix lost-middle lost-tail lost-overwritten lost-truncated", Loss, loss, replication | retention | data, Ignored},
	{"", "old-records-lost old-topic-lost", Loss, loss, retention, Ignored},
	{"records-lost", "inconsistent-offset hole", WrongData, loss, replication | retention | data, Ignored},
	{"records-lost", "leader-below-high high-watermark-back", Protocol, replication, replication | retention | data, Ignored},
	{"", "member-behind committed-truncated", Protocol, replication, none, Ignored},
	{"replicas-differ", "replicas-differ logs-mismatch", WrongData, replication, data | crash, Ignored},
	{"", "follower-stuck", Outage, replication, outage, Ignored},
	{"deleted-early", "deleted-early", Loss, retention, copies | lookups, Ignored},
	{"deleted-came-back", "log-start-back deleted-came-back", WrongData, retention | copies, lookups, Ignored},
	{"deleted-came-back", "deletion-acked-early", Protocol, retention | copies, none, Ignored},
	{"records-corrupt", "corrupt misrouted foreign phantom read-corrupt delivery-corrupt txn-corrupt txn-read-corrupt txn-phantom key-corrupt key-phantom",
		WrongData, none, reads | copies, Ignored},
	{"", "failed-but-visible invalid-accepted", WrongData, producers, producers, Ignored},

	{"", "load-differs", Protocol, offsets, transactions | offsets | groups | outage, Ignored},
	{"", "timeout-early timeout-missed", Protocol, groups, transactions | groups | outage, Ignored},
	{"", "illegal-txn-change", Protocol, transactions, transactions | copies | outage, Ignored},
	{"", "illegal-group-change", Protocol, groups, groups | offsets | outage, Ignored},
	{"", "wrong-response:InitProducerId wrong-response:EndTxn", Protocol, transactions, transactions | producers | copies | outage, Each},
	{"producer-forgotten", "fatal-error:Produce-UNKNOWN_PRODUCER_ID", Protocol, producers, producers | transactions | copies | lookups, Ignored},
	{"sequence-ignored", "sequence-ignored sequence-gap", WrongData, producers, producers, Ignored},
	{"reads-changed", "read-then-changed read-then-gone delivery-wrong", WrongData, reads, reads | copies | lookups | transactions | groups, Ignored},
	{"records-duplicated", "duplicate retry-appended old-record-duplicated", WrongData, producers, producers | copies, Ignored},
	{"responses-disordered", "answers-disordered", Protocol, producers, producers, Ignored},
	{"records-disordered", "nonmonotonic-send real-time-order disordered-in-batch", WrongData, producers, producers, Ignored},
	{"", "batch-dropped", Loss, producers, producers, Ignored},
	{"producer-forgotten", "sequence-refused producer-forgotten", Protocol, producers | copies, producers, Ignored},
	{"sequence-ignored", "appended-out-of-sequence", Protocol, producers, none, Ignored},

	{"producer-not-fenced", "fenced-commit producer-epoch-back unknown-producer-accepted", WrongData, transactions, transactions, Ignored},
	{"transaction-hangs", "hanging-transaction txn-overdue key-hanging", Outage, transactions, transactions | lookups | outage, Ignored},
	{"transaction-hangs", "marker-missing", Outage, transactions, none, Ignored},
	{"", "unstable-offset-served", Protocol, offsets, offsets | groups | transactions, Ignored},
	{"offset-not-committed", "offset-not-committed", WrongData, offsets, offsets | groups | transactions, Ignored},
	{"offsets-lost", "offset-commit-lost offset-went-back old-offset-lost", Loss, offsets, offsets | groups | transactions, Ignored},
	{"offset-not-committed", "served-offset-wrong", Protocol, offsets, offsets | groups | transactions, Ignored},
	{"transaction-broken", "torn-transaction commit-lost", Loss, transactions, transactions | lookups, Ignored},
	{"transaction-broken", "aborted-visible txn-duplicate", WrongData, transactions, transactions | lookups, Ignored},
	{"transaction-broken", "marker-wrong", Protocol, transactions, none, Ignored},
	{"uncommitted-read", "aborted-read early-read key-aborted-read key-uncommitted", WrongData, transactions, transactions | copies | lookups, Ignored},
	{"offset-not-committed", "txn-offset-aborted", WrongData, offsets | transactions, transactions, Ignored},
	{"offsets-lost", "txn-offset-lost", Loss, offsets | transactions, transactions, Ignored},
	{"records-skipped", "read-skipped committed-skipped not-delivered not-copied", Loss, reads | transactions | groups, reads, Ignored},
	{"reads-changed", "committed-gone", WrongData, reads | transactions, reads, Ignored},
	{"copied-twice", "copied-twice copied-ahead", WrongData, transactions, none, Ignored},
	{"member-not-fenced", "stale-commit-accepted unknown-member-accepted joined-without-generation", Protocol, groups, groups | offsets, Ignored},
	{"", "two-owners delivery-order", Protocol, groups, groups | offsets, Ignored},

	{"share-skipped", "share-skipped share-dropped", Loss, copies, none, Ignored},
	{"", "share-wrong share-returned", WrongData, copies, none, Ignored},
	{"", "share-aborted", WrongData, copies | transactions, none, Ignored},
	{"", "lock-broken", Protocol, none, none, Ignored},

	{"", "client-copy-lost", Loss, copies | transactions, none, Each},
	{"", "client-copy-twice client-copy-wrong", WrongData, copies | transactions, none, Each},

	{"records-lost", "key-forked incarnation-lost incarnation-forked not-from-zero", WrongData, copies, copies | lookups, Ignored},
	{"records-duplicated", "key-duplicate", WrongData, copies | producers, copies, Ignored},
	{"", "compacted-early", Protocol, copies, copies | lookups, Ignored},
	{"", "key-lost", Loss, copies, copies | lookups, Ignored},
	{"", "key-revived", WrongData, copies, copies, Ignored},
	{"wrong-offset", "offset-wrong timestamp-missed stale-read", Protocol, lookups, lookups, Ignored},
	{"wrong-offset", "latest-offset-wrong", Protocol, lookups, none, Ignored},

	{"", "panic fatal", Crash, crash, exit | outage, Each},
	{"", "stop-hung", Crash, none, outage, Each},
	{"", "data-race", Crash, none, exit | outage, Ignored},
	{"", "unasked-exit", Crash, crash | exit, outage, Each},
	{"", "logged-bug", Protocol, none, none, Each},

	{"", "stopped-serving", Outage, none, none, First}, // package checkers joins its consequences to it
	{"", "request-forgotten", Outage, outage, outage, Ignored},
	{"write-unanswered", "answer-late retry-unanswered no-response:Produce", Outage, outage, outage, Ignored},
	{"views-differ", "views-differ topic-missing", Protocol, topics, topics | outage, Ignored},
	{"no-failover", "failover-late no-writes", Outage, outage, outage, Ignored},
	{"no-recovery", "core-not-serving unrecovered write-late standstill not-served leaderless endless-error incarnation-stuck", Outage, outage, outage, Ignored},
	{"replica-stays-out", "isr-late left-out replica-missing", Outage, outage, outage, Ignored},
	{"reader-stuck", "reader-stuck fetch-stuck", Outage, outage, lookups | outage, Ignored},
	{"group-stuck", "group-stuck group-refused partition-unassigned", Outage, outage, groups | outage, Ignored},
	{"", "no-progress", Outage, outage, outage, Ignored},
	{"", "move-stuck move-held not-resigned share-stuck app-hung", Outage, outage, none, Ignored},
	{"", "client-stuck", Outage, outage, none, First},

	{"", "fatal-error unlisted-error groundless-error wrong-response", Protocol, byRequest, outage, Each},
	{"wrong-response:Fetch", "read-beyond-limit", Protocol, lookups, none, Ignored},
	{"", "coordinator-stale topic-stale state-invented", Protocol, byRequest, none, FirstOfObject},
	{"fatal-error:UNKNOWN_SERVER_ERROR", "unexpected-error", Protocol, producers | topics, outage, Ignored},
	{"", "valid-refused", Protocol, producers | topics, outage, Ignored},
	{"", "no-response never-works", Outage, outage, outage, Each},
	{"", "elected-too-often retry-storm spinning failing-in-quiet slow-in-quiet", Outage, outage, outage, Ignored},
	{"retention-stopped", "retention-stopped expired-kept", Outage, none, none, Ignored},
	{"", "not-preferred placement never-compacted fetch-not-held fetch-not-woken amplified busy growth leak", Outage, none, none, Ignored},

	{"", "unsafe-setting avoided-bug", Protocol, none, none, Each},

	// The search has nodes of its own, so its findings neither cause nor follow from others.
	{"", "crash", Crash, none, none, Each},
	{"", "forgotten", WrongData, none, none, Each},
	{"", "unguarded wrong-value unanswered refused wrong-error", Protocol, none, none, Each},

	{"", "record-lost", Loss, none, none, Ignored},
	{"", "record-repeated record-reordered count-low count-high", WrongData, none, none, Ignored},
}
