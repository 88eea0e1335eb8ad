package checkers

import (
	"slices"

	"soak/checkers/internal/admin"
	"soak/checkers/internal/control"
	"soak/checkers/internal/coverage"
	"soak/checkers/internal/groups"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/keyed"
	"soak/checkers/internal/liveness"
	"soak/checkers/internal/records"
	"soak/checkers/internal/resources"
	"soak/checkers/internal/responses"
	"soak/checkers/internal/topics"
	"soak/checkers/internal/txn"
)

// Ids of the checkers: Info.ID and Verdict.Checker. docs/checkers.md describes each.
const (
	SingleLeaderProposing = control.SingleLeaderProposingID
	ZeroProposalErrors    = control.ZeroProposalErrorsID
	LinearizableMetadata  = topics.LinearizableMetadataID
	AckedRecords          = records.AckedRecordsID
	NoDuplicates          = records.NoDuplicatesID
	RecordOrder           = records.RecordOrderID
	ReplicaAgreement      = records.ReplicaAgreementID
	PhantomRead           = records.PhantomReadID
	HighWatermark         = records.HighWatermarkID
	EpochMonotonic        = control.EpochMonotonicID
	MetadataAgreement     = control.MetadataAgreementID
	Claims                = control.ClaimsID
	Balance               = control.BalanceID
	Recovery              = liveness.RecoveryID
	Progress              = liveness.ProgressID
	LatencyQuiet          = liveness.LatencyQuietID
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
	RecreatedTopics       = topics.RecreatedTopicsID
	KeyedLogs             = keyed.KeyedLogsID
	AdminState            = admin.AdminStateID
	Responses             = responses.ID
)

// Measures of acked-records that are present only if retention deleted records.
const (
	MeasureStartsMoved = records.MeasureStartsMoved
	MeasureGone        = records.MeasureGone
)

// MeasureStaleRefused is a measure of epoch-monotonic.
const MeasureStaleRefused = control.MeasureStaleRefused

// Names of measures of coverage.
const (
	RowDisturbances   = coverage.RowDisturbances
	RowAcked          = coverage.RowAcked
	RowGroupFailovers = coverage.RowGroupFailovers
	RowTxnFailovers   = coverage.RowTxnFailovers
)

// FlawLastReplica is the known flaw of ISRs without eligible leader replicas: the last replica in
// sync leads again after a power loss, although it has lost records that the others still have.
const FlawLastReplica = "KIP-966"

// FlawLatestOffset is a race in Kafka by which a new leader gives a latest offset below its
// predecessor's, although KIP-207 promises that it waits.
const FlawLatestOffset = "KIP-207"

// FlawUnloadedGroup is a race in Kafka before 4.0, by which a coordinator that resigns responds to
// OffsetFetch with no offsets and no error.
const FlawUnloadedGroup = "unloaded-group"

// FlawLateEndTxn is the known flaw of EndTxn before version 5: the request does not say which
// transaction it ends, so a late one ends the producer's next transaction.
const FlawLateEndTxn = "KAFKA-17754"

// PictureLinearizable is the file name of the picture that shows a violation.
const PictureLinearizable = topics.PictureLinearizable

// WholeRun is the place of a violation that has no instant.
const WholeRun = judge.WholeRun

// BlamesMachine reports whether a verdict's excuses put something down to a slow machine.
func BlamesMachine(excuses []Excuse) bool {
	return slices.Contains(excuses, judge.ExcuseStarvation) || slices.Contains(excuses, judge.ExcuseStall)
}
