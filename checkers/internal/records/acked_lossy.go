package records

import (
	"fmt"
	"slices"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// FlawLastReplica is the known flaw of ISRs without eligible leader replicas: the last replica in
// sync leads again after a power loss, although it has lost records that the others still have.
const FlawLastReplica = "KIP-966"

// lossyLeader finds the power loss that struck the partition's last replica in sync after a record
// was acknowledged, if that replica was then the first to lead. It is nil for the reference broker,
// whose own events explain a loss.
func (a *audit) lossyLeader(op *history.Operation) *history.Fault {
	if !a.checker.Traits().MetadataLog {
		return nil
	}
	for _, f := range a.checker.Faults() {
		if f.Kind != chaos.PowerLoss || !f.Proven() || f.Effective < op.Complete {
			continue
		}
		states := a.checker.States()[a.partition]
		after := slices.IndexFunc(states, func(st judge.ISRAt) bool { return st.Time > f.Asked })
		if after < 1 || len(states[after-1].ISR) != 1 {
			continue
		}
		last := states[after-1].ISR[0]
		led := slices.IndexFunc(states[after:], func(st judge.ISRAt) bool { return st.Leader >= 0 })
		if slices.Contains(f.Nodes, last) && led >= 0 && states[after+led].Leader == last {
			return f
		}
	}
	return nil
}

// blameLossyLeader names that cause in the violation of a lost record.
func (a *audit) blameLossyLeader(v *judge.Violation, op *history.Operation) {
	if f := a.lossyLeader(op); f != nil {
		v.Facts.Cause, v.Facts.KnownFlaw = new(f.ID), FlawLastReplica
		v.Sentence += fmt.Sprintf(". The last replica in sync lost its power (fault %d, %s), and led again without what it had not synced", f.ID, f.Plain())
	}
}
