// Package platform reaches and breaks the brokers of an attached cluster: in the containers of a
// Compose project, in pods, or by the user's shell commands. run.Prepare calls it, and the command
// line opens an Endpoint to inspect a cluster. A platform knows nothing of guards and consent,
// which are the same for all.
//
// A new platform implements Platform, gets a case in run.Target, and a tag in package undo.
package platform

import (
	"context"

	"soak/drivers/attached"
	"soak/drivers/undo"
	"soak/results"
	"soak/servers"
	"soak/workloads/connect"
)

// Platform is where the brokers of an attached cluster run. Its methods are called in this order,
// and Close at any time. Only the injector changes the cluster.
type Platform interface {
	// Discover finds what may hold brokers, without asking Kafka.
	Discover(ctx context.Context) error
	// String names the means of breaking: "containers of shop".
	String() string
	// Dial connects to the cluster, and completes e with the addresses and the dialer that work.
	Dial(ctx context.Context, e *Endpoint) (*connect.Cluster, error)
	// Faults matches brokers to what was discovered. One fault hits atOnce of them.
	Faults(ctx context.Context, brokers []connect.Broker, atOnce int) (Faults, error)
	// Undo is all that another process needs to heal these brokers.
	Undo() undo.List
	// Injector makes what injects, checks and heals the faults of a run.
	Injector(ctx context.Context, r Run) (attached.Hand, error)
	// Close removes what Dial has set up.
	Close()
}

// Reporter is an injector that also observes the way to the brokers.
type Reporter interface {
	// ReportTo has its events recorded, until it is closed.
	ReportTo(servers.Sink)
}

// Faults is what a platform supports.
type Faults struct {
	Kinds    map[int32][]string // by broker; one without any is left alone
	Warnings []string
}

// Run is what an injector knows of its run.
type Run struct {
	ID      string
	Seed    uint64
	Answers func(ctx context.Context, broker int32) error // asks a broker as a client does
	Logf    Logf
}

// Logf prints a line of progress.
type Logf = func(format string, args ...any)

func problem(msg, hint string) error { return &results.Problem{Msg: msg, Hint: hint} }
