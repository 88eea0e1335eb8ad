package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"soak/chaos"
)

// This file looks at containers that somebody else runs. It changes nothing.

// Labels that Docker Compose puts on containers.
const (
	composeProject = "com.docker.compose.project"
	composeService = "com.docker.compose.service"
)

// Project is what runs of a Compose project, or some containers that were named.
type Project struct {
	Name       string
	named      bool              // its containers were named one by one
	Engine     string            // which engine runs it, in words
	Choice     map[string]string // and for Mend
	Containers []*Container
	beside     []*Container // others on their networks
}

// Container is one that somebody else made.
type Container struct {
	ID, Name string

	names     []string              // by which others on its networks know it
	published []binding             // ports of this machine that lead inside
	networks  map[string]netip.Addr // its addresses, by network
	loose     []netip.Addr          // those that it may lose when it ends
	host      bool                  // it has none: it uses the machine's network
	listeners []string              // ports inside at which a broker may answer
	stated    []string              // those of them that its own settings name: an image exposes its port in every role
	fragile   string                // why it would not come back as it was, "" if it would
	stop      stopRule
	shared    string // why its links cannot be cut, "" if they can
}

// ErrNoProject is wrapped by errors that say that nothing runs under a name.
var ErrNoProject = errors.New("no container runs")

// FindProject looks for the running containers of a Compose project, or for containers by their
// names, with commas between them.
func FindProject(ctx context.Context, name string) (*Project, error) {
	ctx, cancel := bounded(ctx)
	defer cancel()
	e, err := connect(ctx)
	if err != nil {
		return nil, err
	}
	defer e.Close()
	all, err := e.ContainerList(ctx, client.ContainerListOptions{})
	if err != nil {
		return nil, fmt.Errorf("listing the containers: %w", explain(ctx, err))
	}
	var ids []string
	for _, c := range all.Items {
		if c.Labels[composeProject] == name {
			ids = append(ids, c.ID)
		}
	}
	named := len(ids) == 0
	if named {
		for word := range strings.SplitSeq(name, ",") {
			i := slices.IndexFunc(all.Items, func(c container.Summary) bool { return slices.Contains(c.Names, "/"+word) })
			if i < 0 {
				return nil, fmt.Errorf("%w as the Compose project or container %q; running: %s", ErrNoProject, word, running(all.Items))
			}
			ids = append(ids, all.Items[i].ID)
		}
	}
	p := &Project{Name: name, named: named, Engine: e.words(), Choice: e.choice()}
	for _, id := range ids {
		c, err := e.lent(ctx, id)
		if err != nil {
			return nil, err
		}
		for _, other := range all.Items {
			if mode := container.NetworkMode(other.HostConfig.NetworkMode); mode.IsContainer() && other.Labels[labelRun] == "" && (mode.ConnectedContainer() == c.ID || mode.ConnectedContainer() == c.Name) {
				c.fragile = cmp.Or(c.fragile, "another container lives in its network, and would lose it")
				c.shared = cmp.Or(c.shared, "it shares its network with another container")
			}
		}
		p.Containers = append(p.Containers, c)
	}
	slices.SortFunc(p.Containers, func(a, b *Container) int { return cmp.Compare(a.Name, b.Name) })
	for _, c := range all.Items {
		if slices.Contains(ids, c.ID) || c.Labels[labelRun] != "" || !p.meets(c) {
			continue
		}
		if other, err := e.lent(ctx, c.ID); err == nil { // else it has just ended
			p.beside = append(p.beside, other)
		}
	}
	return p, nil
}

// meets reports whether a container is on a network with one of the project.
func (p *Project) meets(other container.Summary) bool {
	return other.NetworkSettings != nil && slices.ContainsFunc(p.Containers, func(c *Container) bool {
		for name := range other.NetworkSettings.Networks {
			if _, common := c.networks[name]; common {
				return true
			}
		}
		return false
	})
}

// running names what could have been meant.
func running(all []container.Summary) string {
	names := map[string]bool{}
	for _, c := range all {
		if project := c.Labels[composeProject]; project != "" {
			names[project] = true
		} else if len(c.Names) > 0 && c.Labels[labelRun] == "" {
			names[strings.TrimPrefix(c.Names[0], "/")] = true
		}
	}
	if len(names) == 0 {
		return "none"
	}
	return strings.Join(slices.Sorted(maps.Keys(names)), ", ")
}

// words say which engine it is, as somebody who has several must know.
func (e *engine) words() string {
	if h, err := namedHost(os.Getenv); err == nil && h.from != "" {
		return e.DaemonHost() + " (" + h.from + ")"
	}
	return e.DaemonHost()
}

// lent looks at a container.
func (e *engine) lent(ctx context.Context, id string) (*Container, error) {
	r, err := e.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err == nil && (r.Container.HostConfig == nil || r.Container.NetworkSettings == nil || r.Container.Config == nil) {
		err = errors.New("the engine says too little")
	}
	if err != nil {
		return nil, fmt.Errorf("looking at container %.12s: %w", id, explain(ctx, err))
	}
	return lentFrom(&r.Container), nil
}

func lentFrom(r *container.InspectResponse) *Container {
	c := &Container{
		ID: r.ID, Name: strings.TrimPrefix(r.Name, "/"),
		networks: map[string]netip.Addr{}, fragile: fragile(r), shared: shared(r), stop: stopRuleOf(r.Config),
	}
	c.names = []string{c.Name, r.Config.Labels[composeService]}
	if c.host = r.HostConfig.NetworkMode.IsHost(); !c.host { // else the name is the machine's
		c.names = append(c.names, r.Config.Hostname)
	}
	for name, n := range r.NetworkSettings.Networks {
		if n == nil {
			continue
		}
		c.names = slices.Concat(c.names, n.Aliases, n.DNSNames)
		if n.IPAddress.Is4() {
			c.networks[name] = n.IPAddress
			if n.IPAMConfig == nil || !n.IPAMConfig.IPv4Address.IsValid() {
				c.loose = append(c.loose, n.IPAddress)
			}
		}
	}
	for inside, bindings := range r.NetworkSettings.Ports {
		for _, b := range bindings {
			if inside.Proto() == network.TCP && b.HostPort != "" {
				c.published = append(c.published, binding{b.HostIP, b.HostPort, fmt.Sprint(inside.Num())})
			}
		}
	}
	c.stated, c.listeners = listenersOf(r.Config)
	return c
}

// fragile says why a container would not come back as it was after it has ended.
func fragile(r *container.InspectResponse) string {
	h := r.HostConfig
	if h.AutoRemove {
		return "it is removed when it ends (--rm)"
	}
	if h.PublishAllPorts {
		return "its ports would be others (--publish-all)"
	}
	for _, bindings := range h.PortBindings {
		for _, b := range bindings {
			if b.HostPort == "" || b.HostPort == "0" || strings.Contains(b.HostPort, "-") {
				return "its published port would be another"
			}
		}
	}
	if len(h.Tmpfs) > 0 || slices.ContainsFunc(r.Mounts, func(m container.MountPoint) bool { return m.Type == "tmpfs" }) {
		return "it keeps files in memory (tmpfs)"
	}
	return ""
}

// shared says why a container's links cannot be cut without cutting off somebody else, or not as a
// whole.
func shared(r *container.InspectResponse) string {
	mode := r.HostConfig.NetworkMode
	switch {
	case mode.IsHost():
		return "it uses the network of the machine"
	case mode.IsContainer():
		return "it shares the network of another container"
	}
	for _, n := range r.NetworkSettings.Networks {
		if n != nil && n.GlobalIPv6Address.IsValid() {
			return "it has IPv6 addresses, which soak does not cut"
		}
	}
	return ""
}

// Kinds are the faults that the container can have whose broker advertises an address, in the order
// of chaos.Kinds; why says what it cannot have, and why. uncut is why no container can be cut off.
func (c *Container) Kinds(advertised, uncut string) (kinds []string, why string) {
	fragile := c.fragile
	if at, err := netip.ParseAddrPort(advertised); err == nil && slices.Contains(c.loose, at.Addr()) {
		fragile = cmp.Or(fragile, "its broker advertises an address that it might lose")
	}
	offer := lentOffer
	var not []string
	lacks := func(need chaos.Need, why string) { offer, not = offer&^need, append(not, why) }
	switch {
	case fragile != "":
		lacks(chaos.KillSignal|chaos.StopSignal, "never killed, as "+fragile)
	case c.stop.kills():
		lacks(chaos.StopSignal, "never stopped, as its stop signal or grace period makes that a kill")
	}
	if uncut = cmp.Or(c.shared, uncut); uncut != "" || len(c.networks) == 0 {
		lacks(chaos.Isolation, "never cut off, as "+cmp.Or(uncut, "it has no network"))
	}
	return chaos.Offering(offer).Kinds(), strings.Join(not, "; ")
}
