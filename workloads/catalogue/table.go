// Package catalogue lists the workloads that a scenario can name. It is apart from package
// workload, so that a workload can have a package of its own.
package catalogue

import (
	"fmt"
	"slices"

	"soak/workloads/groups"
	"soak/workloads/offsets"
	"soak/workloads/recreate"
	"soak/workloads/sticky"
	"soak/workloads/transactions"
	"soak/workloads/workload"
)

// kinds send in this order within one instant. The simulator's hashes depend on it: add at the end.
var kinds = []workload.Kind{
	{Name: "produce", New: func() workload.Settings { return new(workload.Produce) }, Simulated: true, Attached: true},
	{Name: "metadata", New: func() workload.Settings { return new(workload.Metadata) }, Simulated: true, Attached: true},
	{Name: "autocreate", New: func() workload.Settings { return new(workload.Autocreate) }, Simulated: true},
	{Name: "consume", New: func() workload.Settings { return new(workload.Consume) }, Simulated: true, Attached: true},
	{Name: "transactions", New: func() workload.Settings { return new(transactions.Settings) }, Simulated: true, Attached: true},
	{Name: "offsets", New: func() workload.Settings { return new(offsets.Settings) }},
	{Name: "groups", New: func() workload.Settings { return new(groups.Settings) }, Simulated: true, Attached: true},
	{Name: "recreate", New: func() workload.Settings { return new(recreate.Settings) }, Simulated: true, Extra: true},
	{Name: "sticky", New: func() workload.Settings { return new(sticky.Settings) }, Simulated: true, Extra: true},
}

// Kinds lists all workloads.
func Kinds() []workload.Kind { return slices.Clone(kinds) }

// Register adds a workload to the table, for a test. Call it before any scenario is read.
func Register(k workload.Kind) {
	if k.Name == "" || slices.ContainsFunc(kinds, func(old workload.Kind) bool { return old.Name == k.Name }) {
		panic(fmt.Sprintf("table: the workload's name %q is empty or taken", k.Name))
	}
	kinds = append(kinds, k)
}
