package roster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"soak/internal/concurrent"
	"soak/internal/kafka/tap"
)

// showsWithin is how long a gateway may list one broker because the others have not joined yet.
const showsWithin = 5 * time.Second

// ErrOnePort is for a gateway that Shows the brokers while NodesOf is nil.
var ErrOnePort = errors.New("the gateway shows each broker at a port of its own, and its container publishes one: use --driver process")

// Several reports whether the brokers have more than one address.
func (l Listing) Several() bool { return len(slices.Compact(slices.Sorted(maps.Values(l)))) > 1 }

// Shows reports whether a gateway gives the brokers addresses of their own. nodes may be nil.
func Shows(ctx context.Context, ask Ask, gateway string, nodes []Node) bool {
	apart := func(n Node) bool { l, _ := ask(ctx, n.Addrs[0]); return len(l) < len(nodes) }
	for end, answered := time.Now().Add(MeetTime), false; time.Now().Before(end); {
		met := nodes != nil && !slices.ContainsFunc(nodes, apart)
		switch l, _ := ask(ctx, gateway); {
		case l.Several():
			return true
		case len(l) > 0 && met:
			return false
		case len(l) > 0 && !answered:
			end, answered = time.Now().Add(showsWithin), true
		}
		if concurrent.Sleep(ctx, askEvery) != nil {
			break
		}
	}
	return false
}

// Ports are where a gateway shows the brokers.
type Ports struct {
	Addrs []string // in the order of the nodes, as they were at the start

	ask     Ask
	gateway string
	ids     []int32
	moved   sync.Map // by an address of Addrs: the present one
}

// AwaitPorts waits until a gateway lists the brokers with these ids.
func AwaitPorts(ctx context.Context, ask Ask, gateway string, nodes []Node, ids []int32) (*Ports, error) {
	var l Listing
	for end := time.Now().Add(MeetTime); slices.ContainsFunc(ids, func(id int32) bool { return l[id] == "" }); l, _ = ask(ctx, gateway) {
		if len(l) >= len(ids) || time.Now().After(end) {
			return nil, fmt.Errorf("the nodes have the broker ids %v, and the gateway lists %s: it must show these brokers, or one address", ids, l)
		}
		if err := concurrent.Sleep(ctx, askEvery); err != nil {
			return nil, err
		}
	}
	p := &Ports{ask: ask, gateway: gateway, ids: ids}
	for i, id := range ids {
		switch addr := l[id]; {
		case !local(addr) || slices.Contains(p.Addrs, addr):
			return nil, fmt.Errorf("the gateway lists %s: each broker needs a port of its own on 127.0.0.1", l)
		case nodes[i].at(addr):
			return nil, fmt.Errorf("the gateway lists n%d at the node's own address %s, so clients would bypass it", nodes[i].Number, addr)
		}
		p.Addrs = append(p.Addrs, l[id])
	}
	return p, nil
}

func local(addr string) bool {
	host, _, _ := net.SplitHostPort(addr)
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

// Dial keeps Addrs valid. A gateway that has restarted may open a broker's port only when it is
// asked for Metadata, and may choose another one. A nil dial is plain TCP.
func (p *Ports) Dial(dial tap.Dial) tap.Dial {
	dial = tap.OrPlain(dial)
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		node := slices.Index(p.Addrs, addr)
		if node < 0 {
			return dial(ctx, network, addr)
		}
		present, _ := p.moved.LoadOrStore(addr, addr)
		conn, err := dial(ctx, network, present.(string))
		if err == nil {
			return conn, nil
		}
		l, _ := p.ask(ctx, p.gateway)
		if now := l[p.ids[node]]; local(now) {
			p.moved.Store(addr, now)
			return dial(ctx, network, now)
		}
		return nil, err
	}
}
