package docker

import (
	"fmt"
	"maps"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
)

// This file says where the brokers of a project may answer, and to which container an address leads.

// binding is a port of this machine that leads into a container.
type binding struct {
	ip              netip.Addr
	outside, inside string
}

// everywhere reports whether the port is open at all addresses of the machine.
func (b binding) everywhere() bool { return !b.ip.IsValid() || b.ip.IsUnspecified() }

var (
	// listenerSetting finds the addresses at which Kafka or Redpanda is told to listen. The address that
	// a client is told to call is none of them.
	listenerSetting = regexp.MustCompile(`(?i)(?:listeners|kafka-addr)[= ]\s*(\S+(?:\s*,\s*\S+|\s+\S+://\S+)*)`)
	// listenerPort finds name and port in an address such as PLAINTEXT://kafka-1:9092.
	listenerPort = regexp.MustCompile(`(\w+)://(?:\[[^]]*\]|[^,:/\s]*):([0-9]{1,5})`)
)

// usualListener is where Kafka listens if nobody says otherwise.
const usualListener = "9092"

// listenersOf are the ports at which a broker may answer: those that the container's settings state,
// and these with what its image suggests. No other port is ever asked: what listens there may be
// anything.
func listenersOf(c *container.Config) (stated, all []string) {
	command := strings.Join(slices.Concat(c.Entrypoint, c.Cmd), " ")
	for _, text := range append(slices.Clone(c.Env), command) {
		for _, setting := range listenerSetting.FindAllStringSubmatch(text, -1) {
			for _, m := range listenerPort.FindAllStringSubmatch(setting[1], -1) {
				// Schema registries and REST proxies have listeners, too.
				if name := strings.ToLower(m[1]); name != "http" && name != "https" {
					stated = append(stated, m[2])
				}
			}
		}
	}
	all = slices.Clone(stated)
	for p := range c.ExposedPorts {
		if fmt.Sprint(p.Num()) == usualListener {
			all = append(all, usualListener)
		}
	}
	slices.Sort(all)
	return stated, slices.Compact(all)
}

// Published are addresses of this machine at which a broker of the project may answer.
func (p *Project) Published() []string {
	var out []string
	for _, c := range p.Containers {
		for _, b := range c.published {
			host := "localhost" // certificates name it more often than its address
			if !b.everywhere() && b.ip.String() != "127.0.0.1" {
				host = b.ip.String()
			}
			if slices.Contains(c.listeners, b.inside) {
				out = append(out, net.JoinHostPort(host, b.outside))
			}
		}
		if c.host {
			for _, port := range c.stated {
				out = append(out, net.JoinHostPort("localhost", port))
			}
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// Inside are addresses at which one may answer to others on the project's networks.
func (p *Project) Inside() []string {
	var out []string
	for _, c := range p.Containers {
		for _, port := range c.listeners {
			if len(c.networks) > 0 {
				out = append(out, net.JoinHostPort(c.Name, port))
			}
		}
	}
	return out
}

// Lookup says which addresses a host has for this machine, and whether one is its own.
type Lookup func(host string) (found []netip.Addr, own bool)

// At finds the container that an address of a broker leads to: nil if there is none, or if it could
// be one of several. Its settings must say that a broker listens there, unless somebody has named
// the container: a proxy publishes ports of brokers, too. Without lookup, the address is one of the
// project's networks: on this machine, the name of a container may belong to somebody else.
func (p *Project) At(address string, lookup Lookup) *Container {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil
	}
	var found []netip.Addr
	var own bool
	if lookup != nil {
		found, own = lookup(host)
	} else if ip, err := netip.ParseAddr(host); err == nil {
		found = append(found, ip)
	}
	leads := func(c *Container) bool {
		serves := func(inside string) bool { return p.named || slices.Contains(c.listeners, inside) }
		switch {
		case c.host:
			return own && (slices.Contains(c.stated, port) || p.named && len(c.stated) == 0 && slices.Contains(c.listeners, port))
		case lookup == nil && slices.Contains(c.names, host), slices.ContainsFunc(found, c.has):
			return serves(port)
		}
		return own && slices.ContainsFunc(c.published, func(b binding) bool {
			return b.outside == port && (b.everywhere() || slices.Contains(found, b.ip)) && serves(b.inside)
		})
	}
	first := slices.IndexFunc(p.Containers, leads)
	if first < 0 || slices.ContainsFunc(p.Containers[first+1:], leads) {
		return nil
	}
	return p.Containers[first]
}

func (c *Container) has(ip netip.Addr) bool {
	return slices.Contains(slices.Collect(maps.Values(c.networks)), ip)
}
