package narrate

import (
	"fmt"
	"slices"
	"strings"

	"soak/checkers"
	"soak/results/words"
)

// Rounds are the numbers of a night's rounds that show a failure, ascending. Slow harm has none.
func Rounds(r *checkers.Report, f *checkers.Failure) (numbers []int) {
	for _, v := range Broken(r) {
		for i := range v.Violations {
			if x := &v.Violations[i]; x.Facts.Round > 0 && f.Has(v.Checker, x) {
				numbers = append(numbers, x.Facts.Round)
			}
		}
	}
	slices.Sort(numbers)
	return slices.Compact(numbers)
}

// roundsNamed bounds the rounds in a line.
const roundsNamed = 5

func inRounds(numbers []int) string {
	if len(numbers) == 0 {
		return "over the night"
	}
	var named []string
	for _, n := range numbers[:min(len(numbers), roundsNamed)] {
		named = append(named, fmt.Sprint(n))
	}
	text := "in " + byCount(int64(len(numbers)), "round ", "rounds ") + strings.Join(named, ", ")
	if more := len(numbers) - len(named); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

// night sums up a run in rounds.
func (n Narrator) night(s *Summary, r *checkers.Report) {
	s.Headline = r.Rounds
	failures, coverage := r.Failures(), verdictOf(r, checkers.Coverage)
	for i, f := range failures[:min(len(failures), failuresShown)] {
		text := fmt.Sprintf("%s %s: %s", f.ID, inRounds(Rounds(r, &f)), Damage(f.Lost, f.Violations))
		if i > 0 {
			s.add(Caveat, "also", text)
			continue
		}
		s.Headline = text + "; " + r.Rounds
		s.add(Main, "first", Deed(f.Worst.Violation))
	}
	if more := len(failures) - failuresShown; more > 0 {
		s.add(Caveat, "also", words.Plural(int64(more), "other failure"))
	}
	if r.Outcome == checkers.Inconclusive {
		s.Headline = coverage.Reason
	}
	if len(coverage.Missing) > 1 {
		s.add(Main, "not judged", coverage.Missing[1])
	}
	s.add(Main, "tested", fmt.Sprintf("%s: %s, %s", Subject(n.Run),
		words.Plural(measured(coverage, checkers.RowDisturbances), "fault"), words.Plural(measured(coverage, checkers.RowAcked), "record")))
	s.add(Limit, "slow harm", r.SlowHarm)
	s.add(Caveat, "unsafe", n.riskySettings(r))
	s.add(Caveat, "excused", excuses(r))
	s.add(Caveat, "unlike Kafka", differences(r))
	s.add(Caveat, "left out", leftOut(r))
}
