package scenario

import (
	"slices"
	"time"

	"soak/chaos"
	"soak/workloads/gen"
)

// A mix draws reassignments beside its other faults, not instead of them. They come from a stream
// of their own, so a server that cannot move replicas gets the same other faults from a seed.

// movesIn is of how many drawn faults one meets a reassignment.
const movesIn = 3

func moves(kind string) bool { return chaos.Does(kind, chaos.Moving) }

// harmsNodes reports whether a fault does anything to its targets themselves.
func (f Fault) harmsNodes() bool { return !chaos.KindOf(f.Kind).SparesNodes() }

// MovesBeside reports whether the mix has reassignments beside other faults. Only a server with a
// profile gets them: see Outside.
func (m Mix) MovesBeside() bool {
	return slices.ContainsFunc(m.Kinds, moves) && slices.ContainsFunc(m.Kinds, func(kind string) bool { return !moves(kind) && !holds(kind) })
}

// ownKinds are those that get periods of their own.
func (m Mix) ownKinds() []string {
	own := slices.DeleteFunc(slices.Clone(m.Kinds), holds)
	if !m.MovesBeside() {
		return own
	}
	return slices.DeleteFunc(own, moves)
}

// WhileMoving has replicas move during a group, and while its nodes come back. Half of the moves
// are throttled, and so last some seconds.
func (d *Drawer) WhileMoving(group []Fault) []Fault {
	move := Fault{Kind: chaos.Reassign, Target: d.Node()}
	move.BytesPerSecond = gen.Pick[int64](d, 0, 1000)
	out := d.Beside(move, d.Millis(time.Second, 5*time.Second), group)
	out[0].For = Fixed(out[0].For.Fixed + d.Millis(2*time.Second, 8*time.Second))
	return out
}

// withMove lets faults strike while replicas move, or lets replicas move while faults last.
func (d *Drawer) withMove(group []Fault) []Fault {
	out := d.WhileMoving(group)
	// A fault that waits for something has its own time, which the move must not change.
	if first := group[0]; first.When != "" || first.Until != "" || d.OneIn(3) {
		move := out[0]
		move.At, move.Overlap = Fixed(first.At.Fixed+d.Millis(time.Millisecond, time.Second)), true
		return append(group, move)
	}
	return out
}

// refuseMoves keeps written reassignments from an attached cluster.
func (s *Scenario) refuseMoves() error {
	i := slices.IndexFunc(s.Faults, func(f Fault) bool { return chaos.Needs(f.Kind, chaos.ReplicaMoves) })
	if i < 0 {
		return nil
	}
	kind := s.Faults[i].Kind
	return &Error{
		Msg:  "the scenario " + s.Name + " has the fault " + kind + ", and Soak never moves replicas of an attached cluster",
		Hint: "have Soak start the cluster with --profile kafka, or take a scenario without " + kind,
	}
}
