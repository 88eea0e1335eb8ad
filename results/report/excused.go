package report

import (
	"fmt"

	"soak/checkers"
	"soak/internal/text/english"
	"soak/results/narrate"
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
	if len(c.Excused()) == 0 {
		return ""
	}
	cases := narrate.CountedCases(c.Report, func(checkers.Excuse) bool { return true })
	return fmt.Sprintf("Excused by %s: %s.", english.List(narrate.Excuses(c.Report)), cases)
}
