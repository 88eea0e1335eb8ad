package checkers

import (
	"fmt"
	"slices"

	"soak/checkers/internal/judge"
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
var registered []*judge.Entry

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
func entryOf(r RuleEntry) *judge.Entry {
	return &judge.Entry{Info: r.Info, Needs: judge.RecordsOf(r.Needs), New: func(b judge.Base) Checker {
		c := &ruleChecker{Base: b, holds: r.What}
		c.rule = r.New(b.Run, c.accuse)
		return c
	}}
}

type ruleChecker struct {
	judge.Base
	rule  Rule
	holds string
}

func (c *ruleChecker) accuse(v Violation, by ...*history.Operation) {
	if !c.Counted(v.Kind) {
		c.ViolateBy(v, by...)
	}
}

func (c *ruleChecker) Operation(op *history.Operation) { c.rule.Operation(op) }

func (c *ruleChecker) Finish() Verdict {
	// What a rule finds at the end may rest on an operation's absence, which a cut file does not
	// prove.
	if c.HistoryCut() {
		return c.Verdict(0, "operations", "", []string{"operations are missing at the end of the history"})
	}
	var missing []string
	checked := c.rule.Finish()
	if checked == 0 {
		missing = []string{"no operation could be checked"}
	}
	return c.Verdict(checked, "operations", c.holds, missing)
}
