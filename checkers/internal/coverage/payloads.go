package coverage

import (
	"soak/checkers/internal/judge"
	"soak/history"
)

// payloadCounts counts the operations that were ok, by the kinds of history's table.
type payloadCounts map[history.PayloadKind]int64

func (n payloadCounts) add(op *history.Operation) {
	if op.Tagged != nil && op.Outcome == history.OK {
		n[op.Payload().PayloadKind()]++
	}
}

// rows are those of coverage.
func (n payloadCounts) rows(run *history.Run) []judge.Measure {
	var out []judge.Measure
	for _, u := range run.Payloads {
		out = append(out, judge.Measure{Name: string(u.Kind) + " operations", Seen: n[u.Kind], Needed: u.Minimum})
	}
	return out
}
