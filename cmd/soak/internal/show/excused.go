package show

import (
	"fmt"
	"slices"
	"strings"

	"soak/checkers"
	"soak/results/narrate"
	"soak/results/words"
)

// excusedLength keeps an excuse to two lines. `soak explain` has it all.
const excusedLength = 130

// excusedLines give each excuse one statement: how much it covered, of which checkers, and where.
func excusedLines(s Style, r *checkers.Report) []string {
	var texts []string
	for _, excuse := range narrate.Excuses(r) {
		var count int64
		var by, places []string
		for _, x := range narrate.AllExcused(r) {
			if x.Excuse == excuse {
				count, by, places = count+x.Count, append(by, x.Checker), append(places, x.Place)
			}
		}
		slices.Sort(places)
		text := fmt.Sprintf("%s by %s: %s; in %s", Count(count), excuse, strings.Join(slices.Compact(by), ", "), strings.Join(slices.Compact(places), ", "))
		texts = append(texts, words.Shorten(text, excusedLength))
	}
	return s.labelled("excused", texts...)
}

func excusedSection(s Style, n narrate.Narrator, r *checkers.Report) []string {
	var lines []string
	for _, x := range narrate.AllExcused(r) {
		lines = append(lines, s.hanging("  ", x.Checker+": "+words.Shorten(n.Excusal(x.Excused), sentenceLength))...)
	}
	return section(s, "What was excused", lines)
}
