// Package inspect finds out where a Kafka cluster can lose acknowledged records, or stop taking
// writes. `soak inspect` prints all that it finds, `soak run --bootstrap` by what records can be lost.
//
//	report, err := inspect.Look(ctx, cluster)
//	for _, f := range report.Findings { // the most dangerous first
//		fmt.Println(f.Title, f.Why, f.Fix)
//	}
//
// It only asks: no request changes the cluster. What the user may not see is left out of the
// findings and named in [Report.Gaps].
//
// Files: look.go asks the brokers, and cluster.go holds what they answered. checks.go lists the
// checks, which are pure functions of a cluster: now.go, hanging.go, loss.go, stop.go, racks.go
// and retention.go.
// domains.go says what each single failure would do, and file.go judges a file of settings.
// rules.go and filerules.go give each check an outcome, also one that lacks its input.
//
// Redpanda is recognised by its cluster id, and is tested only against responses that are modelled
// on its source. The racks of dedicated controllers are unknown.
package inspect
