package show

import (
	"cmp"
	"strings"

	"soak/results/gate"
	"soak/results/words"
)

// gateLines bounds the lines of a gate's summary. Its page has all.
const gateLines = 8

// Gate is the summary of a gate.
func Gate(s Style, r *gate.Result) []string {
	headline, all := r.Short()
	colour := cmp.Or(map[int]string{0: green, 1: red}[r.Exit], yellow)
	lines := s.hanging(s.paint(colour+";"+bold, strings.ToUpper(r.Outcome))+"  ", words.Shorten(headline, sentenceLength))
	for _, l := range all[:min(len(all), gateLines)] {
		lines = append(lines, s.labelled(l.Label, words.Shorten(l.Text, sentenceLength))...)
	}
	if more := len(all) - gateLines; more > 0 {
		lines = append(lines, s.labelled("", "and "+Count(int64(more))+" more")...)
	}
	return lines
}
