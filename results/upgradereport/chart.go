package upgradereport

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// The chart's layout, in the units of its view box.
const (
	chartLeft, chartWidth = 44.0, 656.0
	plotTop, plotHeight   = 16.0, 84.0
	barHeight             = 9.0
	// Latencies have a logarithmic scale, from a millisecond to 100 s.
	lowestPower, powers = -3.0, 5.0
)

// chart has the shapes of the page's one picture.
type chart struct {
	Height         float64
	Line           string // the points of the write p99
	Errors         []float64
	Ticks, Borders []mark
	Nodes          []mark
	Bars           []bar
}

type mark struct {
	At   float64
	Text string
}

type bar struct {
	X, Y, Width float64
	IsNew       bool
}

func latencyY(seconds float64) float64 {
	height := (math.Log10(max(seconds, 1e-3)) - lowestPower) / powers
	return math.Round(plotTop + plotHeight*(1-min(height, 1)))
}

func (r *Rehearsal) chart() *chart {
	if len(r.Timeline.Points) < 2 {
		return nil
	}
	end := r.Timeline.Points[len(r.Timeline.Points)-1].At
	x := func(at float64) float64 { return math.Round(chartLeft + chartWidth*min(max(at/end, 0), 1)) }
	c := new(chart)
	var points []string
	for _, p := range r.Timeline.Points {
		points = append(points, fmt.Sprint(x(p.At), ",", latencyY(p.WriteP99)))
		if p.Errors > 0 {
			c.Errors = append(c.Errors, x(p.At))
		}
	}
	c.Line = strings.Join(points, " ")
	for i, text := range []string{"1 ms", "10 ms", "100 ms", "1 s", "10 s"} {
		c.Ticks = append(c.Ticks, mark{latencyY(math.Pow(10, lowestPower+float64(i))), text})
	}
	for _, p := range r.Phases {
		c.Borders = append(c.Borders, mark{x(p.Start), p.Name})
	}
	var nodes []int32
	for _, s := range r.Timeline.Spans {
		if !slices.Contains(nodes, s.Node) {
			nodes = append(nodes, s.Node)
		}
	}
	slices.Sort(nodes)
	y := func(node int32) float64 {
		return plotTop + plotHeight + 8 + float64(slices.Index(nodes, node))*(barHeight+2)
	}
	for _, node := range nodes {
		c.Nodes = append(c.Nodes, mark{y(node) + barHeight - 1, fmt.Sprint("node ", node)})
	}
	for _, s := range r.Timeline.Spans {
		c.Bars = append(c.Bars, bar{X: x(s.From), Y: y(s.Node), Width: x(s.To) - x(s.From), IsNew: s.IsNew})
	}
	c.Height = plotTop + plotHeight + 10 + float64(len(nodes))*(barHeight+2)
	return c
}
