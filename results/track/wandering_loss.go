package track

import (
	"slices"

	"soak/history/failure"
)

// A loss is named after the fault that is blamed for it, so that an old loss hides no new one. But
// some bugs lose records at any change of leader, and so get another name in each run. This file
// recognises such a loss on the baseline.

// mostLossGrowth is how many times as much as the baseline a build may lose by the same bug.
const mostLossGrowth = 10

// lossesLike lists the kinds of fault that are blamed for the example's loss on the baseline, for
// each run there that is like the example's. It is empty if the example has lost far more.
func (r *Record) lossesLike(example *Sighting, baselineSightings []Sighting) map[*Entry][]string {
	if r.Sought.Cause == "" {
		return nil
	}
	afterAnyFault := r.Sought
	afterAnyFault.Cause = ""
	alike := r.runsLike(example)
	blamed := map[*Entry][]string{}
	mostLosses := int64(1) // a loss that was not counted is at least one
	for _, s := range baselineSightings {
		s.Aliases = nil // many failures share an alias, so it must not make a match
		if slices.Contains(alike, s.Run) && failure.Covers(&s.Finding, &afterAnyFault) {
			blamed[s.Run] = append(blamed[s.Run], s.Cause.Faults()...)
			mostLosses = max(mostLosses, s.Damage.Losses)
		}
	}
	if example.Damage.Losses >= mostLossGrowth*mostLosses {
		return nil
	}
	return blamed
}

// countWanderingLoss counts the baseline's runs as showing the loss, if two of them have had the
// same faults and agree on none to blame.
func (t *Trial) countWanderingLoss(blamed map[*Entry][]string) {
	for _, kinds := range blamed {
		for _, others := range blamed {
			isShared := func(kind string) bool { return slices.Contains(others, kind) }
			t.HasOtherCauses = t.HasOtherCauses || !slices.ContainsFunc(kinds, isShared)
		}
	}
	if t.HasOtherCauses {
		t.Baseline.Shown = len(blamed)
		t.Baseline.Clean = max(t.Baseline.Clean-len(blamed), 0)
	}
}
