package docker

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"soak/chaos"
	"soak/drivers/meter"
	"soak/history"
	"soak/internal/concurrent"
	"soak/servers"
)

// partMeter labels the containers that measure a profile's nodes.
const partMeter = "meter"

// measure reports what one boot of a profile's node uses, until it ends.
func (c *cluster) measure(n *node, l *life) {
	ctx, cancel := chaos.Until(c.ended, l.ended)
	defer cancel()
	boot, err := n.collector.WaitBoot(ctx, l.boot)
	if err != nil {
		return
	}
	if concurrent.Sleep(ctx, spareAfter) != nil { // a node in a crash loop gets no meter
		return
	}
	err = c.runMeter(ctx, n, func(m history.NodeMetric) {
		m.Node, m.Boot, m.HeapLogged = n.id, boot, n.collector.Heap()
		c.cfg.Sink.Stats(m)
	})
	c.unmeasured.Explain(ctx, err, c.cfg.Logf)
}

// runMeter runs our own image in the node's process namespace, and passes on what it measures. The
// meter may change its user to the node's, and has no other right.
func (c *cluster) runMeter(ctx context.Context, n *node, take func(history.NodeMetric)) error {
	// A creation that is given up halfway could leave a container that Close does not see yet.
	call, cancel := bounded(context.WithoutCancel(ctx))
	defer cancel()
	labels := c.labels(partMeter)
	labels[labelNode] = strconv.Itoa(int(n.id))
	made, err := c.engine.ContainerCreate(call, client.ContainerCreateOptions{
		Config: &container.Config{
			Image: c.sidecar, Cmd: meter.Args(c.profile.Ports[servers.PortClient]), Labels: labels, User: "0:0",
			Env:       []string{meter.DataVariable + "=" + c.dataOf(n)},
			OpenStdin: true, StdinOnce: true, AttachStdin: true, AttachStdout: true, AttachStderr: true,
		},
		HostConfig: &container.HostConfig{
			PidMode: container.PidMode("container:" + n.container().ID), NetworkMode: "none", ReadonlyRootfs: true,
			CapDrop: []string{"ALL"}, CapAdd: []string{"SETUID", "SETGID"}, SecurityOpt: []string{"no-new-privileges"},
			LogConfig: container.LogConfig{Type: "none"},
		},
	})
	if err != nil {
		return fmt.Errorf("creating the meter of n%d: %w", n.id, explain(call, err))
	}
	defer c.dispose(made.ID)
	attached, err := c.engine.ContainerAttach(call, made.ID, client.ContainerAttachOptions{Stream: true, Stdin: true, Stdout: true, Stderr: true})
	if err != nil {
		return fmt.Errorf("attaching to the meter of n%d: %w", n.id, explain(call, err))
	}
	defer attached.Close()
	defer context.AfterFunc(ctx, attached.Close)()
	if _, err := c.engine.ContainerStart(call, made.ID, client.ContainerStartOptions{}); err != nil {
		return fmt.Errorf("starting the meter of n%d: %w", n.id, explain(call, err))
	}
	for lines := json.NewDecoder(&relayConn{Conn: attached.Conn, f: frames{attached.Reader}}); ; {
		var m history.NodeMetric
		if err := lines.Decode(&m); err != nil {
			return fmt.Errorf("reading the meter of n%d: %w", n.id, err)
		}
		take(m)
	}
}
