package narrate

import (
	"fmt"
	"slices"

	"soak/checkers"
	"soak/history/failure"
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
		s.Add(Main, "first", Sentence(first))
	}
	s.addOthers(failures, name)
	var harms []failure.Rank
	for i := range failures {
		harms = append(harms, failures[i].Rank)
	}
	if harms != nil || r.Outcome != checkers.Violated {
		s.addClients(harms)
	}
	if r.Outcome == checkers.Inconclusive {
		s.Headline = coverage.Reason
	}
	if len(coverage.Missing) > 1 {
		s.Add(Caveat, "not judged", coverage.Missing[1])
	}
	s.Add(Main, "tested", fmt.Sprintf("%s: %s, %s", Subject(n.Run),
		words.Plural(measured(coverage, checkers.RowDisturbances), "fault"), words.Plural(measured(coverage, checkers.RowAcked), "record")))
	s.Add(Limit, "leaks, drift", r.SlowHarm)
	if len(failures) == 0 || !failures[0].IsSetting() {
		s.Add(Harm, "unsafe", n.riskySettings(r))
	}
	s.Add(Caveat, "excused", excuses(r))
	s.Add(Caveat, "unlike Kafka", differences(r))
	s.Add(Caveat, "left out", leftOut(r))
	switch {
	case len(failures) > 0:
		s.Add(Limit, "what to do", n.adviceOn(r, &failures[0]))
	case r.Outcome == checkers.Holds:
		s.Add(Limit, "what to do", adviceAfterHolds(s, r))
	default:
		s.Add(Limit, "what to do", "Read in the report why rounds lack a verdict, and run again.")
	}
}
