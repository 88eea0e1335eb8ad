package run

import (
	"fmt"
	"slices"

	"soak/broker/bugs"
	"soak/chaos/scenario"
	"soak/workloads/workload"
)

// CannotShow says briefly why no run of the scenario can show an injected bug; "" if one may.
func CannotShow(b bugs.Entry, s *scenario.Scenario) string {
	hits := func(f scenario.Fault) bool { return f.Kind == b.Needs && string(f.Request) == b.Request }
	switch {
	case b.Workload != "" && !slices.ContainsFunc(s.Workloads.Active(), func(c workload.Configured) bool { return provides(c, b.Workload) }):
		return "no " + string(b.Workload)
	case b.OlderProtocol && !s.OlderTransactions():
		return "needs client_protocol: 3.9"
	case b.Retains && !s.HasRetention():
		return "no topic with retention"
	case b.Partitions > 0 && s.Partitions() <= b.Partitions:
		return fmt.Sprintf("not more than %d partitions", b.Partitions)
	case b.Unsynced && s.Flush != scenario.FlushNone && !s.Draw.Flush:
		return "needs flush: none"
	case b.Needs != "" && !slices.Contains(s.FaultKinds(), b.Needs):
		return "no " + b.Needs
	case b.Request != "" && !slices.ContainsFunc(s.Faults, hits) && !slices.Contains(s.Mix.Kinds, b.Needs):
		return fmt.Sprintf("no %s of %s", b.Needs, b.Request)
	}
	return ""
}

// provides reports whether a workload is the load that a bug needs.
func provides(c workload.Configured, needed bugs.Workload) bool {
	if needed == bugs.Pipeline {
		return slices.Contains(c.Requires(), workload.Groups) && slices.Contains(c.Requires(), workload.Transactions)
	}
	return c.Name == string(needed)
}
