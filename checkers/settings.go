package checkers

import (
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// SafeSettings is the id of the checker that reports the unsafe settings of a user's files.
const SafeSettings = judge.SafeSettingsID

// KnownBugs is the id of the checker that reports the faults which a run had to leave out.
const KnownBugs = judge.KnownBugsID

// HasKnownBug is the kind of violation which says only that a server has a known bug, whose harm no
// run has shown.
const HasKnownBug = KnownBugs + "/" + judge.KindAvoidedBug

// OfSettings is a report with no other verdict than that on a user's settings. It is for commands
// that know these without a run.
func OfSettings(unsafe []history.UnsafeSetting) *Report {
	r := &Report{Format: ReportFormat, Verdicts: []Verdict{judge.SettingsVerdict(unsafe)}, Unsafe: unsafe}
	r.conclude()
	return r
}

// WithoutSettings is the report of what the run itself has shown. An unsafe setting fails every run
// in the same way, so code that looks for a fault's effect must not count it.
func (r *Report) WithoutSettings() *Report {
	isUnsafe := func(v Verdict) bool { return v.Checker == SafeSettings && v.Outcome == Violated }
	if r == nil || !slices.ContainsFunc(r.Verdicts, isUnsafe) {
		return r
	}
	rest := *r
	rest.Verdicts = slices.DeleteFunc(slices.Clone(r.Verdicts), isUnsafe)
	rest.conclude()
	return &rest
}

// IsSetting reports whether the failure is an unsafe setting, which needs no run to be repeated.
func (f *Failure) IsSetting() bool { return f.Root.Checker == SafeSettings }
