package servers

import (
	"strconv"
	"strings"
)

// heapRepeats is how many measurements carry one collection, as the runner may miss one or two.
const heapRepeats = 3

// loggedHeap is the last collection that a node has logged.
type loggedHeap struct {
	bytes   int64
	repeats int
}

// Heap is the heap in use after a collection that the node has just logged, or 0. Each measurement
// calls it once. An old value is not repeated, as it says nothing of the present.
func (c *Collector) Heap() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.heap.repeats == 0 {
		return 0
	}
	c.heap.repeats--
	return c.heap.bytes
}

// heapSize reads "65536", "64K", "1.5 GB" or "64MiB". It is 0 for anything else.
func heapSize(text string) int64 {
	number, unit := strings.TrimRight(strings.ToUpper(text), "IB"), 1.0
	for i, letter := range []string{"K", "M", "G"} {
		if before, has := strings.CutSuffix(number, letter); has {
			number, unit = before, float64(int64(1024)<<(10*i))
		}
	}
	if n, err := strconv.ParseFloat(strings.TrimSpace(number), 64); err == nil && n > 0 && n*unit < 1<<50 {
		return int64(n * unit)
	}
	return 0
}
