package cli

import (
	"encoding/json"
	"errors"
	"fmt"

	"soak/campaign/jobs"
	"soak/chaos/attached"
	"soak/chaos/scenario"
	"soak/cmd/soak/internal/show"
	"soak/results"
	"soak/run"
	"soak/workloads/connect"
)

// failure is an error with its exit code and what to do about it.
type failure struct {
	code int
	msg  string
	hint string
	err  error
}

func (f *failure) Error() string {
	if f.err != nil {
		return f.msg + ": " + f.err.Error()
	}
	return f.msg
}

func (f *failure) Unwrap() error { return f.err }

func usage(msg, hint string) error { return &failure{code: exitUsage, msg: msg, hint: hint} }

func harness(msg string, err error, hint string) error {
	return &failure{code: exitHarness, msg: msg, err: err, hint: hint}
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
	var f *failure
	var sc *scenario.Error
	var p *results.Problem
	var refusal *attached.Refusal
	var cn *connect.Problem
	var job *jobs.Refusal
	switch {
	case errors.As(err, &job):
		code, hint = exitUsage, job.Hint
	case errors.As(err, &f):
		code, hint = f.code, f.hint
	case errors.As(err, &p):
		code, hint = exitUsage, p.Hint
	case errors.As(err, &sc):
		code, hint = exitUsage, sc.Hint
	case errors.As(err, &refusal):
		code, msg, hint = exitUsage, refusal.Why, refusal.Hint
	case errors.As(err, &cn):
		code, hint = exitUsage, cn.Hint
	}
	if results.DiskFull(err) {
		return exitHarness, msg, "the disk under the results is full: free some space, or put the results elsewhere with --out DIR"
	}
	return code, msg, hint
}
