// Package ledger follows failures and measures over many runs. It keeps a line for each run in
// runs.jsonl beside the run folders, and draws index.html from those lines alone. So the history
// outlives the folders, and one small file carries it from one CI job to the next.
//
//	book, err := ledger.Renew("results", ledger.Options{})
//	for _, f := range book.Failures() {
//		fmt.Println(f.ID, f.Status, f.First.Time)
//	}
//
// Files: run.go (a line), file.go (runs.jsonl), renew.go (from folders to lines), follow.go (one
// failure over time), failures.go (the list), trend.go (steps and drifts), page.go and chart.go
// (index.html).
package ledger
