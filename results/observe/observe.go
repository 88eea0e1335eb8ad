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

// Run observes a run whose records are in dir. Without them, no loss has a known cause. run may be
// nil. The caller fills in the build.
func Run(dir string, run *history.Run, r *checkers.Report) failure.Observation {
	return observationOf(faultsIn(dir), run, r)
}

// InMemory observes a run that has written no records. Its faults give each loss its cause.
func InMemory(faults []history.Fault, run *history.Run, r *checkers.Report) failure.Observation {
	return observationOf(faultsByRound{read: map[int][]history.Fault{0: faults}}, run, r)
}

// observationOf has all that Run and InMemory share. Only a run with records has a folder.
func observationOf(faults faultsByRound, run *history.Run, r *checkers.Report) failure.Observation {
	run = cmp.Or(run, &history.Run{})
	o := failure.Observation{Scenario: run.Scenario, Stalls: stallsOf(run, r), Gaps: gapsOf(r)}
	o.Judged.Checkers = judgedCheckers(r)
	for _, f := range r.Failures() {
		o.Findings = append(o.Findings, findingsOf(faults, r, &f)...)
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

func gapsOf(r *checkers.Report) (gaps []failure.Gap) {
	if r.HarnessError != "" {
		gaps = append(gaps, failure.Gap{What: words.Shorten(r.HarnessError, sentenceLength), OfHarness: true})
	}
	for _, gap := range r.AllGaps() {
		gaps = append(gaps, failure.Gap{Name: gap.Name, What: words.Shorten(gap.String(), sentenceLength)})
	}
	return gaps
}

// judgedCheckers has none for a run that has not met all it was asked to, as a failure may need
// just what was missing.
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

// Failure has the findings of one failure of a report: one for each cause of a loss, one for each
// request that gets an error, and otherwise just one.
func Failure(dir string, r *checkers.Report, f *checkers.Failure) []failure.Finding {
	return findingsOf(faultsIn(dir), r, f)
}

// FailureUnder is Failure for a run whose faults are at hand.
func FailureUnder(faults []history.Fault, r *checkers.Report, f *checkers.Failure) []failure.Finding {
	return findingsOf(faultsByRound{read: map[int][]history.Fault{0: faults}}, r, f)
}

// findingsOf splits a loss by its causes, and an error by its requests.
func findingsOf(faults faultsByRound, r *checkers.Report, f *checkers.Failure) []failure.Finding {
	whole := findingOf(r, f)
	if f.Broad != nil {
		whole.Broad = new(findingOf(r, f.Broad))
	}
	switch {
	case whole.KnownBug != "" || f.Root.Facts.Sequence != nil: // these names are exact
		return []failure.Finding{whole}
	case f.Harm == checkers.HarmLoss:
		return split(whole, byCause(faults, r, f))
	}
	return split(whole, byRequest(r, f))
}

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
	}
}

// sentenceOf begins with a failure's root, as its title and its request are those of the root.
func sentenceOf(f *checkers.Failure) string {
	if f.Root.Violation == f.Worst.Violation {
		return words.Shorten(narrate.Sentence(f), sentenceLength)
	}
	const half = sentenceLength / 2
	return words.Shorten(narrate.Deed(f.Root.Violation), half) + "; as a result, " + words.Shorten(narrate.Sentence(f), half)
}

// violationsOf lists those that the verdict has kept of a failure.
func violationsOf(r *checkers.Report, f *checkers.Failure) (all []checkers.Sighting) {
	for _, verdict := range narrate.Only(r, f).Verdicts {
		for i := range verdict.Violations {
			all = append(all, checkers.Sighting{Checker: verdict.Checker, Violation: &verdict.Violations[i]})
		}
	}
	return all
}
