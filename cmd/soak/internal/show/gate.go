package show

import "soak/campaign/gate"

// Crossing begins the explanation of a run that has crossed thresholds of its gate.
func Crossing(s Style, c gate.Crossing) []string {
	headline := "this run crossed " + Plural(int64(len(c.Crossed())), "threshold") + " of the gate " + c.Gate
	lines := s.hanging(s.Bad("FAILED")+"  ", headline)
	for _, t := range c.Thresholds {
		lines = append(lines, s.labelled(gate.ThresholdLabel, t.Marked())...)
	}
	return lines
}
