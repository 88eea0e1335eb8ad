// Package promise tests that scripts which were written for a release still work. It has only
// tests, and they see nothing but a program:
//
//	make promise                                   # today's
//	go test ./e2e/promise -soak /path/to/soak -v   # any other
//
// The scripts of a release come from git: its testscripts, the examples of its manual, and the
// command lines of its recipes. testdata/VERSION adds scripts for what these lack. Lines that
// test wording are dropped. A script that a later release then has too, or has only added to, runs
// once.
//
// What a release's own program did with them is in testdata/VERSION.txtar: exit codes, the files
// that each script left, and the fields of all JSON. Today's program must do all that, and may do
// more. testdata/differences.txt lists each exception with its reason.
//
// After a release, or after adding a script, build that release and record it. A new one also
// needs a row in releases.
//
//	go test ./e2e/promise -soak /path/to/soak-0.5.0 -record 0.5.0
package promise
