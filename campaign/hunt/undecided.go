package hunt

import (
	"slices"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/internal/series"
	"soak/results/huntreport"
)

// A busy machine may explain a stall, and the hunt's own second run makes the machine busy. So
// this file keeps such a run's anomalies in the list, until the run has been repeated alone.

// longestDrain bounds how long a repeat waits for the runs under way, as no other begins meanwhile.
const longestDrain = 6 * time.Minute

// undecidedRun is a run with anomalies that a busy machine may explain.
type undecidedRun struct {
	task      Task
	took      time.Duration
	folder    string
	settings  string
	anomalies []huntreport.Finding

	whyAgain string // its repeat in this hunt has not decided it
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
			verdict.Violations = append(verdict.Violations, starvedFindings(run.Search)...)
		}
		if verdict.Violations != nil {
			suspected.Verdicts = append(suspected.Verdicts, verdict)
		}
	}
	return suspected
}

func starvedFindings(search *history.Search) (all []checkers.Violation) {
	for i := range search.Findings {
		if f := &search.Findings[i]; f.Starved && !f.Harmless() && !f.Change {
			all = append(all, checkers.Violation{Kind: f.Harm, Sentence: f.Sentence, Facts: checkers.Facts{Symptom: f.Signature, Sequence: f}})
		}
	}
	return all
}

// newAnomalies leaves out those that this build has shown as failures, and those that await a
// repeat already.
func (p *Plan) newAnomalies(t *Task, o *Outcome) []huntreport.Finding {
	if t.Repeat != nil || t.surveys() { // their own failures stay open, or they need no verdict
		return nil
	}
	return slices.DeleteFunc(slices.Clone(o.Anomalies), func(anomaly huntreport.Finding) bool {
		hasID := func(f huntreport.Finding) bool { return f.ID == anomaly.ID }
		isPending := func(run *undecidedRun) bool {
			return run.settings == o.Settings && !t.repeats(run) && slices.ContainsFunc(run.anomalies, hasID)
		}
		return p.hasShown(anomaly.ID) || slices.ContainsFunc(o.Findings, hasID) || slices.ContainsFunc(p.undecided, isPending)
	})
}

// hasShown reports whether the hunted build has a failure of this name.
func (p *Plan) hasShown(id string) bool {
	return slices.ContainsFunc(p.failures.all, func(f *trackedFinding) bool { return f.ID == id && f.wasShownBy(p.server) })
}

func (t *Task) repeats(run *undecidedRun) bool {
	return t.Alone && t.Part == run.task.Part && t.Seed == run.task.Seed
}

// takeUndecided notes the anomalies of a run, and settles the run that it has repeated alone.
func (p *Plan) takeUndecided(t *Task, o *Outcome) {
	latest := &undecidedRun{task: *t, took: o.Took, folder: o.Folder, settings: o.Settings, anomalies: o.Anomalies}
	if at := slices.IndexFunc(p.undecided, t.repeats); at >= 0 {
		first := p.undecided[at]
		latest.whyAgain = "it was undecided alone too; stop other work on the machine, or use more cores"
		isDecided := o.Clean || (o.Verdict == huntreport.Violated && !o.Blocked)
		if !isDecided && len(o.Anomalies) == 0 {
			first.whyAgain = "its repeat alone had no verdict"
			return
		}
		p.failures.dropped = append(p.failures.dropped, first.folder)
		p.undecided = slices.Delete(p.undecided, at, at+1)
	}
	if len(latest.anomalies) > 0 {
		p.undecided = append(p.undecided, latest)
	}
}

// openAnomalies are those of a run that the hunted server has neither shown nor been cleared of.
func (p *Plan) openAnomalies(run *undecidedRun) (open []huntreport.Finding) {
	if run.settings != p.server.settings {
		return nil
	}
	for _, f := range run.anomalies {
		if p.hasShown(f.ID) {
			continue
		}
		f.Status, f.Parts = huntreport.Undecided, []string{string(run.task.Part)}
		f.Progress = "the next hunt repeats its run alone, if it has the time; " + forgetHint(f.ID)
		if run.whyAgain != "" {
			f.Progress = run.whyAgain + "; " + forgetHint(f.ID)
		}
		open = append(open, f)
	}
	return open
}

// nextAlone is the repeat of an undecided run; nil if none is due, or would end in time.
func (p *Plan) nextAlone() *Task {
	var drain time.Duration
	for _, t := range p.underWay {
		drain = max(drain, t.began.Add(t.needs).Sub(p.now()))
	}
	isUnaccepted := func(f huntreport.Finding) bool { return f.Accepted == "" }
	for _, run := range p.undecided {
		isDue := run.whyAgain == "" && slices.ContainsFunc(p.openAnomalies(run), isUnaccepted)
		isTaken := slices.ContainsFunc(p.underWay, func(t *Task) bool { return t.repeats(run) })
		if isDue && !isTaken && drain <= longestDrain && drain+run.took <= p.timeLeft() {
			t := run.task
			t.Alone, t.Anew = true, false
			t.needs = run.took
			return &t
		}
	}
	return nil
}

func (p *Plan) forgetAnomalies(ids []string) {
	for _, run := range p.undecided {
		run.anomalies = slices.DeleteFunc(run.anomalies, func(f huntreport.Finding) bool { return slices.Contains(ids, f.ID) })
	}
	p.undecided = slices.DeleteFunc(p.undecided, func(run *undecidedRun) bool { return len(run.anomalies) == 0 })
}
