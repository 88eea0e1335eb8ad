package scenario

import (
	"slices"

	"soak/chaos"
	"soak/history"
	"soak/workloads/workload"
)

// certain is the load that faults and minimums may count on. If the scenario adapts, they go
// together with an optional workload.
func (s *Scenario) certain() Workloads {
	w := s.Workloads
	if s.Adapt {
		for _, c := range w.Optional() {
			w = w.Without(c.Name).With(c.Name, c.Settings)
		}
	}
	return w
}

// WithoutWorkloads returns the scenario without some workloads that have no field in Workloads,
// and without the faults and minimums that needed them.
func (s *Scenario) WithoutWorkloads(names ...string) *Scenario {
	c := s.clone()
	for _, name := range names {
		c.Workloads = c.Workloads.Without(name)
	}
	for _, f := range []workload.Feature{workload.Groups, workload.Transactions} {
		if s.certain().uses(f) && !c.certain().uses(f) {
			c.doWithout(f)
		}
	}
	c.followLoad()
	c.LeftOut.Faults += len(s.Faults) - len(c.Faults)
	return c
}

// WithOnlyWorkloads is WithoutWorkloads for all that are not kept. The records' writers and readers
// always stay.
func (s *Scenario) WithOnlyWorkloads(keeps func(workload.Configured) bool) *Scenario {
	c := s.clone()
	var names []string
	for _, w := range slices.DeleteFunc(s.Workloads.Active(), keeps) {
		names = append(names, w.Name)
		if _, isMetadata := w.Settings.(*workload.Metadata); isMetadata {
			c.Workloads.Metadata = Metadata{}
		}
	}
	return c.WithoutWorkloads(names...)
}

// WithoutFaults returns the scenario without some kinds of fault. It also drops its situations, as
// any of them may have needed such a fault.
func (s *Scenario) WithoutFaults(kinds ...string) *Scenario {
	c := s.clone()
	c.dropSituations(s.Situations...)
	c.dropFaults(func(f Fault) bool { return slices.Contains(kinds, f.Kind) })
	c.LeftOut.Faults += len(s.Faults) - len(c.Faults)
	return c
}

// doWithout has workloads leave out the parts that need a feature.
func (s *Scenario) doWithout(f workload.Feature) {
	for _, c := range s.Workloads.Active() {
		if settings, adapts := c.Settings.(workload.Adapting); adapts {
			s.Workloads = s.Workloads.With(c.Name, settings.Lacking(f))
		}
	}
}

func (s *Scenario) followLoad() {
	w, m := s.certain(), &s.Minimums
	s.dropFaults(func(f Fault) bool { may, _ := w.sends(f.Request); return f.OfRequests() && !may })
	for _, c := range coordinators {
		for i := range s.Faults {
			if f := &s.Faults[i]; f.Target == string(c.role) && !w.uses(c.feature) {
				f.Target = TargetAny
			}
		}
	}
	if !w.uses(workload.Groups) {
		m.Rebalances, m.GroupFailovers, m.SessionExpiries = 0, 0, 0
	}
	if !w.uses(workload.Transactions) {
		m.Aborts, m.TxnFailovers, m.TxnTimeouts = 0, 0, 0
	}
	if !w.uses(workload.ShareGroups) {
		m.ShareFailovers = 0
	}
}

// KeepingDisks returns the scenario without the faults that erase a disk, for a cluster that has
// only one copy of something.
func (s *Scenario) KeepingDisks() *Scenario {
	c := s.clone()
	c.dropFaults(func(f Fault) bool { return chaos.KindOf(f.Kind).ErasesDisk() })
	if c.Mix.Kinds = slices.DeleteFunc(c.Mix.Kinds, func(kind string) bool { return chaos.KindOf(kind).ErasesDisk() }); len(c.Mix.Kinds) == 0 {
		c.Mix = Mix{}
	}
	c.LeftOut.Faults += len(s.Faults) - len(c.Faults)
	return c
}

// adapt leaves out the workloads that would accuse the server of what it does not offer.
func (f *fitter) adapt() {
	for _, lack := range []struct {
		is        bool
		what      string
		workloads []string
	}{
		{f.NoIdempotence, history.Idempotence, []string{"transactions", "keyed", "retries"}},
		{f.NoDeletion, lackDeletion, []string{"recreate", "sticky", "admin"}},
	} {
		for _, c := range f.Workloads.Active() {
			if lack.is && slices.Contains(lack.workloads, c.Name) {
				f.Scenario = f.WithoutWorkloads(c.Name)
				f.lacks(lack.what, "the workload %s is left out", c.Name)
			}
		}
	}
	if f.Server.OneCopy() && f.FaultsNeed(chaos.DataFolder) {
		f.Scenario = f.KeepingDisks()
		f.lacks(lackReplicas, "no node loses its disk")
	}
}
