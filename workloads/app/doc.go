// Package app is the workload that tests a user's application. It runs the program, writes records
// with tokens, reads the output, and aims faults at the program's writes and commits.
//
//	test, err := app.New(app.Config{
//		Command: argv, Inputs: []string{"orders"}, Outputs: []string{"invoices"},
//	})
//	test.Describe(run)
//	described, err := test.Run(ctx, env, *run.App)
//
// Package run calls it. No scenario can name it, so a stored run never starts a command. It records
// what happens, and the checkers of the family app judge that.
//
// Its cluster is steered, and has no load of Soak's own. The workload rules on each request of the
// program in the proxy in front of the nodes (internal/kafka/tap), and so aims its faults.
//
//	config.go        what the user asks for; input.go has the records, placeholders.go the commands
//	run.go           the phases: ready, calm, faults, done
//	settle.go        when a missing record counts as lost; stalls.go: when the application hangs
//	broken.go        when no further wait can change the verdict
//	counts.go        following counts instead of tokens; parked.go: dead letters in unnamed topics
//	supervise.go     starting, killing and restarting the application
//	bury.go          the shortcuts after a kill: dead members and open transactions
//	faults.go        the table of faults; inject.go plans and records them
//	holds.go, crashes.go, disturb.go, reject.go, instances.go, zombie.go, dependencies.go and
//	                 dependency_errors.go bring them about
//	feed.go          writes the input; batches.go raises it, and preload.go fills other topics
//	follow.go        reads the output
//	admin.go         Soak's own requests about groups, transactions and leaders
//	status.go        a line of status during long waits
//	words.go         what the traffic showed, and why a test could not go on
package app
