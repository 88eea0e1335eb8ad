package platform

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"

	"soak/chaos"
	"soak/drivers/attached"
	"soak/drivers/docker"
	"soak/drivers/undo"
	"soak/workloads/connect"
)

func (c *compose) Faults(ctx context.Context, brokers []connect.Broker, atOnce int) (Faults, error) {
	if err := c.match(brokers); err != nil {
		return Faults{}, err
	}
	f, noPartition := Faults{Kinds: map[int32][]string{}}, c.whyNoPartition(ctx, atOnce)
	for _, b := range brokers {
		if in := c.brokers[b.ID]; in != nil {
			kinds, why := in.Kinds(b.Advertised, noPartition)
			f.Kinds[b.ID] = kinds
			if why != "" {
				why = " (" + why + ")"
			}
			c.logf("broker %d runs in the container %s: %s%s", b.ID, in.Name, strings.Join(kinds, ", "), why)
		}
	}
	var alone []string
	for _, other := range c.project.Containers {
		if !slices.Contains(slices.Collect(maps.Values(c.brokers)), other) {
			alone = append(alone, other.Name)
		}
	}
	if len(alone) > 0 {
		c.logf("left alone: %s", strings.Join(alone, ", "))
	}
	return f, nil
}

// match finds the container in which each broker answers.
func (c *compose) match(brokers []connect.Broker) error {
	c.brokers = map[int32]*docker.Container{}
	lookup := docker.Lookup(lookup)
	if c.passage != nil {
		lookup = nil // the brokers are reached on the project's networks
	}
	for _, b := range brokers {
		in := c.project.At(b.Address, lookup)
		if in == nil {
			c.logf("broker %d answers at %s, which does not lead to one container of %s: it is left alone", b.ID, b.Address, c.project.Name)
			continue
		}
		for id, other := range c.brokers {
			if other == in {
				return problem(fmt.Sprintf("brokers %d and %d both answer through the container %s: soak cannot tell who runs in which", id, b.ID, in.Name), "use --commands FILE, with commands that kill and start each broker")
			}
		}
		c.brokers[b.ID] = in
	}
	if len(c.brokers) == 0 {
		return problem("no broker of the cluster answers in a container of "+c.project.Name+", as far as their settings say", "name the brokers' containers: --attach kafka-1,kafka-2,kafka-3; docker ps shows what runs")
	}
	return nil
}

// whyNoPartition says why no broker can be cut off, "" if nothing speaks against it.
func (c *compose) whyNoPartition(ctx context.Context, atOnce int) string {
	if len(c.brokers) <= atOnce {
		return "no broker would be on the other side"
	}
	can, err := docker.Try(ctx, c.logf)
	if err != nil {
		return "packet filters could not be tried: " + err.Error()
	}
	return can[chaos.Partition]
}

func (c *compose) Undo() undo.List {
	l := undo.List{Engine: c.project.Choice}
	for _, id := range slices.Sorted(maps.Keys(c.brokers)) {
		in := c.brokers[id]
		l.Brokers = append(l.Brokers, undo.Broker{ID: id, Target: undo.Compose, Container: in.ID, Name: in.Name})
	}
	return l
}

func (c *compose) Injector(ctx context.Context, r Run) (attached.Hand, error) {
	return docker.Borrow(ctx, docker.Loan{Run: r.ID, Project: c.project, Brokers: c.brokers, Answers: r.Answers, Seed: r.Seed, Logf: r.Logf})
}

// lookup is a docker.Lookup.
func lookup(host string) (found []netip.Addr, own bool) {
	ips, err := net.LookupIP(host)
	if err != nil {
		return nil, false
	}
	of, _ := net.InterfaceAddrs() // without them, loopback counts alone
	for _, ip := range ips {
		if addr, is := netip.AddrFromSlice(ip); is {
			found = append(found, addr.Unmap())
		}
		own = own || ip.IsLoopback() || slices.ContainsFunc(of, func(a net.Addr) bool {
			n, is := a.(*net.IPNet)
			return is && n.IP.Equal(ip)
		})
	}
	return found, own
}
