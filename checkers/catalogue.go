package checkers

import (
	"slices"

	"soak/checkers/internal/admin"
	"soak/checkers/internal/app"
	"soak/checkers/internal/clients"
	"soak/checkers/internal/control"
	"soak/checkers/internal/coverage"
	"soak/checkers/internal/groups"
	"soak/checkers/internal/index"
	"soak/checkers/internal/invariants"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/keyed"
	"soak/checkers/internal/liveness"
	"soak/checkers/internal/records"
	"soak/checkers/internal/resources"
	"soak/checkers/internal/responses"
	"soak/checkers/internal/sequences"
	"soak/checkers/internal/shares"
	"soak/checkers/internal/topics"
	"soak/checkers/internal/txn"
	"soak/history"
)

// shipped is the table of checkers, in the order of the reports. They finish in this order too, so
// one that relies on what acked-records finds must follow it.
var shipped = []*judge.Entry{
	coverage.SafeSettings,
	control.SingleLeaderProposing,
	control.ZeroProposalErrors,
	topics.LinearizableMetadata,
	records.AckedRecords,
	records.NoDuplicates,
	records.RecordOrder,
	records.ReplicaAgreement,
	records.PhantomRead,
	records.HighWatermark,
	control.EpochMonotonic,
	control.MetadataAgreement,
	control.Claims,
	control.Balance,
	liveness.Recovery,
	liveness.Progress,
	liveness.LatencyQuiet,
	liveness.ErrorsQuiet,
	resources.Resources,
	resources.NoCrash,
	coverage.Coverage,
	groups.CommittedOffsets,
	groups.OneOwner,
	groups.MembersFenced,
	groups.GroupDelivery,
	groups.GroupProgress,
	txn.TxnAtomic,
	txn.ReadCommitted,
	txn.ProducersFenced,
	txn.TxnHanging,
	txn.ExactlyOnce,
	topics.RecreatedTopics,
	keyed.KeyedLogs,
	admin.AdminState,
	records.ProducerState,
	records.LogRetention,
	topics.Convergence,
	shares.Delivery,
	shares.Acknowledgements,
	shares.Locks,
	shares.Isolation,
	invariants.Replication,
	invariants.RaftSafety,
	invariants.CoordinatorState,
	invariants.BoundedWork,
	responses.Responses,
	app.NoLoss,
	app.NoDuplicates,
	app.Order,
	app.Counts,
	app.Progress,
	app.Coverage,
	records.TieredLogs,
	sequences.Sequences,
	records.OldData,
	admin.Operations,
	records.InSync,
	clients.RealClients,
	coverage.KnownBugs,
}

// catalogue is the table with the rules that Register has added.
func catalogue() []*judge.Entry { return slices.Concat(shipped, registered) }

// List describes every checker of this version, in the order of the reports.
func List() []Info {
	var out []Info
	for _, e := range catalogue() {
		out = append(out, e.Info)
	}
	return out
}

// NewLive makes the checkers that can judge during a run, from its first event on.
func NewLive(run *history.Run) []Checker {
	var out []Checker
	for _, e := range catalogue() {
		if e.Live && e.Needs.In(run) {
			in := judge.NewIntake(run, index.NewLiveBuilder(run))
			out = append(out, judge.SelfFed(e.Make(in.Shared), in))
		}
	}
	return out
}

// newOn makes the checkers of a run.
func newOn(s *judge.Shared) []Checker { return judge.Checkers(s, catalogue()) }
