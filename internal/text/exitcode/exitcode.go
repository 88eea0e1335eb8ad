// Package exitcode has the exit codes of soak, and the error that carries one. The command line
// ends with them, and campaigns read them from their child processes.
//
//	return exitcode.Wrap(exitcode.Harness, "starting the server", err, "see the nodes' logs")
//
// Any other error with a hint ends the command with Usage, and one without with Harness.
package exitcode

import "soak/internal/text/hinted"

// The exit codes.
const (
	Holds        = 0
	Violated     = 1
	Usage        = 2 // usage or configuration
	Inconclusive = 3
	Harness      = 4 // the harness failed
	Interrupt    = 130
	Terminate    = 143
)

// Error is a problem that names its exit code.
type Error struct {
	Code int
	hinted.Problem
}

// Wrap returns an Error. cause may be nil.
func Wrap(code int, msg string, cause error, hint string) *Error {
	return &Error{code, hinted.Problem{Msg: msg, Err: cause, Hint: hint}}
}
