package hunt

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/history/failure"
	"soak/history/kafkabugs"
	"soak/internal/english"
	"soak/results/huntreport"
	"soak/results/track"
)

// This file decides whether the baseline has a failure too. One sighting there shows that it has.
// Clean runs show that it has not only if the failure's rate on the hunted build rules them out.

const (
	// settledDoubt is the chance of the baseline's clean runs at which the tries end. A run under
	// faults takes minutes, so its failure counts as new from fairDoubt on, and the tries go on. Any
	// old failure under faults might have looked new by chance, so they all share fairDoubt.
	settledDoubt = 0.01
	fairDoubt    = 0.0501
	// rareAfter is after how many repeats without it a failure does not repeat.
	rareAfter = 3
)

// comparedTries are those of a finding's run on both builds, over all hunts. The builds' memories
// count those of a check.
type comparedTries struct {
	folder      string
	rank        failure.Rank
	build       string                   // the hunted one
	shown, runs int                      // on that build
	baselines   map[string]baselineTries // by identity
}

type baselineTries struct {
	clean      int
	notOffered string
}

// comparisonsToday are one hunt's tries of a finding on one build.
type comparisonsToday struct {
	tries, undecided int
	hidden           int // runs under faults in which another failure may have hidden it
	why              string
}

// currentTries drops those that say nothing about the finding as it is now: it does another harm,
// or has a new run after one that did not repeat. A further build that shows it may do so for
// another reason, and at another rate.
func (f *trackedFinding) currentTries(s testedServer) comparedTries {
	fresh := comparedTries{folder: f.Folder, rank: f.Rank, build: s.build, baselines: map[string]baselineTries{}}
	hasNewBuild := f.tries.build != s.build && f.wasShownBy(s)
	hasNewRun := f.tries.folder != f.Folder && (f.tries.shown == 0 || hasNewBuild)
	if hasNewRun || f.tries.rank != f.Rank || f.tries.baselines == nil {
		return fresh
	}
	if hasNewBuild {
		fresh.baselines = f.tries.baselines
		return fresh
	}
	return f.tries
}

// scheduleOf names the faults of a run, and is "" without any. A repeat has those of the run that
// it repeats, and so have the further failures that it finds.
func (p *Plan) scheduleOf(t *Task) string {
	if t.Repeat != nil && p.failures.byKey[t.Repeat.Key()] != nil {
		return p.failures.byKey[t.Repeat.Key()].schedule
	}
	if t.surveys() || !slices.Contains([]Part{defaultPart, clientsPart, randomPart, oldAgePart, upgradePart}, t.kind()) {
		return ""
	}
	return fmt.Sprint(t.kind(), " ", t.Seed)
}

func (p *Plan) noteSchedule(o *Outcome, schedule string) {
	for _, f := range p.failures.all {
		if o.Folder != "" && f.Folder == o.Folder && !f.hasSteps() {
			f.schedule = schedule
		}
	}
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
		isShown, isJudgedBeside := o.ShownBeside[f.Key()]
		if !isSought && !isProbed && !isJudgedBeside {
			continue
		}
		tried := o
		if isJudgedBeside {
			tried = &Outcome{Took: o.Took, Clean: !isShown, Findings: []huntreport.Finding{f.Finding}}
		}
		f.tries = f.currentTries(p.server)
		f.countTry(t, tried, p.builds.baseline.identity)
	}
}

func (f *trackedFinding) countTry(t *Task, o *Outcome, baseline string) {
	isShown := slices.ContainsFunc(o.Findings, func(found huntreport.Finding) bool { return mayBeSame(&found, &f.Finding) })
	today := &f.today.here
	if t.OnBaseline {
		today = &f.today.onBaseline
	}
	today.tries++
	switch {
	case o.Verdict == Interrupted:
		today.why = "the hunt ended first, so it needs more --time"
	case f.isOfProbe():
	case !o.Clean && !isShown && o.Verdict == huntreport.Violated && !f.hasSteps():
		today.hidden++
		today.why = o.Why
	case !o.Clean && !isShown:
		today.undecided++
		today.why = o.Why
	case t.OnBaseline && o.Clean:
		f.tries.baselines[baseline] = baselineTries{f.tries.baselines[baseline].clean + 1, o.NotOffered}
	case !t.OnBaseline:
		f.tries.runs++
		f.tries.shown += btoi(!o.Clean)
	}
	if t.Repeat != nil && o.Verdict != Interrupted {
		f.repeatTakes = o.Took
	}
}

// baselineEvidence is all that is known of a finding on the two builds.
type baselineEvidence struct {
	shown, runs int // repeats on the hunted build
	baselineTries
	sightings     int  // on the baseline
	sightingsHere int  // with the repeats
	isListed      bool // as a known bug of the baseline's release
	// These count the runs of its schedule on each build, however far another failure has let them
	// come.
	scheduledHere, scheduledOnBaseline int
	// allowedDoubt is the one from which the failure counts as new.
	allowedDoubt float64
	// found is the sighting that is judged.
	found *huntreport.Finding
}

func (p *Plan) evidenceOf(f *trackedFinding) baselineEvidence {
	if f.isOfProbe() {
		return p.evidenceOfCheck(f)
	}
	tries := f.currentTries(p.server)
	e := baselineEvidence{shown: tries.shown, runs: tries.runs, baselineTries: tries.baselines[p.builds.baseline.identity], found: &f.Finding}
	e.sightings, e.sightingsHere = p.builds.baseline.runsThatShowed(e.found), p.builds.hunted.runsThatShowed(e.found)
	e.isListed, e.allowedDoubt = p.baselineHasBug(f.KnownBug), settledDoubt
	e.scheduledHere, e.scheduledOnBaseline = p.builds.hunted.runsBySchedule[f.schedule], p.builds.baseline.runsBySchedule[f.schedule]
	if !f.hasSteps() {
		e.allowedDoubt = fairDoubt / float64(1+p.builds.baseline.failuresUnderFaults())
	}
	return e
}

// byUrgency orders the comparisons of one check's wrong results.
var byUrgency = []huntreport.Comparison{huntreport.Worse, huntreport.InNewFeature, huntreport.Uncompared, huntreport.Rare, huntreport.Old}

// evidenceOfCheck judges each wrong result that this build has had, in each version. The most
// urgent one counts, so that an old one hides no other.
func (p *Plan) evidenceOfCheck(f *trackedFinding) baselineEvidence {
	results := []*huntreport.Finding{&f.Finding}
	for i := range p.builds.hunted.sightings {
		if found := &p.builds.hunted.sightings[i].found; found.Key() == f.Key() {
			results = append(results, found)
		}
	}
	var all []baselineEvidence
	for _, found := range results {
		versions := found.Versions
		if len(versions) == 0 { // older releases kept none
			versions = []int16{anyVersion}
		}
		for _, version := range versions {
			all = append(all, p.evidenceOfVersion(found, version))
		}
	}
	return slices.MinFunc(all, func(a, b baselineEvidence) int {
		return cmp.Or(
			cmp.Compare(slices.Index(byUrgency, a.comparison()), slices.Index(byUrgency, b.comparison())),
			cmp.Compare(b.found.Rank, a.found.Rank),
			cmp.Compare(a.doubt(), b.doubt()),
		)
	})
}

func (p *Plan) evidenceOfVersion(found *huntreport.Finding, version int16) baselineEvidence {
	baseline := p.builds.baseline
	failed, passed := p.builds.hunted.probesOf(found, version)
	e := baselineEvidence{shown: max(failed-1, 0), sightingsHere: failed, isListed: p.baselineHasBug(found.KnownBug), allowedDoubt: settledDoubt, found: found}
	e.runs = e.shown + passed
	if e.sightings, e.clean = baseline.probesOf(found, version); e.sightings+e.clean > 0 {
		return e
	}
	e.sightings = baseline.runsThatShowed(found) // an old bug may be in a new version too
	if e.sightings == 0 && !baseline.mayHaveSkipped(strings.TrimPrefix(found.ID, probePrefix)) {
		e.clean, e.notOffered = baseline.probes, "the request of this check, in these versions"
	}
	return e
}

// mayBeRare reports whether the failure has shown only once, is not grave, and was tried on the
// baseline.
func (e baselineEvidence) mayBeRare() bool {
	return e.shown == 0 && e.sightingsHere <= 1 && !e.isGrave() && e.clean+e.scheduledOnBaseline > 0
}

// mayBeSporadic reports whether only the rate on the hunted build can still clear a failing
// request. Other failures have spoilt each run of the baseline, so it can never count as new.
func (e baselineEvidence) mayBeSporadic() bool {
	return e.clean == 0 && e.scheduledOnBaseline > 1 && e.found.Rank <= failure.FailingRequest
}

// isSporadic reports whether half of that failure's runs have missed it, and the baseline has had
// as many.
func (e baselineEvidence) isSporadic() bool {
	hadEnoughRuns := e.scheduledHere > rareAfter && e.scheduledOnBaseline >= e.scheduledHere
	return e.mayBeSporadic() && hadEnoughRuns && 2*e.sightingsHere <= e.scheduledHere
}

// isGrave reports whether the failure is a crash, or harms data.
func (e baselineEvidence) isGrave() bool { return e.found.Rank >= failure.Crash }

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
func (e baselineEvidence) doubt() float64 {
	if e.shown == 0 {
		return 1
	}
	return track.Miss(e.shown, e.runs, e.clean)
}

func (e baselineEvidence) comparison() huntreport.Comparison {
	isAbsent := e.doubt() <= e.allowedDoubt
	switch {
	case e.sightings > 0, e.isListed:
		return huntreport.Old
	case isAbsent && e.notOffered != "":
		return huntreport.InNewFeature
	case isAbsent:
		return huntreport.Worse
	case e.mayBeRare() && max(e.runs, e.scheduledHere-1) >= rareAfter, e.isSporadic():
		return huntreport.Rare
	}
	return huntreport.Uncompared
}

// isSettled reports whether further tries would be a waste.
func (e baselineEvidence) isSettled() bool {
	return e.comparison() == huntreport.Old || e.comparison() == huntreport.Rare || e.doubt() <= min(settledDoubt, e.allowedDoubt)
}

func (e baselineEvidence) isCertainlyNew() bool {
	isNew := e.comparison() == huntreport.Worse || e.comparison() == huntreport.InNewFeature
	return isNew && e.isSettled()
}

// compare adds a finding's standing against the baseline, and the counts of both builds.
func (p *Plan) compare(f *trackedFinding, listed *huntreport.Finding) {
	e := p.evidenceOf(f)
	listed.Comparison, listed.Evidence = e.comparison(), p.wordsOf(f, e)
	if e.found != &f.Finding { // an earlier probe has had a more urgent result
		listed.Rank, listed.Harm, listed.Versions = e.found.Rank, e.found.Harm, e.found.Versions
		listed.Sentence, listed.Facts = e.found.Sentence, e.found.Facts
	}
}

func (p *Plan) wordsOf(f *trackedFinding, e baselineEvidence) string {
	switch {
	case e.sightings > 0:
		return fmt.Sprintf("this build has shown it in %s, the baseline in %d", english.Plural(e.sightingsHere, "run"), e.sightings)
	case e.isListed:
		return "the baseline's release has this known bug"
	case e.comparison() == huntreport.Rare && e.scheduledHere > 0:
		const counts = "it has shown in %d of %d runs of its schedule, and in 0 of %d on the baseline"
		return fmt.Sprintf(counts, max(e.sightingsHere, 1), e.scheduledHere, max(e.clean, e.scheduledOnBaseline))
	case e.runs+e.clean == 0:
		return "no repeat has had a verdict; " + p.whyUncompared(f)
	}
	clauses := []string{fmt.Sprintf("it has shown in %d of %s, and in 0 of %d on the baseline", e.shown, english.Plural(e.runs, "repeat"), e.clean)}
	if e.notOffered != "" {
		clauses = append(clauses, "the baseline lacks "+e.notOffered)
	}
	if e.comparison() == huntreport.Uncompared {
		clauses = append(clauses, p.whyUncompared(f))
	}
	return strings.Join(clauses, "; ")
}

func (p *Plan) whyUncompared(f *trackedFinding) string {
	switch {
	case p.isInNewRow(f):
		return "its failure is new under another name"
	case f.isOfProbe() && p.builds.baseline.mayHaveSkipped(f.check()):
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

// checksLeftOut are those that the baseline passes, and that no probe could make on this build.
// They may have become worse. Settings may switch a feature off, but a build may have lost it.
func (p *Plan) checksLeftOut() (checks []string) {
	if p.baseline == nil {
		return nil
	}
	hunted := p.builds.hunted
	for _, check := range p.builds.baseline.working {
		hasResult := len(hunted.passes[check]) > 0 || hunted.runsThatShowed(&huntreport.Finding{ID: probePrefix + check}) > 0
		mayBeLost := hunted.working != nil && !p.baseline.hasSameFiles
		if !hasResult && (mayBeLost || hunted.mayHaveSkipped(check)) {
			checks = append(checks, check)
		}
	}
	return checks
}

func (p *Plan) rowOfComparisons(row huntreport.Part) huntreport.Part {
	row.Left, row.Note = new(0), p.part(comparePart).today.rests
	if p.baseline == nil {
		return row
	}
	for _, f := range p.failures.all {
		row.Tried += btoi(f.today.onBaseline.tries > 0)
		*row.Left += btoi(p.needsTries(f) && p.evidenceOf(f).comparison() == huntreport.Uncompared)
	}
	return row
}
