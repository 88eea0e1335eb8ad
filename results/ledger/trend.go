package ledger

import (
	"fmt"
	"math"
	"slices"
	"time"

	"soak/results/measure"
)

// Change is a step or a slow drift of a measure over the runs of one scenario.
type Change struct {
	Measure  measure.Definition
	Drift    bool    // false: a step
	From, To *Run    // a drift's first and last run; the runs on both sides of a step
	Old, New float64 // the measure's level at these
}

// Worse reports whether the measure has changed for the worse.
func (c Change) Worse() bool { return (c.New > c.Old) == (c.Measure.Better == measure.Lower) }

// String tells the change in a line.
func (c Change) String() string {
	how := fmt.Sprintf("%+.0f %%, from %s to %s", 100*(c.New/c.Old-1), c.Measure.Unit.Format(c.Old), c.Measure.Unit.Format(c.New))
	if c.Drift {
		return fmt.Sprintf("%s drifted by %s, since %s", c.Measure.Name, how, c.From.Day())
	}
	text := fmt.Sprintf("%s stepped by %s, on %s", c.Measure.Name, how, c.To.Day())
	if c.To.Build != c.From.Build && c.To.Build.String() != "" {
		text += " with " + c.To.Build.String()
	}
	return text
}

// Day is the run's date.
func (r *Run) Day() string { return r.Time.UTC().Format("2006-01-02") }

// Series is the runs of one scenario on one server and driver.
type Series struct {
	Runs []*Run // the newest, oldest first
	All  int    // how many there are
}

// seriesLength bounds the runs that are drawn and searched for changes: half a year of nights.
const seriesLength = 180

// Series lists all series, the one with the newest run first.
func (b *Book) Series() (all []Series) {
	newestFirst := slices.Clone(b.Runs)
	slices.Reverse(newestFirst)
	for _, runs := range groupBy(newestFirst, (*Run).series) {
		drawn, _ := head(runs, seriesLength)
		slices.Reverse(drawn)
		all = append(all, Series{Runs: drawn, All: len(runs)})
	}
	return all
}

// Name is the scenario with its driver and server.
func (s Series) Name() string {
	r := s.Runs[0]
	if r.Round > 0 {
		return fmt.Sprintf("%s in rounds of %s on %s, %s", r.Scenario, time.Duration(r.Round)*time.Second, r.Driver, r.Subject())
	}
	return fmt.Sprintf("%s on %s, %s", r.Scenario, r.Driver, r.Subject())
}

// Changes finds the steps and drifts of all measures.
func (s Series) Changes() (all []Change) {
	for _, name := range followed {
		d, _ := measure.Find(name) // followed has names of measures
		var runs []*Run
		var logs []float64
		for _, r := range s.Runs {
			if v := r.Measures[name]; v > 0 {
				runs, logs = append(runs, r), append(logs, math.Log(v))
			}
		}
		for _, c := range changesIn(logs, 0) {
			all = append(all, Change{d, c.drift, runs[c.from], runs[c.to], math.Exp(c.old), math.Exp(c.new)})
		}
	}
	return all
}

// change is a Change of logarithms, by their positions.
type change struct {
	drift    bool
	from, to int
	old, new float64
}

// What it takes to be marked. A page has dozens of curves and is looked at daily, so a mark by
// chance must be rare.
const (
	leastRuns   = 8
	leastSide   = 3    // runs on each side of a step
	leastChange = 0.14 // in logarithms: 15 %
	driftScore  = 3.8  // of the Mann-Kendall test, in standard deviations
	stepScore   = 6    // standard errors between the levels
	cleanCut    = 0.9  // share of the pairs across a step that must agree with it
)

// changesIn fits a line and the best step, and reports whichever fits better, if chance does not
// explain it. The parts beside a step are searched again. Medians and ranks keep single bad runs
// from counting.
func changesIn(y []float64, offset int) []change {
	n := len(y)
	if n < leastRuns {
		return nil
	}
	slope, start, lineMisfit, score := fitLine(y)
	at, before, after, stepMisfit := fitStep(y)
	drifts := math.Abs(score) >= driftScore && math.Abs(slope)*float64(n-1) >= leastChange
	noise := 1.5 * stepMisfit / float64(n-2) * math.Sqrt(1/float64(at)+1/float64(n-at)) // standard error of the medians' difference
	steps := math.Abs(after-before) >= max(leastChange, stepScore*noise) && agreement(y[:at], y[at:], after > before) >= cleanCut
	switch {
	case steps && (!drifts || stepMisfit < lineMisfit):
		step := change{false, offset + at - 1, offset + at, before, after}
		return slices.Concat(changesIn(y[:at], offset), []change{step}, changesIn(y[at:], offset+at))
	case drifts:
		return []change{{true, offset, offset + n - 1, start, start + slope*float64(n-1)}}
	case n >= 2*leastRuns: // a long calm hides what began lately
		return changesIn(y[n/2:], offset+n/2)
	}
	return nil
}

// fitLine is the Theil-Sen line, the sum of the distances from it, and the Mann-Kendall score.
func fitLine(y []float64) (slope, start, misfit, score float64) {
	var slopes []float64
	for j := range y {
		for i := range j {
			slopes = append(slopes, (y[j]-y[i])/float64(j-i))
			if y[j] != y[i] {
				score += math.Copysign(1, y[j]-y[i])
			}
		}
	}
	slope = measure.Median(slopes)
	level := make([]float64, len(y))
	for i := range y {
		level[i] = y[i] - slope*float64(i)
	}
	start, misfit = spread(level)
	n := float64(len(y))
	return slope, start, misfit, score / math.Sqrt(n*(n-1)*(2*n+5)/18)
}

// fitStep finds the cut whose two levels lie closest to the values.
func fitStep(y []float64) (at int, before, after, misfit float64) {
	misfit = math.Inf(1)
	for cut := leastSide; cut <= len(y)-leastSide; cut++ {
		left, l := spread(y[:cut])
		right, r := spread(y[cut:])
		if l+r < misfit {
			at, before, after, misfit = cut, left, right, l+r
		}
	}
	return at, before, after, misfit
}

// spread is the median, and the sum of the distances from it.
func spread(y []float64) (median, distance float64) {
	median = measure.Median(y)
	for _, v := range y {
		distance += math.Abs(v - median)
	}
	return median, distance
}

// agreement is the share of the pairs of an earlier and a later value that rise, or that fall.
func agreement(earlier, later []float64, rise bool) float64 {
	pairs := 0
	for _, a := range earlier {
		for _, b := range later {
			if a != b && (b > a) == rise {
				pairs++
			}
		}
	}
	return float64(pairs) / float64(len(earlier)*len(later))
}
