package compare

import (
	"fmt"
	"slices"

	"soak/checkers"
)

// Verdicts compares what the checkers said.
type Verdicts struct {
	Old, New map[string]int // outcomes and how many runs had them: "holds", "violated", "inconclusive", "harness-failed", "not-judged"
	Checkers []CheckerChange
	Findings []FindingChange
	Coverage []CoverageChange
}

// CheckerChange is a checker whose outcome is not the same on both sides: of each side's runs, the worst.
type CheckerChange struct {
	Checker string           `json:"checker"`
	Old     checkers.Outcome `json:"old"`
	New     checkers.Outcome `json:"new"`
	Reason  string           `json:"reason"` // of the new side
}

// CoverageChange is one count of coverage on both sides: of several runs, the lowest.
type CoverageChange struct {
	Name   string `json:"name"`
	Old    int64  `json:"old"` // −1: not counted
	New    int64  `json:"new"`
	Needed int64  `json:"needed"` // of the new side
}

// OutcomeOf is a run's outcome in a word. A harness that failed comes before missing evidence, as in exit codes.
func OutcomeOf(rep *checkers.Report) string {
	switch {
	case rep == nil:
		return "not-judged"
	case rep.HarnessError != "" && rep.Outcome != checkers.Violated:
		return "harness-failed"
	}
	text, _ := rep.Outcome.MarshalText() // of a report that was read
	return string(text)
}

func verdicts(old, now []*Run) Verdicts {
	v := Verdicts{Old: map[string]int{}, New: map[string]int{}}
	for _, r := range old {
		v.Old[OutcomeOf(r.Report)]++
	}
	for _, r := range now {
		v.New[OutcomeOf(r.Report)]++
	}
	for _, c := range checkers.List() {
		a, _, knownA := worst(c.ID, old)
		b, why, knownB := worst(c.ID, now)
		if knownA && knownB && a != b {
			v.Checkers = append(v.Checkers, CheckerChange{c.ID, a, b, why})
		}
	}
	v.Findings = Findings(reports(old), reports(now))
	v.Findings = append(v.Findings, variantRows(v.Findings, old, now)...)
	v.Coverage = coverage(old, now)
	return v
}

func reports(runs []*Run) []*checkers.Report {
	var out []*checkers.Report
	for _, r := range runs {
		out = append(out, r.Report)
	}
	return out
}

// severity orders outcomes; not applicable says nothing either way.
func severity(o checkers.Outcome) int {
	return slices.Index([]checkers.Outcome{checkers.NotApplicable, checkers.Holds, checkers.Inconclusive, checkers.Violated}, o)
}

func worst(checker string, runs []*Run) (o checkers.Outcome, why string, known bool) {
	for _, r := range runs {
		if r.Report == nil {
			continue
		}
		for i := range r.Report.Verdicts {
			v := &r.Report.Verdicts[i]
			if v.Checker == checker && (!known || severity(v.Outcome) > severity(o)) {
				o, why, known = v.Outcome, v.Reason, true
			}
		}
	}
	return o, why, known
}

func coverage(old, now []*Run) []CoverageChange {
	var out []CoverageChange
	for i, r := range slices.Concat(old, now) {
		if r.Report == nil {
			continue
		}
		for _, v := range r.Report.Verdicts {
			for _, m := range v.Measures {
				if v.Checker != checkers.Coverage {
					continue
				}
				at := slices.IndexFunc(out, func(c CoverageChange) bool { return c.Name == m.Name })
				if at < 0 {
					at = len(out)
					out = append(out, CoverageChange{Name: m.Name, Old: -1, New: -1})
				}
				side := &out[at].Old
				if i >= len(old) {
					side = &out[at].New
					out[at].Needed = max(out[at].Needed, m.Needed)
				}
				if *side < 0 || m.Seen < *side {
					*side = m.Seen
				}
			}
		}
	}
	return out
}

// outcome of the verdicts alone: a failure that is new, or a side that is violated where the other was not, is a regression; a new side that
// proved too little is inconclusive.
func (v *Verdicts) outcome() Outcome {
	for _, f := range v.Findings {
		if f.Status == New || f.Graver || f.MoreOften {
			return Worse
		}
	}
	if v.New["violated"] > 0 && v.Old["violated"] == 0 {
		return Worse
	}
	if v.New["inconclusive"]+v.New["harness-failed"]+v.New["not-judged"] > 0 || v.notCompared() != nil {
		return Inconclusive
	}
	return Fine
}

// notCompared names the variants (an old failure with another cause, request or place) that the
// comparison leaves undecided: only new runs have them, but too few to call it a regression.
func (v *Verdicts) notCompared() (names []string) {
	for _, f := range v.Findings {
		if f.Variant != "" && f.Status == Unclear {
			names = append(names, f.Variant)
		}
	}
	return names
}

// Words puts outcomes and their counts into a phrase: "holds 2 of 3, violated 1 of 3".
func Words(counts map[string]int) string {
	total := 0
	for _, n := range counts {
		total += n
	}
	words := ""
	for _, o := range []string{"violated", "harness-failed", "inconclusive", "not-judged", "holds"} {
		switch n := counts[o]; {
		case n == 0:
			continue
		case total == 1:
			return o
		default:
			if words != "" {
				words += ", "
			}
			words += fmt.Sprintf("%s %d of %d", o, n, total)
		}
	}
	return words
}
