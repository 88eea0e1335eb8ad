// Package e2e holds the tests that start real clusters, side by side. They build the soak binary
// once and use it as a person would:
//
//   - runs: a clean one holds, the story's bugs are found, fifteen seconds prove nothing
//   - faults: each kind on each real driver, disks among them; and a fault that is taken away behind the runner's back
//   - endings: a runner that is killed leaves nothing broken or behind, and its run is judged as far as it got
//   - clients: franz-go and kafka-go against the reference broker, idempotent ones through failovers
//   - the rest of the program: `soak cluster`, metrics, the simulator's worker process, and package soaktest, also from another module
//
// Nodes are processes, but for one clean run on containers. `make containers` repeats the tests
// named …OnEachDriver on docker. Without an engine these are skipped, unless CI=true, where they
// fail.
//
// The commands below this folder are for developers: bench and kills are run by `make`, slowengine
// delays a Docker engine's responses, flush is the fault that a test needs, and forgetful is a
// server that lacks a sync. Package browser tests reports in chromium.
package e2e
