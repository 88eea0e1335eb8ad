// Package extreme describes the extreme values of a server's settings, and deals them into trials.
// Scenarios, the sweep of `soak campaign --extremes` and package protocol/extremes share it.
//
//	v, err := extreme.Parse(`topic min.insync.replicas=" 2"`)
//	trial := catalogue.Trial(seed) // a few dozen values that go together
//
// It must start nothing and send nothing: the same catalogue and seed give the same trial.
//
// Files: value.go (Value), guards.go (the table of dangerous settings), catalogue.go (what a
// server's survey has learned, and its trials), summary.go.
package extreme
