package hunt

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/history/failure"
	"soak/internal/text/english"
	"soak/results/huntreport"
	"soak/results/listing"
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
	all = slices.Concat(all, p.fixedChecks(), p.withdrawnVersions())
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
	if !f.canRepeat {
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
		t := &f.trial
		found.Here = huntreport.RunCount{Shown: t.Sightings, Of: t.Sightings + t.Here.Clean}
		found.OnBaseline = huntreport.RunCount{Shown: t.Baseline.Shown, Of: t.Baseline.Shown + t.Baseline.Clean}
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
	t := &f.trial
	if t.Comparison() == track.Old && onBaseline.Shown == 0 {
		return evidenceOfList
	}
	if t.Comparison() == track.Regression && t.CameLater {
		return evidenceOfLaterBug
	}
	const counts = "it has shown in %d of %s of this build, and in %d of %d of the baseline"
	clauses := []string{fmt.Sprintf(counts, here.Shown, english.Plural(here.Of, "run"), onBaseline.Shown, onBaseline.Of)}
	if t.Lacking != "" {
		clauses = append(clauses, "the baseline lacks "+t.Lacking)
	}
	if t.Comparison() == track.NotCompared {
		clauses = append(clauses, p.whyNotCompared(f))
	}
	return strings.Join(clauses, "; ")
}

// whyNotCompared tells the user what has kept a failure from being found old or new.
func (p *Plan) whyNotCompared(f *trackedFailure) string {
	here, onBaseline := p.repeatsToday(f, false), p.repeatsToday(f, true)
	switch {
	case !p.isBaselineProbed:
		return "this hunt has not probed the baseline"
	case p.isNewUnderAnotherName(f):
		return "its failure is new under another name"
	case f.Policy() == track.ByProbe && f.trial.Baseline.Clean == 0:
		return "the probe cannot make this check on the baseline"
	case !f.canRepeat:
		return "it cannot be repeated, as its run's folder is gone"
	case onBaseline.why != "":
		return "on the baseline: " + onBaseline.why
	}
	return cmp.Or(here.why, "the next hunt goes on")
}

// fixedChecks are the baseline's wrong results that are gone from the hunted build. Each of the
// baseline's probes must have them, and at least two, as one may have met a slow start.
func (p *Plan) fixedChecks() (fixed []huntreport.Finding) {
	for _, wrong := range p.checksOnlyOnBaseline() {
		if there := evidenceOf(ofPart(p.ofBaseline(), probePart), &wrong); there.Shown > 1 && there.Clean == 0 {
			standing := listing.Standing{Presence: track.Gone, Comparison: track.Old}
			fixed = append(fixed, huntreport.Finding{Finding: wrong, Standing: standing, Parts: []string{"the probe on the baseline"}})
		}
	}
	return fixed
}

// checksOnlyOnBaseline are the baseline's wrong results of checks that the hunted build passes.
// Those that a hunted build has had too are listed with the other failures.
func (p *Plan) checksOnlyOnBaseline() (all []failure.Finding) {
	ownProbes := ofPart(p.ofHuntedBuild(), probePart)
	for _, probe := range ofPart(p.ofBaseline(), probePart) {
		for _, wrong := range probe.Findings {
			isListed := p.book.HasSeen(wrong.Name) || hasName(all, wrong.Name)
			if !isListed && track.ByProbe.IsGone(track.Evidence{}, evidenceOf(ownProbes, &wrong).Clean) {
				all = append(all, wrong)
			}
		}
	}
	return all
}

// evidenceOf counts what probes say about a wrong result.
func evidenceOf(probes []*track.Entry, wrong *failure.Finding) (evidence track.Evidence) {
	for _, probe := range probes {
		evidence.Count(probe.Says(wrong))
	}
	return evidence
}
