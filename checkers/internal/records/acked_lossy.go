package records

import (
	"cmp"
	"fmt"
	"slices"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// lossyLeader finds the loss of power or of a disk that struck the partition's last replica in sync
// after a record was acknowledged and before it was known to be gone, if that replica was then the
// first to lead. It is nil for the reference broker, whose own events explain a loss.
func (a *audit) lossyLeader(op *history.Operation, offset int64) *history.Fault {
	if !a.checker.Traits().MetadataLog {
		return nil
	}
	states, gone := a.checker.Timeline().Log(a.partition), a.replacedAt(offset)
	for _, f := range a.checker.Faults() {
		if !chaos.KindOf(f.Kind).CutsPower() && !a.checker.Erases(f) || !f.Proven() || f.Effective < op.Complete || f.Asked > gone {
			continue
		}
		alone := leftAlone(states, f)
		if alone < 0 {
			continue
		}
		later := states[alone+1:]
		led := slices.IndexFunc(later, func(st judge.ISRAt) bool { return st.Leader >= 0 })
		if led >= 0 && later[led].Leader == lastInSync(states[alone])[0] {
			return f
		}
	}
	return nil
}

// leftAlone is the index of the state in which a fault's node is the only replica in sync; -1 if
// there is none. That may come about after the fault has begun: until a dead broker's session
// expires, the controller may fence the live ones.
func leftAlone(states []judge.ISRAt, f *history.Fault) int {
	after := slices.IndexFunc(states, func(st judge.ISRAt) bool { return st.Time > f.Asked })
	if after < 1 {
		return -1
	}
	struck := func(id int32) bool { return slices.Contains(f.Nodes, id) }
	for i := after - 1; i < len(states) && states[i].Time <= cmp.Or(f.Healed, judge.Never); i++ {
		isr := states[i].ISR
		if i > 0 && states[i].Exists() && states[i-1].Exists() && states[i].PartitionEpoch > states[i-1].PartitionEpoch+1 {
			isr = lastInSync(states[i]) // the state in which it was alone may have gone unseen
		}
		switch {
		case !slices.ContainsFunc(isr, struck):
			return -1
		case len(isr) == 1:
			return i
		case !states[i].Survives(f): // no other replica has kept the records
			return -1
		}
	}
	return -1
}

// blameLossyLeader names that cause in the violation of a lost record, and the missing sync.
func (a *audit) blameLossyLeader(v *judge.Violation, op *history.Operation, offset int64) {
	if undone := a.checker.UndoneAfter(op, a.replacedAt(offset), a.partition.String()); undone != "" {
		v.Sentence += ". " + undone
	}
	if f := a.lossyLeader(op, offset); f != nil {
		judge.Blame(&v.Facts, f.ID)
		a.checker.Observe(judge.LedAfterPowerLoss, *v)
		lost, without := "its power", "what it had not synced"
		if !chaos.KindOf(f.Kind).CutsPower() {
			lost, without = "stored records", "them"
		}
		v.Sentence += fmt.Sprintf(". The last replica in sync lost %s (fault %d, %s), and led again without %s", lost, f.ID, f.Plain(), without)
	}
}

// replacedAt is when a second record was acknowledged at an offset; Never if none was.
func (a *audit) replacedAt(offset int64) int64 {
	at := int64(judge.Never)
	for _, c := range a.conflicts {
		if c.offset == offset && c.first.from.acknowledged() && c.second.from.acknowledged() {
			at = min(at, c.at())
		}
	}
	return at
}

// lastInSync is the ISR, or what an empty one has left behind.
func lastInSync(st judge.ISRAt) []int32 {
	if len(st.ISR) > 0 {
		return st.ISR
	}
	return slices.Compact(slices.Clone(st.Eligible))
}
