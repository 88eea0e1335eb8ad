package narrate

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"soak/checkers"
	"soak/results/words"
)

// Checker describes a checker. One that this version lacks is described by its id.
func Checker(id string) checkers.Info {
	for _, c := range checkers.List() {
		if c.ID == id {
			c.Short, c.Family = cmp.Or(c.Short, id), cmp.Or(c.Family, id)
			return c
		}
	}
	return checkers.Info{ID: id, Short: id, Family: id}
}

// With are the verdicts of one outcome, in the report's order.
func With(r *checkers.Report, o checkers.Outcome) []*checkers.Verdict {
	var out []*checkers.Verdict
	for i := range r.Verdicts {
		if r.Verdicts[i].Outcome == o {
			out = append(out, &r.Verdicts[i])
		}
	}
	return out
}

// Broken are the verdicts that have violations.
func Broken(r *checkers.Report) []*checkers.Verdict {
	return slices.DeleteFunc(With(r, checkers.Violated), func(v *checkers.Verdict) bool { return len(v.Violations) == 0 })
}

// ByTime orders violations. Those without an instant come last.
func ByTime(a, b *checkers.Violation) int {
	return cmp.Compare(cmp.Or(a.Time, math.MaxInt64), cmp.Or(b.Time, math.MaxInt64))
}

// Earliest is the first violation of a broken verdict.
func Earliest(v *checkers.Verdict) *checkers.Violation {
	first := &v.Violations[0]
	for i := range v.Violations {
		if ByTime(&v.Violations[i], first) < 0 {
			first = &v.Violations[i]
		}
	}
	return first
}

// Count is the number of a verdict's violations, kept or not.
func Count(v *checkers.Verdict) int64 { return int64(len(v.Violations)) + v.Unkept() }

// Headline is what follows the outcome: the first broken guarantee, and how much broke.
func Headline(r *checkers.Report) string {
	if broken := Broken(r); len(broken) > 0 {
		text := broken[0].Checker + ": " + Total(broken[0])
		for _, c := range r.Causes {
			text += "; " + c.What
		}
		return text
	}
	return r.Sentence
}

// Total says how much a checker found in all.
func Total(v *checkers.Verdict) string {
	if len(v.Violations) == 0 || v.Violations[0].Facts.App != nil || v.Checker == checkers.SafeSettings || v.Checker == checkers.KnownBugs {
		return v.Reason
	}
	if v.Checker == checkers.Sequences {
		return words.Plural(Count(v), "finding") + " of the search"
	}
	if lost := Lost(v); lost != "" {
		return lost
	}
	first, format := checkers.Promise(Earliest(v).Kind), "%s of %q"
	if slices.ContainsFunc(v.Violations, func(x checkers.Violation) bool { return checkers.Promise(x.Kind) != first }) {
		format = "%s, the first of %q"
	}
	text := fmt.Sprintf(format, words.Plural(Count(v), "violation"), cmp.Or(first, Checker(v.Checker).Short))
	nodes, all := atFault(v)
	if !all {
		return join(", some of them by ", text, Nodes(&v.Violations[0], nodes))
	}
	return join(", by ", text, Nodes(&v.Violations[0], nodes))
}

// Lost says how many acknowledged records were lost; "" if none were, or the verdict has no totals.
func Lost(v *checkers.Verdict) string {
	lost := v.Totals.Lost
	if lost.Records == 0 {
		return ""
	}
	return fmt.Sprintf("%s of %s %s lost", words.Plural(lost.Records, "acknowledged record"),
		words.Plural(int64(len(lost.Partitions)), "partition"), byCount(lost.Records, "was", "were"))
}

// atFault lists the faulty nodes, and reports whether each violation has one. It never falls back
// on Violation.Nodes, which also has nodes that only saw a violation.
func atFault(v *checkers.Verdict) (nodes []int32, all bool) {
	all = true
	for i := range v.Violations {
		faulty := v.Violations[i].Facts.AtFault
		nodes, all = append(nodes, faulty...), all && len(faulty) > 0
	}
	slices.Sort(nodes)
	return slices.Compact(nodes), all
}

// Findings groups a report's violations by signature, each with the deed of its first violation.
func Findings(r *checkers.Report) []checkers.Finding {
	worded := checkers.Report{Verdicts: slices.Clone(r.Verdicts)}
	for i := range worded.Verdicts {
		v := &worded.Verdicts[i]
		v.Violations = slices.Clone(v.Violations)
		for k := range v.Violations {
			v.Violations[k].Sentence = Deed(&v.Violations[k])
		}
	}
	return worded.Findings()
}
