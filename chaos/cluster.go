package chaos

import (
	"context"
	"errors"
	"net"
	"time"

	"soak/history"
)

// Config is what a driver needs to start a cluster of the reference broker.
type Config struct {
	RunID            string // label of everything that the run creates
	Nodes            int    // ids are 1..Nodes
	Controllers      int    // of their own; their ids follow. Of servers with a profile
	Dir              string // the run folder: logs go to Dir/logs/nN.log
	Work             string // scratch folder of this run: data directories, sockets; removed at Close
	Image            string // docker: image reference; "" builds the reference broker's own
	Executable       string // process: program whose "broker" command is a node; "" is $SOAK_BROKER_BINARY, or this program
	ElectionInterval time.Duration
	SessionTimeout   time.Duration
	Flush            string        // the brokers' flush policy; "": their default
	RetentionCheck   time.Duration // how often leaders look for what a topic's retention lets go; 0: their default
	Thresholds       Thresholds    // of the reference broker
	InitialLeader    string        // who leads a new partition; "": the raft leader, so that the leader service has something to move
	Port             int           // of n1 for clients, on loopback; n2 has the next one, and so on. 0: any that are free
	Flags            []string      // more flags of every broker
	Server           *Profile      // what nodes run; nil: the reference broker
	Bugs             []string
	Seed             uint64
	ShortLogs        bool // the logs in the run folder leave out what the Sink was told as events: for long runs, which record it compressed
	DiskFaults       bool // nodes are started so that disk faults can be brought about (see DiskKind); without, they have nothing of it
	WatchCalls       bool // a profile's nodes are started with a watch of all calls on their files, which slows their writes
	UndoAsked        bool // a power loss of the scenario says what is lost: see KeepsUndo
	PowerLosses      int  // that the scenario surely has, and that do not say so
	ClockFaults      bool // a profile's nodes are started so that their clocks can be stepped, which slows them
	Untimed          bool // nobody judges by the nodes' times, so clocks may move
	Sink             Sink
	Logf             func(format string, args ...any) // progress: "building the node image…"

	// Hide replaces the secrets that the nodes were given, in what is kept or quoted of their logs.
	// nil: they have none.
	Hide func(text string) string

	// Collecting is shown the collector of each node and companion, before its log is read. It may
	// be nil.
	Collecting func(name string, c *Collector)

	// Waits is told what the start waits for. It may be nil.
	Waits *Waits

	// Relay is put into each connection from a client to a node, on the node's side of their link.
	// It gets the socket to the node, and returns the one to use instead. nil: none.
	Relay func(node int32, to Socket) Socket
}

// Hidden is a part of a log without its secrets. Cut it afterwards: half a secret is not found.
func (c Config) Hidden(log []byte) []byte {
	if c.Hide == nil {
		return log
	}
	return []byte(c.Hide(string(log)))
}

// Socket is what a proxy needs of a TCP connection.
type Socket interface {
	net.Conn
	CloseWrite() error
	SetLinger(sec int) error
}

// RelayOf is Relay for one node, or nil.
func (c Config) RelayOf(node int32) func(Socket) Socket {
	if gateway := c.Gateway(); gateway != 0 { // clients reach nothing else, and take it for each node
		if node != gateway {
			return nil
		}
		node = 1
	}
	if c.Relay == nil || c.Companion(node) != nil {
		return nil
	}
	return func(to Socket) Socket { return c.Relay(node, to) }
}

// Sink takes what the driver sees of its nodes. Its methods may be called from any goroutine, and return fast.
type Sink interface {
	// Event is one audit event read from a node's log, in the order of that node's log, each (node, boot, seq) once; or an
	// observation of the driver (history.Exit, history.LogLine) with Node 0, whose Boot and Seq the sink fills in.
	Event(history.Event)
	// Stats is a node's own once-a-second measurement.
	Stats(history.NodeMetric)
}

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
	Driver() string // "docker" or "process"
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
