// Package extremes tries extreme values of a server's settings. Package run calls it for a scenario
// with `search: {extremes: true}`, which `soak campaign --extremes` writes.
//
//	report, err := extremes.Run(ctx, extremes.Options{Values: values, Start: startNodes})
//
// One attempt starts fresh nodes with some of the values, and runs a load that follows them. It
// then stops and restarts the nodes, and restores the values. If an attempt shows a symptom, or
// leaves clients without service, further attempts find the values that cause it.
//
// It must not accuse a server that refuses a value, or refuses requests because of it. It knows no
// setting by its meaning, except for those in extreme.Guards.
//
// A trial of request families has no settings, and uses the same nodes, load and findings: see
// families.go, families_trial.go and background.go.
//
// Files: trial.go and isolate.go (which values go into the next attempt), findings.go, facts.go,
// attempt.go and plan.go (the life of one set of nodes), refusals.go (a start that fails),
// symptom.go (what is never lawful), changes.go (values that are set under load), survey.go (the
// values worth trying), client.go, limits.go and lookups.go (rules for single responses), and the
// load: load.go, written.go, records.go, groups.go and transactions.go (a fixed part for each
// feature), draws.go and writers.go (the drawn parts).
package extremes
