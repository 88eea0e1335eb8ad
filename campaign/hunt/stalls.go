package hunt

import (
	"cmp"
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
	seen  failure.Observation // what the run has shown, on which build and with which settings
	found []failure.Finding   // its stalls, and those of its repeats
	// isCleanElsewhere says that its repeat on another build was clean. That clears every build
	// except the one that has stalled.
	isCleanElsewhere bool
	// staysUndecided says that its repeat alone has not decided it either.
	staysUndecided bool
	foundAlone     []failure.Finding // the stalls of its repeats

	whyUndecided       string // why its repeat in this hunt has not decided it; "" if it had none
	wasTriedOnBaseline bool   // in this hunt
}

// stallsWorthARepeat picks the stalls of a run that call for repeating it alone, on an idle
// machine. It leaves out those that are confirmed failures already, and those for which enough
// other runs await a repeat.
func (p *Plan) stallsWorthARepeat(t *Task, o *Outcome) []failure.Finding {
	// A repeat or comparison that stalls leaves its own failure open, and a survey needs no verdict.
	if !t.looksForNews() || t.surveys() {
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
// as a failure that is neither accepted nor set aside.
func (p *Plan) isFailureAlready(stall *failure.Finding) bool {
	return slices.ContainsFunc(p.failures(), func(f *trackedFailure) bool {
		shown := f.Sought
		// A stall never names a known bug. Without a baseline a known bug fails the hunt too, so
		// the match may ignore it.
		if p.baseline == nil {
			shown.KnownBug = ""
		}
		counts := f.isOnHuntedBuild() && f.standing.Accepted == "" && f.standing.Comparison != track.SetAside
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
		m.stalls = append(m.stalls, &stalledRun{task: *t, seen: o.Observation, found: slices.Clone(o.Stalls)})
	}
	return nil
}

// settle updates a stalled run with the outcome of its repeat on an idle machine. Only a repeat
// that was judged in full, and had no stall, clears it. It returns the folders that may no longer
// be needed.
func (m *memory) settle(stalled *stalledRun, repeat *Outcome) (spare []string) {
	isJudgedInFull := repeat.Clean || (repeat.Verdict == listing.Violated && len(repeat.Gaps) == 0)
	switch {
	case len(repeat.Stalls) > 0:
		stalled.stallsAgain(repeat.Stalls)
		return []string{repeat.Folder}
	case !isJudgedInFull:
		stalled.staysUndecided, stalled.whyUndecided = true, "its repeat alone had no verdict"
		return nil
	case repeat.Build != stalled.seen.Build: // the build that has stalled is not cleared
		stalled.isCleanElsewhere = true
	default:
		m.stalls = slices.DeleteFunc(m.stalls, func(run *stalledRun) bool { return run == stalled })
	}
	return stalled.folders()
}

// stallsAgain notes that the run has stalled on an idle machine too.
func (r *stalledRun) stallsAgain(stalls []failure.Finding) {
	r.staysUndecided = true
	r.foundAlone = append(r.foundAlone, stalls...)
	r.whyUndecided = "it was undecided alone too; if the machine was busy, stop other work on it, or use more cores"
	for _, stall := range stalls {
		if !hasName(r.found, stall.Name) {
			r.found = append(r.found, stall)
		}
	}
}

func (r *stalledRun) worstRank() (worst failure.Rank) {
	for _, stall := range r.found {
		worst = max(worst, stall.Rank)
	}
	return worst
}

func (r *stalledRun) folders() (names []string) {
	for _, stall := range r.found {
		names = append(names, stall.Folder)
	}
	return names
}

// openStalls lists the stalls of a run that are not yet confirmed as a failure, nor cleared. A run
// with other settings than this hunt's has none.
func (p *Plan) openStalls(run *stalledRun) (open []huntreport.Finding) {
	isCleared := run.isCleanElsewhere && run.seen.Build != p.series.Build
	if isCleared || run.seen.Settings != p.series.Settings {
		return nil
	}
	for _, stall := range run.found {
		if !p.isFailureAlready(&stall) {
			open = append(open, p.listedStall(run, stall))
		}
	}
	return open
}

// listedStall describes an open stall for the hunt's result. It says why the stall is no
// regression, or else what happens to it next.
func (p *Plan) listedStall(run *stalledRun, stall failure.Finding) huntreport.Finding {
	f := huntreport.Finding{Finding: stall, Parts: []string{string(run.task.Part)}}
	f.Presence = track.Stall
	if !p.hasFolder(f.Folder) {
		f.Folder = ""
	}
	f.Accepted = p.whoAccepts(&track.Sighting{Finding: stall, Run: &track.Entry{Observation: run.seen}})
	switch whyOld := p.whyStallIsOld(run, &stall); {
	case whyOld != "":
		f.Comparison, f.Evidence = track.Old, whyOld
	case run.whyUndecided != "":
		f.Progress = run.whyUndecided + "; " + forgetHint(f.Name)
	default:
		f.Progress = "the next hunt repeats its run alone, if it has the time; " + forgetHint(f.Name)
	}
	return f
}

// whyStallIsOld says why a stall would be no regression even if it were a failure; "" if it might
// be one. A failure of the baseline makes it old. A stall of the baseline does so only once
// a run of that part has stalled alone too, as a busy machine may explain both.
func (p *Plan) whyStallIsOld(run *stalledRun, stall *failure.Finding) (why string) {
	isSame := func(found failure.Finding) bool { return observe.IsSameStall(&found, stall) }
	wasUndecidedAlone := run.staysUndecided || slices.ContainsFunc(p.stalls, func(other *stalledRun) bool {
		hasSameServer := other.seen.Build == run.seen.Build && other.seen.Settings == run.seen.Settings
		return hasSameServer && other.task.Part == run.task.Part && slices.ContainsFunc(other.foundAlone, isSame)
	})
	for _, e := range p.ofBaseline() {
		if slices.ContainsFunc(e.Findings, isSame) {
			return "it is undecided on this build, and the baseline has shown it"
		}
		if wasUndecidedAlone && slices.ContainsFunc(e.Stalls, isSame) {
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
	worstFirst := func(a, b *stalledRun) int { return cmp.Compare(b.worstRank(), a.worstRank()) }
	for _, run := range slices.SortedStableFunc(slices.Values(p.stalls), worstFirst) {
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
	affectsVerdict := slices.ContainsFunc(p.openStalls(run), func(f huntreport.Finding) bool { return f.Verdict() != listing.Holds })
	t = run.repeat()
	switch {
	case !affectsVerdict:
		return nil, 0
	case run.whyUndecided == "": // this hunt has not repeated it yet
		return t, p.keptForComparisons(p.part(t.Part), t.needs)
	case p.baseline == nil || run.wasTriedOnBaseline || p.isResting(p.part(comparePart)):
		return nil, 0
	}
	t.Like = t.Part // it is the same kind of run, but counts among the comparisons
	t.Part, t.OnBaseline = comparePart, true
	return t, 0
}

// repeat returns the task that makes the stalled run again, with no other run beside it. A search
// gets a minute more, to confirm what it has met at its end.
func (r *stalledRun) repeat() *Task {
	t := r.task
	t.Alone = true
	t.Anew = false // a repeat must not restart its part's plan
	t.needs = r.seen.Took
	if t.Part == searchPart {
		t.Length += time.Minute
		t.needs += time.Minute
	}
	return &t
}
