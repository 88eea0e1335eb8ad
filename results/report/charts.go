package report

import (
	"fmt"
	"math"
	"strings"

	"soak/results/internal/timing"
)

// powers is a logarithmic scale: the powers of ten, in ns, that it lies between.
type powers struct{ low, high int }

func powersBetween(lowest, highest int64) powers {
	low := int(math.Floor(math.Log10(float64(max(lowest, 1000)))))
	return powers{low, max(int(math.Ceil(math.Log10(float64(max(highest, 1000))))), low+1)}
}

// part is where a length of time lies on the scale, from 0 to 1.
func (p powers) part(ns float64) float64 {
	return (math.Log10(max(ns, 1)) - float64(p.low)) / float64(p.high-p.low)
}

// powerWords is 10 to the d nanoseconds.
func powerWords(d int) string {
	units := []string{"ns", "µs", "ms", "s"}
	unit := min(d/3, len(units)-1)
	return fmt.Sprintf("%.0f %s", math.Pow10(d-3*unit), units[unit])
}

// distribution is latency outside and inside of the faults' time by how rare it is: each step to
// the right is ten times as rare.
type distribution struct {
	Levels        []level
	Quiet, Faulty string // paths, on a drawing 400 wide and 100 high
}

// level is a power of ten on the scale.
type level struct {
	Y    percent
	Text string
}

func (c *collected) Distribution() distribution {
	lowest, highest := int64(math.MaxInt64), int64(0)
	for _, h := range []*timing.Histogram{&c.quiet, &c.faulty} {
		if h.N > 0 {
			lowest, highest = min(lowest, h.Quantile(0.01)), max(highest, h.Max)
		}
	}
	scale := powersBetween(lowest, highest)
	out := distribution{Quiet: rarity(&c.quiet, scale), Faulty: rarity(&c.faulty, scale)}
	for d := scale.low; d <= scale.high; d++ {
		out.Levels = append(out.Levels, level{percent(100 * (1 - scale.part(math.Pow10(d)))), powerWords(d)})
	}
	return out
}

func rarity(h *timing.Histogram, scale powers) string {
	path := ""
	for x := 0; x <= 400; x += 2 {
		rare := math.Pow(10, -float64(x)/100)
		if rare*float64(h.N) < 0.5 {
			break // rarer than any that was seen
		}
		y := 100 * (1 - scale.part(float64(max(h.Quantile(1-rare), 1000))))
		path += fmt.Sprintf(" %d %.1f", x, y)
	}
	return strings.Replace(path, " ", "M", 1)
}
