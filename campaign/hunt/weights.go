package hunt

import (
	"math"
	"time"

	"soak/history/failure"
	"soak/results/huntreport"
)

// This file divides a hunt's time among its parts, by what their recent runs have found.

const (
	// recentSeconds is after how much of its own time a part's runs count only a third.
	recentSeconds = 15 * 60
	// secondsOfAFailure is the time in which one harmful failure is worth as much as runs that meet
	// only new situations. mostForFailures bounds that, so that one rich run starves no other part.
	secondsOfAFailure = 10 * 60
	mostForFailures   = 2
	// worthOfOdd is that of a failure that ordinary clients do not meet.
	worthOfOdd = 0.1
	// sweepsDivisor bounds each sweep to a sixth of a hunt. The next hunt continues it.
	sweepsDivisor = 6
	// randomPerHour is how many random scenarios come before the weights, as each has few workloads.
	randomPerHour = 12
)

// recentYield is what a part's runs have found, with the older ones fading.
type recentYield struct {
	seconds      float64
	novelSeconds float64 // the seconds of each run, times its share of new situations or lines
	failures     float64 // their worth
}

func (y *recentYield) add(o *Outcome, fresh firstSeenCounts) {
	took := o.Took.Seconds()
	kept := math.Exp(-took / recentSeconds)
	ofSituations := float64(fresh.situations) / float64(max(1, fresh.of))
	ofLines := min(1, float64(o.NewLines)/linesOfANovelRun)
	y.seconds = kept*y.seconds + took
	y.novelSeconds = kept*y.novelSeconds + took*max(ofSituations, ofLines)
	y.failures = kept*y.failures + worthOf(fresh.failures)
}

// worthOf counts defects, and not their names.
func worthOf(fresh []failure.Finding) (worth float64) {
	var findings []huntreport.Finding
	for _, f := range fresh {
		findings = append(findings, huntreport.Finding{Finding: f})
	}
	var joined huntreport.Result
	joined.Conclude(findings)
	for _, f := range joined.Failures {
		if f.Heading == huntreport.SectionOdd || f.Rank == failure.Harmless {
			worth += worthOfOdd
		} else {
			worth++
		}
	}
	return worth
}

// weight says how much time the part deserves beside the others.
func (p *progress) weight() float64 {
	y := p.yield
	if y.seconds == 0 {
		return p.share * (floorShare + 1)
	}
	forFailures := min(mostForFailures, y.failures*secondsOfAFailure/y.seconds)
	return p.share * (floorShare + y.novelSeconds/y.seconds + forFailures)
}

// runTime is the time of all runs of this hunt, if as many stay under way as with one more.
func (p *Plan) runTime() time.Duration {
	var seconds float64
	for _, part := range p.parts {
		seconds += part.today.Seconds
	}
	total := time.Duration(seconds*float64(time.Second)) + p.timeLeft()
	for _, t := range p.underWay {
		total += p.Deadline().Sub(t.began)
	}
	return total
}

// leftOfSweep is how much of its sixth a sweep has not used.
func (p *Plan) leftOfSweep(part *progress) time.Duration {
	return p.runTime()/sweepsDivisor - time.Duration(p.spent(part)*float64(time.Second))
}

// isBehindItsRuns reports whether the random scenarios lag behind their number for the hour. Slow
// ones do not get more than half of the hunt for it.
func (p *Plan) isBehindItsRuns(part *progress) bool {
	if part.name != randomPart || 2*p.spent(part) > p.runTime().Seconds() {
		return false
	}
	// One search with its repeat alone can fill the last third.
	lastBeginning := max(min(p.Time-3*part.needs(), p.Time*2/3), p.Time/2)
	passed := min(1, p.now().Sub(p.series.Began).Seconds()/lastBeginning.Seconds())
	return float64(part.today.begun) < randomPerHour*p.Time.Hours()*passed
}
