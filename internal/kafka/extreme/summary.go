package extreme

import (
	"fmt"
	"strings"

	"soak/history"
	"soak/internal/text/english"
)

// Summary is as in "12 extreme values in 3 starts: 9 held, 3 refused".
func Summary(t *history.ExtremesTrial) string {
	worstFirst := []history.ValueOutcome{
		history.ValueViolated, history.ValueHeld, history.ValueRefused, history.ValueStopsService,
		history.ValueUntried,
	}
	var counts []string
	for _, outcome := range worstFirst {
		if n := t.Count(outcome); n > 0 {
			counts = append(counts, fmt.Sprint(n, " ", outcome))
		}
	}
	if counts == nil {
		return "ordinary settings"
	}
	values := english.Plural(len(t.Values), "extreme value")
	if OfFamilies(t) {
		values = CountFamilies(len(t.Values))
	}
	return fmt.Sprintf("%s in %s: %s", values, english.Plural(t.Starts, "start"), strings.Join(counts, ", "))
}

// OfFamilies reports whether a trial has drawn families of requests, and has tried no setting.
func OfFamilies(t *history.ExtremesTrial) bool {
	return len(t.Values) > 0 && strings.HasPrefix(t.Values[0].Step, string(Family)+" ")
}

// CountFamilies is as in "3 request families".
func CountFamilies(n int) string {
	if n == 1 {
		return "1 request family"
	}
	return fmt.Sprint(n, " request families")
}
