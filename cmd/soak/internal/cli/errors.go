package cli

import (
	"errors"
	"fmt"
	"os"

	"soak/campaign/child"
	"soak/cmd/soak/internal/show"
	"soak/drivers/attached"
	"soak/internal/input/secret"
	"soak/internal/text/exitcode"
	"soak/internal/text/hinted"
	"soak/results"
	"soak/run"
)

func usage(msg, hint string) error { return exitcode.Wrap(exitUsage, msg, nil, hint) }

func harness(msg string, err error, hint string) error {
	return exitcode.Wrap(exitHarness, msg, err, hint)
}

// fail prints the error and its hint, and gives the exit code.
func (e *env) fail(err error) int {
	code, msg, hint := explain(err)
	secrets := secret.Find(e.words, os.Environ()) // an error may quote any argument or variable
	hide := secrets.HideInMessage
	if len(e.words) > 0 && e.words[0] == "app" { // and here what the application has said
		hide = secrets.Hide
	}
	msg, hint = hide(msg), hide(hint)
	st := show.StyleOf(e.stderr, e.getenv)
	msg = show.Cut(msg, 1000)
	fmt.Fprintf(e.stderr, "error: %s\n", st.Text(msg))
	if hint != "" {
		fmt.Fprintf(e.stderr, "hint: %s\n", st.Text(hint))
	}
	if e.getenv(child.Env) != "" {
		child.ReportError(e.stdout, code, msg, hint)
	}
	return code
}

// explain finds the exit code and the hint that go with an error, whichever package it comes from.
func explain(err error) (code int, msg, hint string) {
	code, msg = exitHarness, run.OneLine(err)
	if f, is := errors.AsType[*exitcode.Error](err); is {
		code, hint = f.Code, f.Hint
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
