package compare

import (
	"cmp"
	"fmt"
	"slices"

	"soak/checkers"
	"soak/history/failure"
	"soak/results"
	"soak/results/narrate"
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

// FindingChange is a failure and whether it is there on the sides.
type FindingChange struct {
	checkers.Signature // of its root, in the first run that has it

	Failure  string        `json:"failure"` // its identity
	Status   FindingStatus `json:"status"`
	Old      int           `json:"old"` // runs that have it
	New      int           `json:"new"`
	Sentence string        `json:"sentence"`
	// Graver says that an ongoing failure now loses or falsifies data, as it did not before.
	Graver bool `json:"graver,omitempty"`
	// MoreOften says that an ongoing failure shows in a larger share of the runs, and not by chance.
	MoreOften bool `json:"more_often,omitempty"`
	// Further marks a row of [Signatures] that is one more signature of a failure.
	Further bool `json:"further,omitempty"`

	harm [2]checkers.Harm // the worst of the old runs, and of the new ones
	lost [2]int64
	rank failure.Rank // the worst of all runs
}

// FindingStatus says whether a finding came, went or stayed.
type FindingStatus string

const (
	New      FindingStatus = "new"
	Ongoing  FindingStatus = "ongoing"
	Resolved FindingStatus = "resolved"
	Unclear  FindingStatus = "unclear" // not seen again, by too few runs or by runs that could not have told
)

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

// Findings compares the failures of earlier and later runs: new ones first, then those that stayed,
// then those that are gone. Gone is only what later runs looked for and did not find. If some
// earlier runs lacked it too, that takes enough runs for its rate. nil reports are of runs that
// were not judged.
func Findings(earlier, later []*checkers.Report) []FindingChange {
	var out []FindingChange
	count := func(reps []*checkers.Report, side int) {
		for _, rep := range reps {
			if rep == nil {
				continue
			}
			for _, f := range broadFailures(rep) {
				i := slices.IndexFunc(out, func(c FindingChange) bool { return c.Failure == f.ID })
				if i < 0 {
					i, out = len(out), append(out, FindingChange{Signature: f.Root.Signature(), Failure: f.ID, Sentence: narrate.Deed(f.Worst.Violation)})
				}
				c := &out[i]
				c.harm[side], c.lost[side] = max(c.harm[side], f.Harm), max(c.lost[side], f.Lost)
				c.rank = max(c.rank, f.Rank)
				if side == 0 {
					c.Old++
				} else {
					c.New++
				}
			}
		}
	}
	count(later, 1)
	count(earlier, 0)
	for i := range out {
		f := &out[i]
		tries := f.Old + holding(f.Checker, earlier)
		switch clean := holding(f.Checker, later); {
		case f.New > 0 && f.Old > 0:
			f.Status = Ongoing
			f.Graver = f.harm[1] > max(f.harm[0], checkers.HarmCrash) || f.lost[0] == 0 && f.lost[1] > 0
			f.MoreOften = chanceOfRise(f.Old, len(earlier), f.New, len(later)) < significance/float64(len(out))
		case f.New > 0:
			f.Status = New
		case clean > 0 && clean == len(later) && (f.Old == tries || clean >= results.CleanRunsNeeded(f.Old, tries)):
			f.Status = Resolved
		default:
			f.Status = Unclear
		}
	}
	rank := []FindingStatus{New, Ongoing, Unclear, Resolved}
	slices.SortStableFunc(out, func(a, b FindingChange) int {
		return cmp.Or(slices.Index(rank, a.Status)-slices.Index(rank, b.Status), cmp.Compare(b.rank, a.rank))
	})
	return out
}

// broadFailures are a report's failures before they are split by object. What splits off varies
// with the seed, and would pass for a regression.
func broadFailures(rep *checkers.Report) (all []checkers.Failure) {
	for _, f := range rep.Failures() {
		broad := cmp.Or(f.Broad, &f)
		if !slices.ContainsFunc(all, func(o checkers.Failure) bool { return o.ID == broad.ID }) {
			all = append(all, *broad)
		}
	}
	return all
}

// holding counts the runs in which a checker holds. Where it is violated for another reason, that
// failure may hide the one in question.
func holding(checker string, reps []*checkers.Report) (runs int) {
	for _, rep := range reps {
		if rep != nil && slices.ContainsFunc(rep.Verdicts, func(v checkers.Verdict) bool { return v.Checker == checker && v.Outcome == checkers.Holds }) {
			runs++
		}
	}
	return runs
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
	if v.New["inconclusive"]+v.New["harness-failed"]+v.New["not-judged"] > 0 {
		return Inconclusive
	}
	return Fine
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
