// Package clusters makes the runs of campaigns and selftests on real clusters, each in a child
// process. `soak campaign --profile` and `soak selftest --scenario` call it.
//
// A campaign runs a range of seeds on a profile's server within a time budget. It repeats new
// failures, and keeps a journal so that the same command goes on where it stopped.
//
//	c, err := clusters.Prepare(ctx, request) // starts nothing
//	end, err := c.Run(ctx, runs, clusters.Options{Time: time.Hour, …})
//	for _, row := range end.Rows() { … }
//
// With Request.CrashPoints it is a sweep: one run shows the server's calls on its files, and each
// seed tries faults at some of them. With Request.Extremes, one run lists the server's settings,
// and each seed tries extreme values of some of them.
//
// Package series decides when and where runs are made. Another kind of campaign is a campaignKind,
// with its scenarios in profileRuns.Plan. If it has sums of its own, merging.tally joins them.
//
// Files: prepare.go (Campaign), campaign.go (its journal and tally), kind.go (what its runs try),
// sweep.go (which points come next), sweepplan.go (their scenarios), local.go (its plan on this
// machine), budget.go (how long a run takes), runs.go (one run and its folder), remote.go (its plan
// on other machines), shards.go (MergeShards), journal.go, result.go, tally.go,
// extremes.go (the trials of extreme settings), detection.go (Detect), planner.go and step.go
// (single runs, for a hunt).
package clusters
