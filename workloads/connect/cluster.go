package connect

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// timeout bounds one connection or request. All that Open does in parallel fits into it,
// so a wrong address is reported within five seconds.
const timeout = 4500 * time.Millisecond

// Options say where a cluster is and how to log in.
type Options struct {
	Bootstrap []string         // HOST:PORT, as typed
	Config    string           // a client.properties as Kafka's own tools take with --command-config; "" = plain text
	Map       map[int32]string // broker id -> HOST:PORT to dial instead of the advertised address

	// Found is called with the brokers that the cluster has named, before any of them is dialled. It is
	// called again, from any goroutine, with each that joins or changes its address. nil = not called.
	Found func([]Broker)

	// Reach makes connections to addresses that this machine cannot dial itself. nil = it dials
	// them.
	Reach func(ctx context.Context, addr string) (net.Conn, error)

	// Partial lets Open succeed if it reaches at least one broker. Cluster.Unreached has the others.
	Partial bool

	// ClientProtocol is a release of Kafka, as "3.9". The cluster's clients send no newer requests
	// than it knows. "" = no limit.
	ClientProtocol string
	// Fallback are releases that Open tries in turn as ClientProtocol, but only if a broker fails
	// at newer requests.
	Fallback []string
}

// Broker is one broker of the cluster.
type Broker struct {
	ID         int32
	Advertised string // HOST:PORT that the cluster tells its clients
	Address    string // HOST:PORT that is dialled: the same, or that of Options.Map
	Rack       string // "" if it has none
}

// endpoint has both names: behind a tunnel, a broker's certificate is for the advertised one.
func (b Broker) endpoint() endpoint { return newEndpoint(b.Address, b.Advertised) }

// Cluster is a cluster that answered. Its methods may be called from several goroutines.
type Cluster struct {
	id       string // of its first answer
	options  Options
	security *security

	unreached map[int32]error // set by Open

	looking sync.Mutex // held by lookAgain

	mu       sync.Mutex
	brokers  map[int32]Broker
	former   map[string]int32             // whose addresses those were from which brokers have moved
	versions map[int32]*kversion.Versions // of the requests that the brokers speak
}

// open is Open without the fallback.
func open(ctx context.Context, o Options) (*Cluster, error) {
	o.Bootstrap = Addresses(o.Bootstrap)
	if err := o.check(); err != nil {
		return nil, err
	}
	if err := allowTokenCommand(ctx, o.Config); err != nil {
		return nil, err
	}
	s, err := readSecurity(o.Config)
	if err != nil {
		return nil, err
	}
	s.reach, s.protocolOf = o.Reach, o.ClientProtocol
	c := &Cluster{options: o, security: s, brokers: map[int32]Broker{}, former: map[string]int32{}, versions: map[int32]*kversion.Versions{}}
	if err := s.firstToken(ctx); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	meta, err := c.bootstrap(ctx)
	if err != nil {
		return nil, err
	}
	if meta.ClusterID != nil {
		c.id = *meta.ClusterID
	}
	if err := c.learn(meta); err != nil {
		return nil, err
	}
	if err := c.reachAll(ctx); err != nil {
		return nil, err
	}
	return c, nil
}

// learn takes over the brokers of an answer to Metadata, and shows the new ones. Brokers that are away are
// not in an answer; they may come back, so they stay known.
func (c *Cluster) learn(meta *kmsg.MetadataResponse) error {
	if len(meta.Brokers) == 0 {
		return &Problem{Msg: "the cluster names no broker", Hint: "it may still be starting: try again in a few seconds"}
	}
	var fresh []Broker
	c.mu.Lock()
	for _, b := range meta.Brokers {
		broker := Broker{ID: b.NodeID, Advertised: net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))}
		if b.Rack != nil {
			broker.Rack = *b.Rack
		}
		broker.Address = cmp.Or(c.options.Map[b.NodeID], broker.Advertised)
		if old, known := c.brokers[b.NodeID]; old != broker {
			if known {
				c.former[old.Advertised], c.former[old.Address] = b.NodeID, b.NodeID
			}
			c.brokers[b.NodeID] = broker
			fresh = append(fresh, broker)
		}
	}
	c.mu.Unlock()
	if c.options.Found != nil && len(fresh) > 0 {
		slices.SortFunc(fresh, func(a, b Broker) int { return cmp.Compare(a.ID, b.ID) })
		c.options.Found(fresh)
	}
	return nil
}

// ID is the cluster's own id, "" if it has none.
func (c *Cluster) ID() string { return c.id }

// Brokers returns the brokers, ordered by id.
func (c *Cluster) Brokers() []Broker {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.SortedFunc(maps.Values(c.brokers), func(a, b Broker) int { return cmp.Compare(a.ID, b.ID) })
}

// Unreached returns the brokers that Open could not reach, and why. There are none without Options.Partial.
func (c *Cluster) Unreached() map[int32]error { return c.unreached }

// Version returns the newest version of a request that a broker speaks. ok is false if it does not know
// the request.
func (c *Cluster) Version(broker int32, key kmsg.Key) (newest int16, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if v := c.versions[broker]; v != nil {
		return v.LookupMaxKeyVersion(int16(key))
	}
	return 0, false
}

// Options are those of franz-go clients that connect to this cluster, with encryption and login.
func (c *Cluster) Options() []kgo.Opt { return c.security.options(c.dial) }

// Client returns a franz-go client of the cluster. The caller closes it.
func (c *Cluster) Client(opts ...kgo.Opt) (*kgo.Client, error) {
	var seeds []string
	for _, b := range c.Brokers() {
		seeds = append(seeds, b.Advertised)
	}
	own := []kgo.Opt{
		kgo.SeedBrokers(seeds...),
		kgo.MetadataMinAge(50 * time.Millisecond), // kadm answers from what is younger
	}
	return kgo.NewClient(slices.Concat(c.Options(), own, opts)...)
}

// dial connects to a broker by the address that it advertises, or by the one mapped to it.
func (c *Cluster) dial(ctx context.Context, _, addr string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	b, known := c.at(addr)
	if !known {
		if err := c.lookAgain(ctx, addr); err != nil {
			return nil, err
		}
		if b, known = c.at(addr); !known {
			return nil, fmt.Errorf("no broker of the cluster advertises %s", addr)
		}
	}
	to := b.endpoint()
	to.door = c.security.lockouts.doorOf(b.ID)
	return c.security.dial(ctx, to)
}

// at finds the broker of an address. It may have moved since: an upgrade can give it another machine.
func (c *Cluster) at(addr string) (Broker, bool) {
	for _, b := range c.Brokers() {
		if addr == b.Advertised || addr == b.Address {
			return b, true
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	id, moved := c.former[addr]
	return c.brokers[id], moved
}

// lookAgain asks the known brokers who belongs to the cluster now: addr may be of a new one, or of one that
// moved.
func (c *Cluster) lookAgain(ctx context.Context, addr string) error {
	c.looking.Lock() // clients learn of a new broker all at once
	defer c.looking.Unlock()
	if _, known := c.at(addr); known {
		return nil
	}
	var known []endpoint
	for _, b := range c.Brokers() {
		known = append(known, b.endpoint())
	}
	meta, err := c.askAny(ctx, known)
	if err != nil {
		return fmt.Errorf("looking for the broker at %s: %w", addr, err)
	}
	return c.learn(meta)
}
