package observe

import (
	"slices"

	"soak/checkers"
	"soak/history/failure"
)

// This file is for runs that repeat a stored failure.

// AnyForm is a failure whatever its cause, request and harm. These vary between the repeats of a
// run, and while its faults are removed.
func AnyForm(r *checkers.Report, f *checkers.Failure) *failure.Finding {
	whole := findingOf(r, f)
	whole.Rank = 0
	return &whole
}

// WhyUnjudged names a checker that could not have found a failure in a repeat, and its reason. Only
// a repeat for which it is "" can have reached the failure. If the root's checker has found other
// violations, it has judged.
func WhyUnjudged(repeat *checkers.Report, sought *checkers.Failure) string {
	root := VerdictOf(repeat, sought.Root.Checker)
	if root.Outcome == checkers.Violated && len(root.Violations) > 0 {
		return ""
	}
	if root.Outcome != checkers.Holds {
		return root.Checker + ": " + root.Reason
	}
	for _, checker := range sought.Checkers {
		v := VerdictOf(repeat, checker)
		if v.Outcome == checkers.Inconclusive {
			return checker + ": " + v.Reason
		}
		for _, x := range v.Excused {
			if x.Kind == sought.Root.Kind && x.Ruling == checkers.RulingInconclusive {
				return checker + ": " + x.Why
			}
		}
	}
	return ""
}

// VerdictOf is that of one checker. One that the report lacks is not applicable.
func VerdictOf(r *checkers.Report, checker string) checkers.Verdict {
	if i := slices.IndexFunc(r.Verdicts, func(v checkers.Verdict) bool { return v.Checker == checker }); i >= 0 {
		return r.Verdicts[i]
	}
	return checkers.Verdict{Checker: checker, Outcome: checkers.NotApplicable, Reason: "the run did not have its workload"}
}
