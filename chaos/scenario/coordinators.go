package scenario

import (
	"fmt"
	"slices"

	"soak/chaos"
	"soak/history"
	"soak/workloads/workload"
)

// coordinator is a role that only the load of some workloads shows.
type coordinator struct {
	role      history.Coordinator
	feature   workload.Feature
	workload  string // an example
	failovers func(*history.Minimums) *int
}

var (
	ofGroups       = coordinator{history.GroupCoordinator, workload.Groups, "groups", func(m *history.Minimums) *int { return &m.GroupFailovers }}
	ofTransactions = coordinator{history.TransactionCoordinator, workload.Transactions, "transactions", func(m *history.Minimums) *int { return &m.TxnFailovers }}
	ofShares       = coordinator{history.ShareCoordinator, workload.ShareGroups, "share", func(m *history.Minimums) *int { return &m.ShareFailovers }}
	coordinators   = []coordinator{ofGroups, ofTransactions, ofShares}
)

// uses reports whether a workload needs the feature.
func (w Workloads) uses(f workload.Feature) bool {
	return slices.ContainsFunc(w.Active(), func(c workload.Configured) bool { return slices.Contains(c.Requires(), f) })
}

// Coordinators lists the roles that the load gives to brokers.
func (w Workloads) Coordinators() []history.Coordinator {
	var roles []history.Coordinator
	for _, c := range coordinators {
		if w.uses(c.feature) {
			roles = append(roles, c.role)
		}
	}
	return roles
}

// unused says why the load has no such coordinator, "" if it has.
func (c coordinator) unused(w Workloads) string {
	switch {
	case w.Required().uses(c.feature):
		return ""
	case w.uses(c.feature):
		return fmt.Sprintf("only an optional workload uses %s; %s", c.feature, w.lacking(c.workload))
	}
	return fmt.Sprintf("no workload uses %s; %s", c.feature, w.lacking(c.workload))
}

// deposedBy reports whether a fault takes the coordinator away for so long that it is replaced.
func (c coordinator) deposedBy(f Fault) bool {
	k := chaos.KindOf(f.Kind)
	return f.Target == string(c.role) && !f.Brief && (k.Away() || k.Class == chaos.Cycling)
}

// deposals counts the written faults that do so.
func (c coordinator) deposals(s *Scenario) int {
	n := 0
	for _, f := range s.Faults {
		if c.deposedBy(f) {
			n++
		}
	}
	return n
}
