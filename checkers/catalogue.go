package checkers

import (
	"soak/checkers/internal/index"
	"soak/history"
)

const (
	familyRecords      = "records"
	familyLeadership   = "leadership"
	familyTransactions = "transactions"
)

type entry struct {
	Info
	needs *evidence // nil: what clients saw is enough
	make  func(*shared) Checker
}

// catalogue is the table of all checkers, in the order of the reports.
func catalogue() []entry {
	return append([]entry{
		{Info{ID: SingleLeaderProposing, Family: familyLeadership, Short: "only the raft leader checks and proposes", Live: true,
			What: "in each raft term, only the raft leader checks partition leaders and proposes, and each election is committed once"},
			leaderChecks, func(s *shared) Checker { return newSingleLeader(s) }},
		{Info{ID: ZeroProposalErrors, Family: familyLeadership, Short: "only the raft leader attempts proposals", Live: true,
			What: "no node attempts a proposal while it is not the raft leader"},
			refusedProposals, func(s *shared) Checker { return newProposalErrors(s) }},
		{Info{ID: LinearizableMetadata, Family: LinearizableMetadata, Short: "topic metadata is linearizable",
			What: "answers about topics are linearizable: some order of all operations explains every answer"},
			topicOperations, func(s *shared) Checker { return newLinearizable(s) }},
		{Info{ID: AckedRecords, Family: familyRecords, Short: "no acknowledged record is lost or changed",
			What: "every acknowledged record is read back at its offset, unchanged, and nothing else is there"},
			nil, func(s *shared) Checker { return s.records() }},
		{Info{ID: NoDuplicates, Family: familyRecords, Short: "idempotent writes are stored once",
			What: "a record of an idempotent producer is in the log once, however often it was sent"},
			nil, func(s *shared) Checker { return newNoDuplicates(s.records()) }},
		{Info{ID: RecordOrder, Family: familyRecords, Short: "records and answers keep their order",
			What: "acknowledged records stand in the order in which they were sent, and answers come in the order of requests"},
			nil, func(s *shared) Checker { return newRecordOrder(s) }},
		{Info{ID: ReplicaAgreement, Family: familyRecords, Short: "all replicas hold the same records",
			What: "the replicas of a partition hold the same bytes below their high watermarks"},
			nil, func(s *shared) Checker { return newReplicaAgreement(s) }},
		{Info{ID: PhantomRead, Family: familyRecords, Short: "records that were read do not vanish",
			What: "consumers get the records of the final log, at the same offsets, with none skipped or corrupt"},
			nil, func(s *shared) Checker { return newPhantomRead(s) }},
		{Info{ID: HighWatermark, Family: familyRecords, Short: "the high watermark never goes back",
			What: "no replica's high watermark goes back within one boot, and every later leader has all records below it"},
			nil, func(s *shared) Checker { return newHighWatermark(s) }},
		{Info{ID: EpochMonotonic, Family: EpochMonotonic, Short: "epochs never go back",
			What: "leader and partition epochs only rise, and each leader epoch has one leader, elected from the ISR"},
			nil, epochChecker},
		{Info{ID: MetadataAgreement, Family: MetadataAgreement, Short: "all nodes have the same metadata", Live: true,
			What: "all nodes have the same metadata at the same raft index"},
			auditEvents, func(s *shared) Checker { return newMetadataAgreement(s) }},
		{Info{ID: Claims, Family: Claims, Short: "nodes report only what was committed",
			What: "every change that nodes report or confirm to clients is in the committed raft log"},
			auditEvents, func(s *shared) Checker { return newClaims(s) }},
		{Info{ID: Balance, Family: Balance, Short: "leaders are balanced and rarely move",
			What: "in quiet time every partition is led by its preferred replica, and leaders move only for a reason"},
			leaderPolicy, func(s *shared) Checker { return newBalance(s) }},
		{Info{ID: Recovery, Family: Recovery, Short: "the cluster recovers in time",
			What: "leaders, writes and full ISRs are back within their bounds after each fault"},
			recoveryBounds, func(s *shared) Checker { return newRecovery(s) }},
		{Info{ID: Progress, Family: Progress, Short: "a healthy majority accepts writes",
			What: "while a fault leaves a healthy majority, every partition keeps acknowledging writes"},
			outageBounds, func(s *shared) Checker { return newProgress(s) }},
		{Info{ID: LatencyQuiet, Family: LatencyQuiet, Short: "writes are fast while no fault is active",
			What: "without faults, the p99 of writes and of reads stays within a bound"},
			latencyBound, func(s *shared) Checker { return newLatencyQuiet(s) }},
		{Info{ID: ErrorsQuiet, Family: ErrorsQuiet, Short: "operations fail only for a reason",
			What: "without faults, operations succeed, and no server ever answers that it met an unexpected error"},
			nil, func(s *shared) Checker { return newErrorsQuiet(s) }},
		{Info{ID: Resources, Family: Resources, Short: "the nodes' use of resources is bounded",
			What: "no node uses more and more memory, goroutines, descriptors or disk, forgets waiting requests, or is busy for nothing"},
			nodeMetrics, func(s *shared) Checker { return newResources(s) }},
		{Info{ID: NoCrash, Family: NoCrash, Short: "no node crashes", Live: true,
			What: "no node panics, exits unexpectedly, or logs a fatal error or a data race"},
			processExits, func(s *shared) Checker { return newNoCrash(s) }},
		{Info{ID: Coverage, Family: Coverage, Short: "the run covers enough",
			What: "the run saw enough intervals, faults and work to judge it"},
			nil, coverageChecker},
		{Info{ID: CommittedOffsets, Family: CommittedOffsets, Short: "no acknowledged commit is lost",
			What: "a group's committed offset is that of its latest commit, and never one that was refused or aborted"},
			recordsOf(history.KindOffsetCommit), newCommittedOffsets},
		{Info{ID: OneOwner, Family: OneOwner, Short: "a partition has one owner in a generation",
			What: "no partition is assigned to two members of a group in one generation or member epoch"},
			recordsOf(history.KindAssignment), newOneOwner},
		{Info{ID: MembersFenced, Family: MembersFenced, Short: "commits of old generations are refused",
			What: "a classic group refuses a commit that is sent with an old generation after a newer one was synced"},
			recordsOf(history.KindAssignment), newMembersFenced},
		{Info{ID: GroupDelivery, Family: GroupDelivery, Short: "every record reaches each group",
			What: "a group gets every acknowledged record below its final committed offset, in order within one assignment"},
			recordsOf(history.KindDelivery), newGroupDelivery},
		{Info{ID: GroupProgress, Family: GroupProgress, Short: "groups keep consuming after healing",
			What: "without faults, the cluster lets every group consume and commit what was written"},
			recordsOf(history.KindGroupEnd), newGroupProgress},
		{Info{ID: TxnAtomic, Family: familyTransactions, Short: "transactions are all or nothing",
			What: "a committed transaction has all its records and offsets, once, an aborted one has none, and any other has all or none"},
			recordsOf(history.KindTransaction), newTxnAtomic},
		{Info{ID: ReadCommitted, Family: familyTransactions, Short: "consumers read only committed records",
			What: "a read_committed consumer gets every committed record, and none that was aborted or whose commit was not yet requested"},
			recordsOf(history.KindTxnRead), newReadCommitted},
		{Info{ID: ProducersFenced, Family: ProducersFenced, Short: "a replaced producer cannot commit",
			What: "a producer cannot commit once its successor has started, and a producer's epochs never fall within a partition"},
			recordsOf(history.KindTxnRequest), newProducersFenced},
		{Info{ID: TxnHanging, Family: TxnHanging, Short: "no transaction hangs",
			What: "the last stable offset passes every record soon after its transaction has ended or timed out"},
			recordsOf(history.KindStableOffsets), newTxnHanging},
		{Info{ID: ExactlyOnce, Family: familyTransactions, Short: "a pipeline copies each record once",
			What: "a pipeline's committed output has each input record below its committed offset exactly once, and no other"},
			recordsOf(history.KindTransaction, history.KindGroupEnd), newExactlyOnce},
		{Info{ID: RecreatedTopics, Family: RecreatedTopics, Short: "a recreated topic starts afresh",
			What: "a topic that is created again begins empty at offset 0, takes writes on all its replicas, and keeps them until it is deleted"},
			incarnations, newRecreatedTopics},
	}, registered...)
}

// Ids of the checkers.
const (
	SingleLeaderProposing = "single-leader-proposing"
	ZeroProposalErrors    = "zero-proposal-errors"
	LinearizableMetadata  = "linearizable-metadata"
	AckedRecords          = "acked-records"
	NoDuplicates          = "no-duplicates"
	RecordOrder           = "record-order"
	ReplicaAgreement      = "replica-agreement"
	PhantomRead           = "phantom-read"
	HighWatermark         = "high-watermark"
	EpochMonotonic        = "epoch-monotonic"
	MetadataAgreement     = "metadata-agreement"
	Claims                = "claims"
	Balance               = "balance"
	Recovery              = "recovery"
	Progress              = "progress"
	LatencyQuiet          = "latency-quiet"
	ErrorsQuiet           = "errors-quiet"
	Resources             = "resources"
	NoCrash               = "no-crash"
	Coverage              = "coverage"

	CommittedOffsets = "committed-offsets"
	OneOwner         = "one-owner"
	MembersFenced    = "members-fenced"
	GroupDelivery    = "group-delivery"
	GroupProgress    = "group-progress"

	TxnAtomic       = "txn-atomic"
	ReadCommitted   = "read-committed"
	ProducersFenced = "producers-fenced"
	TxnHanging      = "txn-hanging"
	ExactlyOnce     = "exactly-once"

	RecreatedTopics = "recreated-topics"
)

// List describes every checker of this version, in the order of the reports.
func List() []Info {
	var out []Info
	for _, e := range catalogue() {
		out = append(out, e.Info)
	}
	return out
}

// newOn makes the checkers of a run's workloads. The run's description must be complete when Finish
// is called: all its phases have ended.
func newOn(s *shared) []Checker {
	var out []Checker
	for _, e := range catalogue() {
		if e.needs.recordedIn(s.run) {
			out = append(out, e.of(s))
		}
	}
	return out
}

// of makes the checker for a run.
func (e *entry) of(s *shared) Checker {
	if !e.needs.in(s.run) {
		return &unseen{violations{shared: s, id: e.ID}, e.needs.lack}
	}
	return e.make(s)
}

// epochChecker judges by committed partition states if there are any, else by the brokers' answers.
func epochChecker(s *shared) Checker {
	if t := s.traits(); t.nodeEvents || t.metadataLog {
		return newEpochMonotonic(s)
	}
	return newAttachedEpochs(s)
}

func coverageChecker(s *shared) Checker {
	if s.traits().nodeEvents {
		return newCoverage(s)
	}
	return newAttachedCoverage(s)
}

// NewLive makes the checkers that can judge during a run, from its first event on.
func NewLive(run *history.Run) []Checker {
	var out []Checker
	for _, e := range catalogue() {
		if e.Live && e.needs.in(run) {
			in := newIntake(run, index.NewLiveBuilder(run))
			out = append(out, judgedAlone{e.of(in.shared), in})
		}
	}
	return out
}
