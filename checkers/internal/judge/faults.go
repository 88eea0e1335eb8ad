package judge

import (
	"cmp"
	"math"
	"slices"

	"soak/chaos"
	"soak/history"
)

// DeposedBy is the id of the fault that took a leader away after a record was sent to it: the last
// that struck it before the log changed. If no change was reported, the first healing stands in.
func DeposedBy(faults []*history.Fault, leader int32, sent int64, change *LogChange) *int {
	from, until := sent, int64(math.MaxInt64)
	if change != nil { // a deposed leader may acknowledge after the takeover
		from, until = min(sent, change.Time), change.Time
	}
	var struck []*history.Fault
	for _, f := range faults {
		end := cmp.Or(f.HealAsked, math.MaxInt64)
		if f.Asked != 0 && end >= from && slices.Contains(f.Nodes, leader) && Deposes(f) {
			struck = append(struck, f)
			if change == nil {
				until = min(until, end)
			}
		}
	}
	struck = slices.DeleteFunc(struck, func(f *history.Fault) bool { return f.Asked > until })
	if len(struck) == 0 {
		return nil
	}
	return new(slices.MaxFunc(struck, func(x, y *history.Fault) int { return cmp.Compare(x.Asked, y.Asked) }).ID)
}

// Deposes reports whether a fault can be expected to end the leadership of its nodes.
func Deposes(f *history.Fault) bool {
	switch chaos.KindOf(f.Kind).Class {
	case chaos.Ending, chaos.Cycling, chaos.Freezing, chaos.Cutting, chaos.Failing, chaos.Rotting:
		return true
	}
	return f.Kind == history.BrokerAway
}

// MovesReplicas reports whether a fault moves replicas. It harms none of its nodes.
func MovesReplicas(f *history.Fault) bool { return chaos.Does(f.Kind, chaos.Moving) }

// Touches reports whether an instant lies between the request for a fault and the confirmation of
// its end.
func Touches(f *history.Fault, at int64) bool {
	return at != 0 && f.Asked != 0 && f.Asked <= at && (f.Healed == 0 || at <= f.Healed)
}
