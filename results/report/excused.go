package report

import (
	"fmt"

	"soak/internal/text/english"
	"soak/results/narrate"
	"soak/results/words"
)

// Excused are the anomalies that are no violations.
func (c *collected) Excused() []narrate.Excused {
	if c.Report == nil {
		return nil
	}
	return narrate.AllExcused(c.Report)
}

// ExcusedInAll sums them up, for the head of the page; "" if there are none.
func (c *collected) ExcusedInAll() string {
	var count int64
	for _, x := range c.Excused() {
		count += x.Count
	}
	if count == 0 {
		return ""
	}
	what := words.Count(count) + " suspicious cases were"
	if count == 1 {
		what = "1 suspicious case was"
	}
	return fmt.Sprintf("%s excused, by %s.", what, english.List(narrate.Excuses(c.Report)))
}
