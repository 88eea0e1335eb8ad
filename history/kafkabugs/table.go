package kafkabugs

// Sign is what the evidence of a violation must show. Its value is its words in the manual.
// checkers/internal/judge/signs.go recognises each.
type Sign string

// The signs.
const (
	DottedTopicFails    Sign = "UNKNOWN_SERVER_ERROR for creating such a topic"
	WaitsForController  Sign = "writes stop while the active controller is frozen or cut off"
	RecreatedLeftOut    Sign = "a replica of a topic that was deleted in its node's absence stays out of sync"
	LateWriteStays      Sign = "a transaction hangs after late writes, or such a write is read"
	CompressedFails     Sign = "UNKNOWN_SERVER_ERROR or INVALID_RECORD for a write of a compressed transaction"
	MoveShrinksISR      Sign = "the reassignment ends with too few replicas in sync"
	MaxTimestampWrong   Sign = "the offset or epoch in the response is not that of the timestamp's record"
	LogManagerFails     Sign = "`Error starting LogManager` after a kill"
	RenouncingFails     Sign = "the fatal fault `exception while renouncing leadership`"
	LateEndTxn          Sign = "an earlier transaction's EndTxn arrived during the broken one"
	DeposedAcknowledges Sign = "the coordinator of the lost commit was frozen or cut off"
	LossyLeader         Sign = "the records were lost in that power loss"
	EndedByCopy         Sign = "a transaction is broken after a copy of WriteTxnMarkers"
	RefusedAfterCopy    Sign = "OUT_OF_ORDER_SEQUENCE_NUMBER from the broker that refused the copy, in the same epoch"
	AddedAndRemoved     Sign = "the replica is listed as being added and as being removed"
	SmallIndexLeftOut   Sign = "a replica stays out of sync, and indexes have at most 64 KiB"
	FailsAfterPowerLoss Sign = "`Error starting LogManager` in the first start after a power loss"
	AbortFenced         Sign = "PRODUCER_FENCED for an abort, in an epoch in which no request has succeeded"
	TrimmedLeftOut      Sign = "a former leader stays out of sync in the topic whose first batch `census` has deleted in part"
	NewLeaderBehind     Sign = "only another broker had shown a higher offset, and no record is lost"
	BlankOnce           Sign = "the broker that acknowledged the commit gives no offset, once"
	BriefCoordinator    Sign = "one wrong response, from a broker that has just led the group's log for under 5 s"

	ConfigsRevived   Sign = "the search finds other configs after a deletion, a creation and a restart"
	OffsetsDropped   Sign = "the search finds a wrong OffsetFetch after two TxnOffsetCommits in different epochs"
	FirstBatchGap    Sign = "the search finds that a transaction's first batch is stored with a sequence above 0"
	GroupsRepeated   Sign = "the search finds more entries in ConsumerGroupDescribe than groups were asked for"
	RejoinFenced     Sign = "the search finds FENCED_MEMBER_EPOCH for a member that joins again with epoch 0"
	OwnInstanceTaken Sign = "the search finds UNRELEASED_INSTANCE_ID for a static member that joins again with epoch 0"
	EndlessAssigning Sign = "the search finds a group that does not settle, whose members ask for two assignors"

	SizeCountedTwice     Sign = "a tiered log keeps less than its `retention.bytes` after a fault changed its leader"
	AbortedFromTier      Sign = "an aborted record is first read from tiered storage"
	DuplicateDirectories Sign = "`Error starting LogManager` after a log directory has failed"

	StepFailsCoordinator Sign = "UNKNOWN_SERVER_ERROR from a group coordinator, at a `clock-jump`"
	StepStallsTopics     Sign = "topics do not change after a long `clock-jump`"

	RetentionReset Sign = "old records are deleted after a broker's setting has changed"
	OldConfigStays Sign = "`Unknown topic config name` for a change after an upgrade"
	OldKeyStays    Sign = "no change reaches a broker once the controller distrusts its first certificate"

	LastEpochUnfenced Sign = "UNKNOWN_SERVER_ERROR for InitProducerId, in a run with aged ids"
	BeyondLastEpoch   Sign = "UNKNOWN_SERVER_ERROR for EndTxn in the epoch 32,767"

	FencingHidden Sign = "INVALID_TXN_STATE for a write whose producer was at most fenced"

	LeadsWithoutMajority Sign = "it responds to DescribeQuorum as the leader, while no majority fetches"
	MoveWaitsForKept     Sign = "all new replicas are in the ISR, and the reassignment stays open"
	MixedWritesFail      Sign = "transactions fail during an upgrade from a release before 3.6"

	AddedSkipped    Sign = "a share group skips the first records of an added partition"
	UnstoredSkipped Sign = "a share group under `latest` skips records before its first confirmed acknowledgement there"
)

// Trigger is what a run can leave out so that it does not provoke a bug. Its value is its words in
// verdicts and in the manual. chaos/scenario/avoid.go takes each out of a scenario.
type Trigger string

// The triggers.
const (
	Recreation             Trigger = "topics that are created again"
	SilentController       Trigger = "pauses and network partitions of controllers"
	OlderDelays            Trigger = "faults that delay requests of the older transaction protocol"
	LateWrites             Trigger = "late writes in transactions of the older protocol"
	CopiedMarkers          Trigger = "copies of transaction markers"
	CompressedTransactions Trigger = "compressed transactions"
	Moves                  Trigger = "reassignments"
	MovesBesideFaults      Trigger = "reassignments during other faults"
	OverriddenMoves        Trigger = "new targets for reassignments"
	MaxTimestamp           Trigger = "look-ups of the maximum timestamp"
	KillsAtCreation        Trigger = "kills aimed at new replicas"
	TieredSizes            Trigger = "retention by size of tiered topics"
	TieredTransactions     Trigger = "transactions on tiered topics"
	FailedDirectories      Trigger = "failures of log directories"

	FencedProducers Trigger = "successors that fence transactional producers"

	RetiredAuthority Trigger = "the end of trust in a replaced certificate authority"

	LongSteps Trigger = "steps of clocks by more than 2 s"

	RecreationAtRestart Trigger = "topics that are created again, in the search's sequences with restarts"
	FencedCommits       Trigger = "offset commits of fenced producers, in the search's sequences"
	SkippedFirstBatches Trigger = "gaps before a transaction's first batch, in the search's sequences"
	SeveralGroups       Trigger = "descriptions of several KIP-848 groups at once, in the search's sequences"
	FencedMembers       Trigger = "KIP-848 members that are fenced, in the search's sequences"
	FencedStaticMembers Trigger = "static KIP-848 members that are fenced, in the search's sequences"
	TwoAssignors        Trigger = "two assignors in one KIP-848 group, in the search's sequences"

	AddedUnderLatest Trigger = "`latest` in share groups whose topic grows"
	IdleUnderLatest  Trigger = "`latest` in share groups with idle partitions"
)

// table is searched in its order, and the first bug with a violation's sign names it.
var table = []Bug{
	{
		ID: "KAFKA-17754", protocol: true, scenario: "late-requests",
		What: "a late EndTxn of the older protocol ends the next transaction",
		Sign: LateEndTxn, Triggers: []Trigger{OlderDelays},
		words: "a flaw of Kafka's protocol (KAFKA-17754): before version 5, EndTxn does not say which transaction it ends. " +
			"Protection needs both transaction.version=2, on Kafka 4.0 or newer, and clients that send EndTxn v5; librdkafka 2.16 does not",
	},
	{
		ID: "KAFKA-14337", from: release{3, 3, 0}, fixed: release{3, 3, 2}, kraft: true, scenario: "recreated",
		What: "a deleted topic with a dot in its name cannot be created again",
		Sign: DottedTopicFails, Triggers: []Trigger{Recreation}, Logs: "validateNewTopicNames",
	},
	{
		ID: "KAFKA-14392", from: release{3, 3, 0}, fixed: release{3, 3, 2}, kraft: true, scenario: "frozen-leader",
		What: "healthy brokers wait for a frozen controller, and acknowledge no write",
		Sign: WaitsForController, Triggers: []Trigger{SilentController},
	},
	{
		ID: "KAFKA-14616", from: release{3, 3, 0}, fixed: release{3, 7, 0}, kraft: true, scenario: "recreated",
		What: "a broker never gets its replica of a topic that was recreated while the broker was down",
		Sign: RecreatedLeftOut, Triggers: []Trigger{Recreation}, Logs: "exists, but its ID is",
	},
	{
		ID: "KAFKA-14884", fixed: release{3, 6, 0}, scenario: "late-writes",
		What: "a late write opens a transaction that hangs",
		Sign: LateWriteStays, Triggers: []Trigger{OlderDelays, LateWrites},
	},
	{
		// This is the oldest release whose source was read.
		ID: "KAFKA-14946", from: release{3, 3, 1}, fixed: release{3, 4, 1}, kraft: true,
		What: "an active controller that is deposed crashes with a NullPointerException",
		Sign: RenouncingFails,
	},
	{
		ID: "KAFKA-15489", fixed: release{3, 7, 0}, kraft: true, scenario: "controllers",
		What: "an active controller that has lost its majority does not resign",
		Sign: LeadsWithoutMajority,
	},
	{
		ID: "KAFKA-15653", from: release{3, 6, 0}, fixed: release{3, 6, 1}, scenario: "compressed",
		What: "compressed transactional writes fail without any fault",
		Sign: CompressedFails, Triggers: []Trigger{CompressedTransactions}, Logs: "ChunkedBytesStream",
	},
	{
		ID: "KAFKA-15665", fixed: release{3, 8, 0}, kraft: true, scenario: "reassign --nodes 3 --seed 2",
		What: "a reassignment removes an in-sync replica while another is down",
		Sign: MoveShrinksISR, Triggers: []Trigger{Moves},
	},
	{
		ID: "KAFKA-16234", from: release{3, 7, 0}, fixed: release{3, 7, 1}, kraft: true, scenario: "log-dirs",
		What: "a broker creates the replicas of a failed log directory in another one, and does not start once the directory is back",
		Sign: DuplicateDirectories, Triggers: []Trigger{FailedDirectories},
	},
	{
		ID: "KAFKA-16310", from: release{3, 0, 0}, fixed: release{3, 8, 0}, scenario: "max-timestamp",
		What: "a look-up of the maximum timestamp gives a wrong offset or leader epoch",
		Sign: MaxTimestampWrong, Triggers: []Trigger{MaxTimestamp},
	},
	{
		ID: "KAFKA-16814", from: release{3, 7, 0}, fixed: release{3, 7, 1}, kraft: true,
		What: "a broker that is killed while it creates a replica never starts again",
		Sign: LogManagerFails, Triggers: []Trigger{KillsAtCreation},
	},
	{
		ID: "KAFKA-16992", from: release{3, 6, 0}, fixed: release{3, 7, 1}, arriving: true, scenario: "upgrade",
		leaving: release{3, 6, 0},
		What:    "a new broker verifies a transactional write with an old coordinator, in a request version that the coordinator lacks",
		Sign:    MixedWritesFail,
	},
	{
		ID: "KAFKA-17801", from: release{3, 9, 0}, fixed: release{3, 9, 1}, scenario: "tiered-aborts",
		What: "a small fetch from tiered storage does not list all aborted transactions, so consumers get their records",
		Sign: AbortedFromTier, Triggers: []Trigger{TieredTransactions},
	},
	{
		ID: "KAFKA-17584", fixed: release{3, 8, 1}, spared: []patches{since(release{3, 7, 2})}, scenario: "operations",
		What: "a dynamic change of a broker's setting resets `log.retention.hours` to seven days",
		Sign: RetentionReset,
	},
	{
		// Three branches got the fix. Their first releases with it are inferred from its date.
		ID: "KAFKA-19851", from: release{4, 0, 0}, fixed: release{4, 3, 0}, arriving: true, scenario: "upgrade",
		spared: []patches{since(release{4, 1, 3}), since(release{4, 2, 1})},
		What:   "a topic with a config that 4.0 has removed cannot be changed",
		Sign:   OldConfigStays,
	},
	{
		// It came with the fix of KAFKA-15665.
		ID: "KAFKA-19975", from: release{3, 8, 0}, fixed: release{4, 3, 0}, kraft: true, scenario: "reassign",
		What: "a reassignment waits for a replica that is down, although it neither adds nor removes that replica",
		Sign: MoveWaitsForKept, Triggers: []Trigger{MovesBesideFaults},
	},
	{
		ID: "KAFKA-20025", kraft: true, scenario: "operations",
		What: "a broker fetches metadata with its old certificate after its key store was reloaded",
		Sign: OldKeyStays, Triggers: []Trigger{RetiredAuthority},
	},
	{
		ID: "KAFKA-19888", from: release{4, 1, 0}, fixed: release{4, 1, 2}, scenario: "clocks",
		What: "a group coordinator fails requests when its clock steps back",
		Sign: StepFailsCoordinator, Logs: "Histogram recorded value cannot be negative",
	},
	{
		ID: "KAFKA-20634", from: release{4, 0, 0}, fixed: release{4, 3, 1}, scenario: "lost-commits",
		spared: []patches{since(release{4, 0, 3}), since(release{4, 1, 3}), since(release{4, 2, 2})},
		What:   "a former coordinator acknowledges offset commits that are then lost",
		Sign:   DeposedAcknowledges,
	},
	{
		ID: "KAFKA-20732", from: release{3, 9, 0}, fixed: release{4, 3, 2}, scenario: "tiered",
		What: "a new leader counts the segments that are both local and remote twice, and retention deletes too much",
		Sign: SizeCountedTwice, Triggers: []Trigger{TieredSizes},
	},
	{
		ID: "KAFKA-20742", from: release{4, 2, 0}, fixed: release{4, 4, 0}, scenario: "share-added",
		What: "a share group skips the first records of a partition that is added to its topic",
		Sign: AddedSkipped, Triggers: []Trigger{AddedUnderLatest},
	},
	{
		ID: "KAFKA-19367", from: release{4, 0, 0}, fixed: release{4, 0, 1}, scenario: "old-age",
		What: "a coordinator cannot abort a transaction in its producer's last epoch, so the transaction hangs and the id is lost",
		Sign: LastEpochUnfenced, Logs: "Cannot fence producer with epoch",
	},
	{
		// It came with the verification of writes. The release of 4.0 is inferred from the fix's date.
		ID: "KAFKA-19690", from: release{3, 6, 0}, fixed: release{4, 2, 0}, scenario: "transactions",
		spared: []patches{since(release{3, 9, 2}), since(release{4, 0, 2}), since(release{4, 1, 1})},
		What:   "a fenced producer's write gets INVALID_TXN_STATE instead of INVALID_PRODUCER_EPOCH, which is fatal to Kafka Streams",
		Sign:   FencingHidden, Triggers: []Trigger{FencedProducers},
	},
	{
		ID: "KAFKA-19446", from: release{4, 0, 0}, fixed: release{4, 2, 0}, scenario: "late-markers",
		What: "the late copy of a marker ends the producer's next transaction",
		Sign: EndedByCopy, Triggers: []Trigger{CopiedMarkers},
	},
	{
		ID: "KAFKA-20090", from: release{4, 0, 1}, fixed: release{4, 3, 0}, scenario: "old-age",
		What: "a late abort after a timeout in the last epoch gives the producer an epoch in which it cannot commit",
		Sign: BeyondLastEpoch,
	},
	{
		ID: "KIP-966", scenario: "last-replica",
		What: "without eligible leader replicas, the last replica in sync leads again after a power loss. The same happens after a disk loss",
		Sign: LossyLeader,
		words: "a flaw of Kafka's replication (KIP-966): the last replica in sync lost its power or its disk and led again, " +
			"so the others cut their logs to its shorter one. Protection needs eligible leader replicas (eligible.leader.replicas.version=1, " +
			"on Kafka 4.0 or newer) with min.insync.replicas of 2 or more, and another replica that was not killed. " +
			"Against a power loss, log.flush.interval.messages=1 helps too",
	},
	{
		ID: "late-copy", from: release{3, 6, 0}, scenario: "late-copies --client-protocol 3.9",
		What: "after the late copy of a write in the older transaction protocol, a broker refuses the producer's next writes",
		Sign: RefusedAfterCopy, Triggers: []Trigger{LateWrites},
	},
	{
		ID: "overridden-move", kraft: true, scenario: "overridden-moves",
		What: "a reassignment never completes if a new target drops the replica being added, and adds no other",
		Sign: AddedAndRemoved, Triggers: []Trigger{OverriddenMoves},
	},
	{
		// It came with the fix of KAFKA-806, which reached the branch 4.0 late.
		ID: "full-index", from: release{3, 9, 1}, scenario: "full-index",
		spared: []patches{{release{4, 0, 0}, release{4, 0, 1}}},
		What:   "with a small segment.index.bytes, a follower that catches up overflows its time index, and stops replicating",
		Sign:   SmallIndexLeftOut,
	},
	{
		// It was seen from 4.3.1 on. SharePartition.maybeInitialize is the same in 4.2.0.
		ID: "unstored-start", from: release{4, 2, 0}, scenario: "share-idle",
		What: "a share group under `latest` forgets where it began in an idle partition, and skips records",
		Sign: UnstoredSkipped, Triggers: []Trigger{IdleUnderLatest},
	},
	{
		// ConfigurationsDelta forgets a deleted topic's configs only if an earlier image had them.
		ID: "revived-configs", from: release{3, 7, 0}, kraft: true, scenario: "search",
		What: "after a broker's restart, a topic has the configs of a deleted topic with its name",
		Sign: ConfigsRevived, Triggers: []Trigger{RecreationAtRestart},
	},
	{
		// GroupMetadata.failPendingTxnOffsetCommit goes by the producer id, which both epochs share.
		ID: "zombie-commit", fixed: release{4, 0, 0}, scenario: "zombie-commit",
		What: "a fenced producer's refused TxnOffsetCommit drops the offset that its successor's transaction then commits",
		Sign: OffsetsDropped, Triggers: []Trigger{FencedCommits},
	},
	{
		ID: "KAFKA-18202", from: release{4, 0, 0}, fixed: release{4, 1, 0}, scenario: "search",
		What: "a transaction of KIP-890 whose first batch was lost stores the later ones",
		Sign: FirstBatchGap, Triggers: []Trigger{SkippedFirstBatches},
	},
	{
		ID: "KAFKA-19195", from: release{4, 0, 0}, fixed: release{4, 0, 1}, kraft: true, scenario: "search",
		What: "ConsumerGroupDescribe lists each group once for each coordinator that it asks",
		Sign: GroupsRepeated, Triggers: []Trigger{SeveralGroups},
	},
	{
		ID: "KAFKA-19233", from: release{4, 0, 0}, fixed: release{4, 2, 0}, kraft: true, scenario: "search",
		What: "a fenced KIP-848 member cannot join again until its session has ended",
		Sign: RejoinFenced, Triggers: []Trigger{FencedMembers},
	},
	{
		// A join with an instance id counts as the replacement of its owner, even if that is the sender.
		ID: "static-rejoin", from: release{4, 0, 0}, kraft: true, scenario: "search",
		What: "a fenced static KIP-848 member gets a fatal error, as its own instance id counts as taken",
		Sign: OwnInstanceTaken, Triggers: []Trigger{FencedStaticMembers},
	},
	{
		// Two maps break the tie differently. KAFKA-20434 compares them; 4.3 is presumed to have it.
		ID: "KAFKA-21566", from: release{4, 3, 0}, kraft: true, scenario: "search",
		What: "a group rebalances at each heartbeat if as many members ask for one assignor as for another",
		Sign: EndlessAssigning, Triggers: []Trigger{TwoAssignors},
	},
	{
		// BatchAccumulator sets the end of its linger by the wall clock. Older releases are presumed
		// to have it, so that their campaigns avoid it too.
		ID: "clock-stall", kraft: true, scenario: "clock-stall",
		What: "the active controller stands still for as long as its clock was set back",
		Sign: StepStallsTopics, Triggers: []Trigger{LongSteps},
	},
	{
		ID:   "KIP-207",
		What: "a new leader gives a latest offset that goes back",
		Sign: NewLeaderBehind,
		words: "like a rare race in Kafka's ListOffsets (KIP-207): a new leader whose high watermark catches up " +
			"during the request responds with the old one. The race itself loses no record, and no setting prevents it",
	},
	{
		// The new leader's epoch seems to begin at the log's start. This is the oldest release in which
		// it was seen.
		ID: "split-batch", from: release{3, 9, 2},
		What: "after DeleteRecords inside a new leader's first batch, the former leader truncates its log inside a batch, and stops replicating",
		Sign: TrimmedLeftOut,
	},
	{
		// A new segment has no index file until it is used. LogLoader recovers such a segment at once,
		// and for its producers replays the one before, which it has not recovered yet. This is the
		// oldest release in which it was seen.
		ID: "half-rolled", from: release{3, 9, 2}, scenario: "half-rolled",
		What: "a broker does not start if a power loss has left zeros in a segment that had just been rolled",
		Sign: FailsAfterPowerLoss,
		words: "like a bug of Kafka: it does not start if a power loss has left zeros in a segment that had just been rolled. " +
			"Look for \"Found record size 0\" below the fatal error in the node's log",
	},
	{
		// While a transaction is in PrepareCommit or PrepareAbort, endTransaction takes only the epoch
		// of a retry, and not the one that it has just granted.
		ID: "early-abort", from: release{4, 0, 0},
		What: "a producer is fenced if it aborts a transaction while its previous one is still being completed",
		Sign: AbortFenced,
	},
	{
		ID: "unloaded-group", fixed: release{4, 0, 0},
		What: "a coordinator that resigns responds with no committed offsets",
		Sign: BlankOnce,
		words: "like a rare race in Kafka's group coordinator before 4.0: if it unloads a group during OffsetFetch, " +
			"it responds with no offsets. A consumer then follows auto.offset.reset. Look for \"Unloading group metadata\" in the node's log",
	},
	{
		ID: "half-loaded-group", fixed: release{4, 0, 0},
		What: "a coordinator that loses its leadership while it loads responds with no offsets, or with old ones",
		Sign: BriefCoordinator,
	},
}
