package cli

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"

	"soak/broker/cli"
	"soak/chaos/scenario"
	"soak/drivers/ports"
	"soak/run/control"
)

// maxNodes bounds a cluster by hand, as it does a run's.
const maxNodes = 9

// shapeOf checks how large a cluster is to be, and how fast. Bounds of the times, and how they go together, are those of a run. A run
// needs a majority without one node, a person may need a single one.
func (f *upFlags) shapeOf() (*scenario.Scenario, error) {
	if f.nodes < 1 || f.nodes > maxNodes {
		return nil, usage(fmt.Sprintf("--nodes %d: want between 1 and %d", f.nodes, maxNodes), "leave it out for 3")
	}
	base, err := scenario.Load(scenario.Names()[0])
	if err != nil {
		return nil, err
	}
	shape, err := base.Resolve(f.Shape)
	if e := (*scenario.Error)(nil); errors.As(err, &e) {
		return nil, usage(e.Msg, "leave it out for the default")
	}
	if err != nil {
		return nil, err
	}
	shape.Nodes = f.nodes
	return shape, nil
}

// ownFlags are the broker's flags that soak cluster up has itself.
var ownFlags = []string{"election-interval", "session-timeout", "flush", "bug", "seed"}

// checkBrokerFlags refuses what a broker would not start with, and what is not for all of them alike.
func checkBrokerFlags(given []string) error {
	names, err := cli.Common(given)
	if err != nil {
		return usage("after --: "+err.Error(), "soak broker --help lists the broker's flags")
	}
	for _, name := range names {
		if slices.Contains(ownFlags, name) {
			return usage("after --: soak cluster up has a flag --"+name+" of its own", "write it before --")
		}
	}
	return nil
}

// portsFree refuses ports that somebody has, and says who where that is known.
func portsFree(first, nodes int) error {
	if first == 0 {
		return nil
	}
	others, err := control.List()
	if err != nil {
		return harness("looking for other clusters", err, "")
	}
	for _, c := range others {
		for i := range nodes {
			if addr := net.JoinHostPort("127.0.0.1", strconv.Itoa(first+i)); c.Alive && slices.Contains(c.Bootstrap, addr) {
				return usage(fmt.Sprintf("--port %d: cluster %s has %s", first, c.ID, addr), "soak cluster down "+c.ID+" ends it; or give another --port")
			}
		}
	}
	free, err := ports.From(first, nodes)
	if err != nil {
		return usage(fmt.Sprintf("--port %d: %v", first, err), fmt.Sprintf("%d nodes need the ports %d to %d: stop what has them, or give another --port", nodes, first, first+nodes-1))
	}
	for _, p := range free {
		p.Release() // the driver takes them again
	}
	return nil
}
