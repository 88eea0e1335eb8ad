// Package workload says what a workload is. Scenarios, the run loops, the runner, the simulator and
// the drawing of scenarios know workloads only through these types. The package also holds the
// settings of the basic load: produce, metadata, autocreate and consume.
//
// A workload is a Kind in package catalogue, and a type of Settings. It makes its load in one of
// three ways:
//
//   - Lanes: plain blocking code that sends single requests. It is written once, and runs on real
//     and on simulated clusters. See package lane, and examples/workload.
//   - Acting: a real client, of any library, runs a loop of its own and records what it did.
//   - Generating: a state machine says which operations are due, and the run loop has them sent.
//
// A workload must not judge: it records, and its checker reads the records. CONTRIBUTING.md has the
// recipe.
package workload

import (
	"context"

	"soak/history"
	"soak/workloads/gen"
)

// Kind is a workload's entry in the catalogue.
//
// These steps are optional. Workloads to copy from are in parentheses.
//
//   - To join campaigns, set DrawSimulated with its OneIn, and DrawReal (sticky).
//   - To show an injected bug, set DrawSimulated (recreate).
//   - To let soak shrink reduce the load, implement Shrinking (sticky).
//   - To use groups or transactions, which a server may lack, implement Requiring (offsets).
//   - To use another optional part of the protocol, also add a Feature (share). List its requests
//     in the map features of workloads/coordinator. Give it a field in swarm.Offers, which tells
//     campaigns what the server supports.
//   - To prepare something before the first fault, implement Starting (share).
//   - To run on attached clusters, set Attached (transactions). Begin the workload's own topics,
//     groups and ids with Env.Prefix. So that they get removed, implement Naming and set Topics.
//   - To test a client library, write an Actor instead of lanes, and connect it through a wire.Line
//     (offsets, groups). Then set Simulated only if the settings also have a Simulate method.
//
// Two packages help with the client: workloads/internal/client finds leaders and coordinators, and
// internal/kafka/request builds batches and requests.
type Kind struct {
	Name string          // below workloads: in a scenario
	New  func() Settings // empty ones, for a scenario to fill

	Simulated bool // it has clients for the simulator, such as lanes
	Attached  bool // it touches only the run's own topics, so it may run on an attached cluster
	// Extra: it adds to the load of records and topics, and sends nothing about groups or
	// transactions. A run on an attached cluster leaves it out, instead of refusing the scenario.
	Extra bool
	// Administers: it changes the brokers' settings, so it needs a Kafka that Soak has started.
	Administers bool
	// Topics are all that it may create on an attached cluster, without Env.Prefix. The cleanup
	// after a killed run removes no others.
	Topics []string

	// Its part in drawn scenarios, for the simulator and for real servers. Zero: it has none.
	DrawSimulated, DrawReal Draw
}

// Settings are a workload's part of a scenario. They never change once they are read.
type Settings interface {
	// Fields names each setting with its default and bounds, for reading and for writing.
	Fields(o *Fields)
	// On is false if the settings switch the workload off.
	On() bool
	// Explain describes the load in one line.
	Explain() string
}

// Configured is a workload of a scenario.
type Configured struct {
	Kind
	Settings Settings
}

// Recording is implemented by Settings whose operations have payloads from history's table.
type Recording interface {
	// Payloads lists their kinds, each with the minimum that a run must reach.
	Payloads() []history.PayloadUse
}

// Payloads lists the workload's own kinds of operation.
func (c Configured) Payloads() []history.PayloadUse {
	if r, ok := c.Settings.(Recording); ok {
		return r.Payloads()
	}
	return nil
}

// Generating is implemented by Settings whose operations the run loop schedules.
type Generating interface {
	// Generator has no effects: it is also called to check the settings.
	Generator(Site) (Generator, error)
}

// Sending is implemented by Generating settings with payloads of their own.
type Sending interface {
	// Send carries out op, and sets its outcome and answer. It is called from many goroutines, and
	// returns soon after ctx ends.
	Send(ctx context.Context, env *Env, op *history.Operation)
}

// Generator decides which operations are due. Their ids are unique in the run. Times are Unix ns.
type Generator interface {
	Next(now int64) (due []*history.Operation, wake int64)
	// Done gets the completed operations of all generators, and ignores those of others.
	Done(now int64, op *history.Operation)
	InFlight() int
}

// Crashing is a Generator whose clients the fault client-crash can stop.
type Crashing interface {
	Crash(who string)
	Restart(who string)
}

// Site is what a generator knows of its run.
type Site struct {
	Seed    uint64
	Start   int64       // of the load, Unix ns
	Brokers []int32     // ids, ascending
	Topics  []gen.Topic // the record topics

	ScratchPrefix   string // of topics that are created and deleted under load; "": any
	ScratchReplicas int16  // of these topics; -1: the cluster's default
	LaggingReads    bool   // a broker may answer with old metadata

	// Followers lists the reachable followers of the raft leader. It is nil on attached clusters.
	Followers func() []int32
}
