package docker

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"soak/chaos/faults"
	"soak/drivers/nodeprogram"
	"soak/internal/concurrent"
	"soak/internal/node/nodedisk"
	"soak/servers"
)

// partDisk labels the containers that take data from a node's volume.
const partDisk = "disk"

// watchFolder is where a server's container has Soak's own program, which sees what it syncs.
const watchFolder = "/.soak"

// watchProgram is that program.
type watchProgram struct {
	packed []byte   // its files, as a tar
	start  []string // the words that run it
}

// findWatch gets the program ready, if the nodes' faults need it.
func (c *cluster) findWatch(ctx context.Context) error {
	if !c.cfg.WatchesSyncs() && !c.cfg.WatchCalls {
		return nil
	}
	p, err := nodeprogram.Find(ctx, c.engine.arch, func(string, ...any) {}) // its image has logged that
	if err != nil {
		return err
	}
	w := &watchProgram{start: p.Start(watchFolder)}
	w.packed, err = pack(filesOf(p, watchFolder))
	c.watch = w
	return err
}

// watched is a server's command as its container runs it.
func (c *cluster) watched(server []string) []string {
	if c.watch == nil {
		return server
	}
	if c.cfg.KeepsUndo() {
		return slices.Concat(c.watch.start, nodedisk.UndoArgs(c.profile.Data, server))
	}
	if c.cfg.WatchCalls {
		return slices.Concat(c.watch.start, nodedisk.ObeyArgs(c.profile.Data, server))
	}
	return slices.Concat(c.watch.start, nodedisk.WatchArgs(c.profile.Data, server))
}

// undoOf is where a container has the volume for its unsynced changes, "" if it has none.
func (c *cluster) undoOf(n *node) string {
	if !c.cfg.KeepsUndo() || n.companion != nil {
		return ""
	}
	return nodedisk.UndoFolder
}

// Watch is for the faults that are aimed at the node's calls.
func (n *node) Watch() *faults.Watch { return n.watch }

// attachWatch gives the orders to the watch of a new life, which waits for them. They pass a relay,
// which ends with this process.
func (c *cluster) attachWatch(ctx context.Context, n *node, l *life) error {
	if n.watch == nil {
		return nil
	}
	n.watch.Begin(l)
	ctx, cancel := bounded(ctx)
	defer cancel()
	for {
		conn, err := l.relay(ctx, c.watch.start, nodedisk.OrderPort)
		if err == nil {
			err = n.watch.Attach(ctx, conn)
		}
		// Without a watch the server runs all the same, and a fault says why it cannot be had.
		if now, up := n.running(); err == nil || errors.Is(err, nodedisk.ErrNoWatch) || !up || now != l {
			return nil
		}
		if concurrent.Sleep(ctx, lookEvery) != nil { // it may not listen yet
			return fmt.Errorf("reaching the watch of its disk: %w", err)
		}
	}
}

// copyWatch puts the program into a new container.
func (c *cluster) copyWatch(ctx context.Context, id string) error {
	if c.watch == nil {
		return nil
	}
	if _, err := c.engine.CopyToContainer(ctx, id, client.CopyToContainerOptions{DestinationPath: "/", Content: bytes.NewReader(c.watch.packed)}); err != nil {
		return fmt.Errorf("copying the program that watches syncs: %w", explain(ctx, err))
	}
	return nil
}

// MayRefuse is for faults that start the node on damaged data.
func (n *node) MayRefuse(may bool) { n.collector.MayRefuse(may) }

// Refusing reports whether the node has logged that it stops because of such a fault.
func (n *node) Refusing() bool { return n.collector.Refusing() }

// Lose implements faults.Stored. The work is done in a container that has only the node's volumes.
func (n *node) Lose(ctx context.Context, job nodedisk.Job) (loss nodedisk.Loss, err error) {
	if n.lent != nil {
		return loss, errors.New("its container is somebody else's")
	}
	n.starting.Lock()
	defer n.starting.Unlock()
	if _, up := n.running(); up && job.Fail == "" {
		return loss, errors.New("it runs again")
	}
	c := n.of
	job.Dir, job.Logs, job.Keep = c.view(n).Data, c.profile.Disk.Logs, c.cfg.Spared(n.id, job.Erase)
	job.Undo = c.undoOf(n)
	if job.WithVotes {
		job.Keep = nil
	}
	if job.Erase && len(job.Keep) == 0 {
		n.prepared = false
	}
	labels := c.labels(partDisk)
	labels[labelNode] = strconv.Itoa(int(n.id))
	creating, cancel := bounded(context.WithoutCancel(ctx)) // or nobody would learn its id
	defer cancel()
	made, err := c.engine.ContainerCreate(creating, client.ContainerCreateOptions{
		Config: &container.Config{Image: c.sidecar, Cmd: job.Args(), User: "0:0", AttachStdout: true, AttachStderr: true, Labels: labels},
		HostConfig: &container.HostConfig{
			NetworkMode: "none", VolumesFrom: []string{n.container().ID}, ReadonlyRootfs: true, LogConfig: container.LogConfig{Type: "none"},
			CapDrop: []string{"ALL"}, CapAdd: []string{"DAC_OVERRIDE", "CHOWN", "FOWNER"}, SecurityOpt: []string{"no-new-privileges"}, // the files are the server's
		},
	})
	if err != nil {
		return loss, explain(ctx, err)
	}
	defer c.dispose(made.ID) // the volumes are the node's
	said, err := c.engine.output(ctx, made.ID)
	if err != nil {
		return loss, explain(ctx, err)
	}
	if json.Unmarshal(said, &loss) != nil {
		return loss, errors.New(servers.Quote(bytes.TrimSpace(said)))
	}
	return loss, nil
}

// output starts a container, and returns all that it prints until it ends.
func (e *engine) output(ctx context.Context, id string) (said []byte, err error) {
	conn, err := e.ContainerAttach(ctx, id, client.ContainerAttachOptions{Stream: true, Stdout: true, Stderr: true})
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, conn.Close)()
	if _, err := e.ContainerStart(ctx, id, client.ContainerStartOptions{}); err != nil {
		return nil, err
	}
	for f := (frames{conn.Reader}); ; {
		_, content, err := f.next(nil)
		if err != nil { // its end, or nonsense, which the caller tells
			return said, ctx.Err()
		}
		said = append(said, content...)
	}
}
