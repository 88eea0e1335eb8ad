package docker

import (
	"context"
	"errors"
	"net"
	"path"
	"slices"
	"strconv"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"soak/chaos/faults"
	"soak/servers"
)

// partShared labels the container that owns the shared folder. It never runs.
const partShared = "shared"

// servers are the nodes without the companions.
func (c *cluster) servers() []*node {
	if i := slices.IndexFunc(c.nodes, func(n *node) bool { return n.companion != nil }); i >= 0 {
		return c.nodes[:i]
	}
	return c.nodes
}

func (c *cluster) companions() []*node { return c.nodes[len(c.servers()):] }

// Companion implements faults.Accompanied.
func (c *cluster) Companion(name string) faults.Node {
	for _, n := range c.companions() {
		if n.name() == name {
			return n
		}
	}
	return nil
}

// profileOf says how a node is started next.
func (c *cluster) profileOf(n *node) servers.Profile {
	return n.Release().Of(c.profile).For(n.companion)
}

// dataOf is where a container has its own volume.
func (c *cluster) dataOf(n *node) string { return c.profile.For(n.companion).Data }

// told is the address that a node's clients are told. A gateway is in the run's network, where the
// ports of this machine mean nothing.
func (c *cluster) told(n *node) string {
	if c.cfg.Gateway() == 0 || n.companion != nil {
		return n.clients()
	}
	return net.JoinHostPort(c.address(n.id).String(), strconv.Itoa(c.profile.Ports[servers.PortClient]))
}

// makeShared makes the volume of the shared folder. It has no name of ours, but belongs to a
// container of the run, so whatever removes the run's containers removes it too.
func (c *cluster) makeShared(ctx context.Context) error {
	if !c.profile.SharesFolder() {
		return nil
	}
	call, cancel := bounded(ctx)
	defer cancel()
	made, err := c.engine.ContainerCreate(call, client.ContainerCreateOptions{
		Config:     &container.Config{Image: c.sidecar, Labels: c.labels(partShared)},
		HostConfig: &container.HostConfig{NetworkMode: "none", Mounts: []mount.Mount{{Type: mount.TypeVolume, Target: c.profile.Shared}}},
	})
	if err != nil {
		return explain(call, err)
	}
	owner, err := c.engine.ContainerInspect(call, made.ID, client.ContainerInspectOptions{})
	if err != nil {
		return explain(call, err)
	}
	for _, m := range owner.Container.Mounts {
		if m.Destination == path.Clean(c.profile.Shared) {
			c.shared = m.Name
			return c.openVolume(ctx, made.ID, c.profile.Shared)
		}
	}
	return errors.New("the engine made no volume for it")
}

// setUp runs a companion's setup, in its network namespace.
func (c *cluster) setUp(ctx context.Context, n *node) error {
	return c.cfg.SetUp(ctx, c.view(n), func(ctx context.Context, words []string) error {
		return c.runOnce(ctx, n, words, n.files, container.NetworkMode("container:"+n.container().ID))
	})
}
