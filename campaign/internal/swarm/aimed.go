package swarm

import (
	"slices"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/chaos/transition"
)

// aimed is the shape of faults that wait for a transition, such as a node that truncates its log. A
// seed aims at only a few transitions, so that it meets each with several delays.
func (d *drawer) aimed(r dice, kinds []string) shape {
	server := d.observed()
	aiming := scenario.Aiming{
		Kinds:  slices.Concat(kinds, d.usable([]string{chaos.Kill, chaos.Stop, chaos.Partition})), // some transitions need these
		Server: server, Only: some(r, r.in(3, 6), transition.ShownBy(server)),
	}
	provoker := d.s.AimAtTransitions(r.Rand, aiming)
	return func(*drawer, dice, []string) episode {
		faults, _ := provoker.Next(0)
		return faults
	}
}
