package hunt

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/checkers"
	"soak/results/huntreport"
)

// How many clean repeats show that a failure is gone.
const (
	cleanProbes = 1
	cleanSteps  = 2 // the search or a trial has repeated them before it reported the failure
	cleanRuns   = 3
	// cleanOnSameBuild is for a build that has shown the failure. Its digest may have missed a fix.
	cleanOnSameBuild = 20
	// mostUndecided bounds one hunt's repeats of a failure that say nothing.
	mostUndecided = 2
)

// trackedFinding is one finding over all hunts.
type trackedFinding struct {
	huntreport.Finding        // its Status is set when a result is made
	build              string // that showed it last
	absence

	today sightingsToday
}

// absence is the evidence against a finding since it was last seen.
type absence struct {
	clean    int  // repeats on other builds
	missed   int  // clean repeats on the same build, which show that it is rare
	searched bool // a whole search on another build has missed it
	isGone   bool
}

// sightingsToday are those of a finding in one hunt.
type sightingsToday struct {
	isNew, isBack, went bool
	repeats, undecided  int
	whyUndecided        string
}

func (f *trackedFinding) isOfProbe() bool { return strings.HasPrefix(f.ID, probePrefix) }

// hasSteps reports whether a few requests or settings repeat the finding.
func (f *trackedFinding) hasSteps() bool { return f.Checker == checkers.Sequences }

// cleanNeeded is how many repeats on other builds must miss the finding.
func (f *trackedFinding) cleanNeeded() int {
	switch {
	case f.isOfProbe():
		return cleanProbes + f.missed
	case f.hasSteps():
		return cleanSteps + f.missed
	}
	return cleanRuns + f.missed
}

// countClean takes a repeat that did not show the finding.
func (f *trackedFinding) countClean(build string) {
	if f.isGone || f.Runs > 0 {
		return
	}
	if build == f.build {
		f.missed++
	} else {
		f.clean++
	}
	f.decide()
}

// awaitsSearch reports whether clean repeats are not enough yet. The steps of a finding may show it
// only beside the other sequences of a search.
func (f *trackedFinding) awaitsSearch() bool {
	return slices.Contains(f.Parts, string(searchPart)) && !f.searched
}

func (f *trackedFinding) decide() {
	isFixed := f.clean >= f.cleanNeeded() && !f.awaitsSearch()
	if !f.isGone && (isFixed || f.missed >= cleanOnSameBuild) {
		f.isGone, f.today.went = true, true
	}
}

// wantsRepeat reports whether this hunt should look for the finding once more. On the build that
// showed it, that is worth only one run, and none for a known bug.
func (f *trackedFinding) wantsRepeat(build string) bool {
	isSettled := f.isGone || f.Runs > 0
	canRepeat := f.Folder != "" && f.today.undecided < mostUndecided
	if isSettled || !canRepeat {
		return false
	}
	if build == f.build {
		return f.today.repeats == 0 && f.KnownBug == ""
	}
	return f.clean < f.cleanNeeded()
}

// reported is the finding as a hunt of a build lists it. One that went in an earlier hunt is not.
func (f *trackedFinding) reported(build string) (_ huntreport.Finding, isListed bool) {
	found := f.Finding
	switch {
	case f.isGone:
		found.Status = huntreport.Gone
		return found, f.today.went
	case f.today.isNew:
		found.Status = huntreport.New
	case f.today.isBack:
		found.Status = huntreport.Back
	case f.Runs > 0:
		found.Status = huntreport.Open
	case build == f.build:
		found.Status = huntreport.Open
		found.Progress = "not seen in this hunt, but the build is the same"
	default:
		found.Status = huntreport.Unsure
		found.Progress = fmt.Sprintf("%d of %d clean repeats", f.clean, f.cleanNeeded())
		if f.awaitsSearch() {
			found.Progress += ", and no whole search yet"
		}
		if why := f.today.whyUndecided; why != "" {
			found.Progress += "; " + why
		}
	}
	return found, true
}

// failureBook has all findings of a folder's hunts.
type failureBook struct {
	all   []*trackedFinding // in the order in which they were first seen
	byKey map[string]*trackedFinding
}

func (b *failureBook) beginHunt() {
	for _, f := range b.all {
		f.Runs, f.today = 0, sightingsToday{}
	}
}

// isNews reports whether a finding is unknown, was gone, or is no longer accepted.
func (b *failureBook) isNews(found *huntreport.Finding) bool {
	known := b.byKey[found.Key()]
	return known == nil || known.isGone || known.Accepted != "" && found.Accepted == "" ||
		known.Folder == "" && found.Folder != ""
}

// take counts the findings and the clean repeats of a run. It returns how many are new.
func (b *failureBook) take(t *Task, o *Outcome, huntBegan time.Time) (fresh int) {
	for _, found := range o.Findings {
		fresh += btoi(b.see(found, t.Part, o, huntBegan))
	}
	isWholeSearch := t.Part == searchPart && !t.Quick && o.isJudged() && !o.Blocked && !o.CutShort
	for _, f := range b.all {
		if isWholeSearch && o.Build != f.build {
			f.searched = true
			f.decide()
		}
		if f.isOfProbe() && slices.Contains(o.Working, strings.TrimPrefix(f.ID, probePrefix)) {
			f.countClean(o.Build)
		}
	}
	if t.Repeat == nil || b.byKey[t.Repeat.Key()] == nil || o.Verdict == Interrupted {
		return fresh
	}
	sought := b.byKey[t.Repeat.Key()]
	sought.today.repeats++
	if o.Clean {
		sought.countClean(o.Build)
	} else if sought.Runs == 0 {
		sought.today.undecided++
		sought.today.whyUndecided = o.Why
	}
	return fresh
}

// see counts one finding. It keeps the first example of a failure, as somebody may have shrunk it.
func (b *failureBook) see(found huntreport.Finding, part Part, o *Outcome, huntBegan time.Time) (isFresh bool) {
	f := b.byKey[found.Key()]
	isFresh = f == nil || f.isGone
	if f == nil {
		f = &trackedFinding{today: sightingsToday{isNew: true}}
		f.FirstSeen = huntBegan
		b.all = append(b.all, f)
		b.byKey[found.Key()] = f
	}
	if isFresh || slices.Contains(o.Examples, found.Key()) {
		f.ID, f.KnownBug, f.Harm, f.Sentence, f.Marks = found.ID, found.KnownBug, found.Harm, found.Sentence, found.Marks
		f.Checker, f.Folder, f.Accepted = found.Checker, found.Folder, found.Accepted
	}
	if f.Runs == 0 && f.isOfProbe() { // it has no folder that Plan.acceptOld could read
		f.Accepted = found.Accepted
	}
	f.today.isBack = f.today.isBack || f.isGone && !f.today.went
	f.absence = absence{}
	f.build = o.Build
	f.today.went = false
	f.Runs++
	if !slices.Contains(f.Parts, string(part)) && (part != repeatPart || f.Parts == nil) {
		f.Parts = append(f.Parts, string(part))
	}
	return isFresh
}
