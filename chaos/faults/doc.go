// Package faults brings about the faults of real clusters, by what their drivers can do with a node and
// with links: start, signal, freeze, limit, cut. It decides what a kind of fault does, in which order
// faults are healed, and what counts as evidence before, during and after.
//
// A driver embeds an Engine, and lends it its nodes:
//
//	c.Engine = faults.New(faults.Config{Driver: c, Seed: cfg.Seed})
//
// Files: node.go (what a driver lends), engine.go (one fault from its injection to its healing), and one
// for each kind of effect: ending.go (nodes are killed or stopped), cycling.go (and started again, over
// and over), freezing.go, slowing.go, disks.go, losing.go, upgrading.go. Links are cut and
// shaped by the drivers.
//
// # Evidence
//
// A fault is checked before it begins, when it takes effect, once a second, before it is healed,
// and afterwards. One that ends early has lapsed, and counts until it was last observed. If a check
// itself fails, as when the Docker daemon does not respond, the run only gets a note. A fault that
// fails or is not confirmed is healed at once.
//
// A link needs no evidence while one of its ends is down or paused, or another fault cuts it. On a
// profile, the server's own traffic must meet one of the links, and no connection between the nodes
// may bypass them. If a node restarts during a delay, a limit of bandwidth or CPU, or a slow or
// unreadable disk, the fault is applied again within two seconds.
//
// # Power loss of the reference broker
//
// It strikes instead of the next fsync that has data to write, at most 2 s later. Several targets
// lose power within a moment, not at one instant. Data that an earlier process of the node left
// unsynced counts as synced. After a failed fsync, the kernel's cache keeps the data, and a
// restarted node reads it. The simulator is stricter in both cases.
package faults
