package hunt

import (
	"cmp"
	"slices"
	"time"

	"soak/history/failure"
	"soak/results/huntreport"
	"soak/results/track"
)

// This file chooses the runs of the comparisons, and keeps time for them.

// mostTries bounds one hunt's tries of a failure on each build.
const mostTries = 20

// nextBeforeComparisons is what must not wait for them. The probe shows whether the baseline
// starts, and is still the build that the folder remembers. The default run takes minutes, and no
// hunt holds without it.
func (p *Plan) nextBeforeComparisons() *Task {
	if p.baseline == nil || p.isResting(p.part(comparePart)) {
		return nil
	}
	if p.part(comparePart).today.begun == 0 {
		return &Task{Part: comparePart, Like: probePart, OnBaseline: true, Seed: 1}
	}
	if part := p.part(defaultPart); part.today.begun == 0 {
		t, _ := p.taskOf(part)
		return t
	}
	return p.defaultRunOnBaseline()
}

// defaultRunOnBaseline returns a task that copies the hunted build's default run, which is under
// way, to the baseline. That is only for a hunt too short to repeat the run's failures there
// afterwards. It is nil if no such task is due.
func (p *Plan) defaultRunOnBaseline() *Task {
	at := slices.IndexFunc(p.underWay, func(t *Task) bool { return t.Part == defaultPart })
	isCopyUnderWay := slices.ContainsFunc(p.underWay, func(t *Task) bool { return t.Like == defaultPart })
	wasCopied := len(ofPart(p.ofBaseline(), defaultPart)) > 0
	if at < 0 || isCopyUnderWay || wasCopied {
		return nil
	}
	own := p.underWay[at]
	canRepeatLater := 2*own.needs <= p.Deadline().Sub(own.began) // the run and one repeat fit
	isTooLate := p.timeLeft() < own.needs*3/4                    // the copy would miss over a quarter of the run
	if canRepeatLater || isTooLate || p.hasQuickerWork(own.needs) {
		return nil
	}
	return &Task{Part: comparePart, Like: defaultPart, OnBaseline: true, Seed: own.Seed, Avoid: own.Avoid, needs: own.needs}
}

// hasQuickerWork reports whether the baseline's default run, which has this length, should wait for
// something quick that may find or prove a regression.
func (p *Plan) hasQuickerWork(length time.Duration) bool {
	quickSearchFits := !p.part(searchPart).today.hadQuick && p.timeLeft() > length+quickRepeat
	return quickSearchFits || p.awaitsBaselineProbe() || p.hasQuickSuspect()
}

// awaitsBaselineProbe reports whether it is not known yet which failures are old.
func (p *Plan) awaitsBaselineProbe() bool { return p.baseline != nil && !p.isBaselineProbed }

// hasQuickSuspect reports whether a failure with quick repeats looks like a regression: the
// baseline was clean, and this build never. A few quick tries may then decide the verdict.
func (p *Plan) hasQuickSuspect() bool {
	return slices.ContainsFunc(p.failures(), func(f *trackedFailure) bool {
		isSuspect := f.trial.Baseline.Clean > 0 && f.trial.Here.Clean == 0
		return isSuspect && f.Policy() != track.BySchedule && p.needsTries(f)
	})
}

// keptForComparisons is the time that must be left after a run, to compare what it finds. On a
// server with many old bugs, each run finds a further one, which may need several tries on each
// build. So the hunt keeps as much time as the comparisons have taken so far. Once the hunt fails
// anyway, no part loses its first run for that.
func (p *Plan) keptForComparisons(part *progress, needs time.Duration) time.Duration {
	const least, most = 30 * time.Second, 10 * time.Minute
	isFirstTurn := part.today.begun == 0
	mustRun := isFirstTurn && (part.name == defaultPart || p.hasRegression())
	if p.baseline == nil || mustRun {
		return 0
	}
	kept := min(max(p.Time/8, least), most)
	if part.name == familiesPart || part.name == extremesPart {
		kept = max(kept, part.usual)
	} else if part.name != searchPart {
		kept = max(kept, min(needs, most))
	}
	if isFirstTurn {
		return kept
	}
	taken := time.Duration(p.part(comparePart).today.Seconds * float64(time.Second))
	return max(kept, min(taken, 2*track.RareAfter*needs, p.Time/3))
}

// hasRegression reports whether the hunt fails, whatever its further runs show.
func (p *Plan) hasRegression() bool {
	return slices.ContainsFunc(p.failures(), func(f *trackedFailure) bool { return f.trial.IsRegression() && p.countsForVerdict(f) })
}

// countsForVerdict reports whether the hunted build has the failure in this very form, and nobody
// has accepted it.
func (p *Plan) countsForVerdict(f *trackedFailure) bool {
	return f.isOnHuntedBuild() && !f.IsOutdoneOn(p.series.Build) && f.standing.Accepted == ""
}

// isNewUnderAnotherName reports whether f shares its row with a regression that does no less harm.
// The hunt fails anyway then, so f needs no tries of its own.
func (p *Plan) isNewUnderAnotherName(f *trackedFailure) bool {
	return slices.ContainsFunc(p.failures(), func(other *trackedFailure) bool {
		failsHunt := other.trial.IsRegression() && p.countsForVerdict(other)
		standsForIt := failure.Resembles(&other.Sought, &f.Sought) && other.Sought.Rank >= f.Sought.Rank
		// Of two names that are both new, the one with less doubt goes on until it is settled.
		isAhead := !f.trial.IsRegression() || other.trial.Doubt() < f.trial.Doubt()
		return failsHunt && standsForIt && isAhead
	})
}

// needsTries reports whether further repeats on the two builds could change the verdict.
func (p *Plan) needsTries(f *trackedFailure) bool {
	return p.countsForVerdict(f) && !f.trial.IsSettled() && !p.isNewUnderAnotherName(f)
}

// nextComparison is a try of an unsettled failure that takes no longer than longest.
func (p *Plan) nextComparison(longest time.Duration) *Task {
	if p.baseline == nil || p.awaitsBaselineProbe() || p.isResting(p.part(comparePart)) {
		return nil
	}
	if t := p.missingChecksAgain(); t != nil && t.needs <= longest {
		return t
	}
	var chosen *Task
	var best []int
	for _, f := range p.failures() {
		t := p.tryOf(f)
		if t == nil || t.needs > longest {
			continue
		}
		if order := p.orderOfTry(f, t); chosen == nil || slices.Compare(order, best) < 0 {
			chosen, best = t, order
		}
	}
	if chosen == nil {
		return cmp.Or(p.gapsOnBaseline(longest), p.searchOnBaseline(longest), p.secondProbeOnBaseline(longest))
	}
	return chosen
}

// comparisonsWaitFor reports whether a comparison lets a part's task go first. That is so until
// each part has had a run, as a worse failure may be found yet: comparisons then get a third of the
// time, and the minor ones none. They do not wait if they could no longer be made afterwards,
// except for a long shot.
func (p *Plan) comparisonsWaitFor(comparison, first *Task) bool {
	if p.turns(p.part(first.Part)) > 0 || slices.ContainsFunc(p.failures(), p.isUrgent) {
		return false
	}
	if comparison.isLongShot {
		return true
	}
	var spent float64
	for _, part := range p.parts {
		spent += p.spent(part)
	}
	hasHadItsThird := 3*p.spent(p.part(comparePart)) > spent
	leftAfterwards := p.runTime() - time.Duration(spent*float64(time.Second)) - first.needs
	fitsAfterwards := p.timeOwedToComparisons()*3/2 <= leftAfterwards // some repeats will miss
	return (hasHadItsThird || comparison.isMinor) && fitsAfterwards
}

// isUrgent reports whether a failure's comparison must not wait for other parts. None can find
// anything worse than a grave failure of the default run, which is likely to spoil their runs too.
func (p *Plan) isUrgent(f *trackedFailure) bool {
	isOfDefaultRun := slices.Contains(f.parts(), string(defaultPart))
	return f.Sought.Rank.IsGrave() && isOfDefaultRun && !f.isMinor() && !f.trial.IsRegression() && p.needsTries(f) &&
		f.canRepeat && !p.repeatsToday(f, true).areFruitless()
}

// timeOwedToComparisons estimates the runs that the open comparisons need. One run counts for all
// failures of its schedule, and one probe for all checks.
func (p *Plan) timeOwedToComparisons() (owed time.Duration) {
	type sharedRun struct {
		schedule string
		folder   string
		steps    failure.Name
	}
	longest := map[sharedRun]time.Duration{}
	for _, f := range p.failures() {
		isOpen := p.needsTries(f) && f.canRepeat && !p.repeatsToday(f, true).areFruitless()
		if !isOpen || (f.isMinor() && f.isLongShot()) {
			continue
		}
		run := sharedRun{schedule: f.example.Run.Judged.Schedule}
		if run.schedule == "" {
			run.folder = f.example.Folder
		}
		if f.Policy() == track.BySteps {
			run.steps = f.Sought.Name
		}
		longest[run] = max(longest[run], time.Duration(f.trial.RepeatsNeeded())*f.repeatTakes())
	}
	for _, takes := range longest {
		owed += takes
	}
	return owed
}

// isMinor reports whether a failure's comparison can wait until each part has had a run: ordinary
// clients do not suffer from it, or it seldom repeats and so needs many tries.
func (f *trackedFailure) isMinor() bool {
	repeats := f.trial.Here.Shown + f.trial.Here.Clean
	seldomRepeats := repeats >= track.RareAfter && track.RareAfter*f.trial.Here.Shown < repeats
	return f.Sought.Rank == failure.Harmless || f.Sought.IsOdd() || seldomRepeats
}

// isLongShot reports whether a failure needs many more tries that are worth little: it is minor, or
// has not come again. Most are settled by their first run on the baseline, which this one has had.
func (f *trackedFailure) isLongShot() bool {
	hasNotRecurred := f.trial.Here.Shown == 0 && f.trial.Here.Clean > 0
	return f.trial.Baseline.Clean > 0 && (f.isMinor() || hasNotRecurred)
}

// orderOfTry is the sort key of a failure's next repeat for the comparison. The lowest key runs
// first.
func (p *Plan) orderOfTry(f *trackedFailure, try *Task) []int {
	t, needs := &f.trial, try.needs
	// Most failures that the baseline has not missed yet are old. But an urgent one may stop both
	// builds, which the verdict must say first.
	canWait := t.Baseline.Clean == 0 && !p.isUrgent(f)
	return []int{
		btoi(t.IsRegression()), // last, as further tries only confirm it
		btoi(f.isMinor()),
		btoi(f.isLongShot()),
		btoi(needs >= quickRepeat), // quick ones first, as they hardly delay the others
		btoi(canWait),
		-int(t.Rank),      // then the most harmful
		btoi(try.Excerpt), // an excerpt that works is compared before another is sought
		-t.Baseline.Clean,
		-t.Here.Shown,
		costClass(needs),
	}
}

// secondProbeOnBaseline is due if the baseline's only probe has a wrong result that the hunted
// build lacks. Once may have been chance, so that does not show a fix yet.
func (p *Plan) secondProbeOnBaseline(longest time.Duration) *Task {
	t := &Task{Part: comparePart, Like: probePart, OnBaseline: true, Seed: 1, needs: p.part(probePart).usual, isMinor: true}
	isTaken := slices.ContainsFunc(p.underWay, func(other *Task) bool { return other.Like == probePart })
	if isTaken || t.needs > longest || len(ofPart(p.ofBaseline(), probePart)) != 1 || p.checksOnlyOnBaseline() == nil {
		return nil
	}
	return t
}

// searchOnBaseline looks for the findings of a search whose steps alone decide nothing. The
// baseline gets as many searches as the hunted build has had.
func (p *Plan) searchOnBaseline(longest time.Duration) *Task {
	isStuck := func(f *trackedFailure) bool {
		neverRepeats := f.trial.Here.Shown == 0 && f.trial.Here.Clean >= track.RareAfter
		hadItsTries := neverRepeats || p.repeatsToday(f, true).areFruitless()
		return p.needsTries(f) && hadItsTries && slices.Contains(f.parts(), string(searchPart))
	}
	if !slices.ContainsFunc(p.failures(), isStuck) {
		return nil
	}
	search, made := p.part(searchPart), len(ofPart(p.ofBaseline(), searchPart))
	t := &Task{Part: comparePart, Like: searchPart, OnBaseline: true, Seed: uint64(made) + 1, Length: p.searchLength(search)}
	t.needs = max(t.Length, search.usual)
	isTaken := slices.ContainsFunc(p.underWay, func(other *Task) bool { return other.Like == searchPart })
	if isTaken || t.needs > longest || made >= len(ofPart(p.ofHuntedBuild(), searchPart)) {
		return nil
	}
	return t
}

// tryOf is a failure's next try; nil if none is due. The baseline comes first, as one sighting
// there settles it. After that, both builds keep step.
func (p *Plan) tryOf(f *trackedFailure) *Task {
	if !f.canRepeat || !p.needsTries(f) {
		return nil
	}
	if p.baselineMayYetShow(f) && p.mayTry(f, true) {
		return p.taskOfTry(f, true)
	}
	if p.wantsExcerpt(f) {
		return p.taskOfExcerpt(f)
	}
	here := (f.trial.Here.Shown + f.trial.Here.Clean) * f.baselineTriesPerOwn()
	onBaseline := f.trial.Baseline.Clean
	lead := 1
	if f.Policy() == track.BySteps && f.trial.Here.Clean == 0 {
		lead = 2 * track.RareAfter // steps that pass are quick, and those that fail wait for a deadline
	}
	switch {
	case here < onBaseline && p.mayTry(f, false):
		return p.taskOfTry(f, false)
	case onBaseline <= here+lead && p.mayTry(f, true):
		return p.taskOfTry(f, true)
	case here == onBaseline && here > 0 && p.mayTry(f, false):
		return p.taskOfTry(f, false)
	}
	return nil
}

// baselineTriesPerOwn is how many tries the baseline gets for each on the hunted build. A cluster
// that stops takes minutes to be given up, so the baseline's tries may lower the doubt far sooner.
func (f *trackedFailure) baselineTriesPerOwn() int {
	const most = 4
	if f.trial.Here.Shown == 0 { // no try of the baseline lowers the doubt yet
		return 1
	}
	for _, repeat := range slices.Backward(f.Repeats(f.example.Folder)) {
		if f.Policy() == track.BySchedule && repeat.IsOnBaseline() && repeat.Took > 0 {
			return min(max(int(f.example.Run.Took/repeat.Took), 1), most)
		}
	}
	return 1
}

// mayTry reports whether a further try of a failure may begin on one of the two builds: none is
// under way there, and the earlier ones were neither fruitless nor too many.
func (p *Plan) mayTry(f *trackedFailure, onBaseline bool) bool {
	isTaken := slices.ContainsFunc(p.underWay, func(t *Task) bool {
		isDefaultRun := t.Like == defaultPart // it may show any failure under faults
		hasItsSchedule := t.schedule() != "" && t.schedule() == f.example.Run.Judged.Schedule
		mayShowIt := t.looksFor(f) || t.makesCheckOf(f) || (isDefaultRun && f.Policy() == track.BySchedule)
		countsForIt := hasItsSchedule || (t.Part == comparePart && mayShowIt)
		return t.OnBaseline == onBaseline && countsForIt
	})
	today := p.repeatsToday(f, onBaseline)
	return !isTaken && !today.areFruitless() && today.judged < p.mostTriesOf(f)
}

// mostTriesOf gives a failure that has never repeated few tries. A grave one gets up to a twelfth
// of the hunt's time on each build, as it cannot count as rare.
func (p *Plan) mostTriesOf(f *trackedFailure) int {
	if f.trial.Here.Shown > 0 || f.trial.Here.Clean == 0 {
		return mostTries
	}
	least := track.RareAfter
	if f.Policy() == track.ByProbe {
		least++ // the probe that found it counts as a try
	}
	if !f.Sought.Rank.IsGrave() {
		return least
	}
	affordable := int(p.Time / 12 / max(f.repeatTakes(), quickSearch))
	return min(max(affordable, least), mostTries)
}

func (p *Plan) taskOfTry(f *trackedFailure, onBaseline bool) *Task {
	t := &Task{Part: comparePart, OnBaseline: onBaseline, isMinor: f.isMinor(), isLongShot: f.isLongShot()}
	if f.Policy() == track.ByProbe {
		t.Like, t.Seed, t.needs = probePart, 1, p.part(probePart).needs()
		if p.maySpareOtherChecks(f, onBaseline) {
			t.Checks, t.needs = p.suspectChecks(onBaseline), p.part(probePart).usual
		}
		return t
	}
	t.Like, t.Repeat, t.needs = repeatPart, f.sought(), f.repeatTakes()
	t.repeatedSchedule = f.example.Run.Judged.Schedule
	return t
}

func (p *Plan) rowOfComparisons(row huntreport.Part) huntreport.Part {
	row.Left, row.Note = new(0), p.part(comparePart).today.rests
	if p.baseline == nil {
		return row
	}
	for _, f := range p.failures() {
		row.Tried += btoi(f.isOnHuntedBuild() && p.repeatsToday(f, true).count() > 0)
		*row.Left += btoi(p.needsTries(f) && !f.trial.IsRegression())
	}
	return row
}
