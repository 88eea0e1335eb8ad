package scenario

import (
	"fmt"
	"slices"

	"soak/chaos"
	"soak/history"
	"soak/internal/workload"
)

// OfRequests reports whether the fault hits requests of Soak's own clients, and no node.
func (f Fault) OfRequests() bool { return chaos.Does(f.Kind, chaos.Intercepting) }

// HasRequestFaults reports whether the run's clients need a tap on their connections.
func (s *Scenario) HasRequestFaults() bool { return slices.ContainsFunc(s.Faults, Fault.OfRequests) }

// Simulable returns an *Error if the simulator lacks the clients of a workload or of a fault.
func (s *Scenario) Simulable() error {
	if i := slices.IndexFunc(s.Faults, Fault.OfRequests); i >= 0 {
		return &Error{
			Msg:  fmt.Sprintf("the simulator cannot do the fault %s: it acts on the connections of real clients", s.Faults[i].Kind),
			Hint: "use --driver process or docker, or leave the fault out",
		}
	}
	return s.Workloads.Simulable()
}

func requestNames() []string {
	var names []string
	for _, r := range history.Requests() {
		names = append(names, string(r))
	}
	return names
}

// sends reports whether the load may send such a request. hint names a load that does.
func (w Workloads) sends(r history.Request) (may bool, hint string) {
	groups, transactions := w.uses(workload.Groups), w.uses(workload.Transactions)
	members, pipeline := w.hasMembers(workload.Groups), w.hasMembers(workload.Transactions)
	switch r {
	case history.RequestProduce:
		may, hint = w.Produce.Rate > 0 || w.Autocreate.PerMinute > 0 || transactions, "produce"
	case history.RequestFetch:
		may, hint = w.Consume.Readers > 0 || members || transactions, "consume"
	case history.RequestFindCoordinator:
		may, hint = groups || transactions, ofGroups.workload
	case history.RequestInitProducerID:
		may, hint = transactions || w.Produce.Rate > 0 && w.Produce.Idempotent, ofTransactions.workload
	case history.RequestAddPartitions, history.RequestEndTxn:
		may, hint = transactions, ofTransactions.workload
	case history.RequestAddOffsets, history.RequestTxnOffsetCommit:
		return pipeline || w.unforeseeable(), "give the workload transactions a pipeline"
	case history.RequestOffsetCommit, history.RequestOffsetFetch:
		may, hint = groups, ofGroups.workload
	default:
		may, hint = members, ofGroups.workload
	}
	return may || w.unforeseeable(), "add " + hint + ": {} to the workloads"
}

// hasMembers reports whether the clients of a workload with this feature join groups.
func (w Workloads) hasMembers(f workload.Feature) bool {
	return slices.ContainsFunc(w.Active(), func(c workload.Configured) bool {
		assigned := slices.ContainsFunc(c.Payloads(), func(u history.PayloadUse) bool { return u.Kind == history.KindAssignment })
		return assigned && slices.Contains(c.Requires(), f) && slices.Contains(c.Requires(), workload.Groups)
	})
}

// unforeseeable reports whether a workload has requests of its own, and does not say of what kind.
func (w Workloads) unforeseeable() bool {
	return slices.ContainsFunc(w.Active(), func(c workload.Configured) bool { return len(c.Payloads()) > 0 && len(c.Requires()) == 0 })
}
