package workload

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/concurrent"
	"soak/workloads/connect"
	"soak/workloads/lane"
)

// Acting is implemented by Settings whose clients run a loop of their own.
type Acting interface {
	Actor(*Env) (Actor, error)
}

// Acts reports whether the workload's clients run a loop of their own, as an Actor or as lanes.
func (c Configured) Acts() bool {
	_, acting := c.Settings.(Acting)
	_, scripted := c.Settings.(lane.Scripted)
	return acting || scripted
}

// Actor is such a client. Its methods are called one after the other, and return soon after their
// context ends.
//
// What the cluster does wrong is recorded as an operation, for a checker to judge. An error means
// that the workload itself is broken: the run ends as a failure of the harness.
type Actor interface {
	// Run makes load until ctx ends, which is after the cluster has recovered from the last fault.
	Run(ctx context.Context) error
	// Finish comes after the last write of the generators, and before the final read: consumers
	// catch up, transactions end. A run that ends early leaves it out.
	Finish(ctx context.Context) error
	// Close removes what the actor has left in the cluster, however the run ends.
	Close(ctx context.Context) error
}

// Env is what a workload's clients have of their run. Many goroutines may use it.
type Env struct {
	Seed   uint64
	Topics []history.TopicInfo // the record topics: the only ones to use on an attached cluster
	Prefix string              // "soak-RUN-": begins the names of groups and transactional ids
	Load   time.Duration       // about how long the load lasts; 0: not known

	RunHash      uint64 // in the header of every value of the record topics
	LaggingReads bool   // a broker may answer with old metadata

	Clients Clients
	Connector
	Security Security // nil unless the run has made the cluster's keys or users

	// Now is the clock of Operation.Invoke and Operation.Complete.
	Now func() int64
	// Record adds an actor's completed operation to the history, and gives it an id if it has none.
	// The actor must not touch it afterwards.
	Record func(*history.Operation)
	// Note adds to the run's notes what the workload had to work around.
	Note func(format string, args ...any)
	// LeaveOut reports a part of the workload that is not tested, such as its "transactions". That is
	// a gap if the user has asked for the workload, and else a note.
	LeaveOut func(part, format string, args ...any)
	// OnRetry gets what Retrying reports. It may be nil.
	OnRetry func(error)
}

// Clients are the run's own producers and consumers: *workloads.Clients.
type Clients interface {
	Do(ctx context.Context, op *history.Operation)
	Read(ctx context.Context, topics []history.TopicInfo, n int, now func() int64, sink func(*history.Operation))
}

// Connector opens further connections, with the run's addresses, encryption and login.
type Connector interface {
	NewClient(options ...kgo.Opt) (*kgo.Client, error)
	// FranzOptions are the options that NewClient begins with.
	FranzOptions() []kgo.Opt
	Access() (addrs map[int32]string, access connect.Access)
}

// Sleep waits for d, and reports whether ctx has lasted.
func Sleep(ctx context.Context, d time.Duration) bool { return concurrent.Sleep(ctx, d) == nil }
