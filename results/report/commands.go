package report

import (
	"soak/checkers"
	"soak/internal/text/shell"
	"soak/results/again"
)

// command is one that takes a reader further.
type command struct{ Line, What string }

// Commands are those to type next: the run again, and the least that a failure takes.
func (c *collected) Commands() []command {
	words := c.reproduce()
	if words == nil {
		return nil
	}
	violated := c.Report != nil && c.Report.WithoutSettings().Outcome == checkers.Violated
	var out []command
	if failure := again.Reproduce([]string{"soak"}, c.Run, c.Dir, violated); failure[1] == "reproduce" {
		out = append(out, command{shell.Command(failure...), "looks for the same failure again, in this build or another"})
	}
	if violated && c.Dir != "" && c.Run.Attached == nil && c.Run.App == nil && !c.Run.OnlySearches() {
		out = append(out, command{"soak shrink " + shell.Quote(c.Dir), "finds the fewest faults that still cause the violation"})
	}
	what := "repeats the run with the same faults; the timing varies"
	switch {
	case c.Run.OnlySearches():
		what = "repeats the search"
	case c.replays():
		what = "repeats the run exactly; add --trace all to see each event"
	case c.Run.Driver == "sim":
		what = "repeats the run"
	}
	return append(out, command{shell.Command(words...), what})
}

// reproduce is the command that does the run again, nil if there is none.
func (c *collected) reproduce() []string {
	if c.Run.ID == "" && c.Run.Scenario == "" {
		return nil
	}
	violated := c.Report != nil && c.Report.WithoutSettings().Outcome == checkers.Violated
	return again.Words([]string{"soak"}, c.Run, c.Dir, violated)
}

// replays reports whether the run can be repeated exactly.
func (c *collected) replays() bool {
	args := c.reproduce()
	return len(args) > 1 && args[1] == "replay"
}
