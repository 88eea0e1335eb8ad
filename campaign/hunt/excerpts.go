package hunt

import (
	"maps"
	"slices"
	"strings"
	"time"

	"soak/chaos/runloop"
	"soak/checkers"
	"soak/history/failure"
	"soak/protocol/probe"
	"soak/results/observe"
	"soak/results/track"
)

// A failure under faults needs six runs or more to be called new, and a hunt has no time for so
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

// wantsExcerpt reports whether a failure's next try should be an excerpt. The baseline has the
// whole run first, as that shows most of the run's failures to be old at once. A grave failure that
// came before any fault does not wait for that.
func (p *Plan) wantsExcerpt(f *trackedFailure) bool {
	canBeCut := f.Policy() == track.BySchedule && !f.example.Run.IsExcerpt && f.example.Run.Source != string(nightPart)
	isLong := canBeCut && f.repeatTakes() > 2*excerptTakes
	baselineHadItsRun := f.trial.Baseline.Clean > 0 || p.repeatsToday(f, true).count() > 0
	isItsExcerpt := func(t *Task) bool { return t.Excerpt && t.Repeat.Name == f.Sought.Name }
	wasItsExcerpt := func(run *taskRun) bool { return isItsExcerpt(&run.Task) }
	isDue := baselineHadItsRun || (f.Sought.Rank.IsGrave() && f.cameBeforeFaults())
	return isLong && isDue && !slices.ContainsFunc(p.runs, wasItsExcerpt)
}

func (f *trackedFailure) cameBeforeFaults() bool {
	signatures := f.example.Signatures
	return len(signatures) > 0 && signatures[0].Place == runloop.PhaseSteady
}

// taskOfExcerpt is nil while any excerpt is under way, as that may show this failure too.
func (p *Plan) taskOfExcerpt(f *trackedFailure) *Task {
	if slices.ContainsFunc(p.underWay, func(t *Task) bool { return t.Excerpt }) {
		return nil
	}
	t := &Task{Part: comparePart, Like: repeatPart, Repeat: f.sought(), Excerpt: true, needs: excerptTakes}
	t.isMinor, t.isLongShot = f.isMinor(), f.isLongShot()
	return t
}

// makesCheckOf reports whether a task is a probe of some checks, among them the failure's.
func (t *Task) makesCheckOf(f *trackedFailure) bool {
	return slices.Contains(t.Checks, f.Sought.Check())
}

// maySpareOtherChecks reports whether a wrong result of the probe may be repeated without the other
// checks, whose old failures may take minutes. The hunted build tries that first, and both builds
// go on so only if it shows there.
func (p *Plan) maySpareOtherChecks(f *trackedFailure, onBaseline bool) bool {
	tries, hasPassed := 0, false
	for _, run := range p.runs {
		if run.Task.OnBaseline == onBaseline && run.Task.makesCheckOf(f) {
			tries++
			hasPassed = hasPassed || run.Outcome.Says(&f.Sought) == failure.Clean
		}
	}
	if f.ShowsInExcerptOn(p.series.Build) {
		judged := f.trial.Here.Shown + f.trial.Here.Clean
		if onBaseline {
			judged = f.trial.Baseline.Clean
		}
		return tries < min(judged+mostHidden, mostTries)
	}
	return !onBaseline && !hasPassed && tries < mostHidden && probe.RunsAlone(f.Sought.Check())
}

// suspectChecks lists the checks that one short probe repeats together.
func (p *Plan) suspectChecks(onBaseline bool) (checks []string) {
	for _, f := range p.failures() {
		if f.Policy() == track.ByProbe && p.needsTries(f) && p.maySpareOtherChecks(f, onBaseline) {
			checks = append(checks, f.Sought.Check())
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(checks)))
}

// repeatsInExcerpt reports whether the failure's example is an excerpt that is worth repeating. One
// whose repeats never show the failure gives way to the whole run again.
func (f *trackedFailure) repeatsInExcerpt() bool {
	here := f.trial.Here
	return f.example.Run.IsExcerpt && (here.Shown > 0 || here.Clean < track.RareAfter)
}
