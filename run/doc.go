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
//
// # A run on a profile
//
//  1. servers/profiles reads how the server is started, and adds the user's settings.
//  2. Scenario.Outside leaves out the load and faults that this server cannot have. The run's
//     notes name those faults, and the minimums that were lowered.
//  3. The driver starts the companions, the nodes and the gateway. A survey and a short probe ask
//     what the server offers, and Scenario.Fit adapts the plan. internal/readback asks which
//     settings took effect. workloads/coordinator waits for the coordinators that the workloads
//     need; an optional workload is left out if the server has none.
//  4. chaos/runloop chooses its targets by what servers/outside and servers/kraft observe.
//
// # An attached run
//
//  1. Flags, a gate entry or a Go caller fill a Target. Target.Resolve has the rules for options.
//  2. Prepare has the target's platform find and dial the brokers, and list their faults. The
//     guards of drivers/attached narrow that list, or refuse.
//  3. The command line prints the plan and asks. Plan.Attach needs the consent.
//  4. Before the first fault, undo.json lists each broker, and the watchdog process waits.
//  5. The run loads a topic of its own. It shares phases, load and final read with every run
//     (chaos/loop), but has its own policy for faults: a scenario's overdue fault begins
//     even in an unhealthy cluster, and here none does.
//  6. The run aborts its transactions, and removes its groups and topics. If it broke brokers, it
//     compares the cluster with its state before.
package run
