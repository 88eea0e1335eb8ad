package catalogue

import (
	"errors"
	"fmt"
	"slices"

	"soak/workloads/admin"
	"soak/workloads/bursts"
	"soak/workloads/census"
	"soak/workloads/clients"
	"soak/workloads/groups"
	"soak/workloads/inflight"
	"soak/workloads/internal/actor"
	"soak/workloads/keyed"
	"soak/workloads/lane"
	"soak/workloads/offsets"
	"soak/workloads/operator"
	"soak/workloads/recreate"
	"soak/workloads/replicas"
	"soak/workloads/retention"
	"soak/workloads/retries"
	"soak/workloads/rounds"
	"soak/workloads/share"
	"soak/workloads/sticky"
	"soak/workloads/tiered"
	"soak/workloads/timeouts"
	"soak/workloads/transactions"
	"soak/workloads/userclients"
	"soak/workloads/workload"
)

// kinds send in this order within one instant.
var kinds = []workload.Kind{
	{Name: "produce", New: func() workload.Settings { return new(workload.Produce) }, Simulated: true, Attached: true},
	{Name: "metadata", New: func() workload.Settings { return new(workload.Metadata) }, Simulated: true, Attached: true},
	{Name: "autocreate", New: func() workload.Settings { return new(workload.Autocreate) }, Simulated: true},
	{Name: "consume", New: func() workload.Settings { return new(workload.Consume) }, Simulated: true, Attached: true},
	transactions.Kind,
	offsets.Kind,
	groups.Kind,
	recreate.Kind,
	sticky.Kind,
	keyed.Kind,
	admin.Kind,
	retries.Kind,
	retention.Kind,
	census.Kind,
	tiered.Kind,
	share.Kind,
	rounds.Kind,
	operator.Kind,
	inflight.Kind,
	replicas.Kind,
	bursts.Kind,
	timeouts.Kind,
	clients.Kind,
	userclients.Kind,
}

// Kinds lists all workloads.
func Kinds() []workload.Kind { return slices.Clone(kinds) }

// Register adds a workload of another module. Call it before any scenario is read, as in TestMain.
// It panics if the name is taken, or if the entry promises clients that its settings do not have.
func Register(k workload.Kind) {
	if k.Name == "" || slices.ContainsFunc(kinds, func(old workload.Kind) bool { return old.Name == k.Name }) {
		panic(fmt.Sprintf("catalogue: the workload's name %q is empty or taken", k.Name))
	}
	if err := check(k); err != nil {
		panic(fmt.Sprintf("catalogue: the workload %s %v", k.Name, err))
	}
	kinds = append(kinds, k)
}

// check refuses an entry that would make no load where it says that it runs. Such a run could hold
// without having tested anything.
func check(k workload.Kind) error {
	if k.New == nil {
		return errors.New("has no New")
	}
	s := k.New()
	acts := workload.Configured{Settings: s}.Acts()
	_, generates := s.(workload.Generating)
	_, sends := s.(workload.Sending)
	_, scripted := s.(lane.Scripted)
	_, simulating := s.(actor.Simulating)
	_, builtIn := s.(*workload.Consume) // the simulator has readers of its own
	switch {
	case !acts && (!generates || simulating):
		return errors.New("has no real clients: its settings need the method Lanes or Actor")
	case k.Simulated && (sends || acts && !scripted && !simulating && !builtIn):
		return errors.New("has no simulated clients: write it as lanes, or leave Simulated out")
	case k.DrawSimulated.Settings != nil && !k.Simulated:
		return errors.New("is drawn for the simulator, and is not Simulated")
	case k.DrawSimulated.OneIn != 0 && k.DrawSimulated.Settings == nil, k.DrawReal.OneIn != 0 && k.DrawReal.Settings == nil:
		return errors.New("has a Draw without Settings")
	}
	return nil
}
