package docker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"soak/servers"
)

// This file puts a profile's server into a container.

// filesFolder is where a container has the profile's files.
const filesFolder = servers.FilesFolder

// partPrepare labels the containers of what comes before a first start.
const partPrepare = "prepare"

// view is what the texts of the profile see of a node. Others reach its ports at its fixed address.
func (c *cluster) view(n *node) servers.NodeView {
	v := c.cfg.View(n.id)
	v.Data, v.Files, v.Clients, v.Shared = c.dataOf(n), filesFolder, c.told(n), c.profile.Shared
	for _, to := range c.nodes {
		peer := map[string]string{}
		for name, port := range c.profile.For(to.companion).Ports {
			peer[name] = net.JoinHostPort(c.address(to.id).String(), strconv.Itoa(port))
		}
		c.cfg.Show(&v, to.id, c.told(to), peer)
	}
	v.Listen = v.Peer()
	if !c.profile.Silent {
		// The reference broker keeps to a folder of its own on the volume, and its admin port to the container.
		v.Data += "/node"
		port := func(name string) string { return ":" + strconv.Itoa(c.profile.Ports[name]) }
		v.Listen = map[string]string{servers.PortClient: port(servers.PortClient), servers.PortPeer: port(servers.PortPeer), servers.PortAdmin: "127.0.0.1" + port(servers.PortAdmin)}
	}
	return v
}

// command is what a node's container runs. An image of the reference broker knows its program.
func (c *cluster) command(n *node) (program, arguments []string, env map[string]string, err error) {
	view, profile := c.view(n), c.profileOf(n)
	words, err := profile.FillAll(profile.Command, view)
	if err != nil {
		return nil, nil, nil, err
	}
	env, err = profile.FillEnv(view)
	if !c.profile.Silent {
		return nil, words[1:], env, err
	}
	if n.companion != nil {
		return words, nil, env, err
	}
	return c.watched(words), nil, env, err
}

// equip writes the profile's files into a node's container. Before the first start, it also runs
// the profile's commands for that.
func (c *cluster) equip(ctx context.Context, n *node) error {
	var files []imageFile
	profile := c.profileOf(n)
	filled, err := profile.FillFiles(c.view(n))
	if err != nil {
		return &servers.ProfileError{Err: err}
	}
	for name, content := range filled {
		files = append(files, imageFile{name: filesFolder[1:] + "/" + name, content: []byte(content)})
	}
	for _, plugin := range profile.Plugins {
		files = append(files, imageFile{name: filesFolder[1:] + "/" + filepath.Base(plugin), source: plugin})
	}
	packed, err := pack(files)
	if err != nil {
		return err
	}
	for _, volume := range []string{c.dataOf(n), c.undoOf(n)} {
		if n.prepared || !c.profile.Silent || volume == "" {
			continue
		}
		if err := c.openVolume(ctx, n.container().ID, volume); err != nil {
			return err
		}
	}
	for _, words := range c.profile.For(n.companion).Prepare {
		if n.prepared {
			break
		}
		if words, err = c.profile.FillAll(words, c.view(n)); err != nil {
			return &servers.ProfileError{Err: err}
		}
		wait := c.cfg.Waits.Begin("the command of prepare for %s", n.name())
		err = c.runOnce(ctx, n, words, packed, "none")
		if wait.End(); errors.Is(err, errExit) {
			err = &servers.ProfileError{Err: err}
		}
		if err != nil {
			return fmt.Errorf("preparing it with %s: %w", words, err)
		}
	}
	n.prepared, n.files = true, packed
	return c.copyInto(ctx, n, n.container().ID, packed)
}

// errExit is a command that ran, and failed.
var errExit = errors.New("exit code")

// noProgram puts it down to the profile if the engine finds no such program in the image.
func noProgram(err error) error {
	if err != nil && strings.Contains(err.Error(), "exec: ") {
		return &servers.ProfileError{Err: err}
	}
	return err
}

// copyInto writes files into a container that does not run.
func (c *cluster) copyInto(ctx context.Context, n *node, id string, packed []byte) error {
	if len(c.profileOf(n).Files) == 0 {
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
// user. It has no address of its own, as those in the run's network belong to the nodes.
func (c *cluster) runOnce(ctx context.Context, n *node, words []string, files []byte, network container.NetworkMode) error {
	env, err := c.profile.For(n.companion).FillEnv(c.view(n))
	if err != nil {
		return &servers.ProfileError{Err: err}
	}
	labels := c.labels(partPrepare)
	labels[labelNode] = strconv.Itoa(int(n.id))
	config := &container.Config{Image: c.image, Entrypoint: words, Labels: labels}
	if n.companion != nil {
		config.Image = c.imageOf(n)
	}
	for name, value := range env {
		config.Env = append(config.Env, name+"="+value)
	}
	made, err := c.engine.ContainerCreate(ctx, client.ContainerCreateOptions{Config: config, HostConfig: &container.HostConfig{
		NetworkMode: network, VolumesFrom: []string{n.container().ID}, CapDrop: []string{"ALL"}, SecurityOpt: []string{"no-new-privileges"}, LogConfig: wholeLogs(),
	}})
	if err != nil {
		return explain(ctx, err)
	}
	defer c.dispose(made.ID) // the volumes are the node's
	if err := c.copyInto(ctx, n, made.ID, files); err != nil {
		return err
	}
	if _, err := c.engine.ContainerStart(ctx, made.ID, client.ContainerStartOptions{}); err != nil {
		return noProgram(explain(ctx, err))
	}
	code, err := c.waitExit(ctx, made.ID)
	if err != nil {
		return explain(ctx, err)
	}
	if code != 0 {
		tail, err := c.tail(ctx, made.ID)
		return errors.Join(fmt.Errorf("%w %d; %w", errExit, code, c.profile.LastWords(c.cfg.Hidden(tail))), err)
	}
	return nil
}
