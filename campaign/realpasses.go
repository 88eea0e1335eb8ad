package campaign

import (
	"slices"
	"time"

	"soak/campaign/internal/excerpt"
	"soak/chaos/scenario"
	"soak/history"
)

// A try on a real cluster takes most of a minute, so its passes are few, and each cuts much.
var (
	guessing   = pass{"the faults that matter", guesses}
	steadying  = pass{"more often", moreOften}
	realPasses = []pass{
		{"fewer faults", fitted(fewerRealFaults)},
		{"shorter", shorterAtOnce},
		{"less load", fitted(fewerWorkloads)},
		{"no core", fitted(noCore)},
		{"long enough to hold", longer},
	}
)

// guesses tries the likeliest excerpt also with only the workloads that saw the violation.
func guesses(s *shrinker) []change {
	all := s.o.Real.Guesses()
	out := []change{func(c *scenario.Scenario) {
		*c = *all[0].WithFaults(all[0].Faults)
		dropWorkloads(c, s.unnamed(c))
		s.o.Real.Fit(c, excerpt.FrameOf(all[0]), 1)
	}}
	for _, p := range all {
		out = append(out, func(c *scenario.Scenario) { *c = *p })
	}
	return out
}

// fitted has each change of a pass close the gaps that it leaves.
func fitted(changes func(*shrinker) []change) func(*shrinker) []change {
	return func(s *shrinker) (out []change) {
		for _, f := range changes(s) {
			out = append(out, func(c *scenario.Scenario) { f(c); s.o.Real.Fit(c, excerpt.FrameOf(s.best), 1) })
		}
		return out
	}
}

// fewerRealFaults does not take all away: a failure that needs none has shown before the first.
func fewerRealFaults(s *shrinker) []change {
	if len(s.best.Faults) < 2 {
		return nil
	}
	return fewerFaults(s)[1:]
}

// unnamed are the workloads beyond the basic load that have no part in the violation's evidence.
func (s *shrinker) unnamed(p *scenario.Scenario) (names []string) {
	for _, w := range (scenario.Workloads{More: p.Workloads.More}).Active() {
		if !s.o.Real.Names(w.Name) {
			names = append(names, w.Name)
		}
	}
	return names
}

func dropWorkloads(c *scenario.Scenario, names []string) {
	for _, name := range names {
		setLoad(c, c.Workloads.Without(name))
	}
}

// fewerWorkloads takes those away, or half of them.
func fewerWorkloads(s *shrinker) (out []change) {
	names := s.unnamed(s.best)
	for _, some := range [][]string{names, names[:len(names)/2], names[len(names)/2:]} {
		if len(some) > 0 {
			out = append(out, func(c *scenario.Scenario) { dropWorkloads(c, some) })
		}
	}
	return out
}

// worthATry is the least time that a cut must save.
const worthATry = 6 * time.Second

// shorterAtOnce halves the faults, the time before them, or the time after them.
func shorterAtOnce(s *shrinker) (out []change) {
	in := excerpt.FrameOf(s.best)
	half := func(d time.Duration) time.Duration { return min(d, max(worthATry, (d/2).Round(time.Second))) }
	for _, cut := range []change{
		func(c *scenario.Scenario) { halveFaults(c); s.o.Real.Fit(c, in, 1) },
		func(c *scenario.Scenario) { s.o.Real.Fit(c, excerpt.Frame{Lead: half(in.Lead), Tail: in.Tail}, 1) },
		func(c *scenario.Scenario) { s.o.Real.Fit(c, excerpt.Frame{Lead: in.Lead, Tail: half(in.Tail)}, 1) },
	} {
		c := s.best.WithFaults(s.best.Faults)
		if cut(c); excerpt.Length(s.best)-excerpt.Length(c) >= worthATry {
			out = append(out, cut)
		}
	}
	return out
}

// halveFaults spares those that wait for another situation: they would last as long as before.
func halveFaults(c *scenario.Scenario) {
	for i := range c.Faults {
		if f := &c.Faults[i]; !f.Brief && (f.Until == "" || f.Until == history.LongOutage) {
			f.Until, f.For = "", scenario.Fixed(f.For.In(c.ElectionInterval)/2)
		}
	}
}

// longer is for a plan that would be INCONCLUSIVE without the failure, and so never pass a gate.
func longer(s *shrinker) (out []change) {
	if s.rate.Lacks == "" {
		return nil
	}
	for _, more := range []time.Duration{worthATry, 3 * worthATry} {
		in := excerpt.FrameOf(s.best)
		in.Lead += more
		out = append(out, func(c *scenario.Scenario) { s.o.Real.Fit(c, in, 1) })
	}
	return out
}

// moreOften gives a failure that needs luck more chances: its faults hit the role that their node
// had in the run, or come again, or meet the whole load.
func moreOften(s *shrinker) (out []change) {
	in := excerpt.FrameOf(s.best)
	if excerpt.Calm(s.best) {
		in.Lead *= 2
		return []change{func(c *scenario.Scenario) { s.o.Real.Fit(c, in, 1) }}
	}
	roles := []string{scenario.TargetRaftLeader, scenario.TargetPartitionLeader, scenario.TargetFollower}
	if f := s.best.Faults[0]; len(s.best.Faults) == 1 && len(f.Nodes) == 1 && f.AimedAt() == "" && slices.Contains(roles, f.Role) {
		out = append(out, func(c *scenario.Scenario) { c.Faults[0].Target = f.Role; s.o.Real.Fit(c, in, 1) })
	}
	for _, times := range []int{2, 3} {
		out = append(out, func(c *scenario.Scenario) { s.o.Real.Fit(c, in, times) })
	}
	return append(out, func(c *scenario.Scenario) { c.Workloads = s.o.Real.Load(); s.o.Real.Fit(c, in, 1) })
}
