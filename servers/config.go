package servers

import (
	"bytes"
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

// watches reports whether the nodes' calls pass a seccomp watch.
func (c Config) watches() bool { return c.WatchCalls || c.WatchesSyncs() }

// interrupted reports whether a log speaks of EINTR, which a watch can cause.
func interrupted(log []byte) bool {
	return bytes.Contains(log, []byte("nterrupted system call")) || bytes.Contains(log, []byte("EINTR"))
}
