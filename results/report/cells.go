package report

import (
	"cmp"
	"time"

	"soak/results/internal/groupstats"
	"soak/results/internal/timing"
)

// maxCells bounds the cells of time that a run's measurements are kept in. A cell is as wide as
// that asks for: a minute of a run has cells of a quarter of a second, eight hours have cells of 8
// s.
const maxCells = 4800

// firstWidth is the width that cells begin with.
const firstWidth = 250 * time.Millisecond

// cell is what was measured in one stretch of time.
type cell struct {
	acked    int64            // records
	errors   map[string]int64 // operations, by kind of error
	latency  timing.Histogram // of acknowledged sends
	p50, p99 int64            // of it, when all has been read
	used     used

	attempts     map[string]int64 // requests of groups and transactions that did not succeed, by error
	lags         []lag            // by the group's number
	transactions groupstats.Transactions
}

// lag is a group's lag in a cell.
type lag struct {
	seen          bool
	highest, last int64
}

// lagged adds a later lag of a group.
func (a *cell) lagged(group int, l lag) {
	for len(a.lags) <= group {
		a.lags = append(a.lags, lag{})
	}
	if l.seen {
		a.lags[group] = lag{true, max(a.lags[group].highest, l.highest), l.last}
	}
}

// maxNodes bounds the nodes whose use of resources is drawn.
const maxNodes = 9

// cells are the run's measurements by time. The zero value with its start set is ready. When a time
// does not fit, neighbours are merged and cells become twice as wide: sums stay sums, extremes stay
// extremes.
type cells struct {
	start int64
	width int64 // 0: firstWidth
	list  []*cell
}

// at is the cell of an instant; nil before the start.
func (c *cells) at(t int64) *cell {
	if t < c.start {
		return nil
	}
	if c.width == 0 {
		c.width = int64(firstWidth)
	}
	for (t-c.start)/c.width >= maxCells {
		c.merge()
	}
	i := int((t - c.start) / c.width)
	for len(c.list) <= i {
		c.list = append(c.list, nil)
	}
	if c.list[i] == nil {
		c.list[i] = &cell{errors: map[string]int64{}, attempts: map[string]int64{}}
	}
	return c.list[i]
}

func (c *cells) merge() {
	c.width *= 2
	half := c.list[:0]
	for i := 0; i < len(c.list); i += 2 {
		a := c.list[i]
		if i+1 < len(c.list) {
			a = a.with(c.list[i+1])
		}
		half = append(half, a)
	}
	clear(c.list[len(half):])
	c.list = half
}

// with adds a later cell. Either may be nil.
func (a *cell) with(b *cell) *cell {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	a.acked += b.acked
	for kind, n := range b.errors {
		a.errors[kind] += n
	}
	for kind, n := range b.attempts {
		a.attempts[kind] += n
	}
	for group, l := range b.lags {
		a.lagged(group, l)
	}
	a.transactions.Committed += b.transactions.Committed
	a.transactions.Aborted += b.transactions.Aborted
	a.transactions.Unknown += b.transactions.Unknown
	a.latency.Merge(&b.latency)
	a.used.merge(&b.used)
	return a
}
