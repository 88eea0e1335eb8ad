package docker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"soak/chaos"
)

// This file puts a profile's server into a container.

// filesFolder is where a container has the profile's files.
const filesFolder = "/etc/soak"

// partPrepare labels the containers of what comes before a first start.
const partPrepare = "prepare"

// view is what the texts of the profile see of a node. Others reach its ports at its fixed address.
func (c *cluster) view(n *node) chaos.NodeView {
	v := c.cfg.View(n.id)
	v.Data, v.Files, v.Clients = c.profile.Data, filesFolder, n.clients()
	for _, to := range c.nodes {
		peer := map[string]string{}
		for name, port := range c.profile.Ports {
			peer[name] = net.JoinHostPort(c.address(to.id).String(), strconv.Itoa(port))
		}
		v.Nodes = append(v.Nodes, chaos.PeerView{ID: to.id, Controller: c.cfg.Controls(to.id), Clients: to.clients(), Peer: peer})
	}
	v.Listen = v.Peer()
	if !c.profile.Silent {
		// The reference broker keeps to a folder of its own on the volume, and its admin port to the container.
		v.Data += "/node"
		port := func(name string) string { return ":" + strconv.Itoa(c.profile.Ports[name]) }
		v.Listen = map[string]string{chaos.PortClient: port(chaos.PortClient), chaos.PortPeer: port(chaos.PortPeer), chaos.PortAdmin: "127.0.0.1" + port(chaos.PortAdmin)}
	}
	return v
}

// command is what a node's container runs. An image of the reference broker knows its program.
func (c *cluster) command(n *node) (program, arguments []string, env map[string]string, err error) {
	view, profile := c.view(n), c.profile.Of(n.Release())
	words, err := profile.FillAll(profile.Command, view)
	if err != nil {
		return nil, nil, nil, err
	}
	env, err = profile.FillEnv(view)
	if !c.profile.Silent {
		return nil, words[1:], env, err
	}
	return c.watched(words), nil, env, err
}

// equip writes the profile's files into a node's container. Before the first start, it also runs
// the profile's commands for that.
func (c *cluster) equip(ctx context.Context, n *node) error {
	var files []imageFile
	profile := c.profile.Of(n.Release())
	for name, text := range profile.Files {
		content, err := profile.Fill(text, c.view(n))
		if err != nil {
			return err
		}
		files = append(files, imageFile{name: filesFolder[1:] + "/" + name, content: []byte(content)})
	}
	packed, err := pack(files)
	if err != nil {
		return err
	}
	if !n.prepared && c.profile.Silent && c.profile.Data != "" {
		if err := c.openVolume(ctx, n.container().ID); err != nil {
			return err
		}
	}
	for _, words := range c.profile.Prepare {
		if n.prepared {
			break
		}
		if err := c.runOnce(ctx, n, words, packed); err != nil {
			return err
		}
	}
	n.prepared = true
	return c.copyInto(ctx, n.container().ID, packed)
}

// copyInto writes files into a container that does not run.
func (c *cluster) copyInto(ctx context.Context, id string, packed []byte) error {
	if len(c.profile.Files) == 0 {
		return nil
	}
	call, cancel := bounded(ctx)
	defer cancel()
	_, err := c.engine.CopyToContainer(call, id, client.CopyToContainerOptions{DestinationPath: "/", Content: bytes.NewReader(packed)})
	if err != nil {
		return fmt.Errorf("writing the files of the profile %s: %w", c.profile.Name, explain(call, err))
	}
	return nil
}

// runOnce runs a command on a node's volumes, in a container of its own with the same image and
// user. It has no network, as the addresses there belong to the nodes.
func (c *cluster) runOnce(ctx context.Context, n *node, words []string, files []byte) (err error) {
	view := c.view(n)
	words, err = c.profile.FillAll(words, view)
	if err != nil {
		return err
	}
	env, err := c.profile.FillEnv(view)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = fmt.Errorf("preparing it with %s: %w", words, err)
		}
	}()
	labels := c.labels(partPrepare)
	labels[labelNode] = strconv.Itoa(int(n.id))
	config := &container.Config{Image: c.image, Entrypoint: words, Labels: labels}
	for name, value := range env {
		config.Env = append(config.Env, name+"="+value)
	}
	made, err := c.engine.ContainerCreate(ctx, client.ContainerCreateOptions{Config: config, HostConfig: &container.HostConfig{
		NetworkMode: "none", VolumesFrom: []string{n.container().ID}, CapDrop: []string{"ALL"}, SecurityOpt: []string{"no-new-privileges"}, LogConfig: wholeLogs(),
	}})
	if err != nil {
		return explain(ctx, err)
	}
	defer c.dispose(made.ID) // the volumes are the node's
	if err := c.copyInto(ctx, made.ID, files); err != nil {
		return err
	}
	if _, err := c.engine.ContainerStart(ctx, made.ID, client.ContainerStartOptions{}); err != nil {
		return explain(ctx, err)
	}
	code, err := c.waitExit(ctx, made.ID)
	if err != nil {
		return explain(ctx, err)
	}
	if code != 0 {
		tail, err := c.tail(ctx, made.ID)
		return errors.Join(fmt.Errorf("exit code %d; %w", code, c.profile.LastWords(tail)), err)
	}
	return nil
}
