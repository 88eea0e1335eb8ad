package scenario

import (
	"fmt"
	"strings"

	"soak/chaos"
	"soak/history"
	"soak/internal/input/yamlfile"
)

// This file has what a fault by hand can say about the user's own clients.

// foreignFields names the fields that only faults of requests by hand have.
func (f *Fault) foreignFields(o *yamlfile.Object) {
	f.Foreign = f.OfRequests()
	o.Text("client_id", &f.ClientID, "")
	yamlfile.Number(o, "count", &f.Count, 0, 1, 1_000_000_000)
	for _, name := range []string{"client_id", "count"} {
		if o.Has(name) && !f.Foreign {
			o.Fail(name, "", "%s belongs to faults of requests, and %s is none", name, f.Kind)
		}
	}
	switch {
	case o.Has("client_id") && f.ClientID == "":
		o.Fail("client_id", "leave it out to hit every client", "client_id is empty")
	case chaos.OwnClient(f.ClientID):
		o.Fail("client_id", "give your client another id", "client_id: %q is an id of Soak's own clients, which are never hit", f.ClientID)
	}
}

// NamedCoordinator reads the target of a fault by hand that names a group or a transactional id:
// "group-coordinator:billing", or "group-coordinator(billing)" as records spell it.
func NamedCoordinator(target string) (role history.Coordinator, name string, ok bool) {
	for _, c := range []coordinator{ofGroups, ofTransactions} { // a share group has one for each partition
		if name, ok := strings.CutPrefix(target, string(c.role)+":"); ok {
			return c.role, name, name != ""
		}
		if name, ok := strings.CutPrefix(target, string(c.role)+"("); ok {
			name, closed := strings.CutSuffix(name, ")")
			return c.role, name, closed && name != ""
		}
	}
	return "", "", false
}

// parseTargetByHand is ParseTarget without a load that could show who coordinates. A named
// coordinator is some node: the cluster will say which.
func parseTargetByHand(text string) (Target, error) {
	if _, _, named := NamedCoordinator(text); named {
		return Target{Role: "node", Node: 1}, nil
	}
	switch role, _, _ := strings.Cut(text, ":"); role {
	case TargetGroupCoordinator:
		return Target{}, fmt.Errorf("target %q: name the group, as in %s:billing", text, role)
	case TargetTransactionCoordinator:
		return Target{}, fmt.Errorf("target %q: name the transactional id, as in %s:billing-1", text, role)
	case TargetShareCoordinator:
		return Target{}, fmt.Errorf("target %q: only a scenario with the workload share knows that node", text)
	}
	return ParseTarget(text)
}
