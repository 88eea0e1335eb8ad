package scenario

import (
	"fmt"
	"slices"

	"soak/chaos"
	"soak/history"
	"soak/internal/kafka/clientprotocol"
	"soak/workloads/workload"
)

// OfRequests reports whether the fault hits requests of Soak's own clients, and no node.
func (f Fault) OfRequests() bool { return chaos.Does(f.Kind, chaos.Intercepting) }

// HasRequestFaults reports whether the run's clients need a tap on their connections.
func (s *Scenario) HasRequestFaults() bool { return slices.ContainsFunc(s.Faults, Fault.OfRequests) }

// Simulable returns an *Error if the simulator lacks the clients of a workload or of a fault.
func (s *Scenario) Simulable() error {
	if s.Small() {
		return &Error{Msg: fmt.Sprintf("nodes: %d: a simulated cluster has %d nodes or more", s.Nodes, fullNodes), Hint: "a real server with a --profile may have fewer"}
	}
	if slices.ContainsFunc(s.Faults, func(f Fault) bool { return f.Request == history.RequestGroupHeartbeat }) {
		return &Error{
			Msg:  fmt.Sprintf("simulated clients send no %s: the reference broker lacks KIP-848", history.RequestGroupHeartbeat),
			Hint: "use --profile kafka, or leave the fault out",
		}
	}
	if err := s.refusePoints(); err != nil {
		return err
	}
	if _, err := s.Accompanied(nil); err != nil {
		return err
	}
	return s.Workloads.Simulable()
}

// OlderTransactions reports whether the load has transactions whose epoch does not rise with each.
// A request that outlasts its transaction then acts on the next one, on any broker (KAFKA-17754).
func (s *Scenario) OlderTransactions() bool {
	return s.Workloads.uses(workload.Transactions) && clientprotocol.OlderTransactions(s.ClientProtocol)
}

// Delays reports whether a client's request, or a transaction's marker, may reach a node after its
// sender has given it up.
func (f Fault) Delays() bool {
	late := chaos.KindOf(f.Kind).Fate == history.FateLate || f.copiesMarkers()
	return late || chaos.Does(f.Kind, chaos.Freezing, chaos.Slowing, chaos.Shaping)
}

// Tears reports whether a late request would tear one of the load's transactions. older says that
// the server has only the older protocol.
func (s *Scenario) Tears(older bool) bool {
	return s.OlderTransactions() || (older && s.Workloads.Sends(history.RequestEndTxn))
}

// MayTear reports whether the scenario's faults may tear a transaction on a correct broker.
func (s *Scenario) MayTear() bool {
	return s.OlderTransactions() && (slices.ContainsFunc(s.Faults, Fault.Delays) || Fault{Kind: s.Liveness.Others}.Delays())
}

// Sends reports whether a fault can count on the load to send such a request.
func (w Workloads) Sends(r history.Request) bool {
	for _, c := range w.Active() {
		if unforeseeable(c) { // a drawn fault would wait for the request in vain
			w = w.Without(c.Name)
		}
	}
	may, _ := w.sends(r)
	return may
}

// steadyRequests are those that the load sends all the time, so that a drawn fault soon meets one.
func (s *Scenario) steadyRequests(kind string) []history.Request {
	w := s.Workloads.Required()
	tears := Fault{Kind: kind}.Delays() && s.OlderTransactions()
	var out []history.Request
	for _, r := range []struct {
		history.Request
		steady bool
	}{
		{history.RequestProduce, w.Produce.Rate > 0},
		{history.RequestFetch, w.Consume.Readers > 0},
		{history.RequestOffsetCommit, w.commits()},
		{history.RequestEndTxn, w.uses(workload.Transactions) && !tears},
		{history.RequestTxnOffsetCommit, w.hasMembers(workload.Transactions) && !tears},
	} {
		if r.steady {
			out = append(out, r.Request)
		}
	}
	return out
}

// commits reports whether a workload commits offsets outside of transactions.
func (w Workloads) commits() bool {
	return slices.ContainsFunc(w.Active(), func(c workload.Configured) bool {
		return slices.Equal(c.Requires(), []workload.Feature{workload.Groups})
	})
}

// requestNames lists what a fault can hit. A user's clients also send what no workload records.
func requestNames(foreign bool) []string {
	names := []string{string(history.EachRequest)}
	if foreign {
		names = []string{"Metadata", "ListOffsets"}
	}
	for _, r := range history.Requests() {
		names = append(names, string(r))
	}
	return names
}

// sends reports whether the load may send such a request. hint names a load that does.
func (w Workloads) sends(r history.Request) (may bool, hint string) {
	all := w
	w = w.Required()
	groups, transactions := w.uses(workload.Groups), w.uses(workload.Transactions)
	members, pipeline := w.hasMembers(workload.Groups), w.hasMembers(workload.Transactions)
	switch r {
	case history.EachRequest:
		return true, ""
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
		return pipeline || slices.ContainsFunc(w.Active(), unforeseeable), "give the workload transactions a pipeline"
	case history.RequestOffsetCommit, history.RequestOffsetFetch:
		may, hint = groups, ofGroups.workload
	default:
		may, hint = members, ofGroups.workload
	}
	return may || slices.ContainsFunc(w.Active(), unforeseeable), all.lacking(hint)
}

// hasMembers reports whether the clients of a workload with this feature join groups.
func (w Workloads) hasMembers(f workload.Feature) bool {
	return slices.ContainsFunc(w.Active(), func(c workload.Configured) bool {
		assigned := slices.ContainsFunc(c.Payloads(), func(u history.PayloadUse) bool { return u.Kind == history.KindAssignment })
		return assigned && slices.Contains(c.Requires(), f) && slices.Contains(c.Requires(), workload.Groups)
	})
}

// unforeseeable reports whether a workload has requests of its own, and does not say of what kind.
func unforeseeable(c workload.Configured) bool {
	return len(c.Payloads()) > 0 && len(c.Requires()) == 0 && !c.Extra
}
