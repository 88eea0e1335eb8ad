// Package gate decides whether a release may go out. It reads what a gate file asks for, has the
// runs made, and judges each by its verdict, thresholds and known failures. It writes the result as
// gate.json, index.html, junit.xml and summary.md.
//
// What it holds to: a violated run is never tried again, and one violation in any repetition fails the gate, however many others hold; only runs that
// proved too little, or whose harness failed, may be tried again. Missing data never passes. A known failure counts again when its time is over.
//
// The files are renewed after each run. summary.md has at most 900 KiB. A failure to write
// index.html does not change the exit code. junit.xml has a suite for each attempt, with a case for
// each checker and threshold; a failed harness is an error there, and whatever else does not pass
// is a failure. scenario-N-NAME.yaml is each scenario as it ran, with the gate's minimums and
// length.
//
// It starts nothing itself: the caller makes the runs and hands back their folders.
// cmd/soak calls it. Package series schedules the runs: local.go has the plan for this machine, and
// spread.go that for pods.
package gate
