package scenario

import (
	"cmp"
	"slices"
	"time"

	"soak/history"
	"soak/internal/input/yamlfile"
)

// LeftOut is what flags, a server or a driver have taken from a scenario. It is part of the
// YAML, because gates and campaigns hand adapted scenarios to their runs as files.
type LeftOut struct {
	Faults int
	Kinds  []string // of the mix
	Gaps   []history.Gap
	// DataBugs are the known bugs that would harm data under the faults that Avoid has taken out.
	// Only a run that has started knows them, so the YAML lacks them.
	DataBugs []string

	// The length that the scenario of a shortened mix had. Drawn turns it into Faults.
	Intervals int
	Duration  time.Duration
}

func (l *LeftOut) shortened() bool { return l.Intervals > 0 || l.Duration > 0 }

func (l *LeftOut) lacksFaults() bool { return l.Faults > 0 || len(l.Kinds) > 0 || l.shortened() }

func (l *LeftOut) any() bool { return l.lacksFaults() || len(l.Gaps) > 0 }

func (l *LeftOut) fields(o *yamlfile.Object) {
	yamlfile.Number(o, "faults", &l.Faults, 0, 0, 1_000_000)
	yamlfile.Values(o, "kinds", &l.Kinds, func(kind string) (string, error) { return kind, nil })
	yamlfile.Number(o, "intervals", &l.Intervals, 0, 0, maxIntervals)
	o.Duration("duration", &l.Duration, 0, 0, maxDuration)
	yamlfile.List(o, "gaps", "gap", &l.Gaps, func(o *yamlfile.Object, g *history.Gap) {
		o.Whole = true
		o.Text("name", &g.Name, "")
		o.Text("what", &g.What, "")
		o.Text("advice", &g.Advice, "")
	})
}

// noteLeftOut records the faults and the kinds of its mix that s lacks of its own scenario.
func (s *Scenario) noteLeftOut(own *Scenario) {
	s.LeftOut.Faults += len(own.Faults) - len(s.Faults)
	for _, kind := range own.Mix.Kinds {
		if !slices.Contains(s.Mix.Kinds, kind) {
			s.LeftOut.Kinds = append(s.LeftOut.Kinds, kind)
		}
	}
	whole := cmp.Or(own.Duration, time.Duration(own.Intervals)*s.ElectionInterval)
	if len(s.Mix.Kinds) == 0 {
		s.LeftOut.Intervals, s.LeftOut.Duration = 0, 0
	} else if s.load() < whole && !s.LeftOut.shortened() {
		s.LeftOut.Intervals, s.LeftOut.Duration = own.Intervals, own.Duration
	}
}

// lacking is what is left out once the mix is drawn. A shortened mix lacks the faults that the seed
// would also have drawn in the scenario's own time.
func (s *Scenario) lacking(seed uint64, drawn *Scenario) LeftOut {
	out := LeftOut{Faults: s.LeftOut.Faults, Kinds: drawn.LeftOut.Kinds, Gaps: s.LeftOut.Gaps}
	if s.LeftOut.shortened() {
		whole := s.clone()
		whole.Intervals, whole.Duration, whole.LeftOut = s.LeftOut.Intervals, s.LeftOut.Duration, LeftOut{}
		out.Faults += max(0, whole.Drawn(seed).certainFaults()-drawn.certainFaults())
	}
	return out
}

// Schedule describes the faults of a drawn scenario for its run's description; nil if it has none,
// and never had.
func (s *Scenario) Schedule() *history.Schedule {
	if len(s.Faults) == 0 && !s.LeftOut.lacksFaults() {
		return nil
	}
	out := &history.Schedule{Faults: len(s.Faults), LeftOut: s.LeftOut.Faults, LeftOutKinds: s.LeftOut.Kinds}
	for i, f := range s.byTime() { // in this order the run loop numbers them
		if f.Optional {
			out.Optional = append(out.Optional, i+1)
		}
	}
	return out
}
