package checkers

import (
	"fmt"
	"strings"

	"soak/checkers/internal/judge"
	"soak/history"
)

// kindsNamed keeps the verdict to a line or two. The run's notes name all kinds.
const kindsNamed = 3

// nameLeftOut says if a run has not had all faults of its scenario. Its minimums were lowered to
// fit, so nothing else shows that it holds for less than the scenario's name promises.
func (r *Report) nameLeftOut(run *history.Run, faults []*history.Fault) {
	if run.Schedule == nil {
		return
	}
	var parts []string
	if injected, of := run.Injected(faults); injected < of {
		parts = append(parts, fmt.Sprintf("only %d of the scenario's %s", injected, judge.Plural(int64(of), "fault")))
	}
	if kinds := run.Schedule.LeftOutKinds; len(kinds) > kindsNamed {
		parts = append(parts, fmt.Sprintf("without %d kinds of the scenario's faults", len(kinds)))
	} else if len(kinds) > 0 {
		parts = append(parts, "without the scenario's "+strings.Join(kinds, ", "))
	}
	r.LeftOut = strings.Join(parts, ", and ")
	if r.LeftOut != "" && r.Outcome != Violated { // a violation stands without the other faults
		r.Sentence += "; " + r.LeftOut
	}
}
