package judgetest

import (
	"regexp"
	"slices"
	"strings"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Mutation changes a recorded history into one that a broken cluster would have given. It changes
// what is there, and adds no kind of record that Kafka does not give.
type Mutation struct {
	Name   string
	Kind   string // a pattern for the violation's kind; "": the checker must be inconclusive
	Change func(*Story)
}

func (m Mutation) Noticed(v judge.Verdict) bool {
	if m.Kind == "" {
		return v.Outcome == judge.Inconclusive && !strings.Contains(v.Reason, "crashed")
	}
	kind := regexp.MustCompile(m.Kind)
	return v.Outcome == judge.Violated && slices.ContainsFunc(v.Violations, func(x judge.Violation) bool { return kind.MatchString(x.Kind) })
}

func DropFetches(is func(*history.ConsumeOp) bool) func(*Story) {
	return func(s *Story) {
		s.Ops = slices.DeleteFunc(s.Ops, func(op *history.Operation) bool { return op.Consume != nil && is(op.Consume) })
	}
}

func FailWith(code string) func(*history.Operation) {
	return func(op *history.Operation) {
		op.Outcome, op.Error = history.Failed, code
		if f := op.Consume; f != nil {
			f.To, f.High, f.Spans = f.From, -1, nil
		}
		if op.Produce != nil {
			op.Outcome, op.Produce.Offsets = history.Unknown, nil
		}
	}
}
