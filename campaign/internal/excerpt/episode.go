package excerpt

import (
	"cmp"
	"slices"
	"time"

	"soak/chaos/scenario"
	"soak/history"
)

// episode is faults that overlap. Their order and distances matter, so they are moved together.
type episode struct {
	faults   []scenario.Fault
	from, to time.Duration
}

func episodesOf(p *scenario.Scenario) (all []episode) {
	at := func(f scenario.Fault) time.Duration { return f.At.In(p.ElectionInterval) }
	for _, f := range slices.SortedStableFunc(slices.Values(p.Faults), func(a, b scenario.Fault) int { return cmp.Compare(at(a), at(b)) }) {
		if len(all) == 0 || !all[len(all)-1].takes(f, at(f)) {
			all = append(all, episode{from: at(f)})
		}
		e := &all[len(all)-1]
		e.faults, e.to = append(e.faults, f), max(e.to, at(f)+f.Waited+f.After.High+p.Window(f, f.Target == scenario.TargetRaftLeader))
	}
	return all
}

func (e episode) takes(f scenario.Fault, at time.Duration) bool {
	if f.Overlap {
		return at < e.to+gap // a node may still be starting
	}
	return at < e.to
}

// moved has the episode begin at another time. A fault no longer waits for one that is gone.
func (e episode) moved(to, interval time.Duration) []scenario.Fault {
	const tenth = 100 * time.Millisecond
	faults := slices.Clone(e.faults)
	if faults[0].Awaited() != "" {
		faults[0].When = ""
	}
	faults[0].Overlap = faults[0].Overlap && faults[0].When != ""
	chained := slices.ContainsFunc(faults, func(f scenario.Fault) bool { return f.Awaited() != "" })
	for i := range faults {
		f := &faults[i]
		f.At, f.Waited = scenario.Fixed((to + f.At.In(interval) - e.from).Round(tenth)), f.Waited.Round(tenth)
		if lasts := f.For.In(interval); lasts > time.Second {
			f.For = scenario.Fixed(lasts.Round(tenth))
		}
		switch {
		case f.Until == history.MoveDisturbed && len(faults) == 1:
			f.Until = ""
		case chained:
		case f.Until == history.LastReplicaDown || f.Until == history.LossyReplicaFirst:
			f.Until = history.LastReplica
		case f.Until == history.StaleReplicaFirst:
			f.Until = ""
		}
	}
	return faults
}
