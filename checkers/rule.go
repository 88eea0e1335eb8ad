package checkers

import (
	"fmt"
	"slices"

	"soak/history"
)

// Rule judges the operations of a workload. It is a checker that needs nothing but operations.
type Rule interface {
	// Operation gets every operation of the run, of every kind, in the order recorded.
	Operation(*history.Operation)
	// Finish is called after the last one. It returns how many operations could have broken the
	// rule. With none, the verdict is inconclusive.
	Finish() (checked int64)
}

// Accuse reports a violation with the operations that show it. The last one gives its time.
type Accuse func(v Violation, by ...*history.Operation)

// RuleEntry describes a Rule for Register.
type RuleEntry struct {
	Info
	Needs history.PayloadKind // runs whose workloads do not record it have no verdict of this rule
	New   func(*history.Run, Accuse) Rule
}

// registered are the checkers that Register has added to the table.
var registered []entry

// Register adds a rule to the table of checkers, for a test. Call it before any run is judged.
func Register(r RuleEntry) {
	if r.ID == "" || slices.ContainsFunc(List(), func(old Info) bool { return old.ID == r.ID }) {
		panic(fmt.Sprintf("checkers: the id %q is empty or taken", r.ID))
	}
	if !r.Needs.Known() { // no run would ever be judged by it
		panic(fmt.Sprintf("checkers: %s needs %q, which is not in history's table of payloads", r.ID, r.Needs))
	}
	registered = append(registered, entryOf(r))
}

// entryOf is a rule's line in the table of checkers.
func entryOf(r RuleEntry) entry {
	return entry{r.Info, recordsOf(r.Needs), func(s *shared) Checker {
		c := &ruleChecker{violations: violations{shared: s, id: r.ID}, holds: r.What}
		c.rule = r.New(s.run, c.accuse)
		return c
	}}
}

type ruleChecker struct {
	violations
	rule  Rule
	holds string
}

func (c *ruleChecker) accuse(v Violation, by ...*history.Operation) {
	if c.counted(v.Kind) {
		return
	}
	for _, op := range by {
		v.Time, v.Operations, v.Evidence = op.Complete, append(v.Operations, op.ID), append(v.Evidence, opLine(op))
	}
	c.violate(v)
}

func (c *ruleChecker) Operation(op *history.Operation) { c.rule.Operation(op) }

func (c *ruleChecker) Finish() Verdict {
	// What a rule finds at the end may rest on an operation's absence, which a cut file does not
	// prove.
	if c.historyCut() {
		return c.verdict(0, "operations", "", []string{"operations are missing at the end of the history"})
	}
	var missing []string
	checked := c.rule.Finish()
	if checked == 0 {
		missing = []string{"no operation could be checked"}
	}
	return c.verdict(checked, "operations", c.holds, missing)
}

// payloadCounts counts the operations that were ok, by the kinds of history's table.
type payloadCounts map[history.PayloadKind]int64

func (n payloadCounts) add(op *history.Operation) {
	if op.Tagged != nil && op.Outcome == history.OK {
		n[op.Payload().PayloadKind()]++
	}
}

// rows are those of coverage.
func (n payloadCounts) rows(run *history.Run) []Measure {
	var out []Measure
	for _, u := range run.Payloads {
		out = append(out, Measure{Name: string(u.Kind) + " operations", Seen: n[u.Kind], Needed: u.Minimum})
	}
	return out
}
