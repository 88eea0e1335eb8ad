// Package failure is the one record of what a run has shown, and of what it could judge. Runs,
// nights, searches and probes each hand over an Observation. Hunts, gates, campaigns, comparisons
// and the history decide from these alone.
//
//	seen := observe.Run(dir, run, report)
//	isAbsent := seen.Says(&sought) == failure.Clean
//
// Each question has one home:
//
//	is it the same failure?          same.go
//	could this run have shown it?    Observation.Says
//	is it gone?                      results/track/gone.go
//	is it a regression?              results/track/baseline.go
//	is it accepted?                  package results/known
//	was enough judged to hold?       package results/listing
//
// Before any of these, checkers.Report.Failures groups the violations of one run into failures.
//
// It must not judge a server, and imports no other package of Soak.
package failure
