// Package hunt divides a time among all that Soak can do to a server: the probe, the search, runs
// under faults, and the sweeps. `soak hunt` calls it. It is no engine of its own: each run is an
// ordinary one, and package series decides when it is made.
//
//	server, err := hunt.Prepare(ctx, request, say) // starts nothing
//	result, err := hunt.Run(ctx, server, runs, hunt.Options{Dir: dir, Time: time.Hour})
//
// It has two halves, so that the runs can be made in pods. A Plan chooses each Task and keeps the
// journal, and needs no server. A Server makes the run of a Task, and returns its Outcome.
//
// It must not judge a run, and starts only clusters of its own.
//
// Files: parts.go (the table of parts), task.go (what the halves exchange); server.go, runs.go,
// probe.go, families.go, findings.go and marks.go (one run); plan.go (its bookkeeping), choose.go
// (what comes next), progress.go (what a part has done), failures.go (one failure over many hunts),
// result.go, folders.go; local.go (Run), shards.go (Merge).
package hunt
