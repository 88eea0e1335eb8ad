package ends

import (
	"example.org/ends/record"

	"soak/checkers"
	"soak/history"
	"soak/workloads/catalogue"
)

// Register adds the record, the workload and the checker to Soak's tables. Call it once, in
// TestMain.
func Register() {
	history.RegisterPayload(func() history.Payload { return new(record.EndOp) })
	catalogue.Register(Kind)
	checkers.Register(endOffsetsRule)
}
