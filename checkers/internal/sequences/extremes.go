package sequences

import (
	"strings"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/kafka/extreme"
)

// trialHolds says what a trial of extreme settings has covered, and what it has excused.
func trialHolds(s *history.Search) string {
	parts := []string{extreme.Summary(s.Extremes)}
	if lacking := refusedFamilies(s.Extremes); len(lacking) > 0 {
		parts = append(parts, "not tested: "+strings.Join(lacking, ", "))
	}
	if unjudged := s.Extremes.Unjudged; len(unjudged) > 0 {
		parts = append(parts, "not judged, as they fail with ordinary settings too: "+strings.Join(unjudged, ", "))
	}
	return strings.Join(parts, "; ")
}

func refusedFamilies(t *history.ExtremesTrial) (names []string) {
	for _, tried := range t.Values {
		v, _ := extreme.Parse(tried.Step) // a damaged step has no scope
		if v.Scope == extreme.Family && tried.Outcome == history.ValueRefused {
			names = append(names, v.Key)
		}
	}
	return names
}

// trialGaps say why a trial without a violation proves nothing.
func trialGaps(s *history.Search) []string {
	untried := int64(s.Extremes.Count(history.ValueUntried))
	switch {
	case s.Cut != "":
		return []string{s.Cut}
	case s.End == 0:
		return []string{"the trial did not come to its end, because its runner ended"}
	case extreme.OfFamilies(s.Extremes) && untried > 0:
		return []string{"the trial has left " + extreme.CountFamilies(int(untried)) + " undecided"}
	case extreme.OfFamilies(s.Extremes) && s.Extremes.Count(history.ValueRefused) == len(s.Extremes.Values):
		return []string{"no request family could be tested: " + s.Extremes.Values[0].Why}
	case s.Extremes.Named && len(refusedFamilies(s.Extremes)) > 0:
		return []string{"the server lacks request families that the steps name: " + strings.Join(refusedFamilies(s.Extremes), ", ")}
	case untried > 0:
		return []string{"the trial's time was over before it had tried " + judge.Plural(untried, "value")}
	}
	return nil
}
