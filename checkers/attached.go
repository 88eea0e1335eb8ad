package checkers

import (
	"fmt"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// judged counts the checkers that could judge the run.
func judged(verdicts []Verdict) int {
	return len(slices.DeleteFunc(slices.Clone(verdicts), func(v Verdict) bool { return v.Outcome == NotApplicable }))
}

// attachedSentence is the verdict on an attached cluster that holds: how much could be judged belongs to it.
func attachedSentence(run *history.Run, software string, verdicts []Verdict) string {
	return fmt.Sprintf("%d of %d checkers could judge this cluster: %s, %s", judged(verdicts), len(verdicts), software, judge.Plural(int64(run.Nodes), "broker"))
}
