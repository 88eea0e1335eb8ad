package clusters

import (
	"slices"
	"time"
)

// firstOverrun is how much longer than its scenario says a run is taken to last, until one was
// measured. A cluster of Kafka needs that to start, to catch up and to be judged.
const firstOverrun = 40 * time.Second

// recentRuns is how many runs the estimate remembers: the machine's load changes.
const recentRuns = 8

// estimator says how long a run will take.
type estimator struct{ overruns []time.Duration }

// learn takes only runs that came to their end.
func (e *estimator) learn(r *Result) {
	if r.Outcome == Broken {
		return
	}
	e.overruns = append(e.overruns, max(0, r.Took-r.Expected))
	e.overruns = e.overruns[max(0, len(e.overruns)-recentRuns):]
}

// needs adds the upper quartile of the overruns: one run that hung must not end a campaign early.
func (e *estimator) needs(expected time.Duration) time.Duration {
	if len(e.overruns) == 0 {
		return expected + firstOverrun
	}
	sorted := slices.Sorted(slices.Values(e.overruns))
	return expected + sorted[3*(len(sorted)-1)/4]
}
