package checkers

import (
	"slices"

	"soak/checkers/internal/judgetest"
	"soak/history"
)

// The mutations of an application's history.

// lastOwed returns the output of the last token that the history judges.
func lastOwed(s *judgetest.Story) *history.Operation {
	mark := 0
	for _, op := range slices.Backward(s.Ops) {
		switch p := op.Payload().(type) {
		case *history.AppEventOp:
			if p.Change == history.AppDone {
				mark = p.Token
			}
		case *history.AppOutputOp:
			if p.Token == mark {
				return op
			}
		}
	}
	return nil
}

func loseAnOutput(s *judgetest.Story) {
	lost := lastOwed(s)
	s.Ops = slices.DeleteFunc(s.Ops, func(op *history.Operation) bool { return op == lost })
}

func repeatAnOutput(s *judgetest.Story) { s.Ops = append(s.Ops, new(*lastOwed(s))) }

func reverseTheOutput(s *judgetest.Story) {
	for _, op := range s.Ops {
		if out, is := op.Payload().(*history.AppOutputOp); is {
			out.At.Offset = 1<<20 - out.At.Offset
		}
	}
}

func missAFault(s *judgetest.Story) { s.Faults[0].Effective = 0 }
