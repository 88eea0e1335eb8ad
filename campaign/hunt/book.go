package hunt

import (
	"slices"
	"time"

	"soak/history/failure"
	"soak/results/huntreport"
)

// failureBook has all findings of a folder's hunts.
type failureBook struct {
	all   []*trackedFinding // in the order in which they were first seen
	byKey map[string]*trackedFinding
	// dropped are the folders of the examples beyond mostExamples. The Plan removes them.
	dropped []string
}

func (b *failureBook) beginHunt(s testedServer) {
	for _, f := range b.all {
		f.Runs, f.today = 0, sightingsToday{}
		f.reopenOn(s)
	}
}

// isNews reports whether a run is worth keeping for a finding.
func (b *failureBook) isNews(found *huntreport.Finding, t *Task, s testedServer) bool {
	known := b.byKey[found.Key()]
	return known == nil || known.wantsExample(&keptRun{*found, s, t.kind() == repeatPart})
}

// keeps reports whether a folder is an example of any finding.
func (b *failureBook) keeps(folder string) bool {
	isIt := func(run keptRun) bool { return run.found.Folder == folder }
	return slices.ContainsFunc(b.all, func(f *trackedFinding) bool { return slices.ContainsFunc(f.examples, isIt) })
}

// take counts the findings and the clean repeats of a run. It returns the new findings.
func (b *failureBook) take(t *Task, o *Outcome, huntBegan time.Time) (fresh []huntreport.Finding) {
	server := o.server()
	for _, f := range b.all {
		f.reopenOn(server) // a hunt in pods learns its build only now
	}
	for _, found := range o.Findings {
		if b.see(found, t.kind(), o, huntBegan) {
			fresh = append(fresh, found)
		}
	}
	isWholeSearch := t.Part == searchPart && !t.Quick && o.isJudged() && !o.Blocked && !o.CutShort
	for _, f := range b.all {
		if isWholeSearch && !f.wasShownBy(server) {
			f.absenceOn(server).searched = true
			f.decide(server)
		}
		if f.isOfProbe() && slices.Contains(o.Working, f.check()) {
			f.countClean(server)
		}
	}
	if t.Part == repeatPart && t.Repeat != nil && b.byKey[t.Repeat.Key()] != nil {
		b.byKey[t.Repeat.Key()].takeRepeat(o)
	}
	return fresh
}

func (f *trackedFinding) takeRepeat(o *Outcome) {
	if o.Verdict == Refused {
		return
	}
	if o.Verdict == Interrupted {
		f.repeatTakes = max(f.repeatTakes, o.Took)
		f.today.undecided = mostUndecided
		f.today.whyUndecided = "its repeat was cut short after " + huntreport.Length(o.Took.Seconds()) + ", so it needs more --time"
		return
	}
	f.repeatTakes = o.Took
	f.today.repeats++
	if o.Clean {
		f.countClean(o.server())
	} else if f.Runs == 0 {
		f.today.undecided++
		f.today.whyUndecided = o.Why
	}
}

// see counts one finding.
func (b *failureBook) see(found huntreport.Finding, part Part, o *Outcome, huntBegan time.Time) (isFresh bool) {
	server := o.server()
	f := b.entryOf(&found, huntBegan)
	isFresh = f.isGoneOn(server) // so is one that no build has shown
	switch {
	case slices.Contains(o.Examples, found.Key()) && found.Folder != "":
		b.dropped = append(b.dropped, f.addExample(keptRun{found, server, part == repeatPart}))
		f.chooseExample(server)
		f.repeatTakes = estimateRepeat(f, part, o.Took)
	case isFresh || f.isOfProbe(): // it has no folder
		f.describe(found)
	}
	evidence := f.absenceOn(server)
	if isFresh && !f.today.isNew {
		f.today.isNew = f.isOnlyElsewhere(server)
		f.today.isBack = !f.today.went
	}
	*evidence = absence{wasShown: true}
	f.missesByBuild[server.build] = 0
	f.today.went = false
	f.Runs++
	if !slices.Contains(f.Parts, string(part)) && (part != repeatPart || f.Parts == nil) {
		f.Parts = append(f.Parts, string(part))
	}
	return isFresh
}

// entryOf finds or adds the entry of a finding. An older release may have stored it without
// knowing the bug that it shows; only the name of a few steps is exact enough to tell.
func (b *failureBook) entryOf(found *huntreport.Finding, huntBegan time.Time) *trackedFinding {
	if f := b.byKey[found.Key()]; f != nil {
		return f
	}
	unnamed := huntreport.Finding{ID: found.ID}
	f := b.byKey[unnamed.Key()]
	if f != nil && f.hasSteps() && f.Rank == 0 && found.Rank != 0 {
		delete(b.byKey, unnamed.Key())
		for i := range f.examples {
			f.examples[i].found.KnownBug = found.KnownBug
		}
	} else {
		f = &trackedFinding{missesByBuild: map[string]int{}, bySettings: map[string]*absence{}, today: sightingsToday{isNew: true}}
		f.FirstSeen = huntBegan
		b.all = append(b.all, f)
	}
	b.byKey[found.Key()] = f
	return f
}

// estimateRepeat orders the repeats until one was measured. Steps are quicker than the run that
// found them, unless they wait for a deadline.
func estimateRepeat(f *trackedFinding, part Part, runTook time.Duration) time.Duration {
	if !f.hasSteps() {
		return runTook
	}
	estimate := time.Minute
	if part == searchPart {
		estimate = quickSearch
	}
	if slices.Contains([]failure.Rank{failure.Slow, failure.Hang, failure.Stop}, f.Rank) {
		estimate *= 2
	}
	return estimate
}

// forget removes the findings with these keys. Their runs stay, as they are evidence.
func (b *failureBook) forget(keys []string) {
	for _, key := range keys {
		delete(b.byKey, key)
	}
	b.all = slices.DeleteFunc(b.all, func(f *trackedFinding) bool { return slices.Contains(keys, f.Key()) })
}
