// Package stage runs the simulated clients of workloads that have loops of their own, in virtual
// time. It asks each workload's settings for them, and knows no single workload. Package
// chaos/sim/internal/simclient calls it, and carries its requests to the nodes.
//
//	s := stage.Start(now, config, outlet)
//	s.Answer(now, conn, corr, resp) // or Closed, Refused, Tick: one input
//	wake := s.Wake()                // when it wants a Tick at the latest
//
// Each method that takes the time runs the clients until all of them block. The same inputs give
// the same outputs.
package stage

import (
	"time"

	"soak/history"
	"soak/workloads/internal/actor"
	"soak/workloads/lane"
	"soak/workloads/protocol"
	"soak/workloads/workload"
)

// Config is what the clients know of their run.
type Config struct {
	Workloads []workload.Configured
	// Forgetting are the coordinators that get requests from a client which they do not know.
	Forgetting []history.Coordinator
	// CoordinatorTimeout is that of requests to coordinators; 0: that of all others.
	CoordinatorTimeout time.Duration
	// Foreign has clients treat the nodes as another server's: see lane.Site.
	Foreign bool

	Nodes   []int32 // ascending
	Seed    uint64
	Topics  []history.TopicInfo // the record topics
	Values  protocol.Values     // of their records
	RunHash uint64              // in the header of each of these values
	// Version is the version in which a request is sent, and whether that is below the broker's.
	Version func(key int16) (version int16, limited bool)
}

// Outlet carries out what the clients do. It must not call the Stage.
type Outlet = actor.Outlet

// Stage is the clients of one simulation.
type Stage = actor.Stage

// Start begins the load.
func Start(now int64, c Config, out Outlet) *Stage {
	s := actor.NewStage(now, actor.Config{
		Nodes: c.Nodes, Seed: c.Seed, RunHash: c.RunHash, Topics: c.Topics, Version: c.Version, CoordinatorTimeout: c.CoordinatorTimeout,
	}, out)
	for _, w := range c.Workloads {
		if own, ok := w.Settings.(actor.Simulating); ok {
			s.Start(own.Simulate(s.Env(w.Name)))
		} else if script, ok := w.Settings.(lane.Scripted); ok {
			s.Start(actor.Lanes(s.Env(w.Name), script, c.Values, c.Foreign))
		}
	}
	if len(c.Forgetting) > 0 && len(c.Topics) > 0 {
		s.Start(&forgottenClient{s.Env(history.ForgottenClient), c.Forgetting})
	}
	return s
}
