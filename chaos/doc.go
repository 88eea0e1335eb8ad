// Package chaos names what can be run and what can be done to it: Cluster (a driver's nodes),
// Profile (a server), Spec (a fault to inject) and the table of all kinds of fault, each with
// what it needs of a cluster (Need). It also holds what the real drivers share about reading a
// node's log. It starts nothing itself.
//
// The data's way through a run:
//
//	scenario ─▶ run loop ──Action──▶ runner or sim ─▶ Cluster, workloads
//	               ▲                       │
//	               └────────Input──────────┴─▶ history.Recorder
//
// Its subpackages:
//
//   - scenario, profiles: what a run does, and how other servers are started.
//   - runloop, attached: the run loops of started and of attached clusters. They differ in their
//     fault policy, and share phases, load and final read (internal/loop).
//   - runner: drives a run loop with a real clock, cluster and clients.
//   - docker, process, sim: the drivers. The first two inject faults through package faults.
//   - outside, kraft: leaders and replicas of servers that emit no audit events.
//   - inspect: where a cluster can lose records or stop taking writes.
//   - commands, undo, guard: faults by the user's shell commands, and how an attached cluster is
//     healed even if the runner is killed.
//   - owner, ports, ping: who owns what a run creates, port numbers, and the check of a link.
package chaos
