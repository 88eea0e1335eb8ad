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

	"github.com/twmb/franz-go/pkg/kmsg"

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
type Outlet interface {
	Open() (conn uint64)
	Send(client string, conn uint64, node, corr int32, req kmsg.Request)
	Close(conn uint64)
	Record(*history.Operation)
}

// Stage is the clients of one simulation.
type Stage struct{ actors *actor.Stage }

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
	return &Stage{s}
}

// Wake is when a client wants a Tick, 0 if none does.
func (s *Stage) Wake() int64 { return s.actors.Wake() }

// Tick runs the clients that are due.
func (s *Stage) Tick(now int64) { s.actors.Tick(now) }

// Answer takes a node's answer. One that nobody waits for is ignored.
func (s *Stage) Answer(now int64, conn uint64, corr int32, resp kmsg.Response) {
	s.actors.Answer(now, conn, corr, resp)
}

// Closed reports that a connection has ended.
func (s *Stage) Closed(now int64, conn uint64) { s.actors.Closed(now, conn) }

// Refused reports that a node has refused a connection.
func (s *Stage) Refused(now int64, conn uint64) { s.actors.Refused(now, conn) }

// Befall says that a fault has hit a request in flight, and reports whether there is such a
// request. Delivered is when a late one reaches its node.
func (s *Stage) Befall(now int64, conn uint64, corr int32, fate history.Fate, delivered int64) bool {
	return s.actors.Befall(now, conn, corr, fate, delivered)
}

// SentOn says that a late request goes to its node now.
func (s *Stage) SentOn(now int64, conn uint64, corr int32) { s.actors.SentOn(now, conn, corr) }

// StopLoad tells the clients to make no more load.
func (s *Stage) StopLoad(now int64) { s.actors.StopLoad(now) }

// Finish has the clients do their last operations, and calls done when they have.
func (s *Stage) Finish(now int64, done func()) { s.actors.Finish(now, done) }

// End stops the clients wherever they are, and records what is still unanswered. It must be called
// when a run ends, and may be called again.
func (s *Stage) End(now int64) { s.actors.End(now) }

// Notes say what the clients had to work around.
func (s *Stage) Notes() []string { return s.actors.Notes() }

// Omissions are the parts that the workloads have left out.
func (s *Stage) Omissions() []history.Omission { return s.actors.Omissions() }
