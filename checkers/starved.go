package checkers

import (
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// BlamesMachine reports whether a verdict's excuses put something down to a slow machine.
func BlamesMachine(excuses []Excuse) bool {
	return slices.Contains(excuses, judge.ExcuseStarvation) || slices.Contains(excuses, judge.ExcuseStall)
}

// IsMostlyStarved reports whether the machine was short of CPU for half of the run or more. Nodes
// that start keep a small machine busy for less than that.
func (r *Report) IsMostlyStarved() bool { return r.StarvedPercent >= 50 }

// IsSpoiltByMachine reports whether the run lacks a verdict only because the machine was busy, so
// that a repeat may have one. A mostly starved run can lack any evidence. In other runs, the
// machine must be the excuse for each case that is left open. A lack of CPU undoes no fault, so
// a repeat must not hide that something else has.
func (r *Report) IsSpoiltByMachine() bool {
	if r.WithoutSettings().Outcome != Inconclusive || r.LapsedFaults > 0 {
		return false
	}
	if r.IsMostlyStarved() {
		return true
	}
	hasOpenCase := false
	for _, v := range r.Verdicts {
		for _, x := range v.Excused {
			if x.Ruling != RulingInconclusive {
				continue
			}
			if !BlamesMachine([]Excuse{x.Excuse}) {
				return false
			}
			hasOpenCase = true
		}
	}
	return hasOpenCase
}

func countLapsed(faults []*history.Fault) int {
	count := 0
	for _, f := range faults {
		if f.Lapsed != 0 {
			count++
		}
	}
	return count
}
