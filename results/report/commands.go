package report

import (
	"soak/checkers"
	"soak/internal/shell"
	"soak/results/again"
)

// command is one that takes a reader further.
type command struct{ Line, What string }

// Commands are those to type next: the run again, and the least that a failure takes.
func (c *collected) Commands() []command {
	line := shell.Command(c.reproduce()...)
	if line == "" {
		return nil
	}
	what := "repeats the run with the same faults; the timing varies"
	switch {
	case c.replays():
		what = "repeats the run exactly; add --trace all to see each event"
	case c.Run.Driver == "sim":
		what = "repeats the run"
	}
	out := []command{{line, what}}
	if c.Report == nil || c.Report.Outcome != checkers.Violated || c.Dir == "" || c.Run.Server != nil || c.Run.App != nil { // which no simulator knows
		return out
	}
	out = append(out, command{"soak shrink " + shell.Quote(c.Dir), "finds the fewest faults that still cause the violation"})
	if c.Run.Driver != "sim" {
		out[1].What = "finds the fewest faults that still cause the violation, in the simulator if it knows them all"
	}
	return out
}

// reproduce is the command that does the run again, nil if there is none.
func (c *collected) reproduce() []string {
	if c.Run.ID == "" && c.Run.Scenario == "" {
		return nil
	}
	violated := c.Report != nil && c.Report.Outcome == checkers.Violated
	return again.Words([]string{"soak"}, c.Run, c.Dir, violated)
}

// replays reports whether the run can be repeated exactly.
func (c *collected) replays() bool {
	args := c.reproduce()
	return len(args) > 1 && args[1] == "replay"
}
