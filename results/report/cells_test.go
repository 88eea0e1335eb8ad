package report

import (
	"testing"
	"time"
)

// Eight hours fit into the cells, nothing is lost from sums, and the one slow answer of all is still the maximum of its time.
func TestCellsKeepSumsAndExtremes(t *testing.T) {
	c := cells{start: 1000}
	const seconds = 8 * 3600
	for s := range int64(seconds) {
		x := c.at(1000 + s*int64(time.Second))
		x.acked += 7
		x.errors["timeout"]++
		x.latency.Add(int64(5 * time.Millisecond))
		if s == 12345 {
			x.latency.Add(int64(9 * time.Second))
			x.used[gaugeMemory][1] = 1 << 40
		}
	}
	if len(c.list) > maxCells {
		t.Fatalf("%d cells, want at most %d", len(c.list), maxCells)
	}
	var acked, errors, answers, highest int64
	for i, x := range c.list {
		if x == nil {
			continue
		}
		acked += x.acked
		errors += x.errors["timeout"]
		answers += x.latency.N
		if x.latency.Max == int64(9*time.Second) {
			from, to := int64(i)*c.width, int64(i+1)*c.width
			if at := 12345 * int64(time.Second); at < from || at >= to || x.used[gaugeMemory][1] != 1<<40 {
				t.Errorf("the extreme is in the cell from %d to %d", from, to)
			}
			highest++
		}
	}
	if acked != 7*seconds || errors != seconds || answers != seconds+1 || highest != 1 {
		t.Errorf("got %d acknowledged, %d errors, %d answers, %d extremes", acked, errors, answers, highest)
	}
	if c.at(999) != nil {
		t.Error("a time before the start has a cell")
	}
}
