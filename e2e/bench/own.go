package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"
)

// ownRelease has the scenario file on which the part own compares.
const ownRelease = "31c87e2d"

// ownCost measures the processor time of Soak's own process in a default run on processes.
func ownCost(ctx context.Context, o options, dir string) error {
	o.release.rows = []ratio{cpuRow} // so that the release is built
	p, err := newPair(ctx, o, ownRelease, dir)
	if err != nil {
		return err
	}
	file, err := scenarioOf(ctx, p.theirs.soak, "full", dir)
	for seed := 1; seed <= o.runs && err == nil; seed++ {
		err = p.inTurn(func(s simulator) error { return s.ownRun(ctx, file, seed) })
	}
	fmt.Print("\n| build | what | median | least | most |\n|---|---|---|---|---|\n")
	p.ours.table.print(os.Stdout)
	p.theirs.table.print(os.Stdout)
	return err
}

// ownRun reads the time while Soak runs: that of an ended process includes its nodes.
func (s simulator) ownRun(ctx context.Context, file string, seed int) error {
	out := filepath.Join(s.dir, "results")
	defer os.RemoveAll(out)
	cmd := soakCommand(ctx, s.soak, "run", file, "--profile", "black-box", "--driver", "process", "--seed", strconv.Itoa(seed), "--quiet", "--out", out)
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	began := time.Now()
	if err := cmd.Start(); err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	var used time.Duration
	for {
		select {
		case err := <-ended:
			const inconclusive = 3 // its load and faults were the same
			if exit, is := errors.AsType[*exec.ExitError](err); err != nil && (!is || exit.ExitCode() != inconclusive) {
				return fmt.Errorf("%s: %w", cmd, err)
			}
			s.table.add("full on the black box: Soak's processor time", used.Seconds(), "s", 1)
			s.table.add("the run's length", time.Since(began).Seconds(), "s", 0)
			return nil
		case <-time.After(50 * time.Millisecond):
			if now, err := processorTime(cmd.Process.Pid); err == nil { // it may just have ended
				used = now
			}
		}
	}
}
