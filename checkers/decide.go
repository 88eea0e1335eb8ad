package checkers

import (
	"slices"
	"strings"

	"soak/history"
)

// Decide is the one rule for a verdict. Any harm is a violation. Without harm, any gap between what
// was asked and what was tested leaves the question open.
func Decide(harm []string, gaps []Gap) Outcome {
	switch {
	case len(harm) > 0:
		return Violated
	case len(gaps) > 0:
		return Inconclusive
	}
	return Holds
}

// Gap is a part that the run has left out, or evidence that checkers lack. Only the first sort has
// a name, so only that can be accepted.
type Gap struct {
	history.Gap
	Checkers []string // that lack the evidence
}

// String names the checkers, and what they lack.
func (g Gap) String() string {
	if len(g.Checkers) == 0 {
		return g.What
	}
	return strings.Join(g.Checkers, ", ") + ": " + g.What
}

// Harm lists the violated checkers. Failures groups what they have found.
func (r *Report) Harm() (ids []string) {
	for _, v := range r.Verdicts {
		if v.Outcome == Violated {
			ids = append(ids, v.Checker)
		}
	}
	return ids
}

// AllGaps lists each gap once. What the run has left out comes first, and then what coverage
// lacks, as these often explain the rest.
func (r *Report) AllGaps() (gaps []Gap) {
	for _, left := range r.Gaps {
		gaps = append(gaps, Gap{Gap: left})
	}
	verdicts := r.Verdicts
	if at := slices.IndexFunc(verdicts, func(v Verdict) bool { return v.Checker == Coverage }); at > 0 {
		verdicts = slices.Concat(verdicts[at:at+1], verdicts[:at], verdicts[at+1:])
	}
	for _, v := range verdicts {
		for _, what := range missingOf(v) {
			at := slices.IndexFunc(gaps, func(g Gap) bool { return g.What == what })
			if at < 0 {
				gaps = append(gaps, Gap{history.Gap{What: what}, []string{v.Checker}})
			} else if !slices.Contains(gaps[at].Checkers, v.Checker) {
				gaps[at].Checkers = append(gaps[at].Checkers, v.Checker)
			}
		}
	}
	hasJudged := func(v Verdict) bool { return v.Outcome != NotApplicable }
	if r.Outcome != Holds && !slices.ContainsFunc(verdicts, hasJudged) {
		gaps = append(gaps, Gap{Gap: history.Gap{What: "no checker could judge the run"}})
	}
	return gaps
}

// missingOf is the evidence that a checker lacks. A violated one can lack some, too.
func missingOf(v Verdict) []string {
	switch {
	case v.Outcome == Inconclusive && len(v.Missing) == 0:
		return []string{v.Reason}
	case v.Outcome == Inconclusive, v.Outcome == Violated:
		return v.Missing
	}
	return nil
}
