// Package chaos names what can be done to a cluster: Spec is a fault to inject, Cluster is what a
// driver offers for that, and the table of kinds says what each fault needs and does. It starts
// nothing itself.
//
// The data's way through a run:
//
//	scenario ─▶ run loop ──Action──▶ runner or sim ─▶ Cluster, workloads
//	               ▲                       │
//	               └────────Input──────────┴─▶ history.Recorder
//
// Its subpackages:
//
//   - scenario says what a run does. transition and situation recognise the moments at which it
//     aims its faults.
//   - runloop decides a run's next step. It shares package loop with attached clusters.
//   - runner drives a run loop with a real clock, cluster and clients, and sim with simulated ones.
//   - faults, requests and reassign inject faults into real clusters. late chooses the messages
//     that a fault holds back.
package chaos
