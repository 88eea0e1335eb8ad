package transactions

import (
	simactor "soak/workloads/internal/actor"
	"soak/workloads/transactions/internal/simulated"
)

// Simulate implements actor.Simulating.
func (s *settings) Simulate(env *simactor.Env) simactor.Actor { return simulated.New(env, &s.Config) }
