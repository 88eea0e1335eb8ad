package docker

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"soak/drivers/docker/tunnel"
	"soak/drivers/owner"
)

// Passage leads to the networks of a project's containers: the load comes from a container there.
type Passage struct {
	engine *engine
	lock   *owner.Lock
	id     string
	conn   client.ContainerAttachResult
	at     string
	token  string
}

// NewPassage starts a container on the networks of a project. id is one that no run has: the
// container has it as its label. It is gone when this process is.
func NewPassage(ctx context.Context, p *Project, id string, logf func(string, ...any)) (_ *Passage, err error) {
	domain, err := owner.Domain()
	if err != nil {
		return nil, err
	}
	w := &Passage{token: rand.Text()}
	defer func() {
		if err != nil {
			w.Close()
		}
	}()
	if w.lock, err = owner.Acquire(id); err != nil {
		return nil, err
	}
	call, cancel := bounded(ctx)
	defer cancel()
	if w.engine, err = connect(call); err != nil {
		return nil, err
	}
	image, err := w.engine.ownImage(ctx, domain, logf)
	if err != nil {
		return nil, err
	}
	inside := network.MustParsePort(strconv.Itoa(tunnel.HopPort) + "/tcp")
	call, cancel = bounded(ctx)
	defer cancel()
	made, err := w.engine.ContainerCreate(call, client.ContainerCreateOptions{
		Config: &container.Config{
			Image: image, Cmd: []string{"hop"}, Env: []string{tunnel.HopTokenVariable + "=" + w.token}, ExposedPorts: network.PortSet{inside: {}},
			OpenStdin: true, StdinOnce: true, AttachStdin: true,
			Labels: map[string]string{labelRun: id, labelOwner: domain, labelPart: partSidecar},
		},
		HostConfig: &container.HostConfig{
			AutoRemove: true, CapDrop: []string{"ALL"}, SecurityOpt: []string{"no-new-privileges"}, ReadonlyRootfs: true,
			PortBindings: network.PortMap{inside: {{HostIP: netip.AddrFrom4([4]byte{127, 0, 0, 1})}}},
		},
	})
	if err != nil {
		return nil, fmt.Errorf("creating it: %w", explain(call, err))
	}
	w.id = made.ID
	for name := range p.shared() {
		if _, err := w.engine.NetworkConnect(call, name, client.NetworkConnectOptions{Container: w.id}); err != nil {
			return nil, fmt.Errorf("connecting it to the network %s: %w", name, explain(call, err))
		}
	}
	if w.conn, err = w.engine.ContainerAttach(call, w.id, client.ContainerAttachOptions{Stream: true, Stdin: true}); err != nil {
		return nil, fmt.Errorf("attaching to it: %w", explain(call, err))
	}
	if _, err := w.engine.ContainerStart(call, w.id, client.ContainerStartOptions{}); err != nil {
		return nil, fmt.Errorf("starting it: %w", explain(call, err))
	}
	r, err := w.engine.ContainerInspect(call, w.id, client.ContainerInspectOptions{})
	if err != nil {
		return nil, fmt.Errorf("looking for its port: %w", explain(call, err))
	}
	for _, b := range r.Container.NetworkSettings.Ports[inside] {
		w.at = net.JoinHostPort("127.0.0.1", b.HostPort)
	}
	if w.at == "" {
		return nil, errors.New("the engine has published no port for it")
	}
	if err := tunnel.AwaitHop(call, w.at); err != nil {
		return nil, fmt.Errorf("waiting for it: %w", explain(call, err))
	}
	return w, nil
}

// shared are the networks on which a broker may answer.
func (p *Project) shared() map[string]bool {
	names := map[string]bool{}
	for _, c := range p.Containers {
		for name := range c.networks {
			if (p.named || len(c.listeners) > 0) && name != network.NetworkBridge { // which every new container is on
				names[name] = true
			}
		}
	}
	return names
}

// Dial connects to an address as a container of the project does.
func (w *Passage) Dial(ctx context.Context, addr string) (net.Conn, error) {
	return tunnel.DialHop(ctx, w.at, w.token, addr)
}

// Close removes the container. nil has none.
func (w *Passage) Close() error {
	if w == nil {
		return nil
	}
	var err error
	if w.conn.Conn != nil {
		w.conn.Close()
	}
	if w.engine != nil {
		if w.id != "" {
			call, cancel := bounded(context.Background())
			defer cancel()
			if _, err = w.engine.ContainerRemove(call, w.id, client.ContainerRemoveOptions{Force: true}); err != nil && gone(err) {
				err = nil
			}
		}
		err = errors.Join(err, w.engine.Close())
	}
	return errors.Join(err, w.lock.Release())
}
