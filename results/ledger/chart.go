package ledger

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"soak/results/measure"
)

// The plot of a chart, in the units of its viewBox.
const (
	plotLeft, plotRight = 6.0, 354.0
	plotTop, plotBottom = 16.0, 96.0
)

// chart is one measure over the runs of a series. Its axis begins at 0, so that noise looks small.
type chart struct {
	Name, What string
	Top, Last  string // the highest and the newest value
	From, To   string // days
	Line       string // points of a polyline
	Dots       []dot
	Marks      []mark
}

type dot struct {
	X, Y  float64
	Title string
}

// mark draws a change: a drift as its fitted line, a step as an upright one.
type mark struct {
	X1, Y1, X2, Y2 float64
	Change
}

// chartTitles are those of the followed measures. A chart's values have their units.
var chartTitles = map[string]string{
	measure.AckedPerSecond: "Records acknowledged per second",
	measure.LatencyP50:     "Write latency, median",
	measure.LatencyP99:     "Write latency, 99th percentile",
	measure.ErrorShare:     "Writes that failed or are in doubt",
	measure.LongestOutage:  "Longest outage of writes",
	measure.NodeMemoryMax:  "Most memory of a node",
}

// mostDots is how many runs a chart shows one by one.
const mostDots = 60

func chartOf(name string, runs []*Run, changes []Change) (c chart, ok bool) {
	d, _ := measure.Find(name) // followed has names of measures
	top := 0.0
	for _, r := range runs {
		top = max(top, r.Measures[name])
	}
	if top <= 0 || len(runs) < 2 {
		return c, false
	}
	round := func(v float64) float64 { return math.Round(v*10) / 10 }
	x := func(i int) float64 { return round(plotLeft + (plotRight-plotLeft)*float64(i)/float64(len(runs)-1)) }
	y := func(v float64) float64 { return round(plotBottom - (plotBottom-plotTop)*min(max(v/top, 0), 1.1)) }
	c = chart{Name: cmp.Or(chartTitles[name], name), What: name + ": " + d.What, Top: d.Unit.Format(top), From: runs[0].Day(), To: runs[len(runs)-1].Day()}
	var line strings.Builder
	for i, r := range runs {
		v, known := r.Measures[name]
		if !known {
			continue
		}
		c.Last = d.Unit.Format(v)
		fmt.Fprintf(&line, "%g,%g ", x(i), y(v))
		if len(runs) <= mostDots {
			c.Dots = append(c.Dots, dot{x(i), y(v), c.Last + ", " + r.title()})
		}
	}
	c.Line = line.String()
	for _, change := range changes {
		from, to := x(slices.Index(runs, change.From)), x(slices.Index(runs, change.To))
		switch {
		case change.Measure.Name != name:
		case change.Drift:
			c.Marks = append(c.Marks, mark{from, y(change.Old), to, y(change.New), change})
		default:
			c.Marks = append(c.Marks, mark{round((from + to) / 2), plotTop - 6, round((from + to) / 2), plotBottom, change})
		}
	}
	return c, true
}

// title describes a run in a tooltip.
func (r *Run) title() string {
	text := r.Time.UTC().Format("2006-01-02 15:04") + " " + r.Verdict
	if build := r.Build.String(); build != "" {
		text += ", " + build
	}
	for _, f := range r.Failures {
		text += "; " + f.ID
	}
	return text
}
