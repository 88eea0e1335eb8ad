package hunt

import (
	"soak/history/failure"
	"soak/results/track"
)

// A young server has many failures, and each run shows only some of them. A repeat on the hunted
// build then adds failures to compare, while one on the baseline settles them.

// leastNews is how many further failures a run of the baseline must show, for the next run to be
// likely to show more.
const leastNews = 3

// baselineMayYetShow reports whether a failure under faults is best tried on the baseline again,
// before the hunted build repeats it.
func (p *Plan) baselineMayYetShow(f *trackedFailure) bool {
	schedule := f.example.Run.Judged.Schedule
	isSuspect := f.trial.Here.Shown > 0 || f.cameBeforeFaults()
	if f.Policy() != track.BySchedule || schedule == "" || isSuspect {
		return false
	}
	seen := map[failure.Name]bool{}
	newsOfLastRun := 0
	for _, run := range p.ofBaseline() {
		before := len(seen)
		for _, found := range run.Findings {
			seen[found.Name] = true
		}
		if run.Judged.Schedule == schedule {
			newsOfLastRun = len(seen) - before
		}
	}
	return newsOfLastRun >= leastNews
}
