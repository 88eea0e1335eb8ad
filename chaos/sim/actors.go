package sim

import (
	"slices"

	"soak/broker/api"
	"soak/chaos/runloop"
	"soak/chaos/sim/internal/simclient"
	"soak/history"
	"soak/internal/kafka/clientprotocol"
	"soak/workloads/workload"
)

// startActors starts the workloads that run loops of their own, if there are any.
func (s *sim) startActors() {
	sc := s.o.Scenario
	if !slices.ContainsFunc(sc.Workloads.Active(), workload.Configured.Acts) {
		return
	}
	var forgetting []history.Coordinator
	if sc.Sim.Forgotten {
		forgetting = sc.Workloads.Coordinators()
	}
	limit := clientprotocol.Newest(sc.ClientProtocol)
	s.clients.StartActors(s.now, simclient.Cast{
		Workloads: sc.Workloads.Active(), Topics: s.loop.Topics(), Forgetting: forgetting, CoordinatorTimeout: sc.Sim.CoordinatorTimeout,
		Foreign: s.outside != nil,
		Version: func(key int16) (version int16, limited bool) {
			served, _ := api.Find(key)
			if newest, ok := limit(key); ok && newest < served.Max {
				return newest, true
			}
			return served.Max, false
		},
	})
	s.tell(runloop.ActorsStarted{})
}

// finishActors answers runloop.FinishActors.
func (s *sim) finishActors() {
	s.clients.FinishActors(s.now, func() {
		s.tell(runloop.ActorsFinished{})
	})
	s.pumpClients()
}

// acted takes an operation that an actor has recorded.
func (s *sim) acted(op *history.Operation) {
	s.hash.operation(op)
	s.observe(op)
	if _, _, proves := op.Coordinated(); proves || s.loop.Awaits(op) {
		s.tell(runloop.Acted{Op: op})
	}
}
