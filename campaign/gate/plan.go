package gate

import (
	"fmt"
	"strings"
	"time"

	"soak/history"
	"soak/internal/input/runspec"
	"soak/internal/input/shard"
	"soak/results"
	"soak/results/known"
	"soak/results/measure"
)

// Plan is what a gate file asks for.
type Plan struct {
	Name    string
	File    string
	Budget  time.Duration // for all runs together; 0: none
	Retry   int           // how often a repetition that proved too little, or whose harness failed, is tried again
	Entries []Entry
	Known   known.File

	Label    string    // of all runs, as --label
	Baseline *Baseline // nil: none
	LeftOut  []string  // the scenarios that the built-in gate cannot run, each with the reason

	budgetLine int    // in the file
	part       string // what OnlyFailed or Shard has left
	shard      shard.Part
}

// Entry is one scenario, on each of its drivers, as often as it is asked for; or a cluster that
// runs already.
type Entry struct {
	runspec.Spec // of all its runs, without a scenario, a driver and a seed

	Scenario    string // a name, or a path as it is written in the file; what a cluster that runs already is called
	Load        string // the scenario that loads an attached cluster; "": the default load
	Drivers     []string
	Repetitions int
	Seeds       []uint64         // one a repetition; none: a new one each
	Minimums    history.Minimums // that each run must have seen, where they are above the scenario's own
	Thresholds  []Threshold      // the file's, and the entry's own

	Expected time.Duration // of one run; the caller fills it in
	Line     int           // in the file
	// Tests has digests of its scenario and server, by their names in a message. The caller fills
	// it in for a shard.
	Tests map[string]string

	position int // among the file's entries, from 1
}

// Runs is how many repetitions the entry asks for, over its drivers.
func (e *Entry) Runs() int { return e.Repetitions * len(e.Drivers) }

// On describes the entry's runs on a driver, so far without a scenario and a seed.
func (e *Entry) On(driver string) runspec.Spec {
	s := e.Spec
	if driver != attached {
		s.Driver = driver
	}
	return s
}

// clientOn is the client that the file chose for the runs on a driver. The simulator has its own.
func (e *Entry) clientOn(driver string) history.Library {
	if driver == simulated {
		return ""
	}
	return e.Shape.Client
}

// Threshold is a condition on a measure of every run: "<250ms".
type Threshold struct {
	Measure measure.Definition
	Op      string // "<", "<=", ">", ">="
	Limit   float64
	Text    string // as it is written
}

// Words is the threshold as people write it: "latency_p99 <250ms".
func (t *Threshold) Words() string { return t.Measure.Name + " " + t.Text }

// Met reports whether a value satisfies the threshold.
func (t *Threshold) Met(v float64) bool {
	switch t.Op {
	case "<":
		return v < t.Limit
	case "<=":
		return v <= t.Limit
	case ">":
		return v > t.Limit
	}
	return v >= t.Limit
}

// parseThreshold reads "<250ms" for a measure.
func parseThreshold(d measure.Definition, text string) (Threshold, error) {
	t := Threshold{Measure: d, Text: strings.TrimSpace(text)}
	for _, op := range []string{"<=", ">=", "<", ">"} {
		if rest, ok := strings.CutPrefix(t.Text, op); ok {
			var err error
			t.Op = op
			t.Limit, err = d.Unit.Parse(rest)
			return t, err
		}
	}
	return t, fmt.Errorf("%q does not begin with <, <=, > or >=", text)
}

// CheckBudget refuses a time budget that the runs cannot keep, with the arithmetic. Retries are not in it: they are made as long as there is time.
func (p *Plan) CheckBudget() error {
	if p.Budget == 0 {
		return nil
	}
	var total time.Duration
	var parts []string
	runs := map[*Entry]int{}
	for _, j := range p.Jobs() {
		runs[j.Entry]++
	}
	for i := range p.Entries {
		e := &p.Entries[i]
		of := time.Duration(runs[e]) * e.Expected
		total += of
		parts = append(parts, fmt.Sprintf("%s %d × %s = %s", e.Scenario, runs[e], e.Expected, of))
	}
	if total <= p.Budget {
		return nil
	}
	return &results.Problem{
		Msg:  fmt.Sprintf("%s:%d:1: the runs take about %s, more than the time budget of %s: %s", p.File, p.budgetLine, total, p.Budget, strings.Join(parts, ", ")),
		Hint: "raise time_budget, or ask for fewer repetitions or shorter runs",
	}
}
