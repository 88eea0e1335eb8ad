package hunt

import (
	"slices"
	"time"

	"soak/history/failure"
	"soak/results/huntreport"
	"soak/results/listing"
	"soak/results/observe"
	"soak/results/track"
)

// A busy machine may explain a stall, and the hunt's own second run makes the machine busy. So
// this file keeps such a run's stalls in the list, until the run has been repeated alone.

const (
	// longestDrain bounds how long a repeat waits for the runs under way, while no other begins.
	longestDrain = 6 * time.Minute
	// mostPending bounds a part's runs with one stall that await a repeat. On a machine that is
	// always busy, hunts would otherwise do nothing else.
	mostPending = 3
)

// stalledRun is a run with stalls that a busy machine may explain.
type stalledRun struct {
	task  Task
	run   failure.Observation
	found []failure.Finding // its stalls, and those of its repeats
	// isCleanElsewhere says that its repeat on another build was clean. That clears all but its own.
	isCleanElsewhere bool
	// staysUndecided says that its repeat alone has not decided it either.
	staysUndecided bool

	whyAgain           string // its repeat in this hunt has not decided it
	wasTriedOnBaseline bool   // in this hunt
}

// stallsWorthARepeat are the stalls of a run that the list keeps. It needs none that is a failure
// already, or that enough other runs await a repeat for.
func (p *Plan) stallsWorthARepeat(t *Task, o *Outcome) []failure.Finding {
	if !t.looksForNews() || t.surveys() { // their own failures stay open, or they need no verdict
		return nil
	}
	return slices.DeleteFunc(slices.Clone(o.Stalls), func(stall failure.Finding) bool {
		isFailure := p.isFailureAlready(&stall) || hasName(o.Findings, stall.Name)
		hasEnoughRuns := !t.Alone && p.runsWithOpenStall(t.Part, stall.Name) >= mostPending
		return isFailure || hasEnoughRuns
	})
}

// runsWithOpenStall counts a part's runs that await a repeat for a stall of this name.
func (p *Plan) runsWithOpenStall(part Part, name failure.Name) (count int) {
	for _, run := range p.stalls {
		hasIt := slices.ContainsFunc(p.openStalls(run), func(f huntreport.Finding) bool { return f.Name == name })
		count += btoi(run.task.Part == part && hasIt)
	}
	return count
}

func hasName(findings []failure.Finding, name failure.Name) bool {
	return slices.ContainsFunc(findings, func(f failure.Finding) bool { return f.Name == name })
}

// isFailureAlready reports whether a stall needs no repeat, as the hunted build has shown the same
// as a failure that is neither accepted nor rare.
func (p *Plan) isFailureAlready(stall *failure.Finding) bool {
	return slices.ContainsFunc(p.failures(), func(f *trackedFailure) bool {
		shown := f.Sought
		if p.baseline == nil { // no stall names a known bug, and the hunt fails for one anyway
			shown.KnownBug = ""
		}
		counts := f.isOnHuntedBuild() && f.standing.Accepted == "" && f.standing.Comparison != track.Rare
		return counts && observe.IsSameStall(&shown, stall)
	})
}

func (t *Task) repeats(run *stalledRun) bool {
	return t.Alone && t.Part == run.task.Part && t.Seed == run.task.Seed
}

func (t *Task) repeatsOnBaseline(run *stalledRun) bool {
	return t.Alone && t.Like == run.task.Part && t.Seed == run.task.Seed
}

// rememberStalls notes the stalls of a run. If the run has repeated a stalled one alone, it settles
// that instead. It returns the folders that may no longer be needed.
func (m *memory) rememberStalls(t *Task, o *Outcome) (spare []string) {
	if at := slices.IndexFunc(m.stalls, t.repeats); at >= 0 {
		return m.settle(m.stalls[at], o)
	}
	if len(o.Stalls) > 0 {
		m.stalls = append(m.stalls, &stalledRun{task: *t, run: o.Observation, found: slices.Clone(o.Stalls)})
	}
	return nil
}

// settle takes the repeat of a stalled run on an idle machine. Only one that was judged in full,
// and had no stall, clears it. It returns the folders that may no longer be needed.
func (m *memory) settle(stalled *stalledRun, repeat *Outcome) (spare []string) {
	isJudgedInFull := repeat.Clean || (repeat.Verdict == listing.Violated && len(repeat.Gaps) == 0)
	switch {
	case len(repeat.Stalls) > 0:
		stalled.stallsAgain(repeat.Stalls)
		return []string{repeat.Folder}
	case !isJudgedInFull:
		stalled.staysUndecided, stalled.whyAgain = true, "its repeat alone had no verdict"
		return nil
	case repeat.Build != stalled.run.Build:
		stalled.isCleanElsewhere = true
	default:
		m.stalls = slices.DeleteFunc(m.stalls, func(run *stalledRun) bool { return run == stalled })
	}
	return stalled.folders()
}

// stallsAgain notes that the run has stalled on an idle machine too.
func (r *stalledRun) stallsAgain(stalls []failure.Finding) {
	r.staysUndecided = true
	r.whyAgain = "it was undecided alone too; stop other work on the machine, or use more cores"
	for _, stall := range stalls {
		if !hasName(r.found, stall.Name) {
			r.found = append(r.found, stall)
		}
	}
}

func (r *stalledRun) folders() (names []string) {
	for _, stall := range r.found {
		names = append(names, stall.Folder)
	}
	return names
}

// openStalls are those of a run that the hunted server has neither shown nor been cleared of.
func (p *Plan) openStalls(run *stalledRun) (open []huntreport.Finding) {
	isCleared := run.isCleanElsewhere && run.run.Build != p.series.Build
	if isCleared || run.run.Settings != p.series.Settings {
		return nil
	}
	for _, stall := range run.found {
		if p.isFailureAlready(&stall) {
			continue
		}
		f := huntreport.Finding{Finding: stall, Parts: []string{string(run.task.Part)}}
		f.Presence = track.Stall
		if !p.hasFolder(f.Folder) {
			f.Folder = ""
		}
		f.Accepted = p.whoAccepts(&track.Sighting{Finding: stall, Run: &track.Entry{Observation: run.run}})
		f.Evidence = p.whyStallIsOld(run, &stall)
		switch {
		case f.Evidence != "":
			f.Comparison = track.Old
		case run.whyAgain != "":
			f.Progress = run.whyAgain + "; " + forgetHint(f.Name)
		default:
			f.Progress = "the next hunt repeats its run alone, if it has the time; " + forgetHint(f.Name)
		}
		open = append(open, f)
	}
	return open
}

// whyStallIsOld says why a stall would be no regression even if it were a failure; "" if it might
// be one. A failure of the baseline makes it old. A stall of the baseline does so only once a
// repeat alone has stalled too, as a busy machine may explain both.
func (p *Plan) whyStallIsOld(run *stalledRun, stall *failure.Finding) (why string) {
	isSame := func(found failure.Finding) bool { return observe.IsSameStall(&found, stall) }
	for _, e := range p.ofBaseline() {
		if slices.ContainsFunc(e.Findings, isSame) {
			return "it is undecided on this build, and the baseline has shown it"
		}
		if run.staysUndecided && slices.ContainsFunc(e.Stalls, isSame) {
			why = "it is undecided on both builds"
		}
	}
	return why
}

// nextAlone is the repeat of a stalled run; nil if none is due, or would end in time.
func (p *Plan) nextAlone() *Task {
	var drain time.Duration
	for _, t := range p.underWay {
		drain = max(drain, t.began.Add(t.needs).Sub(p.now()))
	}
	if drain > longestDrain {
		return nil
	}
	for _, run := range p.stalls {
		t, kept := p.repeatOfStalled(run)
		isTaken := slices.ContainsFunc(p.underWay, func(t *Task) bool { return t.repeats(run) || t.repeatsOnBaseline(run) })
		if t != nil && !isTaken && drain+t.needs+kept <= p.timeLeft() {
			return t
		}
	}
	return nil
}

// repeatOfStalled is the next run for a stalled one: first its repeat alone, and if that decides
// nothing, the same on the baseline. It is nil if neither is due. kept is the time that must be
// left afterwards, to compare what it finds.
func (p *Plan) repeatOfStalled(run *stalledRun) (t *Task, kept time.Duration) {
	isOpen := slices.ContainsFunc(p.openStalls(run), func(f huntreport.Finding) bool { return f.Verdict() != listing.Holds })
	t = run.repeat()
	switch {
	case !isOpen:
		return nil, 0
	case run.whyAgain == "": // this hunt has not repeated it yet
		return t, p.keptForComparisons(p.part(t.Part), t.needs)
	case p.baseline == nil || run.wasTriedOnBaseline:
		return nil, 0
	}
	t.Part, t.Like, t.OnBaseline = comparePart, t.Part, true
	return t, 0
}

// repeat gives a search a minute more, to confirm what it has met at its end.
func (r *stalledRun) repeat() *Task {
	t := r.task
	t.Alone, t.Anew = true, false
	t.needs = r.run.Took
	if t.Part == searchPart {
		t.Length += time.Minute
		t.needs += time.Minute
	}
	return &t
}
