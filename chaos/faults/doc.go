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
package faults
