package cli

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"soak/chaos/scenario"
	"soak/checkers"
	"soak/drivers/attached"
	"soak/history"
	"soak/results"
	"soak/run"
	"soak/workloads/connect"
)

func noEnv(string) string { return "" }

// The strongest finding wins: 1, then 4, then 3, then 0.
func TestStronger(t *testing.T) {
	order := []int{exitHolds, exitInconclusive, exitHarness, exitViolated}
	for i, a := range order {
		for j, b := range order {
			if got, want := stronger(a, b), order[max(i, j)]; got != want {
				t.Errorf("of %d and %d the stronger is %d, want %d", a, b, got, want)
			}
		}
	}
	run := &history.Run{HarnessError: "broken"}
	for o, want := range map[checkers.Outcome]int{checkers.Holds: 4, checkers.Inconclusive: 4, checkers.Violated: 1} {
		if got := exitOf(run, &checkers.Report{Outcome: o}); got != want {
			t.Errorf("%s with a harness that failed exits %d, want %d", o, got, want)
		}
	}
}

// With forward-hides-error only a committed entry of a foreign proposer ends the run; otherwise the first violation does.
func TestFatal(t *testing.T) {
	check, foreign := checkers.Violation{Kind: "check-by-follower"}, checkers.Violation{Kind: "foreign-proposer"}
	for _, c := range []struct {
		bugs    []string
		checker string
		v       checkers.Violation
		want    bool
	}{
		{nil, "single-leader-proposing", check, true},
		{nil, "no-crash", checkers.Violation{Kind: "panic"}, true},
		{[]string{"elector-gate-has-leader"}, "single-leader-proposing", check, true},
		{[]string{"forward-hides-error"}, "single-leader-proposing", check, false},
		{[]string{"forward-hides-error"}, "zero-proposal-errors", foreign, false},
		{[]string{"forward-hides-error"}, "single-leader-proposing", foreign, true},
	} {
		if got := fatal(c.bugs)(c.checker, c.v); got != c.want {
			t.Errorf("bugs %v, %s %s: %v, want %v", c.bugs, c.checker, c.v.Kind, got, c.want)
		}
	}
}

func TestParseCountsArguments(t *testing.T) {
	compare, _, err := (&env{}).commands().Find([]string{"compare"})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args []string
		want string
	}{
		{nil, "soak compare needs an argument"},
		{[]string{"a"}, "soak compare needs 2 arguments and has 1"},
		{[]string{"a", "b"}, ""},
		{[]string{"a", "b", "c"}, `soak compare does not take "c"`},
	} {
		got := ""
		if err := compare.ValidateArgs(c.args); err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%q: %q, want %q", c.args, got, c.want)
		}
	}
}

func TestExplain(t *testing.T) {
	full := fmt.Errorf("recording to history.jsonl: %w", &os.PathError{Op: "write", Path: "x", Err: syscall.ENOSPC})
	for _, c := range []struct {
		err  error
		code int
		hint string
	}{
		{usage("m", "h"), exitUsage, "h"},
		{fmt.Errorf("more: %w", harness("m", errors.New("x"), "h")), exitHarness, "h"},
		{&scenario.Error{File: "f", Line: 3, Col: 1, Msg: "m", Hint: "h"}, exitUsage, "h"},
		{&results.Problem{Msg: "m", Hint: "h"}, exitUsage, "h"},
		{&results.Problem{Msg: "m", Hint: "h", Err: full}, exitHarness, "the disk under the results is full"},
		{harness("the run", full, "h"), exitHarness, "--out DIR"},
		{fmt.Errorf("more: %w", &connect.Problem{Msg: "m", Hint: "h"}), exitUsage, "h"},
		{&attached.Refusal{Why: "m", Hint: "h"}, exitUsage, "h"},
		{&results.Problem{Msg: "m", Hint: "outer", Err: &connect.Problem{Msg: "m", Hint: "inner"}}, exitUsage, "outer"},
		{errors.New("m"), exitHarness, ""},
	} {
		code, _, hint := explain(c.err)
		if code != c.code || !strings.Contains(hint, c.hint) {
			t.Errorf("%v: code %d and hint %q, want %d and %q", c.err, code, hint, c.code, c.hint)
		}
	}
}

func TestOneLine(t *testing.T) {
	full := errors.New("events.jsonl: no space left")
	err := errors.Join(fmt.Errorf("writing the record: %w", full), full, errors.New("other"), errors.New("other"))
	if got, want := run.OneLine(err), "writing the record: events.jsonl: no space left; other"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A signal ends the context of the run; a violation that was found already decides the exit code.
func TestStopper(t *testing.T) {
	for _, c := range []struct {
		sig   syscall.Signal
		found int
		want  int
	}{{syscall.SIGINT, 0, exitInterrupt}, {syscall.SIGTERM, 0, exitTerminate}, {syscall.SIGINT, 2, exitViolated}} {
		s := newStopper(&env{stderr: &bytes.Buffer{}})
		s.counting(func() int { return c.found })
		if s.asked() || s.reason() != "" || s.ctx.Err() != nil {
			t.Error("stopped before any signal")
		}
		s.ask(c.sig)
		if !s.asked() || s.ctx.Err() == nil || s.code() != c.want {
			t.Errorf("%s with %d violations: asked %v, context %v, code %d, want %d", c.sig, c.found, s.asked(), s.ctx.Err(), s.code(), c.want)
		}
		s.close()
	}
}

func TestFirstLineNamesTheRun(t *testing.T) {
	plan, err := scenario.Load("quick")
	if err != nil {
		t.Fatal(err)
	}
	line := firstLine(plan, "process", "no engine", 42, []string{"elector-gate-has-leader"})
	for _, want := range []string{"quick", "process (no engine)", "seed 42", "about ", "injected bugs: elector-gate-has-leader"} {
		if !strings.Contains(line, want) {
			t.Errorf("%q does not name %q", line, want)
		}
	}
}

// runFlagsOf reads a command line of soak run.
func runFlagsOf(line string) (*runFlags, error) {
	f := &runFlags{}
	c := f.command(&env{})
	if err := c.ParseFlags(strings.Fields(line)); err != nil {
		return nil, flagFailure(c, err)
	}
	return f, f.check(c.Flags())
}

func TestRunFlags(t *testing.T) {
	f, err := runFlagsOf("--bug forward-hides-error story --seed 18446744073709551615 --bug forward-hides-error --fail-fast")
	if err != nil {
		t.Fatal(err)
	}
	if f.Scenario != "story" || f.seed != 1<<64-1 || f.Seed == nil || len(f.Bugs) != 1 || !f.FailFast || f.Driver != "auto" || f.repeat != 1 {
		t.Errorf("read as %+v", f)
	}
	if f, err = runFlagsOf(""); err != nil || f.Scenario != "quick" || f.Seed != nil {
		t.Errorf("no arguments: %+v, %v, want the default scenario", f, err)
	}
}
