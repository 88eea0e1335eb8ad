package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"
)

// outcome is what became of a mutant.
type outcome string

const (
	found        outcome = "found"
	missed       outcome = "visible-but-missed"
	harmless     outcome = "visible-but-harmless" // the table of lawful differences covers all that shows
	listed       outcome = "listed-as-harmless"   // the same, and the default run has reported it
	auditOnly    outcome = "undecided-audit-only" // it breaks an internal rule, and no response has shown that
	noEffect     outcome = "undecided-reached"
	unreached    outcome = "undecided-never-reached"
	held         outcome = "holds" // on processes, where visibility is not searched
	inconclusive outcome = "inconclusive"
	crash        outcome = "crash"
	hang         outcome = "hang"
	notSimulated outcome = "not-simulated"
)

// watch is the value of the switch that changes nothing, and reports what each mutant would change.
const watch = "watch"

// trial is one run of soak.
type trial struct {
	seed     uint64
	outcome  outcome
	by       string
	cpu      time.Duration
	changes  map[string]bool // of a watch: has the mutants that were reached
	findings []string        // signatures of the search's differences, harmless ones too
}

var watched = regexp.MustCompile(`(?m)^mutant (\w+) changes: (\w+)$`)

// start runs the soak of the series with one mutant on. The limit is of CPU time, so a busy machine
// causes no hang. That of memory ends a loop that appends for ever.
func (s *series) start(ctx context.Context, id string, limit time.Duration, stdin, responses string, args ...string) (t trial, stdout []byte, err error) {
	life, end := context.WithTimeout(ctx, max(20*time.Minute, 10*limit))
	defer end()
	script := fmt.Sprintf(`ulimit -t %.0f; ulimit -d 4000000; exec "$0" "$@"`, limit.Seconds())
	cmd := exec.CommandContext(life, "sh", append([]string{"-c", script, s.soak}, args...)...)
	cmd.Env = append(os.Environ(), "SOAK_MUTANT="+id, "SOAK_RESPONSES="+responses, "GOMAXPROCS=2", "GOGC=400", "GOMEMLIMIT=1GiB")
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGTERM) }, 30*time.Second
	var stderr bytes.Buffer
	cmd.Stdin, cmd.Stderr = strings.NewReader(stdin), &stderr
	if stdout, err = cmd.Output(); cmd.ProcessState == nil || ctx.Err() != nil {
		return t, nil, errors.Join(err, ctx.Err())
	}
	t.cpu, t.changes = cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime(), map[string]bool{}
	for _, m := range watched.FindAllStringSubmatch(stderr.String(), -1) {
		t.changes[m[1]] = m[2] == "true"
	}
	lines := strings.Split(strings.TrimSpace(stderr.String()), "\n")
	t.outcome, t.by = inconclusive, lines[len(lines)-1] // unless the caller finds a verdict
	if panicked := panicLine.FindString(stderr.String()); panicked != "" {
		t.outcome, t.by = crash, panicked
	} else if !cmd.ProcessState.Exited() || life.Err() != nil {
		t.outcome, t.by = hang, ""
	}
	return t, stdout, nil
}

var panicLine = regexp.MustCompile(`(?m)^(panic|fatal error): .*`)

// run makes one run as a black box; without a scenario in more, the default run.
func (s *series) run(ctx context.Context, id string, seed uint64, limit time.Duration, more ...string) (trial, error) {
	dir, err := os.MkdirTemp(s.dir, "run-")
	if err != nil {
		return trial{}, err
	}
	defer os.RemoveAll(dir)
	args := append([]string{"run", "--profile", "black-box", "--seed", fmt.Sprint(seed), "--fail-fast", "--json", "--out", dir}, more...)
	driver := []string{"--driver", "sim"}
	if s.process { // only the nodes get the switch
		node := filepath.Join(dir, "node")
		if err := os.WriteFile(node, fmt.Appendf(nil, "#!/bin/sh\nSOAK_MUTANT=%s exec '%s' \"$@\"\n", id, s.soak), 0o700); err != nil {
			return trial{}, err
		}
		id, driver = "", []string{"--driver", "process", "--set", "soak=" + node}
	}
	t, stdout, err := s.start(ctx, id, limit, "", "", append(args, driver...)...)
	if t.seed = seed; err != nil || t.outcome != inconclusive {
		return t, err
	}
	t.readVerdict(stdout)
	var stored struct {
		Search struct{ Findings []struct{ Signature string } }
	}
	if text, err := os.ReadFile(filepath.Join(dir, "latest", "run.json")); err == nil && json.Unmarshal(text, &stored) == nil {
		for _, f := range stored.Search.Findings {
			t.findings = append(t.findings, f.Signature)
		}
	}
	return t, nil
}

// readVerdict takes the outcome from the last line of soak run --json, if that is a verdict.
func (t *trial) readVerdict(stdout []byte) {
	var last struct {
		Report struct {
			Outcome, Sentence string
			Verdicts          []struct {
				Checker    string
				Violations []struct{ Kind string }
			}
		}
	}
	lines := bytes.Split(bytes.TrimSpace(stdout), []byte("\n"))
	if json.Unmarshal(lines[len(lines)-1], &last) != nil {
		return
	}
	switch t.by = cmp.Or(last.Report.Sentence, t.by); last.Report.Outcome {
	case "holds":
		t.outcome, t.by = held, ""
	case "violated":
		t.outcome, t.by = found, ""
		for _, v := range last.Report.Verdicts {
			for _, violation := range v.Violations {
				if t.by = cmp.Or(t.by, v.Checker+"/"+violation.Kind); v.Checker == "no-crash" || violation.Kind == "crash" {
					t.outcome = crash // any tester would find it
				}
			}
		}
	}
}
