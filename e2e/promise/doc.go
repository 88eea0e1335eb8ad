// Package promise tests that the scripts and Go programs which were written for the last release
// still work. It has only tests:
//
//	make promise                                   # today's program and source
//	go test ./e2e/promise -soak /path/to/soak -v   # any other program
//
// The release's examples come from git, and must compile with today's source.
//
// Its scripts come from git too: its testscripts, the examples of its manual, and the command lines
// of its recipes. Lines that test wording are dropped. What the release's own program did with them
// is in testdata/release.txtar: exit codes, the files that each script left, and the fields of all
// JSON. Today's program must do all that, and may do more. testdata/differences.txt lists each
// exception with its reason.
//
// After a release, put its commit into the constant release, build it, and record it:
//
//	go test ./e2e/promise -run Record -record -soak /path/to/released/soak
package promise
