package show

import (
	"fmt"
	"slices"

	"soak/history"
	"soak/results"
	"soak/results/words"
)

// settingsShown leaves room for violations. The most important lines come first.
const settingsShown = 4

// safetyLines say what is wrong with the user's settings, and which of them the run could not test.
func safetyLines(s Style, server *history.Server) []string {
	var unsafe, idle []string
	for _, u := range server.Unsafe {
		unsafe = append(unsafe, u.String())
	}
	for _, u := range server.Unexercised {
		u.Keys = []string{listed(u.Keys)}
		idle = append(idle, u.String())
	}
	return slices.Concat(s.labelled("unsafe", unsafe...), s.labelled("unexercised", idle...), s.labelled("not judged", server.Rules.Gaps()...))
}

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
