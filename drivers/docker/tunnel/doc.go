// Package tunnel lets a run reach ports that only containers can dial. The docker driver starts
// its two programs in containers, as commands of cmd/soak or cmd/broker.
//
//   - A hop reaches addresses such as "kafka-1:9092" on its container's network. Its one port is
//     published on loopback. It speaks HTTP's CONNECT to whoever has its token, and ends with its
//     standard input, and so with the runner.
//   - A relay joins its standard streams to a port on a node's own loopback address. So that port
//     need not be published, and nobody on the run's network reaches it. It dials once, and ends
//     when either side does.
package tunnel
