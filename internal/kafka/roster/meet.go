package roster

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"soak/internal/concurrent"
	"soak/internal/text/english"
)

// MeetTime is how long nodes that have started may take to know each other. Kafka's take seconds.
const MeetTime = time.Minute

// Node is one that Soak has started.
type Node struct {
	Number int32
	Addrs  []string // that it may advertise; it is asked at the first
}

// direct is a cluster whose nodes can be reached past a gateway.
type direct interface{ NodeAddrs(id int32) []string }

// NodesOf lists the first nodes of a driver's cluster. It is nil if only a gateway can be reached.
func NodesOf(c interface{ Addr(node int32) string }, count int, gateway bool) (nodes []Node) {
	for id := int32(1); int(id) <= count; id++ {
		if d, is := c.(direct); is {
			nodes = append(nodes, Node{Number: id, Addrs: d.NodeAddrs(id)})
		} else if !gateway {
			nodes = append(nodes, Node{Number: id, Addrs: []string{c.Addr(id)}})
		}
	}
	return nodes
}

// at goes by the port: all nodes are on this machine, which has several names.
func (n Node) at(addr string) bool {
	_, port, _ := net.SplitHostPort(addr)
	return slices.ContainsFunc(n.Addrs, func(own string) bool { return strings.HasSuffix(own, ":"+port) })
}

// NodeAt is the number of the node that has an address.
func NodeAt(nodes []Node, addr string) (number int32, found bool) {
	i := slices.IndexFunc(nodes, func(n Node) bool { return n.at(addr) })
	if i < 0 {
		return 0, false
	}
	return nodes[i].Number, true
}

// alone is the broker that has a node's address to itself.
func (l Listing) alone(n Node) (id int32, found bool) {
	for other, addr := range l {
		if n.at(addr) {
			if found {
				return 0, false
			}
			id, found = other, true
		}
	}
	return id, found
}

// find looks a node up by its address, and else by its number.
func (l Listing) find(n Node, all []Node) (id int32, found bool) {
	if id, found = l.alone(n); found {
		return id, true
	}
	if len(all) == 1 && len(l) == 1 {
		return slices.Collect(maps.Keys(l))[0], true
	}
	taken := slices.ContainsFunc(all, func(o Node) bool { id, found := l.alone(o); return found && id == n.Number })
	return n.Number, l[n.Number] != "" && !taken
}

// Lacks names the other nodes that a node does not list. A single one must list itself.
func (l Listing) Lacks(of Node, all []Node) (names []string) {
	for _, n := range all {
		if _, found := l.find(n, all); !found && (n.Number != of.Number || len(all) == 1) {
			names = append(names, fmt.Sprintf("n%d", n.Number))
		}
	}
	return names
}

func (l Listing) String() string {
	const most = 9
	if len(l) == 0 {
		return "no broker"
	}
	broker := func(id int32) string { return fmt.Sprintf("broker %d at %.80q", id, l[id]) }
	return english.Join(slices.Sorted(maps.Keys(l))[:min(most, len(l))], ", ", broker)
}

// Meet waits until each node lists all others, and returns their broker ids. Nodes that never do
// are clusters of their own. It leaves those that do not answer to others.
func Meet(ctx context.Context, ask Ask, nodes []Node, within time.Duration) ([]int32, error) {
	wait, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	heard := make([]Listing, len(nodes))
	var all sync.WaitGroup
	for i, n := range nodes {
		all.Go(func() { heard[i] = await(wait, ask, n, nodes) })
	}
	if all.Wait(); ctx.Err() != nil {
		return nil, ctx.Err()
	}
	var who []string
	example := ""
	for i, n := range nodes {
		if unknown := heard[i].Lacks(n, nodes); heard[i] != nil && unknown != nil {
			who = append(who, fmt.Sprintf("n%d does not know %s", n.Number, strings.Join(unknown, " and ")))
			example = fmt.Sprintf("n%d, at %s, lists %s", n.Number, n.Addrs[0], heard[i])
		}
	}
	if who != nil {
		return nil, fmt.Errorf("the nodes are not one cluster after %v: %s; the likely cause is how the profile names a node's peers, "+
			"or that it lacks nodes: 1 (%s)", within, strings.Join(who, ", "), example)
	}
	return identify(nodes, heard)
}

// await asks a node until it has listed each of the others once, and returns nil if it never
// answers. One that it has known counts, as a busy machine may be late with a sign of life.
func await(ctx context.Context, ask Ask, n Node, all []Node) (heard Listing) {
	for {
		if now, err := ask(ctx, n.Addrs[0]); err == nil {
			for _, o := range all {
				id, was := heard.find(o, all)
				if _, is := now.find(o, all); was && !is && now[id] == "" {
					now[id] = heard[id]
				}
			}
			heard = now
		}
		if heard.Lacks(n, all) == nil || concurrent.Sleep(ctx, askEvery) != nil {
			return heard
		}
	}
}

// identify prefers what a node says of itself.
func identify(nodes []Node, heard []Listing) (ids []int32, err error) {
	for i, n := range nodes {
		id := n.Number
		for _, l := range slices.Concat(heard, heard[i:i+1]) {
			if listed, found := l.find(n, nodes); found {
				id = listed
			}
		}
		if other := slices.Index(ids, id); other >= 0 {
			return nil, fmt.Errorf("n%d and n%d both have the broker id %d", nodes[other].Number, n.Number, id)
		}
		ids = append(ids, id)
	}
	return ids, nil
}
