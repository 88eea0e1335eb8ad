package commands

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"

	"soak/drivers/ping"
	"soak/internal/input/yamlfile"
)

// A gateway shows one broker, and goes on responding while a node behind it is broken. So the file
// gives each such node an address, at which it is asked.

const gatewayHint = "behind a gateway, give each node its own: brokers: {1: {address: 10.0.0.1:9092}}"

func (f *File) readAddress(id int32, o *yamlfile.Object) {
	var address string
	if o.Text("address", &address, ""); !o.Has("address") {
		return
	}
	if host, port, err := net.SplitHostPort(address); err != nil || host == "" || port == "" {
		o.Fail("address", "address: 10.0.0.1:9092", "address: %q is not HOST:PORT", address)
	}
	f.addresses[id] = address
}

// behindGateway lists the nodes of a file with addresses. shown are the cluster's brokers.
func (f *File) behindGateway(shown []int32) ([]int32, error) {
	nodes := slices.Sorted(maps.Keys(f.listed))
	for _, id := range nodes {
		problem := f.listed[id]
		switch {
		case len(shown) > 1:
			problem.Msg, problem.Hint = "address is for nodes behind a gateway that shows one broker, and the cluster has "+list(shown), "leave it out"
		case f.addresses[id] == "":
			problem.Msg, problem.Hint = fmt.Sprintf("%d has no address", id), gatewayHint
		case slices.Contains(shown, id):
			problem.Msg, problem.Hint = fmt.Sprintf("%d is the id of the gateway itself", id), "give this node another number, and commands of its own"
		default:
			continue
		}
		return nil, &problem
	}
	return nodes, nil
}

// pings is how many questions a node may leave unanswered. Together they take two seconds.
const pings = 4

// answering asks the nodes with an address there, and all others by the function.
func answering(c Config) func(context.Context, int32) error {
	return func(ctx context.Context, id int32) (err error) {
		i := slices.IndexFunc(c.Brokers, func(b Broker) bool { return b.ID == id && b.Address != "" })
		if i < 0 {
			return c.Answers(ctx, id)
		}
		for range pings {
			if err = ping.Answered(ctx, c.Brokers[i].Address); err == nil {
				break
			}
		}
		return err
	}
}
