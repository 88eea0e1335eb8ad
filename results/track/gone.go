package track

import "soak/history/failure"

// This file decides how many clean runs show that a failure is gone.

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

// Policy says how much a clean run proves. Repeats that aim at a failure prove more than runs that
// meet it by chance.
type Policy int

// The policies. Each but ByChance is the least number of clean repeats.
const (
	ByChance   Policy = 0
	ByProbe    Policy = 1
	BySteps    Policy = 2 // the search or a trial has repeated them before it reported the failure
	BySchedule Policy = 3
)

// CleanOnSameBuild is in how many series a repeat must miss a failure on a build that has shown it.
// The build's digest may have missed a fix.
const CleanOnSameBuild = 20

// Doubt is the chance that a failure which counts as gone is still there.
const Doubt = 0.05

// CleanNeeded is the one rule for "gone": so many clean runs must follow the last sighting. before
// has the runs of the builds with the failure. By chance, one that was seen once takes 20 runs, and
// one that was seen 9 times of 9 takes 2.
func (p Policy) CleanNeeded(before Evidence) int {
	if p != ByChance {
		return int(p) + before.Clean
	}
	const rounding = 1e-12
	repeats := max(before.Shown-1, 0) // the first sighting only began the count
	clean := 0
	for chance := 1.0; chance >= Doubt-rounding; clean++ {
		chance *= nextMiss(repeats, repeats+before.Clean+clean)
	}
	return clean
}

// Miss is the chance that a build with a failure gives so many clean runs, if the failure has shown
// in some of its other runs.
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
