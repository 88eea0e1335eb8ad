package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// simulators measures how fast this build and the baseline simulate. Every figure is a rate, so
// its ratio says how many times as fast this build is.
func simulators(ctx context.Context, o options, dir string) error {
	old, err := baseline(ctx, o.baseline, dir)
	if err != nil {
		return err
	}
	root, err := output(exec.CommandContext(ctx, "git", "rev-parse", "--show-toplevel"))
	if err != nil {
		return err
	}
	root = strings.TrimSpace(root)
	quick, err := scenarioOf(ctx, old, "quick", dir)
	if err != nil {
		return err
	}
	drawn, err := draws(ctx, old, dir)
	if err != nil {
		return err
	}
	ours := simulator{soak: o.soak, source: root, dir: dir, table: &table{of: "this build"}}
	theirs := simulator{soak: old, source: filepath.Join(filepath.Dir(old), "src"), dir: dir, table: &table{of: o.baseline}}
	var errs []error
	inTurn := func(measure func(simulator) error) { errs = append(errs, measure(ours), measure(theirs)) }
	for seed := range o.runs {
		inTurn(func(s simulator) error { return s.run(ctx, "the baseline's quick", quick, seed+1) })
		inTurn(func(s simulator) error { return s.run(ctx, "each build's own quick", "quick", seed+1) })
	}
	inTurn(func(s simulator) error {
		return s.campaigns(ctx, "the baseline's draws", drawn, max(o.seeds/len(drawn), 1))
	})
	inTurn(func(s simulator) error { return s.campaigns(ctx, "each build's own draws", []string{""}, o.seeds) })
	if _, err := os.Stat(theirs.source); err == nil { // a binary may come without
		inTurn(func(s simulator) error { return s.hours(ctx) })
	}
	ours.table.printBeside(os.Stdout, theirs.table)
	return errors.Join(errs...)
}

// scenarioOf writes a build's scenario of that name into dir.
func scenarioOf(ctx context.Context, soak, name, dir string) (file string, err error) {
	text, err := output(exec.CommandContext(ctx, soak, "scenarios", name))
	if err != nil {
		return "", err
	}
	file = filepath.Join(dir, name+".yaml")
	return file, os.WriteFile(file, []byte(text), 0o600)
}

// draws writes the scenarios that a build's first seeds draw into dir, as they were executed. Later
// builds draw more work, so only these compare like with like.
func draws(ctx context.Context, soak, dir string) (files []string, err error) {
	const seeds = 10
	for seed := 1; seed <= seeds; seed++ {
		cmd := exec.CommandContext(ctx, soak, "sim-worker")
		cmd.Stdin = strings.NewReader(fmt.Sprintf(`{"seed":%d,"executed":true}`, seed))
		line, err := output(cmd)
		if err != nil {
			return nil, err
		}
		var answer struct{ Executed string }
		if err := json.Unmarshal([]byte(line), &answer); err != nil {
			return nil, fmt.Errorf("reading what seed %d of %s drew: %w", seed, soak, err)
		}
		file := filepath.Join(dir, fmt.Sprintf("drawn-%d.yaml", seed))
		if err := os.WriteFile(file, []byte(answer.Executed), 0o600); err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	return files, nil
}

// simulator is one build.
type simulator struct {
	soak, source string
	dir          string // for its results
	table        *table
}

// run measures one simulated run, with its folder, verdict and report.
func (s simulator) run(ctx context.Context, what, scenario string, seed int) error {
	t, err := s.timed(ctx, "run", scenario, "--driver", "sim", "--seed", strconv.Itoa(seed))
	if err == nil {
		s.table.add("soak run, "+what, 60/t.wall.Seconds(), "runs/min", 1)
		s.table.add("soak run, "+what+", by processor time", 60/t.processor.Seconds(), "runs/min", 1)
	}
	return err
}

// campaigns measures a campaign of each scenario; "" has the seeds draw theirs.
func (s simulator) campaigns(ctx context.Context, what string, scenarios []string, seeds int) error {
	sum, err := s.timedCampaigns(ctx, scenarios, seeds)
	if err != nil {
		return err
	}
	all := float64(seeds * len(scenarios))
	s.table.add("soak campaign, "+what, all/sum.wall.Seconds(), "seeds/s", 1)
	s.table.add("soak campaign, "+what+", by processor time", all/sum.processor.Seconds(), "seeds/s", 1)
	return nil
}

func (s simulator) timedCampaigns(ctx context.Context, scenarios []string, seeds int) (sum took, err error) {
	for _, scenario := range scenarios {
		args := []string{"campaign", "--quiet", "--seeds", strconv.Itoa(seeds)}
		if scenario != "" {
			args = append(args, scenario)
		}
		t, err := s.timed(ctx, args...)
		if err != nil {
			return sum, err
		}
		sum.wall, sum.processor = sum.wall+t.wall, sum.processor+t.processor
	}
	return sum, nil
}

var hourLine = regexp.MustCompile(`(?m)^Benchmark(\w+).*\s([\d.]+) x-realtime`)

// hours runs the simulator's own benchmarks on one core.
func (s simulator) hours(ctx context.Context) error {
	cmd := exec.CommandContext(ctx, "go", "test", "-C", s.source, "-trimpath", "./chaos/sim", "-run", "^$", "-bench", "Hour", "-benchtime", "1x", "-cpu", "1")
	out, err := output(cmd)
	for _, m := range hourLine.FindAllStringSubmatch(out, -1) {
		times, _ := strconv.ParseFloat(m[2], 64) // the testing package wrote it
		s.table.add("go test -bench "+m[1], times, "× real time", 0)
	}
	return err
}

// took is the time of a command and its workers, and what it printed.
type took struct {
	wall, processor time.Duration
	said            string // its standard output
}

// timed runs soak with an empty folder for its results.
func (s simulator) timed(ctx context.Context, args ...string) (took, error) {
	out := filepath.Join(s.dir, "results")
	defer os.RemoveAll(out)
	cmd := soakCommand(ctx, s.soak, append(args, "--out", out)...)
	began := time.Now()
	said, err := output(cmd)
	if err != nil {
		return took{}, err
	}
	return took{wall: time.Since(began), processor: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), said: said}, nil
}

// output runs a command, and returns its standard output.
func output(cmd *exec.Cmd) (string, error) {
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w; it said:\n%s%s", cmd, err, out, &stderr)
	}
	return string(out), nil
}

// soakCommand ends by SIGINT when ctx does, so that Soak removes its nodes.
func soakCommand(ctx context.Context, soak string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, soak, args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = patience
	return cmd
}
