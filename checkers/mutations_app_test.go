package checkers

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"soak/checkers/internal/app"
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

func hangAtTheEnd(s *judgetest.Story) {
	op := *lastOwed(s)
	op.Tagged = history.Tag(&history.AppEventOp{Change: history.AppHung, Waited: time.Minute})
	s.Ops = append(s.Ops, &op)
}

// proveCounts counts the recorded output by its keys, as an application would have.
func proveCounts(t *testing.T) {
	for off, want := range map[int]Outcome{0: Holds, -1: Violated, 1: Violated} {
		s := recorded(t, filepath.Join(recordedDir, "app"))
		s.Run.App.Count = "count"
		keys, out := map[int]int{}, map[int]int{}
		for _, op := range s.Ops {
			switch p := op.Payload().(type) {
			case *history.AppInputOp:
				keys[p.Token] = p.Key
			case *history.AppOutputOp:
				out[p.Token] += p.Copies
			}
		}
		for _, op := range slices.Clone(s.Ops) {
			e, is := op.Payload().(*history.AppEventOp)
			if !is || e.Change != history.AppCalm && e.Change != history.AppDone {
				continue
			}
			counts := make([]int, 6)
			for token := 1; token <= e.Token; token++ {
				counts[keys[token]-1] += out[token]
			}
			if e.Change == history.AppDone {
				counts[0] += off
			}
			audit := *op
			audit.Tagged = history.Tag(&history.AppEventOp{Change: history.AppCounted, Token: e.Token, Counts: counts})
			s.Ops = append(s.Ops, &audit)
		}
		if v := verdictIn(reportOf(s), app.CountsID); v.Outcome != want {
			t.Errorf("with a count that is off by %d, it is %s: %s", off, v.Outcome, v.Reason)
		}
	}
}

func missAFault(s *judgetest.Story) { s.Faults[0].Effective = 0 }
