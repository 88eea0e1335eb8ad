package chaos

import (
	"context"
	"errors"

	"soak/history"
)

// ErrLapsed is wrapped by a Probe's error that says: the fault is seen not to be in effect, although nobody has healed it. Any other
// error of a Probe says that it could not be looked at.
var ErrLapsed = errors.New("the fault is not in effect any more")

// ErrElsewhere is wrapped by an Inject's error that says: the fault was carried out, and its target
// is unharmed. Nothing more may be broken then.
var ErrElsewhere = errors.New("the fault may have hit somebody else")

// Spec is a fault as the run loop asks for it, with its targets resolved.
type Spec struct {
	ID      int
	Kind    string
	Nodes   []int32
	Clients bool   // faults of links (see TakesClients): those of clients to the targets too
	Client  string // ClientCrash: name of the client, or gen.AllClients; Nodes is empty then
	// Companion is the name of the one that is hit; Nodes is empty then.
	Companion string
	Parameters

	// Aimed faults follow on a transition. Their node may be starting or shutting down because of
	// another fault, which then leaves it to them. See also ErrMissed.
	Aimed bool

	// DumpThreads has the targets of a Kill print their threads into their logs first. Evidence
	// that begins with ThreadsEvidence says where these are blocked.
	DumpThreads bool

	// Pairing helps a MessageDelay to draw its type of message.
	Pairing Pairing
}

// Capabilities says which fault kinds a driver can do on this machine; the value is "" or why not.
type Capabilities map[string]string

// Cluster is a running cluster. A driver's New returns one that has not been started.
type Cluster interface {
	Capabilities() Capabilities

	// Start creates and starts every node and returns once all are running (not necessarily ready to serve).
	// An error names what was tried, and everything created so far is removed by Close.
	Start(ctx context.Context) error

	// Addr is the HOST:PORT at which the runner's clients reach a node's Kafka port: loopback only. It stays the same across restarts.
	// Behind a gateway it is the gateway's, for any node.
	Addr(node int32) string

	// Inject brings the fault about and returns once its effect has been seen in the data path (or ctx ends: then the error
	// says that no evidence was seen). Evidence covers phases "before" and "during".
	Inject(ctx context.Context, f Spec) ([]history.Evidence, error)
	// Probe looks once more whether the fault with this id is still in effect: evidence of phase "during", and an error that wraps
	// ErrLapsed where a part of it is not. A part that cannot show now whether it is gives neither.
	Probe(ctx context.Context, id int) ([]history.Evidence, error)
	// Heal ends the fault and returns once the end has been seen: evidence of phase "after". Killed nodes are started again.
	// Healing what is already healed does nothing.
	Heal(ctx context.Context, id int) ([]history.Evidence, error)
	// HealAll heals everything in a safe order: resume, then links, then starts. It is used at every end.
	HealAll(ctx context.Context) error

	// Close stops the nodes (asked exits), completes logs/ with each node's whole log, and removes all that the run created. It is
	// safe to call at any time and more than once, and finishes within its context even if the engine is gone (then it says what is left).
	// It waits for the last events of the nodes: the runner records none that come after it.
	Close(ctx context.Context) error
}

// OnDisk is a Cluster whose nodes keep their data on a disk that the runner can see.
type OnDisk interface {
	// DataDir is a folder on that disk. It may not be there before the start.
	DataDir() string
}

// Controlled is a Cluster whose controllers can be asked.
type Controlled interface {
	// ControllerAddr is the HOST:PORT of a node's port PortController, whatever fault its links
	// have. It is "" if there is none.
	ControllerAddr(node int32) string
}
