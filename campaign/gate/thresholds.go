package gate

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"soak/results"
	"soak/results/measure"
	"soak/results/narrate"
)

// ThresholdLabel labels each line of a summary that shows a threshold.
const ThresholdLabel = "threshold"

var thresholdMarks = map[string]string{Holds: "✓", Crossed: "✗", NoData: "?"}

// Marked is the threshold with its mark and its value: "✗ error_share <0.1%: it was 2 %".
func (t ThresholdUse) Marked() string {
	text := thresholdMarks[t.Outcome] + " " + t.Words
	if t.When != "" {
		text += ", first crossed " + t.When
	}
	return text
}

// firstCrossed says in which period of a run the measure was first beyond the limit; "" if none
// shows that.
func (t *Threshold) firstCrossed(d Done) string {
	if d.Run == nil || t.Measure.Name == measure.LongestOutage && t.Op[0] == '>' {
		return "" // a short outage says nothing about the longest
	}
	for _, p := range d.Measures.Periods(t.Measure.Name) {
		from, isKnown := results.SinceStart(d.Run, p.From)
		if isKnown && !t.Met(p.Value) {
			to, _ := results.SinceStart(d.Run, p.To)
			return fmt.Sprintf("from %.1f s to %.1f s of the run", from.Seconds(), to.Seconds())
		}
	}
	return ""
}

// isWorse reports whether a run has missed a threshold by more than another one, or come closer to
// its limit.
func (t ThresholdUse) isWorse(other ThresholdUse) bool {
	if t.Outcome != other.Outcome || t.Value == nil || other.Value == nil {
		return slices.Index(outcomes, t.Outcome) < slices.Index(outcomes, other.Outcome)
	}
	if strings.HasPrefix(t.Threshold, ">") {
		return *t.Value < *other.Value
	}
	return *t.Value > *other.Value
}

// thresholdRows show each threshold once, with the value of its worst run.
func (r *Result) thresholdRows() (rows []narrate.Row) {
	var worst []ThresholdUse
	var scenarios []string // of those runs
	for _, x := range r.rows() {
		if x.Attempt == nil || x.again {
			continue
		}
		for _, t := range x.Attempt.Thresholds {
			at := slices.IndexFunc(worst, func(w ThresholdUse) bool { return w.Measure == t.Measure && w.Threshold == t.Threshold })
			if at < 0 {
				worst, scenarios = append(worst, t), append(scenarios, x.Name())
			} else if t.isWorse(worst[at]) {
				worst[at], scenarios[at] = t, x.Name()
			}
		}
	}
	for i, t := range worst {
		text := t.Marked()
		if len(r.Repetitions) > 1 {
			text += "; worst in " + scenarios[i]
		}
		rows = append(rows, narrate.Row{Label: ThresholdLabel, Text: text, Weight: weightOf(t.Outcome)})
	}
	return rows
}

// Crossing is a run that has crossed thresholds of its gate. Its own verdict does not know them.
type Crossing struct {
	Gate string
	*Attempt
}

// Crossed lists the thresholds that the run has crossed.
func (c Crossing) Crossed() []ThresholdUse {
	return slices.DeleteFunc(slices.Clone(c.Thresholds), func(t ThresholdUse) bool { return t.Outcome != Crossed })
}

// Crossings reads those of all gates under parent, the oldest first. It skips a damaged gate.
func Crossings(parent string) (all []Crossing) {
	for _, stored := range storedIn(filepath.Join(parent, foldersDir)) {
		for _, x := range stored.rows() {
			c := Crossing{stored.Name, x.Attempt}
			if x.Attempt != nil && len(c.Crossed()) > 0 {
				all = append(all, c)
			}
		}
	}
	return all
}
