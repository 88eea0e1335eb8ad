// Package series makes a series of runs: on this machine, in pods, or as one of several shards.
// Campaigns, selftests and gates call it. Each of them is a Plan, which chooses the runs and keeps
// their results. An executor only decides when and where a run is made.
//
//	err := series.Local(plan, series.Limits{Jobs: 4}, run) // here, four at a time
//	err := series.InPods(plan, send)                       // on other machines, in waves
//
// A shard is a plan that takes only its part of the runs. Shard notes how far it is, and Merge
// reads the shards again.
//
// This package must not know what a run is, or what a result means.
//
// Files: plan.go (Plan), local.go (Local), room.go (how many runs the machine can take),
// pods.go (InPods), shard.go (Shard, Merge), seeds.go (a shard's part of a range of seeds).
package series
