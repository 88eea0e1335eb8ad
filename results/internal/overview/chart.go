package overview

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"soak/checkers"
	"soak/internal/input/night"
	"soak/results/measure"
	"soak/results/narrate"
)

// The plot of a chart, in the units of its viewBox.
const (
	plotLeft, plotRight = 6.0, 354.0
	plotTop, plotBottom = 16.0, 96.0
)

// mostDots is how many rounds a chart shows one by one.
const mostDots = 60

type plotted struct {
	gauge night.Gauge
	name  string
	unit  measure.Unit
}

var gauges = []plotted{
	{night.Heap, "heap after collection", measure.Bytes},
	{night.Memory, "resident memory", measure.Bytes},
	{night.Threads, "threads", measure.Count},
	{night.Goroutines, "goroutines, without clients'", measure.Count},
	{night.Sockets, "sockets, without clients'", measure.Count},
	{night.Closed, "sockets of ended connections", measure.Count},
	{night.OpenFiles, "open files", measure.Count},
	{night.Descriptors, "other descriptors", measure.Count},
	{night.Stored, "stored files, without segments", measure.Count},
	{night.Disk, "disk space", measure.Bytes},
	{night.Restart, "fastest restart of another node", measure.Seconds},
	{night.Latency, "latency of writes without faults", measure.Seconds},
	{night.OwnMemory, "Soak's own heap", measure.Bytes},
}

// chart is a gauge over the rounds. Its axis begins at 0, so that noise looks small.
type chart struct {
	Name      string
	Top, Last string // the highest and the newest value
	To        int    // the last round
	Line      string // points of a polyline
	Dots      []dot
	Harmed    bool
}

type dot struct {
	X, Y  float64
	Title string
}

// chartsOf has those that show harm first.
func chartsOf(j *night.Journal, r *checkers.Report) []chart {
	var harmed, others []chart
	for _, p := range gauges {
		c, drawn := p.chart(j.Done)
		accuses := func(x checkers.Violation) bool { return x.Place == night.Place && x.Facts.Symptom == string(p.gauge) }
		c.Harmed = slices.ContainsFunc(narrate.Broken(r), func(v *checkers.Verdict) bool { return slices.ContainsFunc(v.Violations, accuses) })
		if drawn && c.Harmed {
			harmed = append(harmed, c)
		} else if drawn {
			others = append(others, c)
		}
	}
	return append(harmed, others...)
}

func (p plotted) format(value int64) string {
	if p.unit == measure.Seconds {
		return p.unit.Format(float64(value) / 1e9)
	}
	return p.unit.Format(float64(value))
}

func (p plotted) chart(rounds []night.Round) (_ chart, drawn bool) {
	var top int64
	var measured []*night.Round
	for i := range rounds {
		if value, has := rounds[i].Levels[p.gauge]; has {
			top, measured = max(top, value), append(measured, &rounds[i])
		}
	}
	if measured == nil {
		return chart{}, false
	}
	c := chart{Name: p.name, Top: p.format(top), To: rounds[len(rounds)-1].Number}
	var line strings.Builder
	for _, r := range measured {
		value := r.Levels[p.gauge]
		x := math.Round(10*(plotLeft+(plotRight-plotLeft)*float64(r.Number-1)/float64(max(1, c.To-1)))) / 10
		y := math.Round(10*(plotBottom-(plotBottom-plotTop)*float64(max(0, value))/float64(max(1, top)))) / 10
		fmt.Fprintf(&line, "%g,%g ", x, y)
		if c.Last = p.format(value); len(measured) <= mostDots {
			c.Dots = append(c.Dots, dot{x, y, fmt.Sprintf("%s in round %d", c.Last, r.Number)})
		}
	}
	c.Line = line.String()
	return c, true
}
