package narrate

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"soak/checkers"
	"soak/history/failure"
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

// Sentence says what is worst about a failure, and what that does to a client if the search knows.
// It begins with the total of lost records, since lists cut long sentences.
func Sentence(f *checkers.Failure) string {
	if finding := f.Worst.Facts.Sequence; finding != nil {
		return join("; ", finding.Sentence, finding.Consequence)
	}
	if stop := f.Worst.Facts.Stop; stop != nil {
		return join("; ", Deed(f.Worst.Violation), stop.Restart)
	}
	if f.Lost > f.Worst.Facts.Records {
		total := words.Plural(f.Lost, "acknowledged record") + " " + byCount(f.Lost, "was", "were") + " lost"
		if !IsLoss(f.Worst.Violation) { // the final read has not counted them
			total = "at least " + total
		}
		return total + "; first, " + Deed(f.Worst.Violation)
	}
	return Deed(f.Worst.Violation)
}

// runPrefix begins the names of a run's topics and groups.
var runPrefix = regexp.MustCompile(`\bsoak-[0-9a-f]{16}-`)

// briefSentence is for a list, where the prefix would take a third of a line.
func briefSentence(f *checkers.Failure) string { return runPrefix.ReplaceAllString(Sentence(f), "") }

// failuresShown bounds the failures of a summary.
const failuresShown = 5

func failureLabel(index int) string { return fmt.Sprint("failure ", index+1) }

// addOthers gives each failure after the first a row, and counts those that have no room. Wrong
// data of many kinds must not hide a crash, so the first crash takes the last row if it has none.
func (s *Summary) addOthers(failures []checkers.Failure, name func(*checkers.Failure) string) {
	crash := slices.IndexFunc(failures, func(f checkers.Failure) bool { return f.Harm == checkers.HarmCrash || f.Rank == failure.Crash })
	for i := 1; i < min(len(failures), failuresShown); i++ {
		at := i
		if i == failuresShown-1 {
			at = max(i, crash)
		}
		f := &failures[at]
		text := briefSentence(f)
		if f.Worst.Facts.Sequence == nil { // the name of a finding only repeats its sentence
			text = shortName(name(f)) + ": " + text
		}
		s.Rows = append(s.Rows, Row{Line{failureLabel(at), text}, Harm})
	}
	if more := len(failures) - failuresShown; more > 0 {
		s.Add(Harm, "", fmt.Sprintf("and %s more; soak explain lists them", words.Count(int64(more))))
	}
}

// shortName leaves out the words of a crash, which the sentence has too.
func shortName(name string) string {
	for _, crash := range []string{"panic", "fatal", "unasked-exit"} {
		if id, rounds, _ := strings.Cut(name, " "); strings.HasPrefix(id, crash+":") {
			return join(" ", crash, rounds)
		}
	}
	return name
}

// Damage is a failure's total: "580 records lost, 323 violations".
func Damage(lost, violations int64) string {
	if lost == 0 {
		return words.Plural(violations, "violation")
	}
	return fmt.Sprintf("%s lost, %s", words.Plural(lost, "record"), words.Plural(violations, "violation"))
}
