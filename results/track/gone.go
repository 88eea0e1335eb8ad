package track

import "soak/history/failure"

// This file decides whether so many clean runs show that a failure is gone. Its callers choose
// which runs count, by their build and settings.

// Evidence counts what runs have said about one failure.
type Evidence struct{ Shown, Clean, Unjudged int }

// Count adds one answer. A build that lacks the failure's feature has not judged it.
func (e *Evidence) Count(answer failure.Answer) {
	switch answer {
	case failure.Shown:
		e.Shown++
	case failure.Clean:
		e.Clean++
	case failure.Unjudged, failure.NotOffered:
		e.Unjudged++
	}
}

// Policy says how much a clean run proves. A check or a few steps give the same result each time. A
// run under faults meets a failure by chance, also if it repeats the failed run's schedule.
type Policy int

// The policies. ByProbe and BySteps are the least number of clean repeats.
const (
	ByChance   Policy = 0
	ByProbe    Policy = 1
	BySteps    Policy = 2 // the search or a trial has repeated them before it reported the failure
	BySchedule Policy = 3 // it needs as many as ByChance
)

// CleanOnSameBuild is in how many series a repeat must miss a failure on a build that has shown it.
// The build's digest may have missed a fix.
const CleanOnSameBuild = 20

// Doubt is the chance that a failure which counts as gone is still there.
const Doubt = 0.05

// IsGone reports whether a failure counts as gone. clean counts the clean runs of later builds, and
// before all runs of the builds that have shown it. Very many clean repeats on those are enough
// too, as a fix may have left the build's digest as it was.
func (p Policy) IsGone(before Evidence, clean int) bool {
	wasFixedUnnoticed := p != ByChance && before.Clean >= CleanOnSameBuild
	return wasFixedUnnoticed || clean >= p.CleanNeeded(before)
}

// CleanNeeded is how many clean runs must follow the last sighting. before counts the runs of the
// builds that have the failure. A check or steps need the policy's least number, and one more for
// each of those runs that was clean.
func (p Policy) CleanNeeded(before Evidence) int {
	if p == ByChance || p == BySchedule {
		return cleanNeededByChance(before)
	}
	leastRepeats := int(p)
	return leastRepeats + before.Clean
}

// cleanNeededByChance is the fewest clean runs in a row whose chance is below Doubt if the failure
// is still there: 20 after one sighting, and 2 after 9 sightings in 9 runs.
func cleanNeededByChance(before Evidence) int {
	const rounding = 1e-12          // a chance that equals Doubt must not pass as a smaller one
	shown := max(before.Shown-1, 0) // the first sighting only began the count
	runs := shown + before.Clean
	clean := 0
	for chanceOfMisses := 1.0; chanceOfMisses >= Doubt-rounding; clean++ {
		chanceOfMisses *= nextMiss(shown, runs+clean)
	}
	return clean
}

// Miss is the chance that a failure which is still there stays away for clean runs in a row. Its
// rate is estimated from the earlier runs, of which shown have had it.
func Miss(shown, runs, clean int) float64 {
	chance := 1.0
	for i := range clean {
		chance *= nextMiss(shown, runs+i)
	}
	return chance
}

// nextMiss is the chance that the next run misses a failure. It allows for how few the runs are, by
// Laplace's rule of succession.
func nextMiss(shown, runs int) float64 { return float64(runs-shown+1) / float64(runs+2) }
