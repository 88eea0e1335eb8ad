package hunt

import (
	"slices"

	"soak/results/huntreport"
)

// This file chooses the runs that stay for a finding. On another build, or with other settings, the
// same name may stand for another bug, or for more damage than an entry accepts.

// mostExamples bounds them for one set of settings, as a nightly hunt has a new build each time.
// They are the very first one, which somebody may have shrunk, and the newest.
const mostExamples = 7

// keptRun is a run that shows a finding.
type keptRun struct {
	found    huntreport.Finding // as this run has it
	server   testedServer
	isRepeat bool
}

// wantsExample reports whether a run is worth keeping for the finding. A build's first repeat shows
// the old bug, so the first other run there stays too.
func (f *trackedFinding) wantsExample(run *keptRun) bool {
	serves := func(kept keptRun) bool {
		isAsFresh := run.isRepeat || !kept.isRepeat
		isAsBad := kept.found.Accepted == "" || run.found.Accepted != ""
		isAsHarmful := kept.found.Rank >= run.found.Rank // older releases have stored no rank
		return kept.server.build == run.server.build && isAsFresh && isAsBad && isAsHarmful
	}
	return f.isGoneOn(run.server) || !slices.ContainsFunc(f.examples, serves)
}

// addExample returns the folder that the finding no longer needs; "" if there is none.
func (f *trackedFinding) addExample(run keptRun) (dropped string) {
	f.examples = append(f.examples, run)
	var alike []int
	for i, kept := range f.examples {
		if kept.server.settings == run.server.settings {
			alike = append(alike, i)
		}
	}
	if len(alike) <= mostExamples {
		return ""
	}
	dropped = f.examples[alike[1]].found.Folder
	f.examples = slices.Delete(f.examples, alike[1], alike[1]+1)
	return dropped
}

// chooseExample sets the run that tells the finding on a server, and that its repeats follow. That
// is the newest with the server's settings. One of its build comes first, above all one that no
// entry accepts, and then the most harmful.
func (f *trackedFinding) chooseExample(s testedServer) {
	fit := func(run *keptRun) []int {
		isOwn := run.server.build == s.build
		harm := btoi(isOwn) * int(run.found.Rank)
		return []int{btoi(isOwn && run.found.Accepted == ""), btoi(isOwn), harm, btoi(run.server.settings == s.settings)}
	}
	var best *keptRun
	for i := range f.examples {
		if run := &f.examples[i]; best == nil || slices.Compare(fit(run), fit(best)) >= 0 {
			best = run
		}
	}
	if best == nil { // the next run that shows it takes the place
		f.Folder, f.Accepted = "", ""
		return
	}
	f.describe(best.found)
}

// describe takes the words and facts of one sighting, and keeps what all hunts have counted.
func (f *trackedFinding) describe(found huntreport.Finding) {
	found.Parts, found.Runs = f.Parts, f.Runs
	found.FirstSeen = f.FirstSeen
	f.Finding = found
}
