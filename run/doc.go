// Package run carries out one run: it describes it, makes its folder, starts the cluster and its load,
// records both, and has the records judged. Every command and test that makes a run does so here.
// Package campaign simulates without a folder, and takes its description of a run from here. So one
// seed has one verdict.
//
//	r, err := run.New(run.Options{Plan: plan, Driver: "process", Seed: 7})
//	err = r.Create("results")       // its folder
//	err = r.Do(ctx, run.Hooks{})    // the cluster, from its start to its end
//	judged, err := r.Judge()
//
// For an attached cluster, a Target replaces Options:
//
//	run.ServeGuard() // first in main
//	plan, err := run.Prepare(ctx, run.Target{Compose: "shop", Consent: "5L6g3nShT-eMCtK--X86sw"})
//	defer plan.Close()
//	r, topic, err := plan.Attach(ctx) // then Create, Do and Judge
//	defer r.Release()                 // after Create
//
// A Target gets the same safety checks as the command line, and its Consent is the cluster's id.
// Nothing changes in the cluster before Do. ServeGuard lets a watchdog process heal the faults if
// the program is killed; soaktest.Main calls it.
package run
