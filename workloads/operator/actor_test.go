package operator

import (
	"context"
	"testing"

	"soak/history"
	"soak/workloads/workload"
)

func TestOnlyTheEndOfTheLoadCutsAChangeShort(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for _, ending := range []bool{false, true} {
		var recorded *history.Operation
		env := &workload.Env{Now: func() int64 { return 1 }, Record: func(op *history.Operation) { recorded = op }}
		a := &actor{env: env, ending: ending, allowed: map[string]bool{}, closed: map[string]bool{}}
		a.change(ended, history.ChangeOp{What: "change a setting"}, context.Context.Err)
		if c := recorded.Payload().(*history.ChangeOp); c.CutShort == ending || recorded.Outcome != history.Unknown {
			t.Errorf("in Finish: %t; the change is %v: %+v", ending, recorded.Outcome, c)
		}
	}
}
