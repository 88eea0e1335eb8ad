package hunt

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/campaign/internal/odds"
	"soak/history/kafkabugs"
	"soak/history/triage"
	"soak/internal/english"
	"soak/results/huntreport"
)

// This file decides whether the baseline has a failure too. One sighting there shows that it has.
// Clean runs show that it has not only if the failure's rate on the hunted build rules them out.

const (
	// settledDoubt is the chance of the baseline's clean runs at which the tries end. A run under
	// faults takes minutes, so its failure counts as new from fairDoubt on, and the tries go on.
	settledDoubt = 0.01
	fairDoubt    = 0.0501
	// rareAfter is after how many repeats without it a failure does not repeat.
	rareAfter = 3
)

// comparedTries are those of a finding's run on both builds, over all hunts.
type comparedTries struct {
	folder      string
	rank        triage.Rank
	shown, runs int                      // on builds that have the failure
	baselines   map[string]baselineTries // by identity
}

type baselineTries struct {
	clean      int
	notOffered string
}

// comparisonsToday are one hunt's tries of a finding on one build.
type comparisonsToday struct {
	tries, undecided int
	why              string
}

// currentTries drops those that say nothing about the finding as it is now: it does another harm,
// or has a new run after one that did not repeat.
func (f *trackedFinding) currentTries() comparedTries {
	hasNewRun := f.tries.folder != f.Folder && f.tries.shown == 0
	if hasNewRun || f.tries.rank != f.Rank || f.tries.baselines == nil {
		return comparedTries{folder: f.Folder, rank: f.Rank, baselines: map[string]baselineTries{}}
	}
	return f.tries
}

// countTry takes a run of a comparison, before the book has its findings. Each further probe of a
// build also repeats the checks that this has failed.
func (p *Plan) countTry(t *Task, o *Outcome) {
	if o.Verdict == Refused || (t.Part != comparePart && t.Part != probePart) {
		return
	}
	for _, f := range p.failures.all {
		isSought := t.Repeat != nil && t.Repeat.Key() == f.Key() && t.Repeat.Rank == f.Rank
		isProbed := t.kind() == probePart && f.isOfProbe() && f.wasShownBy(p.server)
		if isSought || isProbed {
			f.countTry(t, o, p.builds.baseline.identity)
		}
	}
}

func (f *trackedFinding) countTry(t *Task, o *Outcome, baseline string) {
	isShown := slices.ContainsFunc(o.Findings, func(found huntreport.Finding) bool { return found.Key() == f.Key() })
	isClean := o.Clean || (f.isOfProbe() && slices.Contains(o.Working, f.check()))
	f.tries = f.currentTries()
	today := &f.today.here
	if t.OnBaseline {
		today = &f.today.onBaseline
	}
	today.tries++
	switch {
	case o.Verdict == Interrupted:
		today.why = "the hunt ended first, so it needs more --time"
	case t.OnBaseline && f.isOfProbe(): // the baseline's memory counts these by version
	case !isClean && !isShown:
		today.undecided++
		today.why = o.Why
	case t.OnBaseline && isClean:
		f.tries.baselines[baseline] = baselineTries{f.tries.baselines[baseline].clean + 1, o.NotOffered}
	case !t.OnBaseline:
		f.tries.runs++
		f.tries.shown += btoi(!isClean)
	}
	if t.Repeat != nil && o.Verdict != Interrupted {
		f.repeatTakes = o.Took
	}
}

// evidence is all that is known of a finding on the two builds.
type evidence struct {
	shown, runs int // repeats on the hunted build
	baselineTries
	sightings int  // on the baseline
	isListed  bool // as a known bug of the baseline's release
	isCheap   bool // a try takes seconds
	isGrave   bool // it is a crash, or harms data
}

func (p *Plan) evidenceOf(f *trackedFinding) evidence {
	memory, tries := p.builds.baseline, f.currentTries()
	e := evidence{shown: tries.shown, runs: tries.runs, baselineTries: tries.baselines[memory.identity]}
	e.sightings, e.isListed = memory.runsThatShowed(&f.Finding), p.baselineHasBug(f.KnownBug)
	e.isCheap, e.isGrave = f.isOfProbe() || f.hasSteps(), f.Rank >= triage.Crash
	if !f.isOfProbe() {
		return e
	}
	switch e.clean = memory.cleanProbes(&f.Finding); {
	case e.clean > 0: // in a version that has worked
		e.sightings = 0
	case e.sightings == 0 && !slices.Contains(memory.untested, f.check()):
		e.clean, e.notOffered = memory.probes, "the request of this check, in these versions"
	}
	return e
}

func (p *Plan) baselineHasBug(id string) bool {
	if id == "" {
		return false
	}
	release := p.baseline.release
	release.Version = cmp.Or(release.Version, p.builds.baseline.version)
	if p.baseline.hasSameFiles {
		release.Version = cmp.Or(release.Version, p.version)
	}
	return slices.ContainsFunc(kafkabugs.Of(&release), func(b kafkabugs.Bug) bool { return b.ID == id })
}

// doubt is the chance that a baseline with the failure would have been clean so often.
func (e evidence) doubt() float64 {
	if e.shown == 0 {
		return 1
	}
	return odds.Miss(e.shown, e.runs, e.clean)
}

func (e evidence) comparison() huntreport.Comparison {
	isAbsent := e.doubt() <= settledDoubt || (!e.isCheap && e.doubt() <= fairDoubt)
	switch {
	case e.sightings > 0, e.isListed:
		return huntreport.Old
	case isAbsent && e.notOffered != "":
		return huntreport.InNewFeature
	case isAbsent:
		return huntreport.Worse
	case e.shown == 0 && e.runs >= rareAfter && e.clean > 0 && !e.isGrave:
		return huntreport.Rare
	}
	return huntreport.Uncompared
}

// isSettled reports whether further tries would be a waste.
func (e evidence) isSettled() bool {
	return e.comparison() == huntreport.Old || e.comparison() == huntreport.Rare || e.doubt() <= settledDoubt
}

// compare gives a finding's standing against the baseline, and the counts of both builds.
func (p *Plan) compare(f *trackedFinding) (huntreport.Comparison, string) {
	e := p.evidenceOf(f)
	switch {
	case e.sightings > 0:
		here := english.Plural(p.builds.hunted.runsThatShowed(&f.Finding), "run")
		return huntreport.Old, fmt.Sprintf("this build has shown it in %s, the baseline in %d", here, e.sightings)
	case e.isListed:
		return huntreport.Old, "the baseline's release has this known bug"
	}
	clauses := []string{fmt.Sprintf("it has shown in %d of %s, and in 0 of %d on the baseline", e.shown, english.Plural(e.runs, "repeat"), e.clean)}
	if e.notOffered != "" {
		clauses = append(clauses, "the baseline lacks "+e.notOffered)
	}
	if e.comparison() == huntreport.Uncompared {
		clauses = append(clauses, p.whyUncompared(f))
	}
	return e.comparison(), strings.Join(clauses, "; ")
}

func (p *Plan) whyUncompared(f *trackedFinding) string {
	switch {
	case f.isOfProbe() && slices.Contains(p.builds.baseline.untested, f.check()):
		return "the probe cannot make this check on the baseline"
	case !f.isOfProbe() && f.Folder == "":
		return "it cannot be repeated, as its run's folder is gone"
	case f.today.onBaseline.why != "":
		return "on the baseline: " + f.today.onBaseline.why
	}
	return cmp.Or(f.today.here.why, "the next hunt goes on")
}

// fixedChecks are those that the baseline fails, and that the hunted server passes and has never
// failed.
func (p *Plan) fixedChecks() (fixed []huntreport.Finding) {
	if p.baseline == nil {
		return nil
	}
	for _, s := range p.builds.baseline.sightings {
		found := s.found
		check, isOfProbe := strings.CutPrefix(found.ID, probePrefix)
		isListed := p.failures.byKey[found.Key()] != nil || hasKey(fixed, found.Key())
		if isOfProbe && !isListed && slices.Contains(p.builds.hunted.working, check) {
			found.Status, found.Comparison = huntreport.Gone, huntreport.Old
			found.Parts, found.Accepted = []string{"the probe on the baseline"}, ""
			fixed = append(fixed, found)
		}
	}
	return fixed
}

func (p *Plan) rowOfComparisons(row huntreport.Part) huntreport.Part {
	row.Left, row.Note = new(0), p.part(comparePart).today.rests
	if p.baseline == nil {
		return row
	}
	for _, f := range p.failures.all {
		row.Tried += btoi(f.today.onBaseline.tries > 0)
		*row.Left += btoi(p.needsComparison(f) && p.evidenceOf(f).comparison() == huntreport.Uncompared)
	}
	return row
}
