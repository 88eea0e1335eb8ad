package sequences

import (
	"strings"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/extreme"
)

// trialHolds says what a trial of extreme settings has covered, and what it has excused.
func trialHolds(s *history.Search) string {
	parts := []string{extreme.Summary(s.Extremes)}
	if n := s.Extremes.Unrepeated; n > 0 {
		parts = append(parts, judge.Plural(int64(n), "missed deadline")+" did not come again")
	}
	if unjudged := s.Extremes.Unjudged; len(unjudged) > 0 {
		parts = append(parts, "not judged, as they fail with ordinary settings too: "+strings.Join(unjudged, ", "))
	}
	return strings.Join(parts, "; ")
}

// trialGaps say why a trial without a violation proves nothing.
func trialGaps(s *history.Search) []string {
	untried := int64(s.Extremes.Count(history.ValueUntried))
	switch {
	case s.Cut != "":
		return []string{s.Cut}
	case s.End == 0:
		return []string{"the trial did not come to its end, because its runner ended"}
	case untried > 0:
		return []string{"the trial's time was over before it had tried " + judge.Plural(untried, "value")}
	}
	return nil
}
