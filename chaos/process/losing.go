package process

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"soak/internal/nodedisk"
)

// filesFolder is where a node has the profile's files, in its data folder.
const filesFolder = "files"

// watchable is tried once: it takes a thread and a sync.
var watchable = sync.OnceValue(nodedisk.Watchable)

// watchSyncs has the syncs of all nodes seen from their first start on, if they are to lose power.
func (c *cluster) watchSyncs() (err error) {
	if !c.cfg.WatchesSyncs() || watchable() != nil { // then Capabilities refuses the fault
		return nil
	}
	var dirs []string
	for _, n := range c.servers() {
		dirs = append(dirs, n.data)
	}
	c.starter.do(func() { err = nodedisk.Watch(dirs...) })
	if err != nil {
		return fmt.Errorf("watching what the nodes sync: %w", err)
	}
	return nil
}

// MayRefuse is for faults that start the node on damaged data.
func (n *node) MayRefuse(may bool) { n.collector.MayRefuse(may) }

// Lose implements faults.Stored.
func (n *node) Lose(_ context.Context, job nodedisk.Job) (nodedisk.Loss, error) {
	n.life.Lock()
	defer n.life.Unlock()
	if _, up := n.running(); up && job.Fail == "" {
		return nodedisk.Loss{}, errors.New("it runs again")
	}
	kept := n.of.cfg.Spared(n.id, job.Erase)
	job.Dir, job.Logs, job.Keep = n.data, n.of.profile.Disk.Logs, slices.Concat(kept, []string{marker, filesFolder})
	if job.Erase && len(kept) == 0 {
		n.prepared = false
	}
	return job.Do()
}

// HoldSyncs has a power loss meet the node in the middle of its writes.
func (n *node) HoldSyncs() (release func()) { return nodedisk.HoldSyncs(n.data) }
