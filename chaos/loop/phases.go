package loop

import (
	"slices"

	"soak/history"
)

// Phases keeps track of a run's phases.
type Phases struct {
	Name  string // of the current one
	Since int64  // from when its time limit counts
	all   []history.Phase
}

// enter begins a phase, and ends the one before.
func (p *Phases) enter(name string, now int64) {
	p.End(now)
	p.Name, p.Since = name, now
	p.all = append(p.all, history.Phase{Name: name, Start: now})
}

// End gives the current phase its end, unless it has one.
func (p *Phases) End(at int64) {
	if n := len(p.all); n > 0 && p.all[n-1].End == 0 {
		p.all[n-1].End = at
	}
}

// All lists the phases so far.
func (p *Phases) All() []history.Phase { return slices.Clone(p.all) }
