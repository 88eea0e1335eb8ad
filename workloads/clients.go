package workloads

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/operror"
	"soak/workloads/connect"
	"soak/workloads/gen"
	"soak/workloads/protocol"
)

// Defaults of Config.
const (
	DefaultTimeout    = 3 * time.Second
	DefaultValueBytes = 128
)

const (
	dialTimeout = time.Second           // of a connection
	sendBackoff = 50 * time.Millisecond // before a request is sent again
)

// errClosed is what is met by operations begun after Close.
var errClosed = fmt.Errorf("%w: the workload clients are %s", errNotSent, operror.Closed)

// Config is what the clients need to know of a run.
type Config struct {
	// Addrs is where each node's Kafka port is reached, HOST:PORT by node id. Required.
	Addrs map[int32]string
	// Gateway says that Addrs has only history.GatewayNode, which stands for every broker.
	Gateway bool
	// Access is how both libraries reach the cluster, with encryption and login.
	Access connect.Access
	// Library sends the writes of plain producers and auto-creating writers. "" means kafka-go, but
	// franz-go if there are Options: they may hold a login that kafka-go would lack.
	Library history.Library
	// Options are further settings for franz-go.
	Options []kgo.Opt
	// Seed makes the padding of the values written.
	Seed uint64
	// RunHash is the run's identity in the header of every value.
	RunHash uint64
	// ValueBytes is the size of a value in bytes, header included; 0 means DefaultValueBytes. A value is never smaller than its header.
	ValueBytes int
	// Shape gives records their keys, their compression and a range of sizes up to ValueBytes.
	Shape gen.Shape
	// Batch is how many records a produce operation has; 0 where that is not known.
	Batch int
	// Timeout bounds one request and its answer; 0 means DefaultTimeout.
	Timeout time.Duration
	// FirstAlone has a pipelined producer wait for the acknowledgement of its first batch in each partition. Kafka takes any sequence
	// from a producer that it does not know, and two requests can overtake each other on their way.
	FirstAlone bool
	// RecheckEnds switches Clients.RecheckEnds on.
	RecheckEnds bool
}

// Clients carries out operations against one cluster. Its methods may be called from many goroutines.
type Clients struct {
	cfg       Config
	nodes     []int32         // ids in Addrs, ascending
	life      context.Context // of all connections
	end       context.CancelFunc
	shared    *kgo.Client // for requests that nobody waits behind
	leaders   *leaders
	library   library
	producers *producers
	acked     ackedOffsets // what the consumers go by

	fetchSizes fetchSizes
}

// New makes clients; it connects to nothing yet.
func New(cfg Config) (*Clients, error) {
	if len(cfg.Addrs) == 0 {
		return nil, errors.New("making workload clients: no node addresses given")
	}
	if cfg.ValueBytes < 0 {
		return nil, fmt.Errorf("making workload clients: value size %d is negative", cfg.ValueBytes)
	}
	cfg.ValueBytes = cmp.Or(cfg.ValueBytes, DefaultValueBytes)
	cfg.Timeout = cmp.Or(cfg.Timeout, DefaultTimeout)
	cfg.Library = cfg.chosenLibrary()
	c := &Clients{cfg: cfg, nodes: slices.Sorted(maps.Keys(cfg.Addrs))}
	c.life, c.end = context.WithCancel(context.Background())
	c.producers = newProducers(c)
	var err error
	if c.library, err = c.newLibrary(); err != nil {
		return nil, err
	}
	if c.shared, err = c.client(); err != nil {
		return nil, err
	}
	c.leaders = newLeaders(func(ctx context.Context, node int32, req kmsg.Request) (kmsg.Response, error) {
		return c.ask(ctx, c.shared, node, req, metadataTimeout)
	})
	c.leaders.gateway = cfg.Gateway
	go c.leaders.follow(c.life, c.nodes)
	return c, nil
}

// values is what makes the values written.
func (c *Config) values() protocol.Values {
	return protocol.Values{RunHash: c.RunHash, Seed: c.Seed, Bytes: c.ValueBytes, Shape: c.Shape}
}

// Do carries out op and fills in its answer: Outcome, Error, the results of its kind, and Node where the caller left the
// choice open and the client made one. Invoke and Complete are the caller's. It returns when the answer is there, when ctx
// ends, or when the client's own time-outs have passed; an operation cut off by ctx after it may have been sent is unknown.
func (c *Clients) Do(ctx context.Context, op *history.Operation) {
	if c.cfg.Gateway {
		op.Node = history.GatewayNode
		defer func() { op.Node = min(op.Node, history.GatewayNode) }() // franz-go knows it by its own id
	}
	if op.Node == 0 && (op.Meta != nil || op.Create != nil) {
		op.Node = protocol.ChooseNode(op, c.nodes)
	}
	switch {
	case op.Produce != nil:
		c.producers.do(ctx, op)
	case op.Meta != nil:
		c.doMeta(ctx, op)
	case op.Create != nil:
		c.doCreate(ctx, op)
	case op.Drain != nil:
		op.Node = op.Drain.Replica
		c.doDrain(ctx, op)
	default:
		protocol.Settle(op, history.Failed, errors.New("the operation asks for nothing"))
	}
	if op.Produce != nil {
		c.acked.see(op)
	}
}

// Close ends every connection, so that calls still under way come back at once. Operations begun
// afterwards fail.
func (c *Clients) Close() {
	c.end()
	c.shared.Close()
	c.producers.close()
}
