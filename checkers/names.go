package checkers

import (
	"slices"

	"soak/checkers/internal/admin"
	"soak/checkers/internal/app"
	"soak/checkers/internal/control"
	"soak/checkers/internal/coverage"
	"soak/checkers/internal/groups"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/liveness"
	"soak/checkers/internal/records"
	"soak/checkers/internal/resources"
	"soak/checkers/internal/responses"
	"soak/checkers/internal/topics"
	"soak/checkers/internal/txn"
)

// Ids of the checkers that other packages name: Info.ID and Verdict.Checker. docs/checkers.md lists
// all checkers, with their kinds of violation.
const (
	SingleLeaderProposing = control.SingleLeaderProposingID
	ZeroProposalErrors    = control.ZeroProposalErrorsID
	LinearizableMetadata  = topics.LinearizableMetadataID
	AckedRecords          = records.AckedRecordsID
	NoDuplicates          = records.NoDuplicatesID
	RecordOrder           = records.RecordOrderID
	EpochMonotonic        = control.EpochMonotonicID
	MetadataAgreement     = control.MetadataAgreementID
	Balance               = control.BalanceID
	Recovery              = liveness.RecoveryID
	ErrorsQuiet           = liveness.ErrorsQuietID
	Resources             = resources.ResourcesID
	NoCrash               = resources.NoCrashID
	Coverage              = coverage.CoverageID
	CommittedOffsets      = groups.CommittedOffsetsID
	OneOwner              = groups.OneOwnerID
	MembersFenced         = groups.MembersFencedID
	GroupDelivery         = groups.GroupDeliveryID
	GroupProgress         = groups.GroupProgressID
	TxnAtomic             = txn.TxnAtomicID
	ReadCommitted         = txn.ReadCommittedID
	ProducersFenced       = txn.ProducersFencedID
	TxnHanging            = txn.TxnHangingID
	ExactlyOnce           = txn.ExactlyOnceID
	AdminState            = admin.AdminStateID
	Responses             = responses.ID
	AppNoLoss             = app.NoLossID
	AppCoverage           = app.CoverageID
)

// Kinds of violation that other packages name.
const (
	KindForeignProposer = control.KindForeignProposer
	KindInconsistent    = records.KindInconsistent
	KindHanging         = judge.KindHanging
	KindTxnOverdue      = judge.KindTxnOverdue
)

// Measures of acked-records that are present only if retention deleted records.
const (
	MeasureStartsMoved  = records.MeasureStartsMoved
	MeasureGone         = records.MeasureGone
	MeasureWeak         = records.MeasureWeak
	MeasureWeakLost     = records.MeasureWeakLost
	MeasureWeakUnjudged = records.MeasureWeakUnjudged
)

// Names of measures of coverage.
const (
	RowDisturbances   = coverage.RowDisturbances
	RowAcked          = coverage.RowAcked
	RowGroupFailovers = coverage.RowGroupFailovers
	RowTxnFailovers   = coverage.RowTxnFailovers
)

// ExcuseFilter covers the records that an application may have dropped on purpose.
const ExcuseFilter Excuse = judge.ExcuseFilter

// askedFor are the excuses for which the scenario, or the run's early end, is the whole reason. The
// same seed would need them again on any server.
var askedFor = []Excuse{
	judge.ExcuseUnsynced, judge.ExcuseDiskLoss, judge.ExcuseCoordinatorLog, judge.ExcuseUnclean, judge.ExcuseWeakAcks,
	judge.ExcuseRetention, judge.ExcuseSegmentSize, judge.ExcuseClocks, judge.ExcuseStep, judge.ExcuseQuota,
	judge.ExcuseOlderProtocol, judge.ExcuseLostFetch, judge.ExcuseRecordsLost, judge.ExcuseInputLost,
	judge.ExcuseHistoryCut, judge.ExcuseUnrecorded, judge.ExcuseHarness,
}

// MayBeHarm reports whether a run saw something that it could neither blame on the server nor
// explain, such as a stuck group. A series does not hold while that is undecided.
func MayBeHarm(x Excused) bool {
	return x.Ruling == RulingInconclusive && !slices.Contains(askedFor, x.Excuse)
}
