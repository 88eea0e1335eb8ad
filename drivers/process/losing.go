package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"

	"soak/chaos/faults"
	"soak/internal/node/nodedisk"
)

// filesFolder is where a node has the profile's files, in its data folder.
const filesFolder = "files"

// undoFolder has a folder for each node's unsynced changes. It lies beside the data folders.
const undoFolder = "soak.undo"

// watchable is tried once: it takes a thread and a sync.
var watchable = sync.OnceValue(nodedisk.Watchable)

// callsWatchable also takes a child process.
var callsWatchable = sync.OnceValue(func() error { return cmp.Or(watchable(), nodedisk.CallsWatchable()) })

// watchDisks has the calls of each node seen from its first start on, if its faults need that. A
// thread can have one watch, so each node gets a starter of its own.
func (c *cluster) watchDisks() error {
	if !c.cfg.WatchesSyncs() && !c.cfg.WatchCalls || watchable() != nil { // then Capabilities refuses the faults
		return nil
	}
	if c.cfg.KeepsUndo() {
		if err := c.makeFolder(filepath.Join(c.work, undoFolder)); err != nil {
			return err
		}
	}
	for _, n := range c.servers() {
		if err := n.watchDisk(); err != nil {
			return fmt.Errorf("watching the disk of %s: %w", n.name(), err)
		}
	}
	return nil
}

func (n *node) watchDisk() (err error) {
	c := n.of
	n.starter = newStarter()
	if !c.cfg.TakesOrders() {
		n.starter.do(func() { err = nodedisk.Watch(n.data) })
		return err
	}
	watch := func() { n.orders, err = nodedisk.WatchCalls(n.data) }
	if c.cfg.KeepsUndo() {
		n.undo = filepath.Join(c.work, undoFolder, n.name())
		watch = func() { n.orders, err = nodedisk.WatchWithUndo(n.data, n.undo) }
		if err := os.Mkdir(n.undo, 0o700); err != nil {
			return err
		}
	}
	if n.starter.do(watch); err != nil {
		return err
	}
	near, far := net.Pipe()
	go n.orders.Obey(far)
	n.watch = faults.NewWatch(n.id, c.profile.Disk, c.Observe)
	return n.watch.Attach(c.open, near)
}

// start starts a process of the node, under its watch if it has one.
func (n *node) start(cmd *exec.Cmd) (err error) {
	if n.orders != nil {
		if err := n.orders.Boot(); err != nil {
			return fmt.Errorf("reading its unsynced changes: %w", err)
		}
	}
	on := n.starter
	if on == nil {
		on = n.of.starter
	}
	on.do(func() { err = cmd.Start() })
	return err
}

// Watch is for the faults that are aimed at the node's calls.
func (n *node) Watch() *faults.Watch { return n.watch }

// MayRefuse is for faults that start the node on damaged data.
func (n *node) MayRefuse(may bool) { n.collector.MayRefuse(may) }

// Refusing reports whether the node has logged that it stops because of such a fault.
func (n *node) Refusing() bool { return n.collector.Refusing() }

// Lose implements faults.Stored.
func (n *node) Lose(_ context.Context, job nodedisk.Job) (nodedisk.Loss, error) {
	n.life.Lock()
	defer n.life.Unlock()
	if _, up := n.running(); up && job.Fail == "" {
		return nodedisk.Loss{}, errors.New("it runs again")
	}
	kept := n.of.cfg.Spared(n.id, job.Erase)
	if job.WithVotes {
		kept = nil
	}
	job.Dir, job.Logs, job.Keep = n.data, n.of.profile.Disk.Logs, slices.Concat(kept, []string{marker, filesFolder})
	job.Undo = n.undo
	if job.Erase && len(kept) == 0 {
		n.prepared = false
	}
	return job.Do()
}
