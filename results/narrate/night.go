package narrate

import (
	"fmt"
	"slices"

	"soak/checkers"
	"soak/internal/text/english"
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
	for _, n := range numbers {
		named = append(named, fmt.Sprint(n))
	}
	return "in " + byCount(int64(len(numbers)), "round ", "rounds ") + english.Some(named, roundsNamed)
}

// night sums up a run in rounds.
func (n Narrator) night(s *Summary, r *checkers.Report, failures []checkers.Failure) {
	s.Headline = r.Rounds
	coverage := verdictOf(r, checkers.Coverage)
	name := func(f *checkers.Failure) string { return f.ID + " " + inRounds(Rounds(r, f)) }
	if len(failures) > 0 {
		first := &failures[0]
		s.Headline = fmt.Sprintf("%s: %s; %s", name(first), Damage(first.Lost, first.Violations), r.Rounds)
		s.add(Main, "first", Sentence(first))
	}
	s.addOthers(failures, name)
	if r.Outcome == checkers.Inconclusive {
		s.Headline = coverage.Reason
	}
	if len(coverage.Missing) > 1 {
		s.add(Main, "not judged", coverage.Missing[1])
	}
	s.add(Main, "tested", fmt.Sprintf("%s: %s, %s", Subject(n.Run),
		words.Plural(measured(coverage, checkers.RowDisturbances), "fault"), words.Plural(measured(coverage, checkers.RowAcked), "record")))
	s.add(Limit, "leaks, drift", r.SlowHarm)
	if len(failures) == 0 || !failures[0].IsSetting() {
		s.add(Caveat, "unsafe", n.riskySettings(r))
	}
	s.add(Caveat, "excused", excuses(r))
	s.add(Caveat, "unlike Kafka", differences(r))
	s.add(Caveat, "left out", leftOut(r))
}
