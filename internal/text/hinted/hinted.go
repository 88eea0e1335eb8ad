// Package hinted has the error that tells the user what to do. Any package returns one. The
// command line and soaktest find it, and print its hint.
//
//	return &hinted.Problem{Msg: "reading the file", Err: err, Hint: "name another with --config"}
//
// Programs know Problem as results.Problem. If callers must tell one kind of problem from the
// others, embed Problem in a type of its own. A type with other fields implements Error.
package hinted

import "errors"

// Error is an error that the user can do something about.
type Error interface {
	error
	// Advice is the hint: what to do, or "" if nothing is known to help.
	Advice() string
}

// Problem is an error with what to do about it.
type Problem struct {
	Msg  string // what is wrong, and with what
	Hint string // what to do about it, "" if nothing is known to help
	Err  error  // the cause, nil if none
}

func (p *Problem) Error() string {
	if p.Err != nil {
		return p.Msg + ": " + p.Err.Error()
	}
	return p.Msg
}

func (p *Problem) Unwrap() error { return p.Err }

// Advice returns the hint.
func (p *Problem) Advice() string { return p.Hint }

// Hint returns the hint of the outermost Error in err, or "". The outermost knows best what the
// user asked for.
func Hint(err error) string {
	if e, is := errors.AsType[Error](err); is {
		return e.Advice()
	}
	return ""
}
