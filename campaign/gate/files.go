package gate

import (
	"slices"

	"soak/history"
)

func untestedParts(run *history.Run) (all []string) {
	if run.Server == nil {
		return nil
	}
	for _, d := range run.Server.Differences {
		if d.Kind == history.SettingsLeftOut || d.Kind == history.SettingUnset {
			all = append(all, d.Key)
		}
	}
	return all
}

// untestedParts lists each part of the user's cluster once that any run has lacked.
func (r *Result) untestedParts() (all []string) {
	for _, x := range r.rows() {
		if x.Attempt != nil {
			all = append(all, x.Attempt.Untested...)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// judgedFiles collects what the rules have made of the user's files in all runs, and what was
// assumed about them.
func (r *Result) judgedFiles() (rules history.RuleOutcomes, assumed []string) {
	for _, x := range r.rows() {
		if x.Attempt != nil {
			rules, assumed = append(rules, x.Attempt.Rules...), append(assumed, x.Attempt.Assumed...)
		}
	}
	slices.Sort(assumed)
	return rules, slices.Compact(assumed)
}
