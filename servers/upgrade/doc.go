// Package upgrade works out, without a cluster, what another release of Kafka means for a user's
// settings, clients and features. `soak upgrade` prints the plan, and `soak inspect --release` the
// findings about settings.
//
//	choices := upgrade.Choose("3.9.1", upgrade.Candidates("3.9.1"), cluster.Features("3.9.1"))
//	findings := cluster.Findings("3.9.1", choices[0].Release)
//	edits, remaining := upgrade.Corrector{Judge: judge}.Correct(cluster.OfEachNode(from, to))
//	patch, _ := upgrade.NewFile(text).Diff("server.properties", edits)
//
// It starts nothing. Findings may quote real values, which the caller hides before any output.
// What Kafka's jars show comes from package kafkafacts.
// notes.go has what only Kafka's upgrade notes say.
package upgrade
