package campaign

import (
	"slices"

	"soak/chaos/transition"
	"soak/history"
)

// struckKey names, in Met, the faults of a kind that have met a transition.
func struckKey(kind string, t history.Transition) string { return kind + "/at " + string(t) }

// Struck is a transition, and how many faults of each kind have met it.
type Struck struct {
	Transition history.Transition
	Faults     []int // in the order of the kinds
}

// Transitions lists the kinds of fault that have met any transition, and a row for each transition
// of the reference broker. Without aimed faults there is neither.
func (t *Tally) Transitions() (kinds []string, rows []Struck) {
	shown := transition.ShownBy(nil)
	for _, kind := range t.Kinds {
		if slices.ContainsFunc(shown, func(name history.Transition) bool { return t.Met[struckKey(kind, name)] > 0 }) {
			kinds = append(kinds, kind)
		}
	}
	if kinds == nil {
		return nil, nil
	}
	for _, name := range shown {
		row := Struck{Transition: name}
		for _, kind := range kinds {
			row.Faults = append(row.Faults, t.Met[struckKey(kind, name)])
		}
		rows = append(rows, row)
	}
	return kinds, rows
}
