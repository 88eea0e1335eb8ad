// Package sim simulates a cluster, for `--driver sim`. It runs the reference broker's own core,
// metadata, logs and recovery code in virtual time, with a simulated network, disks, clocks and
// clients. One seed is one run, bit for bit.
//
//	plan := sim.Draw(7, sim.SwarmOptions{}) // a scenario that the seed draws at random
//	res, err := sim.Run(sim.Options{Scenario: plan, Seed: 7, Observe: observe})
//
// A simulation is one queue of events in virtual time (world), without goroutines, clocks or
// sockets. Nodes are core.Node over broker/disk over a simulated file system. Clients are the state
// machines of simclient. The run itself is the same runloop.Loop that drives real clusters.
//
// Latencies, message losses and slow disks are noise: a pure function of seed, place and time. So
// removing a fault from a schedule leaves the noise as it was.
//
// Only one simulation may run in a process at a time. Raft draws its election time-outs from
// crypto/rand.Reader, which Run replaces by streams keyed on (seed, node, boot, count). Whoever
// calls Run draws nothing from there meanwhile.
//
// Files: world.go (the queue), node.go (one broker), disk.go (its queues), network.go (links),
// clients.go (between clients and nodes), wire.go (the real encoding), clock.go, random.go,
// hash.go, run.go (Run), faults.go (injection and healing) with nodefaults.go, linkfaults.go,
// diskfaults.go, clientfaults.go and requestfaults.go, swarm.go (Draw) with swarm_coordinators.go.
package sim
