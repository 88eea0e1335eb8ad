package observe

import (
	"slices"

	"soak/checkers"
	"soak/history/failure"
)

// This file is for runs that repeat a stored failure.

// AnyForm returns a failure as a finding without a cause, a request or a rank, so that comparisons
// ignore these. They vary between the repeats of a run.
func AnyForm(r *checkers.Report, f *checkers.Failure) *failure.Finding {
	whole := findingOf(r, f)
	whole.Rank = 0
	return &whole
}

// WhyUnjudged says why a repeat of a run could not have detected the sought failure, in the form
// "checker: reason". It returns "" if the failure's checkers have judged the repeat. The root is
// the violation from which the rest of the failure follows.
func WhyUnjudged(repeat *checkers.Report, sought *checkers.Failure) string {
	rootVerdict := VerdictOf(repeat, sought.Root.Checker)
	if rootVerdict.Outcome == checkers.Violated && len(rootVerdict.Violations) > 0 {
		return "" // a checker that has found any violation was able to judge
	}
	if rootVerdict.Outcome != checkers.Holds {
		return rootVerdict.Checker + ": " + rootVerdict.Reason
	}
	for _, checker := range sought.Checkers {
		v := VerdictOf(repeat, checker)
		if v.Outcome == checkers.Inconclusive {
			return checker + ": " + v.Reason
		}
		for _, excused := range v.Excused {
			mayHideFailure := excused.Kind == sought.Root.Kind && excused.Ruling == checkers.RulingInconclusive
			if mayHideFailure {
				return checker + ": " + excused.Why
			}
		}
	}
	return ""
}

// VerdictOf returns one checker's verdict, or the verdict NotApplicable if the report has none.
func VerdictOf(r *checkers.Report, checker string) checkers.Verdict {
	if i := slices.IndexFunc(r.Verdicts, func(v checkers.Verdict) bool { return v.Checker == checker }); i >= 0 {
		return r.Verdicts[i]
	}
	return checkers.Verdict{Checker: checker, Outcome: checkers.NotApplicable, Reason: "the run did not have its workload"}
}

// DecidedCheckers lists the checkers that hold or are violated, and have left nothing undecided.
func DecidedCheckers(r *checkers.Report) (ids []string) {
	isUndecided := func(x checkers.Excused) bool { return x.Ruling == checkers.RulingInconclusive }
	for _, v := range r.Verdicts {
		hasVerdict := v.Outcome == checkers.Holds || v.Outcome == checkers.Violated
		if hasVerdict && !slices.ContainsFunc(v.Excused, isUndecided) {
			ids = append(ids, v.Checker)
		}
	}
	return ids
}

// CheckersWithEachSymptom lists the checkers whose dropped violations only repeat kept ones.
func CheckersWithEachSymptom(r *checkers.Report) (ids []string) {
	for _, v := range r.Verdicts {
		if v.Totals.KeepsEachSymptom {
			ids = append(ids, v.Checker)
		}
	}
	return ids
}

// MissedMinimums has the count of each measure of coverage in which a run has fallen short.
func MissedMinimums(r *checkers.Report) map[string]int64 {
	counts := map[string]int64{}
	for _, m := range VerdictOf(r, checkers.Coverage).Measures {
		if m.Seen < m.Needed {
			counts[m.Name] = m.Seen
		}
	}
	return counts
}
