// Package hunt divides a time among all that Soak can do to a server: the probe, the search, runs
// under faults, and the sweeps. Beside a baseline, the suite comes first. `soak hunt` calls it. It
// is no engine of its own: each run is an ordinary one, and package series decides when it is made.
//
//	server, err := hunt.Prepare(ctx, request, say) // starts nothing
//	result, err := hunt.Run(ctx, server, runs, hunt.Options{Dir: dir, Time: time.Hour})
//
// It has two halves, so that the runs can be made in pods. A Plan chooses each Task and keeps the
// journal, and needs no server. A Server makes the run of a Task, and returns its Outcome.
//
// It must not judge a run, and starts only clusters of its own.
//
// Its memory has only observations. Package track says from them what is gone, package scoreboard
// what is a regression, and package listing gives the verdict. These invariants hold whatever is
// killed, refused or not written:
//
//   - A build that has shown a failure is VIOLATED in each later hunt, until 20 repeats miss it.
//   - A hunt holds only if repeats with its own settings have cleared each failure of other builds,
//     or if that is gone with all settings that have shown it.
//   - A hunt does not hold with an open stall, or if it was idle for a tenth of its time.
//   - Each open failure has the run that its repeats follow, and nobody else's run is removed.
//   - A run on the baseline changes nothing of what is known about the hunted server.
//
// Files: parts.go (the table of parts), task.go (what the halves exchange); server.go, baseline.go,
// runs.go, suite_run.go, reproduce.go, families.go and findings.go (one run); plan.go (the
// journal), older.go (that of older releases), memory.go (its observations), standing.go (one
// failure in this hunt), stalls.go, old_gaps.go, forget.go, folders.go; choose.go, suite.go,
// repeats.go and comparisons.go (what comes next), excerpts.go (a shorter run to compare),
// weights.go (each part's time), reduction.go (a run around a failure), progress.go (what a part
// has done), refusals.go; listed.go and result.go (the result); local.go (Run), shards.go (Merge).
package hunt
