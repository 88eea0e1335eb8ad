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
// [Draw] makes a random scenario: 3 or 5 nodes, a light load of any workloads, small limits of the
// broker, and usually 20 s of faults that overlap. Outages take up to three quarters of that time.
// Some seeds have one fault at a time on a machine without noise, or a calm end. The odds stand
// beside each choice, in swarm*.go. Drawn scenarios are patient (scenario.Sim.Patient): a fault
// waits 25 s for its confirmation, and one that destroys records spares the last in-sync replica of
// the first replicated partition.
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
