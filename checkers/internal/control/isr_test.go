package control

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
)

func TestWhoMayBeInAnISR(t *testing.T) {
	for _, c := range []struct {
		name, cause string
		isr, fenced []int32
		kinds       []string
	}{
		{"the leader adds a replica", "alter_partition", []int32{1, 2}, nil, nil},
		{"the controller adds one", "expiry", []int32{1, 2}, nil, []string{kindISRUnasked}},
		{"the last member is fenced", "", []int32{1}, []int32{1}, nil},
		{"a fenced broker joins", "", []int32{1, 2}, []int32{2}, []string{kindFencedInISR}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.NewStory()
			before, after := judgetest.Changes("change_isr", judgetest.Change(1, 0, 1, 1)), judgetest.Changes("change_isr", judgetest.Change(1, 0, 2, c.isr...))
			before.Index, after.Index, after.Cause, after.Changes[0].Fenced = 1, 2, c.cause, c.fenced
			before.Outcome, after.Outcome = "applied", "applied"
			s.Event(1, &before)
			s.Event(1, &after)
			outcome := judge.Holds
			if c.kinds != nil {
				outcome = judge.Violated
			}
			judgetest.Wants(t, s.Verdict(EpochMonotonic), outcome, "", c.kinds...)
		})
	}
}
