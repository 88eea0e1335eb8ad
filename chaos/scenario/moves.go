package scenario

import (
	"slices"
	"time"

	"soak/chaos"
	"soak/workloads/gen"
)

// A mix draws reassignments beside its other faults, not instead of them. They come from a stream
// of their own, so a server that cannot move replicas gets the same other faults from a seed.

// movesSalt keeps that stream apart.
const movesSalt = 0x6d6f7665735f7631 // "moves_v1"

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

// withMoves adds reassignments to drawn faults, which are in the order of their drawing. The first
// fault gets one, so that a short run has it too.
func (s *Scenario) withMoves(drawn []Fault, seed uint64) (out []Fault) {
	rand := gen.NewRand(seed ^ movesSalt)
	for _, group := range groupsOf(drawn) {
		if out == nil || rand.Intn(movesIn) == 0 {
			group = s.moveBeside(group, rand)
		}
		out = append(out, group...)
	}
	return out
}

// moveBeside lets faults strike while replicas move, or lets replicas move while faults last.
func (s *Scenario) moveBeside(group []Fault, rand *gen.Rand) []Fault {
	first := &group[0]
	begin := first.At.In(s.ElectionInterval)
	end := begin
	for _, f := range group {
		end = max(end, f.At.In(s.ElectionInterval)+s.Window(f, true))
	}
	// They go on while the nodes come back.
	move := Fault{Kind: chaos.Reassign, Target: NodesTarget([]int32{int32(1 + rand.Intn(s.Nodes))}), For: Fixed(end - begin + millis(rand, 2*time.Second, 8*time.Second))}
	// A fault that waits for something has its own time, which the move must not change.
	if first.When != "" || first.Until != "" || rand.Intn(3) == 0 {
		move.At, move.Overlap = Fixed(begin+millis(rand, time.Millisecond, time.Second)), true
		return append(group, move)
	}
	lead := millis(rand, time.Second, 5*time.Second)
	move.At, move.For = Fixed(begin), Fixed(move.For.Fixed+lead)
	for i := range group {
		group[i].At, group[i].Overlap = Fixed(group[i].At.In(s.ElectionInterval)+lead), true
	}
	return append([]Fault{move}, group...)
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
