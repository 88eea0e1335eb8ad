// Package observe turns the verdict of a run, a night or a search into a failure.Observation.
//
//	seen := observe.Run(folder.Path(), run, report)
//
// It names failures, and says what the run could judge. It must not compare runs, or accept
// anything.
package observe

import (
	"cmp"
	"path/filepath"
	"slices"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/history/kafkabugs"
	"soak/results/narrate"
	"soak/results/words"
)

// sentenceLength keeps journals small. The run's folder has all.
const sentenceLength = 600

// Run returns the failures, stalls and gaps of a run. It reads the faults that caused each loss
// from the run's folder dir; with "", the causes are unknown. run may be nil. The result does not
// name the server's build, which the caller must add.
func Run(dir string, run *history.Run, r *checkers.Report) failure.Observation {
	return observationOf(faultsIn(dir), run, r)
}

// InMemory is Run for a run without a folder. The caller passes the faults that were injected.
func InMemory(faults []history.Fault, run *history.Run, r *checkers.Report) failure.Observation {
	return observationOf(givenFaults(faults), run, r)
}

// observationOf collects a report's findings, stalls and gaps, and the checkers that have judged
// the run. If the faults come from a folder, the observation and its findings get that folder's
// name.
func observationOf(faults faultsByRound, run *history.Run, r *checkers.Report) failure.Observation {
	run = cmp.Or(run, &history.Run{})
	o := failure.Observation{Scenario: run.Scenario, Stalls: stallsOf(run, r), Gaps: gapsOf(run, r)}
	o.Judged.Checkers = judgedCheckers(r)
	for _, f := range r.Failures() {
		o.Findings = append(o.Findings, findingsOf(faults, r, &f)...)
	}
	if run.Search != nil && run.Search.Probe != nil {
		o = withProbe(o, run.Search.Probe, r)
	}
	if faults.dir == "" {
		return o
	}
	o.Folder = filepath.Base(faults.dir)
	for _, findings := range [][]failure.Finding{o.Findings, o.Stalls} {
		for i := range findings {
			findings[i].Folder = o.Folder
		}
	}
	return o
}

// withProbe takes what a run's probe has observed itself, which tells the versions of a check
// apart.
func withProbe(o failure.Observation, probe *failure.Observation, r *checkers.Report) failure.Observation {
	others := slices.DeleteFunc(o.Findings, func(f failure.Finding) bool { return f.Check() != "" })
	o.Findings, o.Judged, o.Gaps = slices.Concat(probe.Findings, others), probe.Judged, slices.Clone(probe.Gaps)
	if r.HarnessError != "" {
		o.Gaps = append(o.Gaps, failure.Gap{What: words.Shorten(r.HarnessError, sentenceLength)})
	}
	return o
}

// gapsOf lists what a run has left unjudged: an error of Soak itself, and the report's own gaps.
func gapsOf(run *history.Run, r *checkers.Report) (gaps []failure.Gap) {
	if r.HarnessError != "" {
		gaps = append(gaps, failure.Gap{What: words.Shorten(r.HarnessError, sentenceLength), OfHarness: true})
	}
	for _, gap := range r.AllGaps() {
		what := gap.String()
		isBrokenFeature := slices.ContainsFunc(run.Obstacles, func(o history.Obstacle) bool {
			return o.Kind == history.ObstacleFeature && o.What == gap.What
		})
		if isBrokenFeature { // it reads the same in each run, whichever checkers it has held up
			what = gap.What
		}
		gaps = append(gaps, failure.Gap{
			Name: gap.Name, What: words.Shorten(what, sentenceLength),
			IsOfFailure: r.IsOfFailure(gap), IsBrokenFeature: isBrokenFeature, Undecided: undecidedCaseOf(r, gap),
		})
	}
	return gaps
}

// judgedCheckers lists the checkers that hold, and so are evidence that a failure is absent. An
// incomplete run has none, as the failure may need just the load or the fault that was missing.
func judgedCheckers(r *checkers.Report) (ids []string) {
	lacksCoverage := slices.ContainsFunc(r.Verdicts, func(v checkers.Verdict) bool {
		isCoverage := v.Checker == checkers.Coverage || v.Checker == checkers.AppCoverage
		return isCoverage && v.Outcome == checkers.Inconclusive
	})
	if lacksCoverage || r.HarnessError != "" || len(r.Gaps) > 0 {
		return nil
	}
	for _, v := range narrate.With(r, checkers.Holds) {
		ids = append(ids, v.Checker)
	}
	return ids
}

// Failure returns the findings of one failure of the run in dir: one for each cause of a loss, one
// for each request that gets an error, and otherwise just one.
func Failure(dir string, r *checkers.Report, f *checkers.Failure) []failure.Finding {
	return findingsOf(faultsIn(dir), r, f)
}

// FailureUnder is like Failure, but takes the run's faults instead of reading them from a folder.
func FailureUnder(faults []history.Fault, r *checkers.Report, f *checkers.Failure) []failure.Finding {
	return findingsOf(givenFaults(faults), r, f)
}

// findingsOf converts a failure to findings. Different bugs can share one failure ID, so it makes a
// finding for each fault that caused a loss, or for each request that got an error.
func findingsOf(faults faultsByRound, r *checkers.Report, f *checkers.Failure) []failure.Finding {
	whole := findingOf(r, f)
	if f.Broad != nil { // f is a part of this more general failure
		whole.Broad = new(findingOf(r, f.Broad))
	}
	isFromSequenceSearch := f.Root.Facts.Sequence != nil
	switch {
	case whole.KnownBug != "" || isFromSequenceSearch: // its name already means a single bug
		return []failure.Finding{whole}
	case f.Harm == checkers.HarmLoss:
		return split(whole, sharesByCause(faults, r, f))
	}
	return split(whole, sharesByRequest(r, f))
}

// findingOf converts a whole failure to one finding, which has no cause and no request yet.
func findingOf(r *checkers.Report, f *checkers.Failure) failure.Finding {
	bug := kafkabugs.WithCurrentIDs(f.KnownBug())
	return failure.Finding{
		Name:       failure.Name{ID: f.ID, KnownBug: bug},
		Aliases:    f.Aliases(),
		Checker:    f.Root.Checker,
		Rank:       f.Rank,
		Sentence:   sentenceOf(f),
		Facts:      f.Facts(),
		Damage:     failure.Damage{Violations: f.Violations, Lost: f.Lost, Losses: f.Losses, Acked: ackedRecords(r)},
		Signatures: signaturesOf(r, f),
		Incomplete: f.Unsure,

		Kinds:        f.Kinds,
		Consequences: f.Consequences,
		OwnRank:      f.OwnRank,
	}
}

// sentenceOf describes a failure by its worst violation. If that is only a result of another, the
// root, it describes the root first, as the failure is named after it.
func sentenceOf(f *checkers.Failure) string {
	if f.Root.Violation == f.Worst.Violation {
		sentence := words.Shorten(narrate.Sentence(f), sentenceLength)
		if threads := f.Facts().Threads; threads != "" && f.Root.Facts.Deadlock == nil {
			sentence += "; threads of " + words.Shorten(threads, sentenceLength)
		}
		return sentence
	}
	const half = sentenceLength / 2
	return words.Shorten(narrate.Deed(f.Root.Violation), half) + "; as a result, " + words.Shorten(narrate.Sentence(f), half)
}

// violationsOf lists those violations of a failure that the report has kept, each with its checker.
func violationsOf(r *checkers.Report, f *checkers.Failure) (all []checkers.Sighting) {
	for _, verdict := range narrate.Only(r, f).Verdicts {
		for i := range verdict.Violations {
			all = append(all, checkers.Sighting{Checker: verdict.Checker, Violation: &verdict.Violations[i]})
		}
	}
	return all
}
