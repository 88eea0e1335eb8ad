package promise

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/rogpeppe/go-internal/txtar"
)

// script is a testscript without its tests of wording.
type script struct {
	name  string
	lines []string
	files []txtar.File
}

var (
	// textTest is a line that looks for text, and valueTest one that looks for JSON or an exit code.
	textTest  = regexp.MustCompile(`^(! )?(stdout|stderr|grep) `)
	valueTest = regexp.MustCompile(`^(! )?(stdout .*("\w+":|exit code \d)|grep .*\.jsonl?$)`)
	// observed is a line that may turn out differently without ending the script.
	observed = regexp.MustCompile(`^(! )?((exec|example|paste|exists|cmp|stdout|grep) .*)`)
)

func newScript(name string, a *txtar.Archive, d *differences) *script {
	s := &script{name: name, files: a.Files}
	for line := range strings.Lines(string(a.Comment)) {
		line = strings.TrimSpace(line)
		wording := textTest.MatchString(line) && !valueTest.MatchString(line)
		if d.has("stop " + name + ": " + line) {
			break
		}
		if line != "" && line[0] != '#' && line != "[plain] skip" && !wording && !d.has("skip "+name+": "+line) {
			s.lines = append(s.lines, line)
		}
	}
	return s
}

// text is the script for package testscript, with "observe N" before each line that is observed.
func (s *script) text() []byte {
	a := &txtar.Archive{Files: s.files}
	for n, line := range s.lines {
		a.Comment = append(a.Comment, observed.ReplaceAllString(line, "${1}observe "+strconv.Itoa(n)+" ${2}")+"\n"...)
	}
	return txtar.Format(a)
}

// trial is one run of a script.
type trial struct {
	*script
	seen, fields facts
	failed       map[string]string // lines that have turned out differently, with the output
}

func (s *script) run(t *testing.T, bin string) *trial {
	r := &trial{script: s, seen: facts{}, fields: facts{}, failed: map[string]string{}}
	file := filepath.Join(t.TempDir(), "script.txt")
	must(t, os.WriteFile(file, s.text(), 0o644))
	released, err := filepath.Abs("../../internal/released/testdata")
	must(t, err)
	given := []string{"state", "home", "laptop"} // Soak's own state is no result
	for _, f := range s.files {
		given = append(given, f.Name)
	}
	setup := func(e *testscript.Env) error {
		e.Setenv("PATH", bin+string(os.PathListSeparator)+e.Getenv("PATH"))
		e.Setenv("XDG_STATE_HOME", e.WorkDir+"/state")
		e.Setenv("DOCKER_HOST", "unix://"+e.WorkDir+"/none.sock") // the result must not depend on the machine
		e.Setenv("SOAK_VERBOSE", "1")
		e.Setenv("SOAK_BEAR_OVERLOAD", "1")
		e.Setenv("RELEASED", released)
		e.Defer(func() {
			if err := collect(e.WorkDir, given, r.seen, r.fields); err != nil {
				t.Error(err)
			}
		})
		return nil
	}
	t.Run("run", func(t *testing.T) { // it waits for the script, which runs in parallel
		testscript.Run(t, testscript.Params{
			Files: []string{file}, Setup: setup,
			Cmds: map[string]func(*testscript.TestScript, bool, []string){"observe": r.observe, "mkrun": mkrun},
		})
	})
	return r
}

func (r *trial) observe(ts *testscript.TestScript, negated bool, args []string) {
	n, err := strconv.Atoi(args[0])
	ts.Check(err)
	line, verb, args := r.lines[n], args[1], args[2:]
	holds := true
	switch verb {
	case "exec", "example", "paste":
		r.command(ts, n, negated, verb, args)
	case "exists":
		holds = !slices.ContainsFunc(args, func(name string) bool {
			_, err := os.Stat(ts.MkAbs(name))
			return (err == nil) == negated
		})
	case "cmp":
		holds = (ts.ReadFile(args[0]) == ts.ReadFile(args[1])) != negated
	case "stdout":
		holds = matches(ts.ReadFile("stdout"), args) != negated
	case "grep":
		holds = matches(ts.ReadFile(args[len(args)-1]), args[:len(args)-1]) != negated
	}
	if !holds {
		r.failed[line] = output(ts)
	}
}

// matches takes a pattern, which may follow -count=N.
func matches(text string, args []string) bool {
	found := len(regexp.MustCompile("(?m)"+args[len(args)-1]).FindAllString(text, -1))
	if count, counted := strings.CutPrefix(args[0], "-count="); counted {
		return count == strconv.Itoa(found)
	}
	return found > 0
}

// command runs a program. Its exit code is a fact for the record, unless the script gives it.
func (r *trial) command(ts *testscript.TestScript, n int, negated bool, verb string, args []string) {
	want := "0"
	if verb == "paste" { // FILE PATTERN: the rest of the line that matches is a command
		found := regexp.MustCompile("(?m)" + args[1] + "(.+)$").FindStringSubmatch(ts.ReadFile(args[0]))
		if found == nil {
			r.failed[r.lines[n]] = ts.ReadFile(args[0])
			return
		}
		args = []string{"sh", "-c", found[1]}
	} else if args[0] == "soakcode" {
		want, args = args[1], append([]string{"soak"}, args[2:]...)
	}
	got := "0"
	err := ts.Exec(args[0], args[1:]...)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		got = strconv.Itoa(exit.ExitCode())
	} else {
		ts.Check(err)
	}
	if args[0] == "soak" && slices.Contains(args, "--json") {
		r.fields.addJSON("soak "+args[1], []byte(ts.ReadFile("stdout")))
	}
	if negated && got != "0" || verb != "exec" {
		r.seen.add("exit code of "+r.lines[n], got)
	} else if negated || got != want {
		r.failed[r.lines[n]+" gives "+got] = output(ts)
	}
}

func output(ts *testscript.TestScript) string {
	return fmt.Sprintf("stdout: %.1000s\nstderr: %.1000s", ts.ReadFile("stdout"), ts.ReadFile("stderr"))
}

// soakcode is for the scripts' shells. It runs soak, which must exit with the first argument.
const soakcode = "#!/bin/sh\nwant=$1\nshift\nsoak \"$@\"\n[ $? = \"$want\" ]\n"

const smallRun = `{
  "format": 1,
  "id": "%016x",
  "version": %q,
  "scenario": "quick",
  "driver": "process",
  "seed": "7",
  "nodes": 3,
  "election_interval": 2000000000,
  "session_timeout": 1000000000,
  "minimums": {"intervals": 10},
  "phases": [{"name": "start", "start": 1000000000000, "end": 1001000000000}]
}
`

const smallEvents = `{"event":"started","node":1,"boot":1,"seq":1,"time":1000000000000,"version":"0.1.0","nodes":[1,2,3]}` + "\n"

// mkrun PARENT does what it did in the releases: it makes a judged run that proves nothing, and
// sets RUN and NAME.
func mkrun(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(ts.Exec("soak", "version", "--json"))
	version := regexp.MustCompile(`"version":"(.*?)"`).FindStringSubmatch(ts.ReadFile("stdout"))[1]
	parent := ts.MkAbs(args[0])
	earlier, err := filepath.Glob(filepath.Join(parent, "2*"))
	ts.Check(err)
	id := 0xa0000000 + uint64(len(earlier))
	// Soak knows the user's own folder by a name that has the time of its birth.
	name := fmt.Sprintf("%s-quick-%08x", time.Now().UTC().Format("20060102T150405Z"), id)
	dir, latest := filepath.Join(parent, name), filepath.Join(parent, "latest")
	ts.Check(os.MkdirAll(filepath.Join(dir, "logs"), 0o755))
	for file, text := range map[string]string{
		"run.json": fmt.Sprintf(smallRun, id<<32, version), "events.jsonl": smallEvents, "history.jsonl": "", "faults.jsonl": "", "metrics.jsonl": "",
	} {
		ts.Check(os.WriteFile(filepath.Join(dir, file), []byte(text), 0o644))
	}
	ts.Check(os.RemoveAll(latest))
	ts.Check(os.Symlink(name, latest))
	ts.Check(ts.Exec("soakcode", "3", "check", dir))
	ts.Setenv("RUN", dir)
	ts.Setenv("NAME", name)
}
