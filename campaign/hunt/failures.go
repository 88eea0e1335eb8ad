package hunt

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/checkers"
	"soak/results/huntreport"
)

// This file follows one finding over all hunts. The package's doc states the invariants.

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

// testedServer is what a run has tested. Two with the same build also have the same settings.
type testedServer struct {
	build    string
	settings string // "" in the journals of older releases
}

// trackedFinding is one finding over all hunts.
type trackedFinding struct {
	huntreport.Finding // its Status is set when a result is made

	// missesByBuild has each build that has shown it, with the clean repeats there since then.
	missesByBuild map[string]int
	bySettings    map[string]*absence
	examples      []keptRun     // the oldest first
	repeatTakes   time.Duration // measured, or else estimated
	tries         comparedTries
	schedule      string // of the run in its folder; see Plan.scheduleOf

	today sightingsToday
}

// absence is the evidence against a finding with one set of settings, since it was last seen there.
type absence struct {
	wasShown bool // with these settings
	clean    int  // repeats on builds that have never shown it
	missed   int  // clean repeats on those that have, which show that it is rare
	searched bool // a whole search on another build has missed it
	isGone   bool
}

// sightingsToday are those of a finding in one hunt.
type sightingsToday struct {
	isNew, isBack, went bool
	repeats, undecided  int
	whyUndecided        string
	here, onBaseline    comparisonsToday
}

func (f *trackedFinding) isOfProbe() bool { return strings.HasPrefix(f.ID, probePrefix) }

// check is the name of the probe's.
func (f *trackedFinding) check() string { return strings.TrimPrefix(f.ID, probePrefix) }

// hasSteps reports whether a few requests or settings repeat a finding.
func hasSteps(f *huntreport.Finding) bool { return f.Checker == checkers.Sequences }

func (f *trackedFinding) hasSteps() bool { return hasSteps(&f.Finding) }

func (f *trackedFinding) wasShownBy(s testedServer) bool {
	_, wasShown := f.missesByBuild[s.build]
	return wasShown
}

// absenceOn returns the evidence for a server's settings, and creates it if there is none yet.
func (f *trackedFinding) absenceOn(s testedServer) *absence {
	if f.bySettings[s.settings] == nil {
		f.bySettings[s.settings] = &absence{}
	}
	return f.bySettings[s.settings]
}

// isGoneOn reports whether repeats have cleared the finding with a server's settings, or with all
// settings that have shown it.
func (f *trackedFinding) isGoneOn(s testedServer) bool {
	if f.absenceOn(s).isGone {
		return true
	}
	for _, evidence := range f.bySettings {
		if evidence.wasShown && !evidence.isGone {
			return false
		}
	}
	return true
}

// isOnlyElsewhere reports whether the finding is still open with other settings, and these have
// never shown it. Unknown settings may be these.
func (f *trackedFinding) isOnlyElsewhere(s testedServer) bool {
	for settings, evidence := range f.bySettings {
		if settings != "" && evidence.wasShown && !evidence.isGone {
			return !f.absenceOn(s).wasShown
		}
	}
	return false
}

// reopenOn drops the clean repeats of other builds when a build that has failed is hunted again.
// The next build may descend from that one.
func (f *trackedFinding) reopenOn(s testedServer) {
	if f.wasShownBy(s) {
		evidence := f.absenceOn(s)
		*evidence = absence{wasShown: true, missed: evidence.missed}
	}
}

// cleanNeeded is how many repeats on other builds must miss the finding.
func (f *trackedFinding) cleanNeeded(s testedServer) int {
	missed := f.absenceOn(s).missed
	switch {
	case f.isOfProbe():
		return cleanProbes + missed
	case f.hasSteps():
		return cleanSteps + missed
	}
	return cleanRuns + missed
}

// countClean takes a repeat that did not show the finding.
func (f *trackedFinding) countClean(s testedServer) {
	if f.isGoneOn(s) || f.Runs > 0 {
		return
	}
	evidence := f.absenceOn(s)
	if !f.wasShownBy(s) {
		evidence.clean++
		f.decide(s)
		return
	}
	evidence.missed++
	f.missesByBuild[s.build]++
	if f.missesByBuild[s.build] >= cleanOnSameBuild {
		delete(f.missesByBuild, s.build)
		evidence.isGone, f.today.went = true, true
	}
}

// awaitsSearch reports whether clean repeats are not enough yet. The steps of a finding may show it
// only beside the other sequences of a search.
func (f *trackedFinding) awaitsSearch(s testedServer) bool {
	return slices.Contains(f.Parts, string(searchPart)) && !f.absenceOn(s).searched
}

func (f *trackedFinding) decide(s testedServer) {
	evidence := f.absenceOn(s)
	if !evidence.isGone && evidence.clean >= f.cleanNeeded(s) && !f.awaitsSearch(s) {
		evidence.isGone, f.today.went = true, true
	}
}

// wantsRepeat reports whether this hunt should look for the finding once more. On a build that
// showed it, that is worth only one run, and none for a known bug.
func (f *trackedFinding) wantsRepeat(s testedServer) bool {
	isSettled := f.isGoneOn(s) || f.Runs > 0
	canRepeat := f.Folder != "" && f.today.undecided < mostUndecided
	if isSettled || !canRepeat {
		return false
	}
	if f.wasShownBy(s) {
		return f.today.repeats == 0 && f.KnownBug == ""
	}
	return f.absenceOn(s).clean < f.cleanNeeded(s)
}

// reported is the finding as a hunt on a server lists it. One that went in an earlier hunt is not.
func (f *trackedFinding) reported(s testedServer) (_ huntreport.Finding, isListed bool) {
	found := f.Finding
	switch {
	case f.isGoneOn(s) && f.isOnlyElsewhere(s):
		found.Status = huntreport.Elsewhere
		found.Progress = "its repeats are clean with these settings, which says nothing about a fix"
	case f.isGoneOn(s):
		found.Status = huntreport.Gone
		return found, f.today.went
	case f.today.isNew:
		found.Status = huntreport.New
	case f.today.isBack:
		found.Status = huntreport.Back
	case f.Runs > 0:
		found.Status = huntreport.Open
	case f.wasShownBy(s):
		found.Status = huntreport.Open
		found.Progress = "not seen in this hunt, but this build has shown it"
	default:
		found.Status = huntreport.Unsure
		found.Clean = f.absenceOn(s).clean
		found.Progress = f.progressWords(s)
	}
	return found, true
}

// progressWords say how far the repeats are, or why they get no further.
func (f *trackedFinding) progressWords(s testedServer) string {
	clean := f.absenceOn(s).clean
	counted := fmt.Sprintf("%d of %d clean repeats", clean, f.cleanNeeded(s))
	lacksRepeats := clean < f.cleanNeeded(s)
	switch {
	case f.isOfProbe() && clean == 0:
		return "undecided; the probe could not make this check; " + forgetHint(&f.Finding)
	case f.isOfProbe():
		return counted
	case f.Folder == "" && lacksRepeats:
		return "cannot be repeated; its run's folder is gone; " + forgetHint(&f.Finding)
	case f.today.undecided > 0:
		return counted + "; " + f.today.whyUndecided + "; " + forgetHint(&f.Finding)
	case clean == 0:
		return huntreport.NotTried
	case f.awaitsSearch(s):
		return counted + "; no whole search yet"
	}
	return counted
}
