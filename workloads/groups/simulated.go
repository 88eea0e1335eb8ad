package groups

import (
	"soak/workloads/groups/internal/script"
	"soak/workloads/groups/internal/simulated"
	simactor "soak/workloads/internal/actor"
)

// Simulate implements actor.Simulating.
func (s *settings) Simulate(env *simactor.Env) simactor.Actor {
	var groups []script.Group
	for _, f := range s.chosen() {
		groups = append(groups, s.group(f, env.Topics))
	}
	return simulated.New(env, groups)
}
