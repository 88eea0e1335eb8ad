package hunt

import (
	"maps"
	"slices"
	"strings"
	"time"

	"soak/checkers"
	"soak/results/observe"
	"soak/results/track"
)

// A failure under faults needs eight runs or more to be called new, and a hunt has no time for so
// many whole ones. So it looks for the failure once in an excerpt, which has only the faults that
// came with it. If the failure shows there, that run becomes its example, and both builds repeat
// only that.

// excerptTakes is about how long an excerpt takes, with the start of its cluster and its final
// read.
const excerptTakes = time.Minute

// excerptPrefix begins the schedule of an excerpt, and of its repeats.
const excerptPrefix = "excerpt of "

// forgiveShortfalls drops the minimums that an excerpt has reached only in part. They are meant for
// whole runs, and the failed excerpt may have met them only while it waited for a stopped cluster.
// Less than a tenth is not forgiven, as an old hang may have ended that workload.
func (o *Outcome) forgiveShortfalls() {
	if !strings.HasPrefix(o.Judged.Schedule, excerptPrefix) {
		return
	}
	maps.DeleteFunc(o.Judged.MissedMinimums, func(measure string, count int64) bool {
		hasFairShare := count > 0 && 10*count >= o.minimums[measure]
		return hasFairShare && !slices.Contains(essentialMinimums, measure)
	})
}

func minimumsOf(r *checkers.Report) map[string]int64 {
	minimums := map[string]int64{}
	for _, measure := range observe.VerdictOf(r, checkers.Coverage).Measures {
		minimums[measure.Name] = measure.Needed
	}
	return minimums
}

// wantsExcerpt reports whether a failure's next try on the hunted build should be an excerpt.
func (p *Plan) wantsExcerpt(f *trackedFailure) bool {
	canBeCut := f.Policy() == track.BySchedule && !f.example.Run.IsExcerpt && f.example.Run.Source != string(nightPart)
	wasItsExcerpt := func(run *taskRun) bool { return run.Task.Excerpt && run.Task.Repeat.Name == f.Sought.Name }
	return canBeCut && f.repeatTakes() > 2*excerptTakes && !slices.ContainsFunc(p.runs, wasItsExcerpt)
}
