package scenario

import (
	"fmt"
	"strings"
)

// fitMinimums gives a scenario that was adapted to another server minimums that it can reach. They
// fall only by what the adaptation took away. It returns a note on those that fell, "" if none did.
func (s *Scenario) fitMinimums(own *Scenario) string {
	m := &s.Minimums
	m.AutoCreated, m.MetaOverlaps = 0, 0
	m.MetaOps = atRate(m.MetaOps, own.Workloads.Metadata.Rate, s.Workloads.Metadata.Rate)
	lost, onLeader := own.certainFaults()-s.certainFaults(), own.leaderFaults()-s.leaderFaults()
	m.Faults, m.LongFaults = max(0, m.Faults-lost), max(0, m.LongFaults-lost)
	m.LeaderFaults, m.LeaderChanges = max(0, m.LeaderFaults-onLeader), max(0, m.LeaderChanges-onLeader)
	for _, c := range coordinators { // a run without any failover has not tested the coordinator
		n := c.failovers(m)
		*n = max(min(*n, 1), *n-(c.deposals(own)-c.deposals(s)))
	}
	switch {
	case len(own.Mix.Kinds) > 0:
		s.fitToMix()
	case !s.Pinned():
		// A slow server delays faults. Drawn ones may fall off the end of the run; written ones may not.
		m.Faults = max(m.Faults, s.certainFaults())
	}
	return s.lowered(own)
}

// leaderFaults counts the written faults that hit the raft leader for certain.
func (s *Scenario) leaderFaults() int {
	n := 0
	for _, f := range s.Faults {
		if f.onRaftLeader() {
			n++
		}
	}
	return n
}

// fitToMix asks for a fault in every second period at most: some are quiet, some twice as long.
func (s *Scenario) fitToMix() {
	m, most := &s.Minimums, len(s.Faults)
	if len(s.Mix.Kinds) > 0 {
		most = max(1, int(s.load()/s.Mix.Period.In(s.ElectionInterval))/2)
	}
	if m.Faults <= most {
		return
	}
	for _, n := range []*int{&m.LongFaults, &m.LeaderFaults, &m.LeaderChanges} {
		*n = *n * most / m.Faults
	}
	m.Faults = most
}

func (s *Scenario) lowered(own *Scenario) string {
	was, is := own.Minimums, s.Minimums
	var out []string
	for _, m := range []struct {
		name    string
		was, is int
	}{
		{"faults", was.Faults, is.Faults}, {"long_faults", was.LongFaults, is.LongFaults},
		{"leader_faults", was.LeaderFaults, is.LeaderFaults}, {"leader_changes", was.LeaderChanges, is.LeaderChanges},
		{"metadata_operations", was.MetaOps, is.MetaOps}, {"metadata_overlaps", was.MetaOverlaps, is.MetaOverlaps},
		{"auto_created", was.AutoCreated, is.AutoCreated}, {"acked_records", was.AckedRecords, is.AckedRecords},
		{"rebalances", was.Rebalances, is.Rebalances}, {"group_failovers", was.GroupFailovers, is.GroupFailovers},
		{"aborts", was.Aborts, is.Aborts}, {"txn_failovers", was.TxnFailovers, is.TxnFailovers},
		{"session_expiries", was.SessionExpiries, is.SessionExpiries}, {"txn_timeouts", was.TxnTimeouts, is.TxnTimeouts},
		{"share_failovers", was.ShareFailovers, is.ShareFailovers},
	} {
		if m.is < m.was {
			out = append(out, fmt.Sprintf("%s %d", m.name, m.is))
		}
	}
	if out == nil {
		return ""
	}
	return noteLowered + strings.Join(out, ", ")
}
