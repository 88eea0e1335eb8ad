package search

import (
	"testing"
	"time"

	"soak/workloads/gen"
)

func TestAMemberThatWaitsToJoinNeverLeavesSecond(t *testing.T) {
	for second, want := range map[phase]int{assigned: 2, joining: 1} {
		g := &generator{rand: gen.NewRand(1), world: newWorld("", time.Time{}, []int32{1})}
		m := g.world.member("m2")
		m.group, m.generation, m.phase = "g1", 1, second
		g.world.members["m2"] = m
		most := 0
		for range 100 {
			most = max(most, len(leavingMembers(aim{generator: g, step: &step{kind: new(kind)}, member: "m1", group: "g1"})))
		}
		if most != want {
			t.Errorf("in phase %v, up to %d members leave together, want %d", second, most, want)
		}
	}
}
