package show

import (
	"fmt"

	"soak/history"
	"soak/results"
	"soak/results/words"
)

// settingsShown leaves room for violations. The most important lines come first.
const settingsShown = 4

// settingsLines say where the run did not test the user's settings.
func settingsLines(s Style, server *history.Server) []string {
	var lines []string
	all := server.Differences.Lines()
	for i, line := range all {
		if i == settingsShown {
			return append(lines, fmt.Sprintf("settings     and %d more, in %s", len(all)-i, results.SummaryFile))
		}
		lines = append(lines, s.labelled("settings", words.Shorten(line, sentenceLength))...)
	}
	return lines
}
