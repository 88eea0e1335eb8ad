package hunt

import (
	"cmp"
	"slices"
	"time"

	"soak/history/failure"
	"soak/results/huntreport"
	"soak/results/scoreboard"
	"soak/results/track"
)

// This file compares a failure that the hunt has found with the baseline. Its repeat is a test like
// those of the suite, so package scoreboard says which build tries next, and what the tries mean.

// baselineComparison is how a failure stands against the baseline.
type baselineComparison struct {
	track.TriesOnBothBuilds
	standing track.Comparison
	next     scoreboard.Build
	// byList says that the list of Kafka's bugs has decided it.
	byList bool
	// copied counts the runs that have found it, and whose copy on the baseline has not. toCopy is
	// the next such run; it may be nil.
	copied int
	toCopy *Task
}

func (c *baselineComparison) isRegression() bool {
	return c.standing == track.Regression || c.standing == track.InNewFeature
}

// compare never excuses a grave failure by the list of known bugs, as it may only look like one.
func (p *Plan) compare(record *track.Record, example *track.Sighting, bugs baselineBugs) baselineComparison {
	c := baselineComparison{TriesOnBothBuilds: record.Tries(example, p.baselineFiles)}
	test := scoreboard.Test{Tries: c.Here, Base: c.Base}
	test.Compare(c.HarmsOfBase)
	sought, isOnBaseline := &record.Sought, track.CountFailed(c.Base) > 0
	switch {
	case isOnBaseline && test.Standing != scoreboard.Worse && test.Next == scoreboard.Neither:
		c.standing = track.Old
	case slices.Contains(bugs.has, sought.KnownBug) && !sought.Rank.IsGrave():
		c.standing, c.byList = track.Old, true
	case slices.Contains(bugs.cameLater, sought.KnownBug) && len(c.Base) > 0 && !isOnBaseline:
		c.standing, c.byList = track.Regression, true
	case c.Lacking != "" && !isOnBaseline:
		c.standing = track.InNewFeature
	case test.Standing == scoreboard.Worse:
		c.standing = track.Regression
	case test.Standing == scoreboard.SetAside:
		p.compareByCopies(&c, record, example.Run.Build)
	default:
		c.standing, c.next = track.NotCompared, test.Next
	}
	return c
}

// compareByCopies is for a failure that its own test does not repeat. It may need the load around
// it. So if several runs have found it, the baseline gets a copy of each.
func (p *Plan) compareByCopies(c *baselineComparison, record *track.Record, build string) {
	origins := map[string]*track.Entry{}
	for _, s := range record.Sightings {
		if s.Run.Build == build && s.Run.Origin != "" {
			origins[s.Run.Origin] = s.Run
		}
	}
	wasCopied := map[string]bool{}
	for _, e := range p.ofBaseline() {
		origin := origins[e.Origin]
		if origin == nil || !e.IsWhole {
			continue
		}
		// Under faults, an old bug may have kept the failure's checker from a verdict.
		if origin.Judged.Schedule == "" || e.SaysBeside(&origin.Observation, &record.Sought) == failure.Clean {
			wasCopied[e.Origin] = true
		}
	}
	c.copied = len(wasCopied)
	if len(origins) > 1 {
		c.toCopy = p.copyOfRun(func(origin string) bool { return origins[origin] != nil && !wasCopied[origin] })
	}
	switch {
	case c.copied >= scoreboard.SightingsToConfirm:
		c.standing = track.Regression
	case c.toCopy != nil, len(origins) > 1 && (record.Sought.Rank.IsGrave() || len(origins) >= scoreboard.SightingsToConfirm):
		c.standing = track.NotCompared
	default:
		c.standing = track.SetAside
	}
}

// copyOfRun is the baseline's copy of a chosen run of this hunt; nil if each has had one.
func (p *Plan) copyOfRun(isChosen func(origin string) bool) *Task {
	for _, run := range p.runs {
		origin := run.Task.origin()
		isItsCopy := func(other *taskRun) bool { return other.Task.OnBaseline && other.Task.origin() == origin }
		if isChosen(origin) && !slices.ContainsFunc(p.runs, isItsCopy) {
			t := run.Task
			t.Part, t.Like, t.OnBaseline = comparePart, t.Part, true
			t.Alone, t.Anew, t.Quick, t.needs = false, false, false, run.Outcome.Took
			return &t
		}
	}
	return nil
}

// nextComparison is a try that takes no longer than longest: a quick one first, and then that of
// the worst failure.
func (p *Plan) nextComparison(longest time.Duration) *Task {
	if p.baseline == nil || p.isResting(p.part(comparePart)) {
		return nil
	}
	open := slices.DeleteFunc(slices.Clone(p.failures()), func(f *trackedFailure) bool { return !p.needsTries(f) })
	slices.SortStableFunc(open, func(a, b *trackedFailure) int {
		return cmp.Or(
			trueFirst(!a.Sought.IsOdd(), !b.Sought.IsOdd()),
			trueFirst(a.repeatTakes() < quickRepeat, b.repeatTakes() < quickRepeat),
			cmp.Compare(b.Sought.Rank, a.Sought.Rank),
		)
	})
	for _, f := range open {
		if t := p.tryOf(f); t != nil && t.needs <= longest && !slices.ContainsFunc(p.underWay, t.isLike) {
			return t
		}
	}
	return p.gapsOnBaseline(longest)
}

// needsTries reports whether the hunted build has the failure in this very form, and its tries
// could change the verdict.
func (p *Plan) needsTries(f *trackedFailure) bool {
	isOpen := f.standing.Accepted == "" && f.standing.Comparison == track.NotCompared
	return isOpen && f.isOnHuntedBuild() && !f.IsOutdoneOn(p.series.Build)
}

// tryOf is a failure's next try; nil if it cannot have one.
func (p *Plan) tryOf(f *trackedFailure) *Task {
	if f.compared.next == scoreboard.Neither {
		return f.compared.toCopy
	}
	onBaseline := f.compared.next == scoreboard.Base
	if !f.canRepeat || p.repeatsToday(f, onBaseline).areFruitless() {
		return nil
	}
	t := &Task{Part: comparePart, Like: repeatPart, OnBaseline: onBaseline, Repeat: f.sought(), needs: f.repeatTakes()}
	t.repeatedSchedule = f.example.Run.Judged.Schedule
	if !onBaseline && p.wantsExcerpt(f) {
		t.Excerpt, t.needs = true, excerptTakes
	}
	return t
}

// isLike reports whether two comparisons would answer the same question. One run under faults
// answers it for all of its failures.
func (t *Task) isLike(other *Task) bool {
	switch {
	case other.Part != comparePart || other.OnBaseline != t.OnBaseline:
		return false
	case t.Repeat == nil || other.Repeat == nil:
		return t.origin() == other.origin()
	}
	return t.Repeat.Folder == other.Repeat.Folder && (!hasSteps(t.Repeat) || t.Repeat.Name == other.Repeat.Name)
}

// comparisonsWaitFor reports whether a part's first run goes before the comparisons, as it may find
// something worse. It does if they have had a third of the time, except in the hunt's last third.
func (p *Plan) comparisonsWaitFor(t *Task) bool {
	var ofAll float64
	for _, part := range p.parts {
		ofAll += p.spent(part)
	}
	hadTheirThird := 3*p.spent(p.part(comparePart)) > ofAll
	return p.turns(p.part(t.Part)) == 0 && hadTheirThird && p.timeLeft() > p.Time/3
}

// keptForComparisons is the time that must be left after a run, to try its failures on the
// baseline. No hunt holds without the default run, so that begins anyway.
func (p *Plan) keptForComparisons(part *progress, needs time.Duration) time.Duration {
	const most = 10 * time.Minute
	if p.baseline == nil || (part.name == defaultPart && part.today.begun == 0) {
		return 0
	}
	if part.name == searchPart { // its findings have a few steps
		needs = quickRepeat
	}
	return min(max(needs, p.Time/8), most)
}

func (p *Plan) rowOfComparisons(row huntreport.Part) huntreport.Part {
	row.Left, row.Note = new(0), p.part(comparePart).today.rests
	for _, f := range p.failures() {
		row.Tried += btoi(f.isOnHuntedBuild() && p.repeatsToday(f, true).count() > 0)
		*row.Left += btoi(p.needsTries(f))
	}
	return row
}

func runCountOf(tries []failure.Try) huntreport.RunCount {
	return huntreport.RunCount{Shown: track.CountFailed(tries), Of: len(tries)}
}
