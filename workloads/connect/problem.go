package connect

import "soak/internal/text/hinted"

// Problem is an error that the user can do something about: an address, a file, a login.
type Problem struct {
	Msg  string // what is wrong, and with what
	Hint string // what to do about it, "" if nothing is known to help
	Err  error  // the cause, nil if none
	Away bool   // nobody answers at an address, as far as this machine can tell
}

func (p *Problem) Error() string { return (&hinted.Problem{Msg: p.Msg, Err: p.Err}).Error() }

func (p *Problem) Unwrap() error { return p.Err }

// Advice returns the hint.
func (p *Problem) Advice() string { return p.Hint }
