// Package invariants is the family of checkers that hold the protocol's own invariants
// when the state changes: of replication, of raft, of the coordinators, and of a node's work.
// Package checkers calls it. It must share no code with the broker.
//
// A broken invariant becomes a loss only if a later fault happens to hit it. These checkers do not
// wait for that. They read the events of history.Detail, so older runs are not judged.
package invariants
