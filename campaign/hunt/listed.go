package hunt

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/internal/text/english"
	"soak/results/huntreport"
	"soak/results/listing"
	"soak/results/track"
)

// This file puts the standing of each failure into words.

// findings are all that the hunt lists. One that went in an earlier hunt is not among them, unless
// the baseline still has it.
func (p *Plan) findings() (all []huntreport.Finding) {
	for _, f := range p.failures() {
		isOldNews := f.Presence == track.Gone && !f.HasGone && f.standing.Comparison != track.Old
		if !isOldNews && !f.IsOutdoneOn(p.series.Build) {
			all = append(all, p.listed(f))
		}
	}
	all = append(all, p.fixedChecks()...)
	for _, run := range p.stalls {
		all = append(all, p.openStalls(run)...)
	}
	for i := range all {
		all[i].Reproduce = p.reproduce(&all[i])
	}
	return append(all, p.settingFindings()...)
}

// listed describes a failure for the hunt's result, in the words of its example. Its damage is the
// worst on the hunted build, so that an entry of `soak accept` covers all of it.
func (p *Plan) listed(f *trackedFailure) huntreport.Finding {
	found := huntreport.Finding{Finding: f.example.Finding, Standing: f.standing, Parts: f.parts(), FirstSeen: f.Own[0].Run.Began}
	if !f.canRepeat {
		found.Folder = ""
	}
	for _, s := range p.onHuntedBuild(f.Own) {
		isOfThisHunt := !s.Run.Began.Before(p.series.Began)
		found.Runs += btoi(isOfThisHunt)
		if s.Damage.Losses > found.Damage.Losses {
			found.Damage = s.Damage
		}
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
		found.Evidence = p.evidenceWords(f)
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

const evidenceOfList = "the baseline's release has this known bug"

// evidenceWords tell the user why a failure counts as old, new or not compared, mostly by how often
// each of the two builds has shown it.
func (p *Plan) evidenceWords(f *trackedFailure) string {
	t := &f.trial
	repeats := t.Here.Shown + t.Here.Clean
	switch {
	case t.Baseline.Shown > 0:
		return fmt.Sprintf("this build has shown it in %s, the baseline in %d", english.Plural(t.Sightings, "run"), t.Baseline.Shown)
	case t.Comparison() == track.Old:
		return evidenceOfList
	case repeats+t.Baseline.Clean == 0:
		return "no repeat has had a verdict; " + p.whyNotCompared(f)
	}
	const counts = "it has shown in %d of %s, and in 0 of %d on the baseline"
	clauses := []string{fmt.Sprintf(counts, t.Here.Shown, english.Plural(repeats, "repeat"), t.Baseline.Clean)}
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

// fixedChecks are the baseline's wrong results that are gone from the hunted build. Those that a
// hunted build has had too are listed with the other failures.
func (p *Plan) fixedChecks() (fixed []huntreport.Finding) {
	ownProbes := ofPart(p.ofHuntedBuild(), probePart)
	for _, probe := range ofPart(p.ofBaseline(), probePart) {
		for _, wrong := range probe.Findings {
			var here track.Evidence
			for _, own := range ownProbes {
				here.Count(own.Says(&wrong))
			}
			isListed := p.book.HasSeen(wrong.Name) || slices.ContainsFunc(fixed, func(f huntreport.Finding) bool { return f.Name == wrong.Name })
			if !isListed && track.ByProbe.IsGone(track.Evidence{}, here.Clean) {
				standing := listing.Standing{Presence: track.Gone, Comparison: track.Old}
				fixed = append(fixed, huntreport.Finding{Finding: wrong, Standing: standing, Parts: []string{"the probe on the baseline"}})
			}
		}
	}
	return fixed
}
