package show

import (
	"cmp"
	"strings"

	"soak/campaign/gate"
	"soak/results/words"
)

// gateLines bounds the lines of a gate's summary. Its page has all.
const gateLines = 8

// Gate is the summary of a gate.
func Gate(s Style, r *gate.Result) []string {
	headline, all := r.Short()
	colour := cmp.Or(map[int]string{0: green, 1: red}[r.Exit], yellow)
	lines := s.hanging(s.paint(colour+";"+bold, strings.ToUpper(r.Outcome))+"  ", words.Shorten(headline, sentenceLength))
	others := 0
	for _, l := range all {
		if l.Label != gate.ThresholdLabel { // the user has asked for each of these
			others++
		}
		if l.Label == gate.ThresholdLabel || others <= gateLines {
			lines = append(lines, s.labelled(l.Label, words.Shorten(l.Text, sentenceLength))...)
		}
	}
	if more := others - gateLines; more > 0 {
		lines = append(lines, s.labelled("", "and "+Count(int64(more))+" more")...)
	}
	return lines
}

// Crossing begins the explanation of a run that has crossed thresholds of its gate.
func Crossing(s Style, c gate.Crossing) []string {
	headline := "this run crossed " + Plural(int64(len(c.Crossed())), "threshold") + " of the gate " + c.Gate
	lines := s.hanging(s.Bad("FAILED")+"  ", headline)
	for _, t := range c.Thresholds {
		lines = append(lines, s.labelled(gate.ThresholdLabel, t.Marked())...)
	}
	return lines
}
