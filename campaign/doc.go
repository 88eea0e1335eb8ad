// Package campaign simulates many runs and works on those that fail. Run covers a range of seeds,
// and says in which states of the cluster each kind of fault began. Shrink finds the smallest
// schedule that still fails. RunSelftest injects each known bug and tests that the checkers find
// it. Detect counts how often one scenario finds each. Trace repeats a run and shows what happened.
//
//	answer := campaign.Simulate(campaign.Job{Seed: 7}) // one run, judged in memory
//	err := campaign.Serve(os.Stdin, os.Stdout)         // a worker: reads jobs, writes answers
//	pool := campaign.NewPool(n, start)                 // worker processes, each with one run at a time
//
// Runs write no folder: records go from the simulator straight to the checkers. Equal hashes mean
// equal runs, so `soak run` with the same seed and scenario repeats a failing run exactly. One
// seed in twenty is simulated twice, and the hashes must be equal. A random scenario ends at the
// first violation that a live checker finds, so it has no hash; its run folder has the whole run.
//
// Files: campaign.go (Run), journal.go (its progress on disk), tally.go (its sums), job.go
// (one run), met.go (faults by state), worker.go (worker processes), shrink.go and passes.go
// (Shrink), realshrink.go and realpasses.go (Shrink on a real cluster),
// story.go (a shrunk run as text), selftest.go (RunSelftest), detection.go (Detect),
// trace.go (Trace), merge.go (answers into the journal, each seed once), keep.go (Keep).
// Campaigns on servers share observed.go (a run's record, and --known), convert.go (older records)
// and seedtally.go (rows, reasons and the verdict).
package campaign
