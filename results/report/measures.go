package report

import (
	"cmp"
	"encoding/json"
	"fmt"
	"html/template"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"soak/results/words"
)

// curve is what was measured in each cell. A value below 0 is a gap, and top has the full height.
type curve struct {
	class  string
	values []float64
	top    float64
	area   bool // filled down to the ground, where 0 is a gap
}

// path draws the curve in steps, as wide as cells and up to 100 high.
func (c curve) path() string {
	var b strings.Builder
	open, last := false, 0
	for i := 0; i < len(c.values); {
		y := c.y(c.values[i])
		width := 1
		for i+width < len(c.values) && c.y(c.values[i+width]) == y {
			width++
		}
		switch {
		case y < 0 && open && c.area:
			b.WriteString("V100z")
		case y >= 0 && open && y != last:
			fmt.Fprintf(&b, "V%d", y)
		case y >= 0 && !open && c.area:
			fmt.Fprintf(&b, "M%d 100V%d", i, y)
		case y >= 0 && !open:
			fmt.Fprintf(&b, "M%d %d", i, y)
		}
		if y >= 0 {
			fmt.Fprintf(&b, "h%d", width)
		}
		open, last = y >= 0, y
		i += width
	}
	if open && c.area {
		b.WriteString("V100z")
	}
	return b.String()
}

// y is the height of a value from the top, −1 for a gap.
func (c curve) y(v float64) int {
	if v < 0 || c.area && v == 0 {
		return -1
	}
	y := 100 - int(math.Round(v/c.top*100))
	if c.area {
		y = min(y, 99) // so that it can be seen
	}
	return min(max(y, 0), 100)
}

// curves draws over a lane, in a nested drawing with a unit to a cell.
func (t *timeline) curves(y, height int, curves ...curve) {
	cells := &t.c.cells
	width := percent(float64(len(cells.list)) * float64(cells.width) / float64(t.c.To-t.c.From) * 100)
	t.plot.open("svg", "width", "100%", "y", y, "height", height) // cuts the last cell off where the run ends
	t.plot.open("svg", "width", width, "height", height, "class", "chart",
		"viewBox", fmt.Sprintf("0 0 %d 100", len(cells.list)), "preserveAspectRatio", "none")
	for _, c := range curves {
		t.plot.empty("path", "class", c.class, "d", c.path())
	}
	t.plot.close("svg")
	t.plot.close("svg")
}

// measures draws throughput, errors, latency, and what nodes use.
func (t *timeline) measures() {
	if len(t.c.cells.list) > 0 {
		t.title("load")
		t.throughput()
		t.latency()
		t.used()
		t.errors("failed operations, by error", "operations", "area err", 18, func(x *cell) map[string]int64 { return x.errors })
		t.errors("retried or refused requests, by error", "requests of groups and transactions", "area usual", 10, func(x *cell) map[string]int64 { return x.attempts })
	}
}

// values are of all cells. A cell in which nothing was measured has none.
func (c *cells) values(none float64, of func(*cell) float64) []float64 {
	out := make([]float64, len(c.list))
	for i, x := range c.list {
		out[i] = none
		if x != nil {
			out[i] = of(x)
		}
	}
	return out
}

// chart begins a lane for curves, and says what its full height stands for.
func (t *timeline) chart(name, title string, height int, top string) (y int) {
	y = t.lane(name, title, height)
	t.gutter.text("text", "top "+top, "x", 0, "y", y+height-3, "class", "scale")
	return y
}

func (t *timeline) throughput() {
	acked := t.c.cells.values(0, func(x *cell) float64 { return float64(x.acked) })
	top := slices.Max(acked)
	if top == 0 {
		return
	}
	const height = 56
	y := t.chart("records/s", "acknowledged records a second", height, words.Count(int64(top*1e9/float64(t.c.cells.width))))
	t.curves(y, height, curve{"area", acked, top, true})
}

// maxErrors bounds the kinds of error that have a lane.
const maxErrors = 24

func (t *timeline) errors(heading, what, class string, height int, of func(*cell) map[string]int64) {
	all := map[string]int64{}
	for _, x := range t.c.cells.list {
		if x != nil {
			for kind, n := range of(x) {
				all[kind] += n
			}
		}
	}
	if len(all) > 0 {
		t.title(heading)
	}
	kinds := slices.SortedFunc(maps.Keys(all), func(a, b string) int { return cmp.Or(cmp.Compare(all[b], all[a]), cmp.Compare(a, b)) })
	for _, kind := range kinds[:min(len(kinds), maxErrors)] {
		values := t.c.cells.values(0, func(x *cell) float64 { return float64(of(x)[kind]) })
		top := slices.Max(values)
		for i, n := range values {
			if n > 0 {
				values[i] = 0.15 + 0.85*math.Sqrt(n/top) // so that a single one can be seen
			}
		}
		title := fmt.Sprintf("%s that ended with this error: %s in all, up to %s in one step", what, words.Count(all[kind]), words.Count(int64(top)))
		t.curves(t.named(kind+": "+words.Count(all[kind]), title, height), height, curve{class, values, 1, true})
	}
}

func (t *timeline) latency() {
	lowest, highest := int64(math.MaxInt64), int64(0)
	for _, x := range t.c.cells.list {
		if x != nil && x.latency.N > 0 {
			lowest = min(lowest, x.p50)
			highest = max(highest, x.latency.Max)
		}
	}
	if highest == 0 {
		return
	}
	const height = 76
	y := t.named("write latency", "from a write to its acknowledgement: p50 solid, p99 dashed, maximum dotted; the scale is logarithmic", height)
	s := powersBetween(lowest, highest)
	for d := s.low; d <= s.high; d++ {
		at := y + int(height*(1-s.part(math.Pow10(d))))
		t.plot.empty("line", "class", "grid", "x1", 0, "x2", "100%", "y1", at, "y2", at)
		if d > s.low && d < s.high || s.high-s.low < 2 {
			t.gutter.text("text", powerWords(d), "x", "100%", "y", min(at+4, y+height), "class", "scale", "text-anchor", "end")
		}
	}
	t.Drawn["latency"] = true
	of := func(class string, value func(*cell) int64) curve {
		return curve{class: class, top: 1, values: t.c.cells.values(-1, func(x *cell) float64 {
			if x.latency.N == 0 {
				return -1
			}
			return max(s.part(float64(value(x))), 0)
		})}
	}
	t.curves(y, height, of("line max", func(x *cell) int64 { return x.latency.Max }),
		of("line p99", func(x *cell) int64 { return x.p99 }), of("line p50", func(x *cell) int64 { return x.p50 }))
}

func bytesWords(n int64) string { return humanize.IBytes(uint64(max(n, 0))) }

// Hover is what the script shows under the pointer: the axis, and the cells' values. Times are µs.
func (c *collected) Hover() (template.JS, error) {
	series := func(of func(*cell) int64) []int64 {
		out := make([]int64, len(c.cells.list))
		for i, x := range c.cells.list {
			if x != nil {
				out[i] = of(x)
			}
		}
		return out
	}
	h := map[string]any{
		"span": (c.To - c.From) / 1000, "width": c.cells.width / 1000,
		"p50":   series(func(x *cell) int64 { return x.p50 / 1000 }),
		"p99":   series(func(x *cell) int64 { return x.p99 / 1000 }),
		"max":   series(func(x *cell) int64 { return x.latency.Max / 1000 }),
		"acked": series(func(x *cell) int64 { return x.acked }),
		"errors": series(func(x *cell) (n int64) {
			for _, of := range x.errors {
				n += of
			}
			return n
		}),
	}
	byGauge := map[string][][]int64{} // by node; memory in KiB
	for g := range gauges {
		if c.cells.most(g) == 0 {
			continue
		}
		unit := int64(1)
		if g == gaugeMemory {
			unit = 1 << 10
		}
		for n := range min(len(c.Nodes), maxNodes) {
			byGauge[gauges[g].name] = append(byGauge[gauges[g].name], series(func(x *cell) int64 { return x.used[g][n] / unit }))
		}
	}
	h["used"] = byGauge
	data, err := json.Marshal(h)
	return template.JS(data), err
}
