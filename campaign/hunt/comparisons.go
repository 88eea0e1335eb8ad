package hunt

import (
	"cmp"
	"slices"
	"time"

	"soak/results/huntreport"
)

// This file chooses the runs of the comparisons, and keeps time for them.

const (
	// mostTries bounds one hunt's tries of a failure on each build.
	mostTries = 20
	// mostHidden bounds those that another failure has left open. The next may still show it.
	mostHidden = 6
)

// nextBeforeComparisons is what must not wait for them. The probe shows whether the baseline
// starts. The default run takes minutes, and no hunt holds without it. A hunt that lacks the time
// to repeat it makes it on both builds at once.
func (p *Plan) nextBeforeComparisons() *Task {
	if p.baseline == nil || p.isResting(p.part(comparePart)) {
		return nil
	}
	memory := p.builds.baseline
	if memory.probes == 0 && p.part(comparePart).today.begun == 0 {
		return &Task{Part: comparePart, Like: probePart, OnBaseline: true, Seed: 1}
	}
	if part := p.part(defaultPart); part.today.begun == 0 {
		t, _ := p.taskOf(part)
		return t
	}
	at := slices.IndexFunc(p.underWay, func(t *Task) bool { return t.Part == defaultPart })
	isTaken := slices.ContainsFunc(p.underWay, func(t *Task) bool { return t.Like == defaultPart })
	if at < 0 || isTaken || memory.hadDefaultRun {
		return nil
	}
	own := p.underWay[at]
	canRepeatLater := 2*own.needs <= p.Deadline().Sub(own.began)
	quickSearchFits := !p.part(searchPart).today.hadQuick && p.timeLeft() > own.needs+quickRepeat
	mustWait := quickSearchFits || p.hasQuickSuspect()
	isTooLate := p.timeLeft() < own.needs*3/4
	if canRepeatLater || mustWait || isTooLate {
		return nil
	}
	return &Task{Part: comparePart, Like: defaultPart, OnBaseline: true, Seed: own.Seed, Avoid: own.Avoid, needs: own.needs}
}

// hasQuickSuspect reports whether a few quick tries may prove a regression. They then come before
// the baseline's default run, which can only show that other failures are old.
func (p *Plan) hasQuickSuspect() bool {
	return slices.ContainsFunc(p.failures.all, func(f *trackedFinding) bool {
		e := p.evidenceOf(f)
		isSuspect := e.clean > 0 && e.shown == e.runs && !e.isSettled()
		isQuick := f.isOfProbe() || f.hasSteps()
		return isSuspect && isQuick && p.needsTries(f)
	})
}

// keptForComparisons is the time that must be left after a run, to compare what it finds. On a
// server with many old bugs, each run finds a further one, which may need several tries on each
// build. So the hunt keeps as much time as the comparisons have taken so far.
func (p *Plan) keptForComparisons(part *progress, needs time.Duration) time.Duration {
	const least, most = 30 * time.Second, 10 * time.Minute
	isFirstTurn := part.today.begun == 0 && (part.name == defaultPart || part.name == searchPart)
	if p.baseline == nil || (isFirstTurn && part.name == defaultPart) {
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
	return max(kept, min(taken, 2*rareAfter*needs, p.Time/3))
}

func (p *Plan) needsComparison(f *trackedFinding) bool {
	return f.wasShownBy(p.server) && !f.isGoneOn(p.server) && f.Accepted == ""
}

// isInNewRow reports whether a finding only gives a further name to a failure that is new for
// certain, and that does no less harm. Its own tries could not change the verdict.
func (p *Plan) isInNewRow(f *trackedFinding) bool {
	if f.isOfProbe() { // each probe tries all of its checks anyway
		return false
	}
	return slices.ContainsFunc(p.failures.all, func(other *trackedFinding) bool {
		standsForIt := other != f && other.Rank >= f.Rank && other.hasCauseOf(f)
		return standsForIt && p.needsComparison(other) && p.evidenceOf(other).isCertainlyNew()
	})
}

// hasCauseOf reports whether two findings have one known bug, or else one place in the server's
// code. Either always puts them into one row.
func (f *trackedFinding) hasCauseOf(other *trackedFinding) bool {
	if f.KnownBug != "" || other.KnownBug != "" {
		return f.KnownBug == other.KnownBug
	}
	return f.Facts.Place != "" && f.Facts.Place == other.Facts.Place
}

// needsTries leaves out the findings for which another is compared.
func (p *Plan) needsTries(f *trackedFinding) bool {
	return p.needsComparison(f) && !p.isInNewRow(f)
}

// wantsRepeat spares the failures that are no worse than the baseline. An old one is repeated only
// once a part that has found it has missed it, as it may be fixed.
func (p *Plan) wantsRepeat(f *trackedFinding) bool {
	if p.baseline == nil || !f.wantsRepeat(p.server) {
		return f.wantsRepeat(p.server)
	}
	if f.wasShownBy(p.server) { // the comparisons repeat it
		return false
	}
	if standing := p.evidenceOf(f).comparison(); standing != huntreport.Old {
		return standing != huntreport.Rare
	}
	return slices.ContainsFunc(f.Parts, func(name string) bool {
		if Part(name) == searchPart {
			return f.absenceOn(p.server).searched
		}
		part := p.part(Part(name))
		return part != nil && part.today.Judged() > part.today.EndedEarly
	})
}

// nextComparison is a try of an unsettled failure that takes no longer than longest. Those that
// seldom repeat come last. Of the others, the cheapest come first, and then the nearest to its end.
func (p *Plan) nextComparison(longest time.Duration) *Task {
	if p.baseline == nil || p.isResting(p.part(comparePart)) {
		return nil
	}
	var chosen *Task
	var best []int
	for _, f := range p.failures.all {
		if !p.needsTries(f) {
			continue
		}
		e := p.evidenceOf(f)
		t := p.tryOf(f, e)
		if t == nil || t.needs > longest {
			continue
		}
		isDecided := e.comparison() != huntreport.Uncompared
		isSeldom := e.runs >= rareAfter && rareAfter*e.shown < e.runs
		order := []int{btoi(isDecided), btoi(isSeldom), costClass(t.needs), -e.clean, -e.shown, -int(f.Rank)}
		if chosen == nil || slices.Compare(order, best) < 0 {
			chosen, best = t, order
		}
	}
	if chosen == nil {
		return p.searchOnBaseline(longest)
	}
	if chosen.Repeat != nil && !hasSteps(chosen.Repeat) {
		chosen.beside = new(p.unsettledBeside(chosen.Repeat))
	}
	return chosen
}

// unsettledBeside are the other failures of a finding's run that await a comparison.
func (p *Plan) unsettledBeside(sought *huntreport.Finding) (others []*huntreport.Finding) {
	for _, f := range p.failures.all {
		isBeside := f.Folder == sought.Folder && f.Key() != sought.Key() && !f.hasSteps()
		if isBeside && p.needsComparison(f) && !p.evidenceOf(f).isSettled() {
			others = append(others, f.sought())
		}
	}
	return others
}

// searchOnBaseline looks for the findings of a search whose steps alone decide nothing. The
// baseline gets as many searches as the hunted build has had, with its quick one.
func (p *Plan) searchOnBaseline(longest time.Duration) *Task {
	isStuck := func(f *trackedFinding) bool {
		e := p.evidenceOf(f)
		hadItsTries := (e.shown == 0 && e.runs >= rareAfter) || f.today.onBaseline.undecided >= mostUndecided
		isOpen := !e.isSettled() && p.needsTries(f)
		return slices.Contains(f.Parts, string(searchPart)) && hadItsTries && isOpen
	}
	search, made := p.part(searchPart), p.builds.baseline.searches
	t := &Task{Part: comparePart, Like: searchPart, OnBaseline: true, Seed: uint64(made) + 1, Length: p.searchLength(search)}
	t.needs = max(t.Length, search.usual)
	canBegin := made <= p.builds.hunted.searches && t.needs <= longest && !p.isCompared(t)
	if !canBegin || !slices.ContainsFunc(p.failures.all, isStuck) {
		return nil
	}
	return t
}

// tryOf is a failure's next try; nil if none is due. The baseline comes first, as one sighting
// there settles it. After that, both builds keep step.
func (p *Plan) tryOf(f *trackedFinding, e baselineEvidence) *Task {
	canRepeat := f.isOfProbe() || f.Folder != ""
	cannotBeProbed := f.isOfProbe() && e.clean == 0 && f.today.onBaseline.tries > 0
	if e.isSettled() || !canRepeat || cannotBeProbed {
		return nil
	}
	limit := p.mostTriesOf(f, e)
	var due []*Task
	add := func(today comparisonsToday, onBaseline bool) {
		hasTriesLeft := today.tries-today.undecided-today.hidden < limit && today.undecided < mostUndecided && today.hidden < mostHidden
		if t := p.taskOfTry(f, onBaseline); hasTriesLeft && !p.isCompared(t) {
			due = append(due, t)
		}
	}
	isBehind := e.mayBeSporadic() && e.scheduledHere < e.scheduledOnBaseline
	if e.runs < e.clean || (e.clean == 0 && e.mayBeRare()) || isBehind {
		add(f.today.here, false)
	}
	lead := 1
	if f.hasSteps() && e.shown == e.runs { // steps that pass are quick, and those that fail wait for a deadline
		lead = 2 * rareAfter
	}
	if e.clean <= e.runs+lead {
		add(f.today.onBaseline, true)
	}
	if e.clean > 0 && e.runs == e.clean {
		add(f.today.here, false)
	}
	return cmp.Or(due...)
}

// mostTriesOf gives a failure that has never repeated few tries. A grave one gets up to a twelfth
// of the hunt's time on each build, as it cannot count as rare.
func (p *Plan) mostTriesOf(f *trackedFinding, e baselineEvidence) int {
	switch {
	case e.shown > 0, e.runs == 0:
		return mostTries
	case !e.isGrave():
		return rareAfter
	}
	affordable := int(p.Time / 12 / max(f.repeatTakes, quickSearch))
	return min(max(affordable, rareAfter), mostTries)
}

func (p *Plan) taskOfTry(f *trackedFinding, onBaseline bool) *Task {
	t := &Task{Part: comparePart, Like: repeatPart, OnBaseline: onBaseline, Repeat: f.sought(), needs: f.repeatTakes}
	if f.isOfProbe() {
		t.Like, t.Repeat = probePart, nil
		t.Seed, t.needs = 1, p.part(probePart).usual
	}
	return t
}

// isCompared reports whether a run under way serves a try's purpose. One probe, or one run under
// faults, shows all of its failures.
func (p *Plan) isCompared(try *Task) bool {
	return slices.ContainsFunc(p.underWay, func(t *Task) bool {
		if t.Part != comparePart || t.OnBaseline != try.OnBaseline {
			return false
		}
		if t.Repeat == nil || try.Repeat == nil {
			isUnderFaults := try.Repeat != nil && !hasSteps(try.Repeat)
			return t.Like == try.Like || (t.Like == defaultPart && isUnderFaults)
		}
		return t.Repeat.Key() == try.Repeat.Key() || (!hasSteps(try.Repeat) && t.Repeat.Folder == try.Repeat.Folder)
	})
}
