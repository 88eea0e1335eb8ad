package narrate

import (
	"cmp"
	"fmt"
	"slices"

	"soak/checkers"
	"soak/results/words"
)

// ByHarm is the report with its broken verdicts in the order of its failures, and within a failure
// the most harmful first. Whoever tells "the first violation" of it tells the worst.
func ByHarm(r *checkers.Report) *checkers.Report {
	if r == nil || len(Broken(r)) < 2 {
		return r
	}
	var order []string
	for _, f := range r.Failures() {
		order = append(order, f.Checkers...)
	}
	sorted := *r
	sorted.Verdicts = slices.Clone(r.Verdicts)
	rank := func(v checkers.Verdict) uint { return uint(slices.Index(order, v.Checker)) } // others last
	slices.SortStableFunc(sorted.Verdicts, func(a, b checkers.Verdict) int { return cmp.Compare(rank(a), rank(b)) })
	return &sorted
}

// Only is the report without the verdicts and violations of its other failures.
func Only(r *checkers.Report, f *checkers.Failure) *checkers.Report {
	only := *r
	only.Verdicts = nil
	for _, v := range r.Verdicts {
		own := slices.DeleteFunc(slices.Clone(v.Violations), func(x checkers.Violation) bool { return !f.Has(v.Checker, &x) })
		if len(own) < len(v.Violations) {
			if len(own) == 0 {
				continue
			}
			v.Violations, v.Measures, v.Totals = own, nil, checkers.Totals{Violations: int64(len(own)), Lost: v.Totals.Lost}
			if f.Lost == 0 {
				v.Totals.Lost = checkers.Lost{}
			}
		}
		only.Verdicts = append(only.Verdicts, v)
	}
	return ByHarm(&only)
}

// Damage is a failure's total: "580 records lost, 323 violations".
func Damage(lost, violations int64) string {
	if lost == 0 {
		return words.Plural(violations, "violation")
	}
	return fmt.Sprintf("%s lost, %s", words.Plural(lost, "record"), words.Plural(violations, "violation"))
}
