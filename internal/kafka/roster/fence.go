package roster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"soak/internal/kafka/tap"
	"soak/internal/text/hinted"
)

// dialWithin is the default of both client libraries.
const dialWithin = 10 * time.Second

// ForeignAddressError says that a node has advertised an address that is not its run's.
type ForeignAddressError struct{ hinted.Problem }

// addrLister is a driver that knows more addresses of its own than those for clients.
type addrLister interface{ OwnAddrs() []string }

// listenerFinder is a driver whose programs may open ports that Soak has not given them.
type listenerFinder interface {
	ListenersAt(port uint16) (own, others bool)
}

// Fence keeps the clients of a started cluster to that cluster's addresses. Clients follow what
// nodes advertise, and a wrong profile may advertise the port of the user's everyday Kafka.
// All its fields are set before the first dial.
type Fence struct {
	Cluster interface{ Addr(node int32) string } // a driver's, which has started
	Nodes   int
	Gateway bool
	Limit   string      // as for AskingUpTo
	Refused func(error) // gets the first ForeignAddressError, and ends the run; may be nil

	verified atomic.Bool
	wasOwn   sync.Map // addresses at which a program of the cluster has listened
	once     sync.Once
	refusal  error
}

// Dial refuses all addresses but the cluster's. A nil dial is plain TCP. It goes below every layer
// that changes an address.
func (f *Fence) Dial(dial tap.Dial) tap.Dial {
	if dial == nil {
		dial = (&net.Dialer{Timeout: dialWithin}).DialContext
	}
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		target, err := f.resolve(addr)
		if errors.Is(err, ErrOtherAddress) {
			err = f.refuse(addr)
		}
		if err != nil {
			return nil, &net.OpError{Op: "dial", Net: network, Err: err}
		}
		return dial(ctx, network, target)
	}
}

// Verify refuses a cluster whose Metadata lists a foreign address. It covers clients that Soak does
// not make, such as the user's application. Call it once the nodes have met.
func (f *Fence) Verify(ctx context.Context) error {
	for _, entry := range slices.Compact(f.entries()) {
		listed, _ := AskingUpTo(f.Limit, Only(entry))(ctx, entry) // others report a silent node
		for _, addr := range slices.Sorted(maps.Values(listed)) {
			if _, err := f.resolve(addr); errors.Is(err, ErrOtherAddress) {
				return f.refuse(addr)
			}
		}
	}
	f.verified.Store(true)
	return nil
}

// entries are the addresses that Soak gives to clients, in the order of the nodes.
func (f *Fence) entries() (addrs []string) {
	for node := range int32(f.Nodes) {
		addrs = append(addrs, f.Cluster.Addr(node+1))
	}
	return addrs
}

// resolve returns what to dial for an address. ErrOtherAddress means that the run must end. Any
// other error fails only this connection.
func (f *Fence) resolve(addr string) (string, error) {
	host, portText, _ := net.SplitHostPort(addr) // the port is empty then
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil || port == 0 { // as in an error response; it leads nowhere
		return "", &net.AddrError{Err: "invalid port", Addr: addr}
	}
	own := f.entries()
	if lister, is := f.Cluster.(addrLister); is {
		own = append(own, lister.OwnAddrs()...)
	}
	// Somebody else may have the same port on ::1, so these names are not dialled as they are.
	target := addr
	if slices.Contains([]string{"localhost", "0.0.0.0", ""}, strings.ToLower(host)) {
		target = net.JoinHostPort("127.0.0.1", portText)
	}
	if slices.Contains(own, target) {
		return target, nil
	}
	finder, canFind := f.Cluster.(listenerFinder)
	if !canFind || !isThisMachine(host) {
		return "", ErrOtherAddress
	}
	ours, others := finder.ListenersAt(uint16(port))
	if ours && !others {
		f.wasOwn.Store(addr, true)
		return addr, nil
	}
	// A gateway may open a port late, and a program that was killed leaves a stale address behind.
	_, stale := f.wasOwn.Load(addr)
	mayBeClosed := f.Gateway || f.verified.Load()
	if stale || mayBeClosed && !others {
		return "", syscall.ECONNREFUSED
	}
	return "", ErrOtherAddress
}

// isThisMachine looks no name up, as that would be traffic too.
func isThisMachine(host string) bool {
	ip, err := netip.ParseAddr(host)
	if err != nil {
		hostname, _ := os.Hostname() // without one, only the other names count
		return slices.Contains([]string{"", "localhost", strings.ToLower(hostname)}, strings.ToLower(host))
	}
	interfaces, _ := net.InterfaceAddrs() // without them, only loopback counts
	isInterface := slices.ContainsFunc(interfaces, func(a net.Addr) bool { return strings.HasPrefix(a.String(), host+"/") })
	return ip.IsLoopback() || ip.IsUnspecified() || isInterface
}

func (f *Fence) refuse(addr string) error {
	f.once.Do(func() {
		hint := "the profile must make each node advertise {{.Clients}}"
		if f.Gateway {
			hint = "the profile must make the gateway advertise {{.Gateway}}, or ports that it opens itself"
		}
		f.refusal = &ForeignAddressError{hinted.Problem{
			Msg:  fmt.Sprintf("%s advertises %.80q, which is no address of this run; Soak sent nothing there", f.advertiser(addr), addr),
			Hint: hint,
		}}
		if f.Refused != nil {
			f.Refused(f.refusal)
		}
	})
	return f.refusal
}

// advertiser names whose address this is. A dialer is not told that, so it asks the nodes.
func (f *Fence) advertiser(addr string) string {
	switch {
	case f.Gateway:
		return "the gateway"
	case f.Nodes == 1:
		return "n1"
	}
	ctx, cancel := context.WithTimeout(context.Background(), askWithin)
	defer cancel()
	nodes := NodesOf(f.Cluster, f.Nodes, false)
	for _, asked := range nodes {
		listed, _ := AskingUpTo(f.Limit, Only(asked.Addrs[0]))(ctx, asked.Addrs[0]) // the next one may answer
		for _, n := range nodes {
			if id, found := listed.find(n, nodes); found && listed[id] == addr {
				return fmt.Sprintf("n%d", n.Number)
			}
		}
		if slices.Contains(slices.Collect(maps.Values(listed)), addr) {
			return fmt.Sprintf("n%d", asked.Number)
		}
	}
	return "a node, in another response than Metadata,"
}

// ErrOtherAddress is the refusal of Only.
var ErrOtherAddress = errors.New("the client is kept to other addresses")

// Only is the dialer of a client that needs no advertised address, or has no Fence at hand.
func Only(addrs ...string) tap.Dial {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		if !slices.Contains(addrs, addr) {
			return nil, fmt.Errorf("dialling %.80q: %w", addr, ErrOtherAddress)
		}
		return (&net.Dialer{Timeout: dialWithin}).DialContext(ctx, network, addr)
	}
}
