// Package docker is the driver whose nodes are containers: the real thing, with kernels, sockets, SIGKILL and network
// namespaces of their own. Each runs the reference broker: other images never log the start event that the driver waits for.
//
// It uses testcontainers-go for networks and containers, and the engine's client inside it for what that has no name for:
// kill, pause, logs, attach. A run has one network with fixed addresses, so that nobody asks a name server for a node that is
// down, and host ports on 127.0.0.1 that are chosen before the start, so that a restart keeps them. Partitions are set from a
// sidecar container in the target's network namespace (drivers/docker/sidecar). A pause has a guard
// outside of the runner (thaw.go), so that no node stays frozen when the runner is killed.
//
// All that a run makes carries its id and the owner domain as labels (drivers/owner). Only things
// with these labels are ever touched. Ryuk, testcontainers' own reaper, is off: its image may not
// be to be had, and Clean does its work.
//
// The network is IPv4 only. Besides nftables, the kernel needs numgen or iptables' statistic to
// lose packets, reject to reset connections, and nfnetlink_queue to delay them or to limit
// bandwidth. Packets that would wait for bandwidth longer than a second are lost. About 40 KB of a
// connection are in flight to a client, so a long delay on such a link also limits throughput. A
// slow node stays slow if the runner is killed.
package docker
