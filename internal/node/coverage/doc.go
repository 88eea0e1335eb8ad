// Package coverage measures which code of a server the nodes execute: by JaCoCo for Java, and by
// the counters of a build for Go and LLVM. It judges nothing.
//
// A command prepares one Store, and names it in Variable. Each cluster of child processes that this
// command or its child runs start then adds its counters:
//
//	store, err := coverage.Prepare(ctx, dir, command, gateway, logf) // the command line
//	recorder, err := coverage.Record(dir)                            // the process driver
//	recorder.Attach(node)                                            // before each start
//	err = recorder.Close()
//	summary, err := store.Summarize(ctx)                             // the command line
//
// The counters lie outside the run folders, because campaigns and hunts remove most of those.
package coverage
