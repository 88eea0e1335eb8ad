// Package bugs is the catalogue of historical bugs that can be switched on in the reference broker, each at
// one named decision point of the broker. A bug that is off costs one test of a bit.
//
// It is here to test the checkers: an injected bug that a checker does not find is a hole in the checker. The catalogue
// entry of each names its source, mechanism, trigger, symptom and the checkers that must find it.
package bugs

import (
	"slices"
)

// Bug names one of them.
type Bug uint8

const (
	ElectorGateHasLeader Bug = iota
	AutocreateGateHasLeader
	StartupGateHasLeader
	ForwardHidesError
	CachedIsLeader
	SetLeaderNoCAS
	ElectISR0Blind
	ElectedBeforeCommit
	ConcentrateLeaders
	ApplyUsesLocalState
	AcksBeforeReplication
	HWIsLeaderLEO
	ISRShrinkBeforeCommit
	SnapshotOmitsField
	CompactBeforeSnapshotDurable
	NoProducerStateOnFollowers
	PIDCounterVolatile
	PipelinedReorder
	AckBeforeFsync
	TornTailFatal
	LostWakeup
	WaiterLeak
	RetentionAboveHW
	RetentionByFirstRecord
	StaleEpochServed
	RoleChangeDropped
	SequenceGapAccepted
	EOFBusyLoop
	StaleISRJoin
	EndKeepsEpoch
	ParkedFetchUncommitted
	SuccessorSharesEpoch
	TimeoutWithoutMarkers
	AbortKeepsOffsets
	CommitAckedUnreplicated
	StaleAssignmentSynced
	UnknownMemberCommits
	ResumeOffByOne
	ExpiredMemberAwaited
	SocketLeak
	ShrinkWithoutWakeup
	OldLogReopened
	StaleCommitLoaded
	JoinUnanswered
	TxnTimeoutIgnored
	CommittedFetchStarved
	RetryAppendedAfterRestart
	PreviousBatchServed
	AbortedRecordsCompact
	DeleteRecordsInclusive
	OffsetDeletionUnwritten
	VoteBeforeSync
	AssignmentNotStored
	ISRRetryWithoutPause
	TimeoutOnResign
	EndRetryFenced
	LoadExpiresMembers
	RetentionNotResumed
	StartInsideBatch
	ResubscriptionIgnored
	RetentionIgnoresPolicy
	AskedEpochEchoed
	FetchAboveHW
	DeleteTopicsIgnored
	FollowerUnknownError
	FirstTopicOnly
	SequenceWhenDurable
	PeerSendBlocks
	NoElectionAfterHandover
	ReadWithoutBarrier
	CommitMetadataDropped
	CompactionIgnoresLag
	TimeoutKeepsOffsets
	HandoverForgetsBatches
	HandoverUnknownError
)

// Name is the bug's name for --bug.
func (b Bug) Name() string { return Catalogue[b].Name }

// Entry documents one bug.
type Entry struct {
	Bug       Bug
	Name      string   // for --bug
	Source    string   // where it happened
	Mechanism string   // what the code gets wrong
	Trigger   string   // what brings it out
	Symptom   string   // what is seen
	Checkers  []string // ids of those that must report it
	May       []string // ids of those that may report it as well
	// Needs is the kind of fault without which the bug cannot show, "" if any run may show it. A run without such a fault says nothing about it.
	Needs string
	// RealOnly: only a cluster of real processes shows it. Nobody measures what the simulator's nodes take.
	RealOnly bool
	// Retains: the bug shows only where a topic has retention.
	Retains bool
	// Partitions: the bug shows only where there are more than so many.
	Partitions int
	// Unsynced: the bug shows only where records are left to the kernel (flush: none).
	Unsynced bool
	// Workload is the load without which the bug cannot show, "" if it needs only records and topics.
	Workload Workload
	// Request is the type of request that a fault of the kind Needs must hit: "EndTxn".
	Request string
	// OlderProtocol: the bug shows only with transactions whose epoch does not rise with each.
	OlderProtocol bool
	// Scenario is a built-in scenario that must find the bug; "" if the selftest draws scenarios.
	Scenario string
	// Hidden says why no client can tell this broker from a correct server; "" if one can.
	Hidden string
}

// Workload is load that a bug needs.
type Workload string

// The workloads that bugs need.
const (
	Groups       Workload = "groups"
	Transactions Workload = "transactions"
	Pipeline     Workload = "pipeline" // of the workload transactions
	Recreate     Workload = "recreate"
	Keyed        Workload = "keyed"
	Admin        Workload = "admin"
)

// Catalogue lists every bug in the order of the constants.
var Catalogue = []Entry{
	{
		Bug: ElectorGateHasLeader, Name: "elector-gate-has-leader",
		Source:    "a Kafka-compatible broker, fixed in its release 2.2.3 (docs/architecture.md)",
		Mechanism: "the leader-election service is gated by \"an active controller is known\", which is true on followers too",
		Trigger:   "none for the checks; a partition leader's session must expire for the proposals",
		Symptom:   "every node runs partition leader checks; followers' proposals fail with \"Cannot propose\"",
		Checkers:  []string{"single-leader-proposing", "zero-proposal-errors"},
		May:       []string{"bounded-work"},
		Hidden:    "raft refuses the followers' proposals, and the leader's own succeed; only the log shows it",
	},
	{
		Bug: AutocreateGateHasLeader, Name: "autocreate-gate-has-leader",
		Source:    "the same broker, its attempted fix 2.2.2",
		Mechanism: "the one topic-creation path asks \"is a leader known\" where it must ask \"am I the leader\"",
		Trigger:   "a topic that is auto-created through a follower",
		Symptom:   "the follower proposes the topic itself and fails with \"Cannot propose\"",
		Checkers:  []string{"single-leader-proposing", "zero-proposal-errors"},
	},
	{
		Bug: StartupGateHasLeader, Name: "startup-gate-has-leader",
		Source:    "the same broker before 2.2.1",
		Mechanism: "the start-up initialiser proposes __meta as soon as a leader is known, on every node",
		Trigger:   "the first start of a cluster",
		Symptom:   "followers propose __meta in the first moments and fail with \"Cannot propose\"",
		Checkers:  []string{"single-leader-proposing", "zero-proposal-errors"},
		Hidden:    "raft refuses the followers' proposals, and the leader's own succeed; only the log shows it",
	},
	{
		Bug: ForwardHidesError, Name: "forward-hides-error",
		Source:    "derived: elector-gate-has-leader with raft's default proposal forwarding left on",
		Mechanism: "followers' proposals travel to the leader and are committed; nothing refuses them, no caller sees an error",
		Trigger:   "a partition leader's session expires",
		Symptom:   "entries whose proposer is not their term's leader; three SetPartitionLeader for one election",
		Checkers:  []string{"single-leader-proposing"},
		May:       []string{"zero-proposal-errors", "replication", "bounded-work"},
		Hidden:    "of the three elections one applies, and the others are refused; only the log shows it",
	},
	{
		Bug: CachedIsLeader, Name: "cached-is-leader",
		Source:    "etcd #12528, #15247, PR 16822: after a stall the old leader went on revoking leases",
		Mechanism: "\"am I the leader\" is a flag that is written only when raft's output is handled",
		Trigger:   "the active controller is paused past its election time-out",
		Symptom:   "when it resumes it checks and proposes once more, though it is no longer raft's leader",
		Checkers:  []string{"single-leader-proposing"},
		May:       []string{"zero-proposal-errors", "epoch-monotonic", "latency-quiet", "replication"},
		Hidden:    "raft drops the deposed leader's proposal; only the log shows it",
	},
	{
		Bug: SetLeaderNoCAS, Name: "set-leader-no-cas",
		Source:    "KAFKA-6082, KAFKA-14144, KAFKA-14617",
		Mechanism: "SetPartitionLeader is applied without comparing the partition epoch that it was made for",
		Trigger:   "two elections of one partition under way, or an ISR change between a proposal and its application",
		Symptom:   "late and duplicate elections win: one partition epoch is used twice",
		Checkers:  []string{"epoch-monotonic"},
		May:       []string{"single-leader-proposing", "acked-records", "claims", "record-order", "replica-agreement", "replication"},
	},
	{
		Bug: ElectISR0Blind, Name: "elect-isr0-blind",
		Source:    "the story's broker: its election took the first ISR member without asking whether it lives",
		Mechanism: "the elector takes isr[0], dead or alive, and leaves the ISR as it is",
		Trigger:   "the broker that is isr[0] dies for longer than two checks",
		Symptom:   "the dead leader is elected again at every check; its partitions take no writes",
		Checkers:  []string{"recovery", "balance"},
		May:       []string{"replication", "bounded-work"},
	},
	{
		Bug: ElectedBeforeCommit, Name: "elected-before-commit",
		Source:    "the story's broker: propose() only enqueues, and its caller logged success",
		Mechanism: "\"elected\" is reported when the proposal was handed to raft, not when it was applied",
		Trigger:   "the active controller is cut off around a check",
		Symptom:   "claims without a committed entry",
		Checkers:  []string{"claims"},
		Hidden:    "it changes a log line, and no response",
	},
	{
		Bug: ConcentrateLeaders, Name: "concentrate-leaders",
		Source:    "the story's broker, \"prefer the active controller\" for every partition",
		Mechanism: "elections and the rebalance prefer the active controller where they should prefer replicas[0]",
		Trigger:   "none",
		Symptom:   "the controller ends up leading everything",
		Checkers:  []string{"balance"},
		Hidden:    "the protocol lets a cluster choose any in-sync replica as the leader",
	},
	{
		Bug: ApplyUsesLocalState, Name: "apply-uses-local-state",
		Source:    "etcd #11651, #11689: applying depended on the node",
		Mechanism: "applying a topic's creation rotates the replica lists by the applying node's own id",
		Trigger:   "none",
		Symptom:   "the nodes' metadata differ at the same index",
		Checkers:  []string{"metadata-agreement"},
		May:       []string{"linearizable-metadata", "balance", "epoch-monotonic", "claims", "recovery", "acked-records", "single-leader-proposing", "replication"},
	},
	{
		Bug: AcksBeforeReplication, Name: "acks-before-replication",
		Source:    "Redpanda PR 3003; Jepsen Redpanda 21.10.1, inconsistent offsets",
		Mechanism: "acks=all is answered after the leader's own append",
		Trigger:   "a partition's leader is killed or cut off",
		Symptom:   "acknowledged records are gone, or their offsets hold others",
		Checkers:  []string{"acked-records"},
		May:       []string{"phantom-read", "record-order", "replication"},
	},
	{
		Bug: HWIsLeaderLEO, Name: "hw-is-leader-leo",
		Source:    "Redpanda PR 79, PR 14794",
		Mechanism: "the high watermark is the leader's log end, not the minimum over the ISR",
		Trigger:   "a partition's leader is killed",
		Symptom:   "consumers get records that vanish later, acknowledged ones among them",
		Checkers:  []string{"phantom-read", "acked-records"},
		May:       []string{"high-watermark", "record-order", "replica-agreement", "replication"},
	},
	{
		Bug: ISRShrinkBeforeCommit, Name: "isr-shrink-before-commit",
		Source:    "Jepsen Kafka 2013; KAFKA-8836",
		Mechanism: "a leader uses the smaller ISR that it has only proposed",
		Trigger:   "a partition's leader is cut off from the others with a client beside it",
		Symptom:   "it acknowledges alone what the next leader never had",
		Checkers:  []string{"acked-records"},
		May:       []string{"phantom-read", "high-watermark", "record-order", "replica-agreement", "replication"},
	},
	{
		Bug: SnapshotOmitsField, Name: "snapshot-omits-field",
		Source:    "KAFKA-13357: a snapshot without the producer ids that were given out",
		Mechanism: "a partition's leader epoch is not in the snapshot: a node that restores one continues with epoch 0",
		Trigger:   "a node restarts from a snapshot, or is sent one; in a short run the threshold must be low",
		Symptom:   "its metadata differ from the others' at the same index",
		Checkers:  []string{"metadata-agreement"},
		May:       []string{"epoch-monotonic", "linearizable-metadata", "balance", "claims", "recovery", "acked-records", "phantom-read", "high-watermark", "single-leader-proposing", "no-crash", "replica-agreement", "replication", "coordinator-state", "bounded-work"},
	},
	{
		Bug: CompactBeforeSnapshotDurable, Name: "compact-before-snapshot-durable",
		Source:    "NATS server, commit 4f202b641; KAFKA-16541",
		Mechanism: "the raft log is truncated up to a snapshot that was written but not synced",
		Trigger:   "a loss of power after a snapshot",
		Symptom:   "the node cannot start: what its log begins with is torn, and the entries that it covers are gone",
		Checkers:  []string{"no-crash"},
		May:       []string{"recovery", "raft-safety"},
		Needs:     "power-loss",
	},
	{
		Bug: NoProducerStateOnFollowers, Name: "no-prod-state-on-followers",
		Source:    "Redpanda #3039, PR 3040",
		Mechanism: "only leaders keep the state of idempotent producers; followers do not",
		Trigger:   "a partition's leader dies with requests in flight",
		Symptom:   "what a producer sends again to the next leader is appended again",
		Checkers:  []string{"no-duplicates"},
		May:       []string{"replication"},
	},
	{
		Bug: PIDCounterVolatile, Name: "pid-counter-volatile",
		Source:    "KAFKA-15552, KAFKA-13357",
		Mechanism: "the controller gives producer ids from a counter in its memory, which starts at 0 with it",
		Trigger:   "another controller, or a new boot of it, and then new producers",
		Symptom:   "two producers have one id: the second one's records are taken for duplicates and acknowledged, but not stored",
		Checkers:  []string{"acked-records"},
		May:       []string{"record-order", "coordinator-state"},
	},
	{
		Bug: PipelinedReorder, Name: "pipelined-reorder",
		Source:    "a Kafka-compatible broker, its commits 717ed07, 19ca2c8 and b75d894",
		Mechanism: "answers on one connection leave as they are ready, not in the order of its requests",
		Trigger:   "none: several requests in flight to partitions of one leader",
		Symptom:   "clients that rely on the order take an answer for another request's",
		Checkers:  []string{"record-order"},
	},
	{
		Bug: AckBeforeFsync, Name: "ack-before-fsync",
		Source:    "Jepsen NATS 2.12.1 (flushed every two minutes); KAFKA-10533, etcd #14370",
		Mechanism: "appends to partition logs are not synced before they count as replicated, though the broker promises it",
		Trigger:   "a loss of power of several nodes, or of one that leads afterwards; killing processes does not show it, for the kernel keeps their records",
		Symptom:   "acknowledged records are gone, or their offsets hold others",
		Checkers:  []string{"acked-records"},
		May:       []string{"phantom-read", "high-watermark", "record-order", "no-duplicates", "replication"},
		Needs:     "power-loss",
	},
	{
		Bug: TornTailFatal, Name: "torn-tail-fatal",
		Source:    "etcd #6378, #4012; rabbitmq-server #10808, #2297",
		Mechanism: "a torn last record of a log is an error at the start; it must be truncated, for it was never acknowledged",
		Trigger:   "a loss of power while a log is being written, or a disk that fills up in the middle of a record",
		Symptom:   "the node does not start again",
		Checkers:  []string{"no-crash"},
		May:       []string{"recovery"},
	},
	{
		Bug: LostWakeup, Name: "lost-wakeup",
		Source:    "KAFKA-14334 (a delayed request is not completed when the high watermark moves); a Kafka-compatible broker's commits that stalled until the next write",
		Mechanism: "when the high watermark passes several waiting requests at once, one of them is answered and the others are left waiting",
		Trigger:   "none but load: two writes to one partition that become safe together",
		Symptom:   "writes are answered only when later ones arrive, or when they time out, without any fault as well",
		Checkers:  []string{"latency-quiet"},
		May:       []string{"recovery"},
	},
	{
		Bug: WaiterLeak, Name: "waiter-leak",
		Source:    "nats-server 710423a97 and cbada1b0c (waiters of proposals that are not there any more); KAFKA-9265",
		Mechanism: "a request that waits for a proposal which was lost with its term is never answered, and stays in memory",
		Trigger:   "the active controller is cut off or paused, again and again, with proposals of its own under way",
		Symptom:   "the number of waiting requests rises with each loss of leadership, and never falls when faults end",
		Checkers:  []string{"resources"},
		May:       []string{"recovery", "balance", "progress"},
		RealOnly:  true,
		Hidden:    "the forgotten request still times out for its client; the node only keeps some memory",
	},
	{
		Bug: RetentionAboveHW, Name: "retention-above-hw",
		Source:    "KAFKA-5634 (segments above the high watermark were deleted)",
		Mechanism: "retention deletes up to the end of the leader's log, not only up to the high watermark",
		Trigger:   "a topic with retention, and a follower that is behind when the leader checks it: because of load, a kill or a network partition",
		Symptom:   "the log start lies above the high watermark: members of the ISR can never have what was removed",
		Checkers:  []string{"high-watermark"},
		May:       []string{"acked-records", "phantom-read", "replica-agreement", "recovery", "replication"},
		Retains:   true,
	},
	{
		Bug: RetentionByFirstRecord, Name: "retention-by-first-record",
		Source:    "derived: a segment goes as a whole, so its age must be that of its last record (Kafka's largestTimestamp)",
		Mechanism: "a segment's age is taken from its first record",
		Trigger:   "a topic with retention by age",
		Symptom:   "records younger than retention.ms are deleted, even those of a segment that was just being written",
		Checkers:  []string{"acked-records"},
		May:       []string{"phantom-read"},
		Retains:   true,
	},
	{
		Bug: StaleEpochServed, Name: "stale-epoch-served",
		Source:    "KAFKA-9338: only the first fetch of a session had its leader epoch checked",
		Mechanism: "a leader serves fetches that name an older leader epoch than its own, instead of refusing them with FENCED_LEADER_EPOCH",
		Trigger:   "a partition's leader changes, and a client fetches with the old epoch",
		Symptom:   "the client reads on, and does not learn that the log may have been truncated",
		Checkers:  []string{"epoch-monotonic"},
		May:       []string{"high-watermark", "replication"},
	},
	{
		Bug: RoleChangeDropped, Name: "role-change-dropped",
		Source:    "derived: a bounded queue between the metadata and the replicas, which drops what does not fit",
		Mechanism: "when more than 64 partitions change their leader at once, a node's other replicas go on in their old roles",
		Trigger:   "a broker dies that leads more than 64 partitions, or as many leaderships move back to it",
		Symptom:   "metadata name a leader that lives and never leads: its partitions take no writes until they change their leader again",
		Checkers:  []string{"recovery"},
		May:       []string{"progress", "balance", "latency-quiet", "replication"},

		Partitions: 64,
	},
	{
		Bug: SequenceGapAccepted, Name: "sequence-gap-accepted",
		Source:    "KAFKA-15591, KAFKA-19880: where a broker knows nothing of a producer, it takes any sequence for its first",
		Mechanism: "an idempotent producer's batch is appended although the one before it is missing",
		Trigger:   "several batches in flight to one partition, of which one is refused or lost: because of a change of leader, too small an ISR or a broken connection",
		Symptom:   "what was refused or lost can never be appended: sent again, it is out of order",
		Checkers:  []string{"record-order"},
		May:       []string{"replication"},
	},
	{
		Bug: EOFBusyLoop, Name: "eof-busy-loop",
		Source:    "goftp/server #7 (its loop went on at the end of a connection); Mosquitto #2807",
		Mechanism: "a connection that its client closes before a write is answered is read on, and has its end read again and again, for ever",
		Trigger:   "a client that gives up a write and closes its connection: the broker is paused, cut off or slow",
		Symptom:   "the node takes all the CPU time that it gets, also when it has next to nothing to do",
		Checkers:  []string{"resources"},
		May:       []string{"latency-quiet", "recovery", "progress", "balance"},
		RealOnly:  true,
		Hidden:    "it costs CPU time, and changes no response",
	},
	{
		Bug: StaleISRJoin, Name: "stale-isr-join",
		Source:    "KAFKA-14139, KIP-903: a broker with an emptied disk got back into the ISR",
		Mechanism: "what a follower had reported before its restart still counts: it joins the ISR by a log end that it may no longer have",
		Trigger:   "with flush: none, a follower loses power and is back soon, nothing was written meanwhile, and the leader dies before the follower has caught up",
		Symptom:   "the follower is elected without acknowledged records, and the others truncate them",
		Checkers:  []string{"acked-records"},
		May:       []string{"phantom-read", "high-watermark", "record-order", "no-duplicates", "replica-agreement", "replication"},
		Needs:     "power-loss",
		Unsynced:  true,
	},
	{
		Bug: EndKeepsEpoch, Name: "end-keeps-epoch",
		Source:    "KAFKA-17754, found by Jepsen; KIP-890",
		Mechanism: "EndTxn does not raise the producer's epoch, in version 5 either",
		Trigger:   "an EndTxn that comes late, after its retry and the first write of the next transaction",
		Symptom:   "the next transaction is ended halfway: it is torn, lost, or visible though aborted",
		Checkers:  []string{"txn-atomic"},
		May:       []string{"read-committed", "exactly-once", "committed-offsets", "group-delivery", "errors-quiet"},
		Needs:     "request-late",
		Workload:  Transactions,
		Request:   "EndTxn",
	},
	{
		Bug: ParkedFetchUncommitted, Name: "parked-fetch-uncommitted",
		Source:    "KAFKA-5355: a delayed fetch forgot its isolation level",
		Mechanism: "a read_committed fetch that had to wait is answered up to the high watermark",
		Trigger:   "a consumer at the log's end while a transaction is open",
		Symptom:   "it reads records before their commit, and those that are aborted later",
		Checkers:  []string{"read-committed"},
		May:       []string{"exactly-once", "txn-atomic", "replication"},
		Workload:  Transactions,
	},
	{
		Bug: SuccessorSharesEpoch, Name: "successor-shares-epoch",
		Source:    "derived: the zombie instance that KIP-98 brought epochs for",
		Mechanism: "InitProducerId during an open transaction is taken for a retry, and answers the current epoch",
		Trigger:   "a producer is replaced while its transaction is open",
		Symptom:   "the replaced producer still commits",
		Checkers:  []string{"producers-fenced"},
		May:       []string{"txn-atomic", "read-committed", "exactly-once", "committed-offsets", "group-delivery", "txn-hanging", "errors-quiet"},
		Workload:  Transactions,
	},
	{
		Bug: TimeoutWithoutMarkers, Name: "timeout-without-markers",
		Source:    "Redpanda #14624, Pulsar #19200: a transaction that had timed out was never ended",
		Mechanism: "a transaction that times out is ended at the coordinator, without markers",
		Trigger:   "a producer abandons its transaction",
		Symptom:   "the last stable offset stays, and read_committed consumers stand still",
		Checkers:  []string{"txn-hanging"},
		May:       []string{"txn-atomic", "read-committed", "exactly-once", "committed-offsets", "group-delivery", "group-progress", "coordinator-state"},
		Workload:  Transactions,
	},
	{
		Bug: AbortKeepsOffsets, Name: "abort-keeps-offsets",
		Source:    "derived: pipelines that commit offsets outside their transaction, which KIP-98 ended",
		Mechanism: "the group coordinator applies a transaction's offsets at its marker, whether that commits or aborts",
		Trigger:   "a pipeline's transaction is aborted after TxnOffsetCommit",
		Symptom:   "the input is consumed and the output is not there",
		Checkers:  []string{"exactly-once"},
		May:       []string{"txn-atomic", "committed-offsets", "group-delivery"},
		Workload:  Pipeline,
	},
	{
		Bug: CommitAckedUnreplicated, Name: "commit-acked-unreplicated",
		Source:    "KAFKA-20634: a deposed coordinator acknowledged the commits that it was waiting for; here a time-out does so too",
		Mechanism: "an offset commit is acknowledged when its wait for replication ends, however that ends",
		Trigger:   "a group's coordinator is cut off from the other nodes, and members still reach it",
		Symptom:   "the next coordinator has older offsets than were acknowledged",
		Checkers:  []string{"committed-offsets"},
		May:       []string{"members-fenced", "replication"},
		Needs:     "partition",
		Workload:  Groups,
	},
	{
		Bug: StaleAssignmentSynced, Name: "stale-assignment-synced",
		Source:    "derived from SeaweedFS PR 9162, whose Kafka gateway answered SyncGroup with an assignment that was made for other members",
		Mechanism: "a member's SyncGroup that comes before the leader's is answered at once, with its assignment of the last generation",
		Trigger:   "a rebalance that moves a partition",
		Symptom:   "two members of one generation own the partition, and others have no owner",
		Checkers:  []string{"one-owner"},
		May:       []string{"group-progress"},
		Workload:  Groups,
	},
	{
		Bug: UnknownMemberCommits, Name: "unknown-member-commits",
		Source:    "derived from KAFKA-2596: commits for a group that the coordinator did not know were taken, whatever their generation",
		Mechanism: "the commit of a member that the group does not have is taken for that of a consumer without a group",
		Trigger:   "a member stalls for longer than its session, and then commits",
		Symptom:   "it overwrites the offsets of the partition's new owner",
		Checkers:  []string{"members-fenced"},
		Workload:  Groups,
	},
	{
		Bug: ResumeOffByOne, Name: "resume-off-by-one",
		Source:    "derived: the mistake of Confluent's parallel-consumer #62 and kafka-php #140, made by a coordinator",
		Mechanism: "a committed offset is taken for the last record that was processed, so OffsetFetch answers the next",
		Trigger:   "a member takes over a partition that has records waiting",
		Symptom:   "the group never gets the first of them",
		Checkers:  []string{"group-delivery"},
		May:       []string{"committed-offsets", "coordinator-state"},
		Workload:  Groups,
	},
	{
		Bug: ExpiredMemberAwaited, Name: "expired-member-awaited",
		Source:    "derived from KAFKA-9752: a member that was gone left its group's rebalance stuck",
		Mechanism: "a member whose session has ended is removed, but every later rebalance still waits for it",
		Trigger:   "a member crashes or stalls, and the group keeps its coordinator afterwards",
		Symptom:   "the group stays in PreparingRebalance and consumes nothing, even with new members",
		Checkers:  []string{"group-progress"},
		May:       []string{"coordinator-state", "bounded-work"},
		Workload:  Groups,
	},
	{
		Bug: SocketLeak, Name: "socket-leak",
		Source:    "derived: an error path that dials again and forgets the old connection",
		Mechanism: "the connection to a peer that has fallen silent is given up, but its socket is not closed",
		Trigger:   "network partitions or pauses, again and again, without a restart between them",
		Symptom:   "a node has one more socket for each peer that it lost, until it runs out of descriptors",
		Checkers:  []string{"resources"},
		RealOnly:  true,
		Hidden:    "it changes no response until the node runs out of descriptors, after thousands of faults",
	},
	{
		Bug: ShrinkWithoutWakeup, Name: "shrink-without-wakeup",
		Source:    "derived from KAFKA-14334: a delayed request is not completed when the high watermark may move",
		Mechanism: "a leader does not look at its waiting writes when the ISR shrinks, but only at the next fetch or append",
		Trigger:   "a follower is unavailable while writes wait for it",
		Symptom:   "writes are answered late, or time out, although the ISR has shrunk",
		Checkers:  []string{"recovery"},
	},
	{
		Bug: OldLogReopened, Name: "old-log-reopened",
		Source:    "derived from the reason for topic ids (KIP-516): a log that is known by its name alone outlives its topic",
		Mechanism: "a follower keeps the log of a deleted topic, and goes on with it when it leads a new topic of that name",
		Trigger:   "a topic with records is deleted, and created again with another leader",
		Symptom:   "the new topic begins with the old one's records",
		Checkers:  []string{"recreated-topics"},
		May:       []string{"replication"},
		Workload:  Recreate,
	},
	{
		Bug: StaleCommitLoaded, Name: "stale-commit-loaded",
		Source:    "derived: a replay of the offsets' log that stops one entry early",
		Mechanism: "a coordinator on a restarted node loads each partition's previous committed offset instead of the last",
		Trigger:   "a node restarts and coordinates a group, and a member fetches offsets before the next commit",
		Symptom:   "OffsetFetch answers an older offset than was acknowledged",
		Checkers:  []string{"committed-offsets"},
		May:       []string{"coordinator-state"},
		Workload:  Groups,
		Scenario:  "groups",
	},
	{
		Bug: JoinUnanswered, Name: "join-unanswered",
		Source:    "derived: requests that wait for a coordinator to load, and are forgotten",
		Mechanism: "for 200 s, a coordinator that has taken over answers no JoinGroup",
		Trigger:   "a group gets another coordinator, and then rebalances",
		Symptom:   "the group consumes nothing, and its members get no error",
		Checkers:  []string{"group-progress"},
		May:       []string{"bounded-work"},
		Workload:  Groups,
		Scenario:  "groups",
	},
	{
		Bug: TxnTimeoutIgnored, Name: "txn-timeout-ignored",
		Source:    "derived: a periodic task that has died unnoticed",
		Mechanism: "the coordinator does nothing when a transaction's timeout expires",
		Trigger:   "a producer abandons a transaction",
		Symptom:   "the transaction holds back the last stable offset until another producer takes its id",
		Checkers:  []string{"txn-hanging"},
		May:       []string{"coordinator-state"},
		Workload:  Transactions,
		Scenario:  "transactions",
	},
	{
		Bug: CommittedFetchStarved, Name: "committed-fetch-starved",
		Source:    "derived: waiting fetches that watch the last stable offset of an earlier leader",
		Mechanism: "after a partition's first change of leader, read_committed fetches that may wait get no records",
		Trigger:   "a partition gets another leader",
		Symptom:   "read_committed consumers stop for good and get no error; a fetch that does not wait gets everything",
		Checkers:  []string{"read-committed"},
		Workload:  Transactions,
		Scenario:  "transactions",
	},
	{
		Bug: RetryAppendedAfterRestart, Name: "retry-appended-after-restart",
		Source:    "derived: a check for duplicates that is set up only at a node's first start",
		Mechanism: "a restarted node appends an idempotent producer's retry again",
		Trigger:   "a node restarts and leads a partition, and then an answer to a producer is lost",
		Symptom:   "a record is at two offsets",
		Checkers:  []string{"no-duplicates"},
		May:       []string{"replication"},
		Scenario:  "kill",
	},
	{
		Bug: PreviousBatchServed, Name: "previous-batch-served",
		Source:    "derived: a buffer that is sent again before it was filled",
		Mechanism: "a consumer's fetch of a single batch gets the previous batch's bytes under the right offsets",
		Trigger:   "none but a consumer that keeps up, and two batches in a row with as many records",
		Symptom:   "consumers get one record twice and another never; offsets, checksums and the log are right",
		Checkers:  []string{"group-delivery"},
		May:       []string{"phantom-read"},
		Workload:  Groups,
		Scenario:  "groups",
	},
	{
		Bug: AbortedRecordsCompact, Name: "aborted-records-compact",
		Source:    "derived: a cleaner that reads no index of aborted transactions",
		Mechanism: "compaction takes the records of aborted transactions for committed ones",
		Trigger:   "a transaction writes a key of a compacted topic, and aborts",
		Symptom:   "the key's last committed value is gone, and read_committed consumers get the aborted one",
		Checkers:  []string{"keyed-logs"},
		Workload:  Keyed,
	},
	{
		Bug: DeleteRecordsInclusive, Name: "delete-records-inclusive",
		Source:    "derived: a bound that is taken for the last offset to delete",
		Mechanism: "DeleteRecords also deletes the record at the offset that it names",
		Trigger:   "a client deletes a part of a log",
		Symptom:   "one record more is gone than was asked for",
		Checkers:  []string{"keyed-logs"},
		Workload:  Keyed,
	},
	{
		Bug: OffsetDeletionUnwritten, Name: "offset-deletion-unwritten",
		Source:    "derived: a change of a coordinator's memory without its tombstone",
		Mechanism: "OffsetDelete removes an offset from memory, and writes nothing to the coordinator's log",
		Trigger:   "an offset is deleted, and then another node becomes the coordinator",
		Symptom:   "the deleted offset is back",
		Checkers:  []string{"admin-state"},
		May:       []string{"coordinator-state"},
		Workload:  Admin,
	},
	{
		Bug: VoteBeforeSync, Name: "vote-before-sync",
		Source:    "derived from raft's rule that term and vote are on stable storage before any message tells of them",
		Mechanism: "a candidate asks for votes while its own term and vote are still being written",
		Trigger:   "any raft election; harm needs a loss of power in that moment, and a second election in the same term",
		Symptom:   "none for clients, until a node is elected twice in one term",
		Checkers:  []string{"raft-safety"},
		Hidden:    "it changes the order of a sync and a message between nodes, and no response",
	},
	{
		Bug: AssignmentNotStored, Name: "assignment-not-stored",
		Source:    "derived: a change of a coordinator's memory that never reaches its log",
		Mechanism: "a group's assignments are not written to the coordinator's log",
		Trigger:   "a stable group gets another coordinator",
		Symptom:   "DescribeGroups shows no assignments, and a member that syncs again gets none",
		Checkers:  []string{"coordinator-state"},
		May:       []string{"one-owner", "group-progress", "admin-state"},
		Workload:  Groups,
	},
	{
		Bug: ISRRetryWithoutPause, Name: "isr-retry-without-pause",
		Source:    "derived: a backoff that is lost on one error path",
		Mechanism: "a leader repeats a refused AlterPartition at once",
		Trigger:   "a leader wants to change its ISR while the controller is unknown, or refuses",
		Symptom:   "the node and the controller are busy with thousands of requests a second; clients see nothing wrong",
		Checkers:  []string{"bounded-work"},
		Hidden:    "it adds requests between nodes, and changes no response",
	},
	{
		Bug: TimeoutOnResign, Name: "timeout-on-resign",
		Source:    "derived: one error code for every write that was not replicated",
		Mechanism: "a leader that steps down answers its waiting writes with REQUEST_TIMED_OUT",
		Trigger:   "a leader is replaced while writes wait for its followers",
		Symptom:   "a timeout comes long before its time, and the client is not told to look for the leader",
		Checkers:  []string{"responses"},
	},
	{
		Bug: EndRetryFenced, Name: "end-retry-fenced",
		Source:    "derived from KIP-890: a retry of EndTxn has the epoch that its first attempt has ended",
		Mechanism: "the coordinator takes the retry of an EndTxn for the request of a replaced producer",
		Trigger:   "the response to an EndTxn is lost",
		Symptom:   "a producer without a successor gets PRODUCER_FENCED, and cannot learn that it has committed",
		Checkers:  []string{"responses"},
		May:       []string{"errors-quiet"},
		Workload:  Transactions,
		Scenario:  "transactions",
	},
	{
		Bug: LoadExpiresMembers, Name: "load-expires-members",
		Source:    "derived: a session that goes on from a time which was not stored",
		Mechanism: "a coordinator that has loaded a group gives its members a hundredth of their sessions",
		Trigger:   "a group gets another coordinator",
		Symptom:   "living members get UNKNOWN_MEMBER_ID, and the group rebalances",
		Checkers:  []string{"responses"},
		Workload:  Groups,
		Scenario:  "groups",
	},
	{
		Bug: RetentionNotResumed, Name: "retention-not-resumed",
		Source:    "derived: background work that only a node's first start sets going",
		Mechanism: "a node that has restarted never checks retention",
		Trigger:   "a restarted node leads a partition of a topic with retention",
		Symptom:   "the log grows for as long as that node leads, and expired records stay readable",
		Checkers:  []string{"bounded-work"},
		Retains:   true,
	},
	{
		Bug: StartInsideBatch, Name: "start-inside-batch",
		Source:    "KAFKA-6975 (a follower could not fetch from a log start that was not a batch's)",
		Mechanism: "a follower with an empty log refuses a batch that begins before its log start",
		Trigger:   "DeleteRecords to an offset inside a batch, and a follower that has lost its disk",
		Symptom:   "the follower copies nothing and stays out of the ISR, until the log start moves again",
		Checkers:  []string{"replication"},
		May:       []string{"keyed-logs"},
		Needs:     "disk-loss",
		Workload:  Keyed,
	},
	{
		Bug: ResubscriptionIgnored, Name: "resubscription-ignored",
		Source:    "derived: a comparison of protocols that leaves out their metadata",
		Mechanism: "the coordinator takes a JoinGroup with another subscription for a repeated one",
		Trigger:   "a member of a stable group, other than its leader, changes its subscription",
		Symptom:   "no rebalance starts, and nobody is assigned the partitions of the new topics",
		Checkers:  []string{"responses"},
		May:       []string{"group-progress"},
		Workload:  Admin,
	},
	{
		Bug: RetentionIgnoresPolicy, Name: "retention-ignores-policy",
		Source:    "derived: a check of retention that does not ask for cleanup.policy",
		Mechanism: "retention.ms and retention.bytes also apply to a topic that is only compacted",
		Trigger:   "a topic with cleanup.policy=compact is older or larger than its retention",
		Symptom:   "the log start moves, and the last values of keys are gone",
		Checkers:  []string{"keyed-logs"},
		Workload:  Keyed,
	},
	{
		Bug: AskedEpochEchoed, Name: "asked-epoch-echoed",
		Source:    "derived from KIP-279: the response names the largest epoch that the leader has, up to the asked one",
		Mechanism: "OffsetForLeaderEpoch gives the epoch that was asked for, even if the leader's log never had it",
		Trigger:   "a client asks for a leader epoch of which no record is left",
		Symptom:   "a consumer that has read truncated records of that epoch may not notice the truncation",
		Checkers:  []string{"replication"},
		Workload:  Keyed,
	},
	{
		Bug: FetchAboveHW, Name: "fetch-above-hw",
		Source:    "derived: one read path for followers and consumers",
		Mechanism: "a consumer's fetch reads up to the log end, not only up to the high watermark",
		Trigger:   "a consumer at the log's end; harm needs a leader that is killed or cut off",
		Symptom:   "consumers get records that vanish later",
		Checkers:  []string{"responses"},
		May:       []string{"phantom-read", "keyed-logs", "group-delivery", "recreated-topics", "replication"},
	},
	{
		Bug: DeleteTopicsIgnored, Name: "delete-topics-ignored",
		Source:    "derived: a handler that is a stub",
		Mechanism: "DeleteTopics succeeds for a topic that exists, and deletes nothing",
		Trigger:   "a client deletes a topic",
		Symptom:   "the topic is still described, and cannot be created again",
		Checkers:  []string{"linearizable-metadata"},
		May:       []string{"claims", "admin-state", "recreated-topics"},
	},
	{
		Bug: FollowerUnknownError, Name: "follower-unknown-error",
		Source:    "derived: an internal error without a code of its own",
		Mechanism: "a follower refuses a write with UNKNOWN_SERVER_ERROR instead of NOT_LEADER_OR_FOLLOWER",
		Trigger:   "a client with old metadata writes to a follower",
		Symptom:   "the client gives the write up, and does not look for the leader",
		Checkers:  []string{"errors-quiet", "responses"},
		May:       []string{"recovery", "progress"},
	},
	{
		Bug: FirstTopicOnly, Name: "first-topic-only",
		Source:    "derived: a handler that was only tried with one item a request",
		Mechanism: "CreateTopics creates its first topic, and reports success for all",
		Trigger:   "a request with several topics",
		Symptom:   "an acknowledged topic does not exist",
		Checkers:  []string{"admin-state"},
		Workload:  Admin,
	},
	{
		Bug: SequenceWhenDurable, Name: "sequence-when-durable",
		Source:    "derived: producer state that is updated when a write completes",
		Mechanism: "a producer's sequence advances only when its batch is on disk",
		Trigger:   "an idempotent producer's next batch, or its retry, comes while the disk writes the last one",
		Symptom:   "a batch that is in order gets OUT_OF_ORDER_SEQUENCE_NUMBER, and a retry is appended again",
		Checkers:  []string{"responses", "no-duplicates"},
		May:       []string{"errors-quiet", "record-order", "keyed-logs", "replication"},
	},
	{
		Bug: PeerSendBlocks, Name: "peer-send-blocks",
		Source:    "derived: a raft loop that writes to its peers' sockets itself",
		Mechanism: "the loop waits until a silent peer takes its message",
		Trigger:   "a node is paused or cut off; a dead one refuses the connection, and does no harm",
		Symptom:   "the healthy majority serves nobody until that node is back",
		Checkers:  []string{"recovery", "progress"},
		RealOnly:  true,
	},
	{
		Bug: NoElectionAfterHandover, Name: "no-election-after-handover",
		Source:    "derived: a guard against flapping leaders that never expires",
		Mechanism: "if a broker dies within 2 s of being handed a partition, the controller elects nobody else",
		Trigger:   "a node gets a partition, and is killed, paused or cut off a moment later",
		Symptom:   "the partition has no working leader until that node is back",
		Checkers:  []string{"recovery", "progress"},
		Scenario:  "partition",
	},
	{
		Bug: ReadWithoutBarrier, Name: "read-without-barrier",
		Source:    "Jepsen etcd 0.4.1 and Consul: reads from a node's own state were stale",
		Mechanism: "a node describes topics from its own copy of the metadata, without asking raft whether that is current",
		Trigger:   "a node is cut off, the others change a topic, and a client reads it there",
		Symptom:   "a read misses a change that was acknowledged before",
		Checkers:  []string{"linearizable-metadata"},
		May:       []string{"admin-state", "recreated-topics", "raft-safety"},
		Scenario:  "quick",
		Hidden:    "Kafka describes topics from copies that lag, too; only the reference broker promises more",
	},
	{
		Bug: CommitMetadataDropped, Name: "commit-metadata-dropped",
		Source:    "derived: a coordinator that stores only the number of a committed offset",
		Mechanism: "OffsetCommit is acknowledged, and its metadata is not stored",
		Trigger:   "a client commits an offset with metadata, as Kafka Streams does with its stream time",
		Symptom:   "OffsetFetch returns the offset with empty metadata",
		Checkers:  []string{"committed-offsets"},
		May:       []string{"admin-state"},
		Workload:  Groups,
	},
	{
		Bug: CompactionIgnoresLag, Name: "compaction-ignores-lag",
		Source:    "derived: a config that is accepted, and that the cleaner never reads",
		Mechanism: "compaction removes replaced records that are younger than min.compaction.lag.ms",
		Trigger:   "a key of a topic with that config is written twice",
		Symptom:   "a consumer that keeps within the lag misses a value",
		Checkers:  []string{"keyed-logs"},
		Workload:  Keyed,
	},
	{
		Bug: TimeoutKeepsOffsets, Name: "timeout-keeps-offsets",
		Source:    "derived: an abort by timeout that has its own code, and knows only of records",
		Mechanism: "a transaction that times out gets no marker at its group's coordinator",
		Trigger:   "a producer dies after it has sent offsets, and has no successor in time",
		Symptom:   "the group's consumers get UNSTABLE_OFFSET_COMMIT for ever",
		Checkers:  []string{"responses"},
		May:       []string{"coordinator-state"},
		Scenario:  "timeouts",
	},
	{
		Bug: HandoverForgetsBatches, Name: "handover-forgets-batches",
		Source:    "derived: a planned handover that passes on sequences, but not the last batches",
		Mechanism: "after a planned change of leader, the retry of a batch from before it is appended again",
		Trigger:   "a leader hands over while an idempotent write waits, or its response is lost",
		Symptom:   "a record is at two offsets",
		Checkers:  []string{"no-duplicates", "producer-state"},
		May:       []string{"replication", "record-order"},
		Scenario:  "rolling",
	},
	{
		Bug: HandoverUnknownError, Name: "handover-unknown-error",
		Source:    "derived: waiting writes that are cancelled, with an error that has no code",
		Mechanism: "at a planned change of leader, stored writes that wait get UNKNOWN_SERVER_ERROR",
		Trigger:   "a leader hands over while a follower is slow",
		Symptom:   "the producer gives up a write that is stored",
		Checkers:  []string{"errors-quiet", "responses"},
		Scenario:  "rolling",
	},
}

// Retaining reports whether one of the named bugs shows only where a topic has retention.
func Retaining(names []string) bool {
	return slices.ContainsFunc(Catalogue, func(e Entry) bool { return e.Retains && slices.Contains(names, e.Name) })
}

// Crowded reports whether one of the named bugs shows only where there are many partitions.
func Crowded(names []string) bool {
	return slices.ContainsFunc(Catalogue, func(e Entry) bool { return e.Partitions > 0 && slices.Contains(names, e.Name) })
}

// Unsynced reports whether one of the named bugs shows only where records are left to the kernel.
func Unsynced(names []string) bool {
	return slices.ContainsFunc(Catalogue, func(e Entry) bool { return e.Unsynced && slices.Contains(names, e.Name) })
}

// Needs lists the kinds of fault that the named bugs cannot show without, each once, sorted. A name that is not in the catalogue needs nothing.
func Needs(names []string) []string {
	var out []string
	for _, e := range Catalogue {
		if e.Needs != "" && slices.Contains(names, e.Name) && !slices.Contains(out, e.Needs) {
			out = append(out, e.Needs)
		}
	}
	slices.Sort(out)
	return out
}
