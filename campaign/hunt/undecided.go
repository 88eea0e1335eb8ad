package hunt

import (
	"slices"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/internal/clientharm"
	"soak/internal/series"
	"soak/results/huntreport"
)

// A busy machine may explain a stall, and the hunt's own second run makes the machine busy. So
// this file keeps such a run's anomalies in the list, until the run has been repeated alone.

const (
	// longestDrain bounds how long a repeat waits for the runs under way, while no other begins.
	longestDrain = 6 * time.Minute
	// mostPending bounds a part's runs with one anomaly that await a repeat. On a machine that is
	// always busy, hunts would otherwise do nothing else.
	mostPending = 3
	// unansweredKind names all unconfirmed hangs of a search, whatever their request.
	unansweredKind = "unanswered"
)

// undecidedRun is a run with anomalies that a busy machine may explain.
type undecidedRun struct {
	task      Task
	took      time.Duration
	server    testedServer
	anomalies []huntreport.Finding
	// isCleanElsewhere says that its repeat on another build was clean. That clears all but its own.
	isCleanElsewhere bool
	// staysUndecided says that its repeat alone has not decided it either.
	staysUndecided bool

	whyAgain           string // its repeat in this hunt has not decided it
	wasTriedOnBaseline bool   // in this hunt
}

// anomaliesOf presents what a run has put down to the machine as violations, so that they get the
// names and ranks of failures.
func anomaliesOf(run *history.Run, r *checkers.Report) *checkers.Report {
	suspected := &checkers.Report{Outcome: checkers.Violated}
	for _, v := range r.Verdicts {
		verdict := checkers.Verdict{Checker: v.Checker, Outcome: checkers.Violated}
		for _, x := range v.Excused {
			if x.Ruling == checkers.RulingInconclusive && series.BlamesMachine([]checkers.Excuse{x.Excuse}) {
				verdict.Violations = append(verdict.Violations, checkers.Violation{Kind: x.Kind, Sentence: x.Example, Time: x.From})
			}
		}
		if v.Checker == checkers.Sequences && run.Search != nil {
			verdict.Violations = append(verdict.Violations, unconfirmedFindings(run.Search)...)
		}
		if verdict.Violations != nil {
			suspected.Verdicts = append(suspected.Verdicts, verdict)
		}
	}
	return suspected
}

// unconfirmedFindings are those of a search that has lacked a processor, or has not seen them
// again.
func unconfirmedFindings(search *history.Search) (all []checkers.Violation) {
	for _, sentence := range search.UnconfirmedHangs {
		hang := &history.SearchFinding{Sentence: sentence, Impact: string(clientharm.Hang)}
		all = append(all, checkers.Violation{Kind: unansweredKind, Sentence: sentence, Facts: checkers.Facts{Sequence: hang}})
	}
	for i := range search.Findings {
		if f := &search.Findings[i]; f.Undecided() {
			all = append(all, checkers.Violation{Kind: f.Harm, Sentence: f.Sentence, Facts: checkers.Facts{Symptom: f.Signature, Sequence: f}})
		}
	}
	return all
}

// newAnomalies are those of a run that are worth its repeat.
func (p *Plan) newAnomalies(t *Task, o *Outcome) []huntreport.Finding {
	if !t.looksForNews() || t.surveys() { // their own failures stay open, or they need no verdict
		return nil
	}
	return slices.DeleteFunc(slices.Clone(o.Anomalies), func(anomaly huntreport.Finding) bool {
		pending := 0
		for _, run := range p.undecided {
			pending += btoi(run.task.Part == t.Part && hasKey(p.openAnomalies(run), anomaly.Key()))
		}
		isShown := p.hasShown(&anomaly) || hasKey(o.Findings, anomaly.Key())
		return isShown || (pending >= mostPending && !t.Alone)
	})
}

func hasKey(findings []huntreport.Finding, key string) bool {
	return slices.ContainsFunc(findings, func(f huntreport.Finding) bool { return f.Key() == key })
}

// hasShown reports whether the hunted build is VIOLATED by a failure with an anomaly's name. An
// anomaly never names a known bug, so a known bug of the same name counts too. Beside a baseline it
// does not, since an old bug does not fail the hunt.
func (p *Plan) hasShown(anomaly *huntreport.Finding) bool {
	for _, f := range p.failures.byKey {
		isAlike := f.Name() == anomaly.Name() && (p.baseline == nil || f.Key() == anomaly.Key())
		if isAlike && f.wasShownBy(p.server) && f.Accepted == "" {
			return true
		}
	}
	return false
}

func (r *undecidedRun) keeps(folder string) bool {
	return slices.ContainsFunc(r.anomalies, func(f huntreport.Finding) bool { return f.Folder == folder })
}

func (t *Task) repeats(run *undecidedRun) bool {
	return t.Alone && t.Part == run.task.Part && t.Seed == run.task.Seed
}

// takeUndecided notes the anomalies of a run, or settles the run that it has repeated alone.
func (p *Plan) takeUndecided(t *Task, o *Outcome) {
	at := slices.IndexFunc(p.undecided, t.repeats)
	if at < 0 {
		if len(o.Anomalies) > 0 {
			p.undecided = append(p.undecided, &undecidedRun{task: *t, took: o.Took, server: o.server(), anomalies: o.Anomalies})
		}
		return
	}
	first := p.undecided[at]
	hasFailedWhole := o.Verdict == huntreport.Violated && !o.Blocked
	switch {
	case len(o.Anomalies) > 0:
		first.staysUndecided = true
		first.whyAgain = "it was undecided alone too; stop other work on the machine, or use more cores"
		for _, f := range o.Anomalies {
			if !hasKey(first.anomalies, f.Key()) {
				first.anomalies = append(first.anomalies, f)
			}
		}
		p.failures.dropped = append(p.failures.dropped, o.Folder) // unless it has a further anomaly
	case !o.Clean && !hasFailedWhole:
		first.staysUndecided = true
		first.whyAgain = "its repeat alone had no verdict"
	case o.Build != first.server.build:
		first.isCleanElsewhere = true
	default:
		for _, f := range first.anomalies {
			p.failures.dropped = append(p.failures.dropped, f.Folder)
		}
		p.undecided = slices.Delete(p.undecided, at, at+1)
	}
}

// openAnomalies are those of a run that the hunted server has neither shown nor been cleared of.
func (p *Plan) openAnomalies(run *undecidedRun) (open []huntreport.Finding) {
	isCleared := run.isCleanElsewhere && run.server.build != p.server.build
	if isCleared || run.server.settings != p.server.settings {
		return nil
	}
	for _, f := range run.anomalies {
		if p.hasShown(&f) {
			continue
		}
		f.Status, f.Parts = huntreport.Undecided, []string{string(run.task.Part)}
		f.Progress = "the next hunt repeats its run alone, if it has the time; " + forgetHint(&f)
		if run.whyAgain != "" {
			f.Progress = run.whyAgain + "; " + forgetHint(&f)
		}
		if evidence := p.whyAnomalyIsOld(run, &f); evidence != "" {
			f.Comparison, f.Evidence, f.Progress = huntreport.Old, evidence, ""
		}
		open = append(open, f)
	}
	return open
}

// whyAnomalyIsOld is "" unless the anomaly would be no regression, even if it were a failure. The
// machine may have stalled both builds, so an anomaly of the baseline counts only once a repeat
// alone has failed to decide this one.
func (p *Plan) whyAnomalyIsOld(run *undecidedRun, anomaly *huntreport.Finding) string {
	isSame := func(other huntreport.Finding) bool {
		return mayBeSame(&other, anomaly) && (anomaly.ID != unansweredKind || other.Sentence == anomaly.Sentence)
	}
	switch baseline := p.builds.baseline; {
	case p.baseline == nil:
		return ""
	case slices.ContainsFunc(baseline.sightings, func(s seenFailure) bool { return isSame(s.found) }):
		return "it is undecided on this build, and the baseline has shown it"
	case run.staysUndecided && slices.ContainsFunc(baseline.anomalies, isSame):
		return "it is undecided on both builds"
	}
	return ""
}

// takeTryOnBaseline notes that an undecided run has been made on the baseline.
func (p *Plan) takeTryOnBaseline(t *Task) {
	for _, run := range p.undecided {
		run.wasTriedOnBaseline = run.wasTriedOnBaseline || t.repeatsOnBaseline(run)
	}
}

func (t *Task) repeatsOnBaseline(run *undecidedRun) bool {
	return t.Alone && t.Like == run.task.Part && t.Seed == run.task.Seed
}

// nextAlone is the repeat of an undecided run; nil if none is due, or would end in time. A run that
// this has not decided is then made on the baseline.
func (p *Plan) nextAlone() *Task {
	var drain time.Duration
	for _, t := range p.underWay {
		drain = max(drain, t.began.Add(t.needs).Sub(p.now()))
	}
	countsForVerdict := func(f huntreport.Finding) bool { return f.Accepted == "" && f.Comparison == "" }
	for _, run := range p.undecided {
		t := run.repeat()
		isDue, kept := run.whyAgain == "", p.keptForComparisons(p.part(t.Part), t.needs)
		if !isDue && p.baseline != nil {
			t.Part, t.Like, t.OnBaseline = comparePart, t.Part, true
			isDue, kept = !run.wasTriedOnBaseline, 0
		}
		isOpen := slices.ContainsFunc(p.openAnomalies(run), countsForVerdict)
		isTaken := slices.ContainsFunc(p.underWay, func(t *Task) bool { return t.repeats(run) || t.repeatsOnBaseline(run) })
		fits := drain+t.needs+kept <= p.timeLeft()
		canBegin := !isTaken && drain <= longestDrain && fits
		if isDue && isOpen && canBegin {
			return t
		}
	}
	return nil
}

// repeat gives a search a minute more, to confirm what it has met at its end.
func (r *undecidedRun) repeat() *Task {
	t := r.task
	t.Alone, t.Anew = true, false
	t.needs = r.took
	if t.Part == searchPart {
		t.Length += time.Minute
		t.needs += time.Minute
	}
	return &t
}

func (p *Plan) forgetAnomalies(keys []string) {
	for _, run := range p.undecided {
		run.anomalies = slices.DeleteFunc(run.anomalies, func(f huntreport.Finding) bool { return slices.Contains(keys, f.Key()) })
	}
	p.undecided = slices.DeleteFunc(p.undecided, func(run *undecidedRun) bool { return len(run.anomalies) == 0 })
}
