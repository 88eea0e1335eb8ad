package hunt

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/internal/text/english"
	"soak/results/huntreport"
	"soak/results/track"
)

// This file puts the standing of each failure into words.

// findings are all that the hunt lists. One that went in an earlier hunt is not among them, unless
// the baseline still has it.
func (p *Plan) findings() (all []huntreport.Finding) {
	blockers := p.blockers()
	for _, f := range p.failures() {
		isOldNews := f.Presence == track.Gone && !f.HasGone && f.standing.Comparison != track.Old
		if !isOldNews && !f.IsOutdoneOn(p.series.Build) {
			found := p.listed(f)
			found.EndsRuns = slices.Contains(blockers, found.Name)
			all = append(all, found)
		}
	}
	all = append(all, p.suiteFindings()...)
	for _, run := range p.stalls {
		all = append(all, p.openStalls(run)...)
	}
	for i := range all {
		all[i].Reproduce = p.reproduce(&all[i])
	}
	return append(all, p.settingFindings()...)
}

// listed describes a failure for the hunt's result, in the words of its example. It has all kinds
// and the worst damage on the hunted build, so that an entry of `soak accept` covers all of it.
func (p *Plan) listed(f *trackedFailure) huntreport.Finding {
	found := huntreport.Finding{Finding: f.example.Finding, Standing: f.standing, Parts: f.parts(), FirstSeen: f.Own[0].Run.Began}
	if !p.hasFolder(found.Folder) {
		found.Folder = ""
	}
	for _, s := range p.onHuntedBuild(f.Own) {
		isOfThisHunt := !s.Run.Began.Before(p.series.Began)
		found.Runs += btoi(isOfThisHunt)
		found.Widen(&s.Finding)
	}
	switch {
	case f.Presence == track.Elsewhere:
		found.Progress = "its repeats are clean with these settings, which says nothing about a fix"
	case f.Presence == track.Open && !f.IsSeen:
		found.Progress = "not seen in this hunt, but this build has shown it"
	case f.Presence == track.Unsure:
		found.Clean, found.Progress = f.Clean, p.progressWords(f)
	}
	if p.baseline != nil {
		found.Here, found.OnBaseline = runCountOf(f.compared.Here), runCountOf(f.compared.Base)
		found.Evidence = p.evidenceWords(f, found.Here, found.OnBaseline)
	}
	return found
}

// progressWords tell the user how many clean repeats a failure has on its way to "gone", or why it
// gets no further.
func (p *Plan) progressWords(f *trackedFailure) string {
	counted := fmt.Sprintf("%d of %d clean repeats", f.Clean, f.CleanNeeded)
	hint := forgetHint(f.Sought.Name)
	whyUnjudged := p.repeatsToday(f, false).why // "" if each repeat on the hunted build had an answer
	switch {
	case f.Policy() == track.ByProbe && f.Clean == 0:
		return "the probe could not make this check; " + hint
	case f.Policy() == track.ByProbe:
		return counted
	case !f.canRepeat && f.Clean < f.CleanNeeded:
		return "cannot be repeated; its run's folder is gone; " + hint
	case whyUnjudged != "":
		return counted + "; " + whyUnjudged + "; " + hint
	case f.Clean == 0:
		return huntreport.NotTried
	case f.AwaitsSearch:
		return counted + "; no whole search yet"
	}
	return counted
}

// The evidence that comes from the list of Kafka's known bugs.
const (
	evidenceOfList     = "the baseline's release has this known bug"
	evidenceOfLaterBug = "this known bug came after the baseline's release, and a run there was clean"
)

// evidenceWords tell the user why a failure counts as old, new or not compared, mostly by how often
// each of the two builds has shown it.
func (p *Plan) evidenceWords(f *trackedFailure, here, onBaseline huntreport.RunCount) string {
	c := &f.compared
	if c.byList && c.standing == track.Old {
		return evidenceOfList
	}
	if c.byList {
		return evidenceOfLaterBug
	}
	const counts = "it has shown in %d of %s of this build, and in %d of %d of the baseline"
	clauses := []string{fmt.Sprintf(counts, here.Shown, english.Plural(here.Of, "run"), onBaseline.Shown, onBaseline.Of)}
	if c.Lacking != "" {
		clauses = append(clauses, "the baseline lacks "+c.Lacking)
	}
	if c.copied > 1 {
		clauses = append(clauses, fmt.Sprintf("%d whole runs have found it, and none of their copies on the baseline", c.copied))
	}
	if c.standing == track.Regression && onBaseline.Shown > 0 {
		clauses = append(clauses, "the baseline loses far less")
	}
	if c.standing == track.NotCompared {
		clauses = append(clauses, p.whyNotCompared(f))
	}
	return strings.Join(clauses, "; ")
}

// whyNotCompared tells the user what has kept a failure from being found old or new.
func (p *Plan) whyNotCompared(f *trackedFailure) string {
	here, onBaseline := p.repeatsToday(f, false), p.repeatsToday(f, true)
	switch {
	case !f.canRepeat:
		return "it cannot be repeated, as its run's folder is gone"
	case onBaseline.why != "":
		return "on the baseline: " + onBaseline.why
	}
	return cmp.Or(here.why, "the next hunt goes on")
}
