package report

import (
	"fmt"
	"slices"

	"soak/history"
	"soak/results/words"
)

// gauge is something that nodes use, with a chart of its own.
type gauge struct {
	name, title string
	of          func(*history.NodeMetric) int64
	words       func(int64) string
}

// gaugeMemory is the index of the only gauge that counts bytes.
const gaugeMemory = 0

var gauges = [...]gauge{
	gaugeMemory: {"memory", "resident memory of each node", func(m *history.NodeMetric) int64 { return m.Memory }, bytesWords},
	{"descriptors", "open file descriptors of each node", func(m *history.NodeMetric) int64 { return m.Descriptors }, words.Count},
	{"sockets", "sockets of each node, besides those of connected clients", func(m *history.NodeMetric) int64 { return m.Sockets - m.ClientSockets }, words.Count},
	{"threads", "threads of each node", func(m *history.NodeMetric) int64 { return m.Threads }, words.Count},
}

// used is the most that each node used in a cell, by gauge.
type used [len(gauges)][maxNodes]int64

func (u *used) take(m *history.NodeMetric) {
	if m.Node < 1 || m.Node > maxNodes {
		return
	}
	for g := range gauges {
		u[g][m.Node-1] = max(u[g][m.Node-1], gauges[g].of(m))
	}
}

func (u *used) merge(other *used) {
	for g := range u {
		for n := range u[g] {
			u[g][n] = max(u[g][n], other[g][n])
		}
	}
}

// most is the highest value of a gauge in the run, 0 if it was not measured.
func (c *cells) most(g int) (top int64) {
	for _, x := range c.list {
		if x != nil {
			top = max(top, slices.Max(x.used[g][:]))
		}
	}
	return top
}

// used draws the gauges that were measured.
func (t *timeline) used() {
	if t.c.cells.most(gaugeMemory) > 0 {
		t.title("used by nodes")
	}
	for g := range gauges {
		t.gauge(g)
	}
}

// gauge draws a line for each node.
func (t *timeline) gauge(g int) {
	top := t.c.cells.most(g)
	if top == 0 {
		return
	}
	const height = 44
	var all []curve
	for n := range maxNodes {
		// A node is measured once a second: between two measurements the last holds, up to 3 s.
		last, since, any := -1.0, int64(0), false
		values := t.c.cells.values(0, func(x *cell) float64 { return float64(x.used[g][n]) })
		for i, v := range values {
			if v > 0 {
				last, since, any = v, 0, true
			} else if since > 3e9 {
				last = -1
			}
			since += t.c.cells.width
			values[i] = last
		}
		if any {
			all = append(all, curve{class: fmt.Sprintf("line m%d", n+1), values: values, top: float64(top)})
		}
	}
	t.curves(t.chart(gauges[g].name, gauges[g].title, height, gauges[g].words(top)), height, all...)
}
