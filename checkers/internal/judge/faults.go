package judge

import (
	"soak/chaos"
	"soak/history"
)

// Deposes reports whether a fault can be expected to end the leadership of its nodes.
func Deposes(f *history.Fault) bool {
	return chaos.Lone(f.Kind) || f.Kind == history.BrokerAway
}

// MovesReplicas reports whether a fault moves replicas. It harms none of its nodes.
func MovesReplicas(f *history.Fault) bool { return chaos.Does(f.Kind, chaos.Moving) }

// Touches reports whether an instant lies between the request for a fault and the confirmation of
// its end.
func Touches(f *history.Fault, at int64) bool {
	return at != 0 && f.Asked != 0 && f.Asked <= at && (f.Healed == 0 || at <= f.Healed)
}
