package track

import (
	"maps"
	"slices"

	"soak/history/failure"
)

// A loss is named after the fault that is blamed for it, so that an old loss hides no new one. But
// some bugs lose records at any change of leader, and so get another name in each run. This file
// recognises such a loss on the baseline.

// mostLossGrowth is how many times as much as the baseline a build may lose by the same bug.
const mostLossGrowth = 10

// lossesLike lists the kinds of fault that are blamed for the example's loss on the baseline, for
// each run there of the same schedule. It is empty if the example has lost far more.
func (r *Record) lossesLike(example *Sighting, baselineSightings []Sighting) map[*Entry][]string {
	schedule := example.Run.Judged.Schedule
	if r.Sought.Cause == "" || schedule == "" {
		return nil
	}
	afterAnyFault := r.Sought
	afterAnyFault.Cause = ""
	blamed := map[*Entry][]string{}
	mostLosses := int64(1) // a loss that was not counted is at least one
	for _, s := range baselineSightings {
		s.Aliases = nil // many failures share an alias, so it must not make a match
		blamesFault := s.Cause != "" && s.Cause != failure.UnknownCause
		if blamesFault && s.Run.Judged.Schedule == schedule && failure.Covers(&s.Finding, &afterAnyFault) {
			blamed[s.Run] = append(blamed[s.Run], s.Cause.Faults()...)
			mostLosses = max(mostLosses, s.Damage.Losses)
		}
	}
	if example.Damage.Losses >= mostLossGrowth*mostLosses {
		return nil
	}
	return blamed
}

// countWanderingLoss counts the baseline's runs as showing the loss, unless most of them blame one
// kind of fault.
func (t *Trial) countWanderingLoss(blamed map[*Entry][]string) {
	runsOfKind := map[string]int{}
	for _, kinds := range blamed {
		for _, kind := range kinds {
			runsOfKind[kind]++
		}
	}
	isUsual := func(runs int) bool { return 2*runs > len(blamed) }
	if len(blamed) == 0 || slices.ContainsFunc(slices.Collect(maps.Values(runsOfKind)), isUsual) {
		return
	}
	t.HasOtherCauses = true
	t.Baseline.Shown = len(blamed)
	t.Baseline.Clean = max(t.Baseline.Clean-len(blamed), 0)
}
