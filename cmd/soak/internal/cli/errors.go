package cli

import (
	"encoding/json"
	"errors"
	"fmt"

	"soak/chaos/attached"
	"soak/cmd/soak/internal/show"
	"soak/internal/hinted"
	"soak/results"
	"soak/run"
)

// failure is an error with its exit code and what to do about it.
type failure struct {
	code int
	hinted.Problem
}

func usage(msg, hint string) error { return &failure{exitUsage, hinted.Problem{Msg: msg, Hint: hint}} }

func harness(msg string, err error, hint string) error {
	return &failure{exitHarness, hinted.Problem{Msg: msg, Err: err, Hint: hint}}
}

// fail prints the error and its hint, and gives the exit code.
func (e *env) fail(err error) int {
	code, msg, hint := explain(err)
	st := show.StyleOf(e.stderr, e.getenv)
	msg = show.Cut(msg, 1000)
	fmt.Fprintf(e.stderr, "error: %s\n", st.Text(msg))
	if hint != "" {
		fmt.Fprintf(e.stderr, "hint: %s\n", st.Text(hint))
	}
	if e.getenv(ofCommand) != "" {
		_ = json.NewEncoder(e.stdout).Encode(childError{childErrorType, msg, hint, code}) // the parent may be gone
	}
	return code
}

// explain finds the exit code and the hint that go with an error, whichever package it comes from.
func explain(err error) (code int, msg, hint string) {
	code, msg = exitHarness, run.OneLine(err)
	if f, is := errors.AsType[*failure](err); is {
		code, hint = f.code, f.Hint
	} else if fixable, is := errors.AsType[hinted.Error](err); is {
		code, hint = exitUsage, fixable.Advice()
		if guard, is := fixable.(*attached.Refusal); is {
			msg = guard.Why // its text repeats the hint
		}
	}
	if results.DiskFull(err) {
		return exitHarness, msg, "the disk under the results is full: free some space, or put the results elsewhere with --out DIR"
	}
	return code, msg, hint
}
