package run

import (
	"slices"

	"soak/chaos"
	"soak/chaos/requests"
	"soak/chaos/scenario"
	"soak/workloads/connect"
)

// tapped puts the faults of requests between a run and its cluster. In a run without any it
// changes nothing, so that its clients pay nothing.
type tapped struct {
	faults *requests.Faults
	own    bool // they may hit the run's own clients
}

func tapFor(plan *scenario.Scenario, seed uint64) tapped {
	if !plan.HasRequestFaults() {
		return tapped{}
	}
	return tapped{requests.New(seed), true}
}

// tap is that of a cluster which the run starts. A steered one has faults for its user's clients.
func (o Options) tap() tapped {
	t := tapFor(o.Plan, o.Seed)
	if t.faults == nil && o.Steered {
		t.faults = requests.New(o.Seed)
	}
	return t
}

// access is for all of the run's clients.
func (t tapped) access(a connect.Access) connect.Access {
	if t.own {
		a.Dial = t.faults.Dial(a.Dial)
	}
	return a
}

// cluster asks for the brokers at each fault, as they may move.
func (t tapped) cluster(c chaos.Cluster, brokers func() []connect.Broker) chaos.Cluster {
	if t.faults == nil {
		return c
	}
	return t.faults.Over(c, func(nodes []int32) []string { return addressesOf(nodes, brokers()) })
}

// addressesOf is for requests.Faults.Over. A client dials the address that it was given, or the one
// that a broker advertises.
func addressesOf(nodes []int32, brokers []connect.Broker) []string {
	addrs, all := []string{}, true
	for _, b := range brokers {
		if slices.Contains(nodes, b.ID) {
			addrs = append(addrs, b.Address, b.Advertised)
		} else {
			all = false
		}
	}
	if all {
		return nil
	}
	return addrs
}

// startedBrokers are the nodes of a cluster that Soak has started. They advertise what is dialled.
func startedBrokers(c chaos.Cluster, ids []int32) []connect.Broker {
	var brokers []connect.Broker
	for _, id := range ids {
		brokers = append(brokers, connect.Broker{ID: id, Address: c.Addr(id), Advertised: c.Addr(id)})
	}
	return brokers
}
