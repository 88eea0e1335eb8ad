package search

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Cluster is a server that the search has to itself: real nodes, or the embedded reference broker.
type Cluster interface {
	// Brokers are the ids that Metadata gives the brokers, ascending.
	Brokers() []int32
	// Dial opens a connection to a broker, with the login done. Its client id is ClientID.
	Dial(ctx context.Context, broker int32) (Conn, error)

	// Stop ends brokers at once, by a kill or a graceful shutdown, and returns when they have ended.
	// Without brokers it ends all nodes, controllers too.
	Stop(ctx context.Context, kill bool, brokers ...int32) error
	// Start starts all nodes that Stop has ended, on their data. They need not serve yet.
	Start(ctx context.Context) error
	// Crashed is nil unless a node has ended by itself. Its text then has the end of the node's log.
	Crashed() error
	// Renew replaces the nodes by new and empty ones.
	Renew(ctx context.Context) error

	// Virtual is true if time passes only in Sleep and Conn.Await. One goroutine at a time may use
	// such a cluster. Any other is safe for concurrent calls of Dial, Crashed, Now and Sleep.
	Virtual() bool
	// Now is the time on the nodes' clocks.
	Now() time.Time
	Sleep(ctx context.Context, d time.Duration)
}

// Inspectable is a Cluster of real nodes that can say why they do not serve.
type Inspectable interface {
	// WatchStarvation returns a function that reports whether a node, or Soak, has waited for a
	// processor for much of the time since this call.
	WatchStarvation() (wasStarved func() bool)
	// FirstNewLine is the first line of the logs, from about that time on, that is unlike all before
	// it; "" if there is none.
	FirstNewLine(since time.Time) string
	// DumpThreads has the nodes print their threads, and kills them as Stop does. It says where the
	// threads were blocked, and where the logs will be.
	DumpThreads(ctx context.Context) (sentences []string)
}

// ClientID is in the header of each request.
const ClientID = "soak-search"

// Conn is a connection to one broker. One goroutine at a time may use it.
type Conn interface {
	// Send writes a request in the version that it has.
	Send(req kmsg.Request) error
	// Await returns the response to the oldest request that has none yet. A Produce with acks 0 gets
	// none. After ErrWaiting the connection is still of use, and Await may be called again.
	Await(ctx context.Context, patience time.Duration) (kmsg.Response, error)
	Close()
}

// The errors of a Conn are, or wrap, one of these.
var (
	ErrWaiting    = errors.New("no response")
	ErrClosed     = errors.New("the connection is closed")
	ErrUnreadable = errors.New("the response cannot be read")
	// ErrExtraBytes comes with the response. Clients ignore bytes after its last field.
	ErrExtraBytes = fmt.Errorf("%w: bytes follow its last field", ErrUnreadable)
)
