// Package docker is the driver whose nodes are containers: the real thing, with kernels, sockets, SIGKILL and network
// namespaces of their own. Each runs the reference broker: other images never log the start event that the driver waits for.
//
// It uses testcontainers-go for networks and containers, and the engine's client inside it for what that has no name for:
// kill, pause, logs, attach. A run has one network with fixed addresses, so that nobody asks a name server for a node that is
// down, and host ports on 127.0.0.1 that are chosen before the start, so that a restart keeps them. Partitions are set from a
// sidecar container in the target's network namespace (chaos/docker/sidecar). A pause has a guard outside of the runner (thaw.go), so that
// no node stays frozen when the runner is killed.
//
// All that a run makes carries its id and the owner domain as labels (chaos/owner). Only things with these labels are ever
// touched. Ryuk, testcontainers' own reaper, is off: its image may not be to be had, and Clean does its work.
//
// The run's subnet needs an address for each node and one more: a /28 holds 13 nodes. A guard that
// does not say "ready" means that the program which uses this driver is not soak. A sidecar that
// ends without having removed its rules means that the kernel refused a rule during the run.
package docker
